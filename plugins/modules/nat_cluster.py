#!/usr/bin/python
# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)

from __future__ import annotations

DOCUMENTATION = r"""
module: nat_cluster
version_added: 0.2.0
short_description: Bring the cluster of a NAT pair into service, and wait for it
description:
  - The role C(evernat.aws.cluster) runs it on both hosts, after Corosync and Pacemaker have been started.
  - Several hosts may run it at the same time. A step that conflicts with another host's is retried.
  - Each step is left out if its option is. The task fails if a step is not done within O(timeout).
  - PRIVATE to the collection. It may change in any release.
author:
  - evernat.aws contributors (!UNKNOWN)
extends_documentation_fragment: evernat.aws._attributes.host
attributes:
  diff_mode:
    support: full
options:
  reread:
    description:
      - A running Corosync reads its settings again, on all hosts.
      - The module touches this file afterwards, so that the next run knows it.
    type: path
  members:
    description: The module waits until these hosts are in the cluster.
    type: list
    elements: str
    default: []
  forget:
    description: Pacemaker forgets these hosts, which have left the cluster for good.
    type: list
    elements: str
    default: []
  patch:
    description:
      - A program for C(sh) that compares Pacemaker's settings with what is wanted.
      - It ends with 0 if they are the same, and with 1 if it has printed a patch.
    type: str
  status:
    description: The path of the command C(evernat). The module waits until it says that the pair's clients are served.
    type: path
  timeout:
    description: Seconds for each step.
    type: int
    default: 240
"""

EXAMPLES = r"""
- name: Wait until the clients are served
  evernat.aws.nat_cluster:
    members: [nat-a, nat-b]
    status: /usr/local/bin/evernat
"""

RETURN = r"""
patch:
  description: What was changed in Pacemaker's settings, as C(crm_diff) prints it.
  returned: success
  type: str
"""

import time
from collections.abc import Callable, Sequence
from pathlib import Path
from typing import NamedTuple

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.evernat.aws.plugins.module_utils._impl.host_verify import parse_status

PAUSE = 0.5  # seconds between two looks
SAME = 0
DIFFERENT = 1
ELECTED = " dc-uuid="  # in Pacemaker's settings


class Said(NamedTuple):
    """What a command ended with, and what it printed."""

    code: int
    output: str
    errors: str


class Cluster:
    """Each step returns once it is done, or ends the module."""

    def __init__(self, module: AnsibleModule) -> None:
        self._module = module
        self._timeout: int = module.params["timeout"]

    def reread(self, marker: str) -> None:
        said = self._wait(["corosync-cfgtool", "-R"], lambda said: said.code == 0)
        if said.code:
            self._fail(f"Corosync did not read its settings again within {self._timeout} s", said.errors or said.output)
        Path(marker).touch()

    def wait_for(self, members: Sequence[str]) -> None:
        said = self._wait(["crm_node", "--partition"], lambda said: sorted(said.output.split()) == sorted(members))
        if sorted(said.output.split()) != sorted(members):
            self._fail(f"This host did not see {' and '.join(members)} within {self._timeout} s", _last(said))

    def forget(self, host: str) -> None:
        """Remove a node. Pacemaker refuses while it is still a member, or if another node has just removed it."""
        remove = ["crm_node", "--force", "--remove", host]
        said = self._wait(remove, lambda said: said.code == 0 or self._is_forgotten(host))
        if said.code and not self._is_forgotten(host):
            self._fail(f"Pacemaker did not forget {host} within {self._timeout} s", _last(said))

    def _is_forgotten(self, host: str) -> bool:
        said = Said(*self._module.run_command(["crm_node", "--list"]))
        names = [name for line in said.output.splitlines() for name in line.split()[1:2]]
        return said.code == 0 and bool(names) and host not in names

    def wait_for_election(self) -> None:
        """Wait until the CIB names a DC. Until then, a node that joins still has its own CIB, not the cluster's."""
        said = self._wait(["cibadmin", "--query"], lambda said: ELECTED in said.output)
        if ELECTED not in said.output:
            self._fail(f"Pacemaker's hosts did not elect one of them within {self._timeout} s", "see crm_mon -1")

    def compare(self, program: str) -> str:
        """The patch that is needed. Pacemaker may be at an election, and not answer."""
        said = self._wait(["sh", "-c", program], _is_comparison)
        if not _is_comparison(said):
            self._fail(f"Pacemaker's settings could not be compared within {self._timeout} s", _last(said))
        return said.output if said.code == DIFFERENT else ""

    def upgrade_schema(self) -> None:
        """To the newest one that all hosts know.

        Each command of Pacemaker, and the scheduler of a host that takes over, would convert older settings again: that
        costs 0.2 s of a processor. New hosts elect one of them first, and until then the order is lost.
        """
        code, output, errors = self._module.run_command(["cibadmin", "--upgrade", "--force"])
        if code:
            self._module.warn(f"Pacemaker's settings keep their older schema: {(errors or output).strip()}")

    def change(self, program: str) -> None:
        """Patch the CIB. A patch fails if another node changed the CIB after the comparison, so compare again then."""
        end = time.monotonic() + self._timeout
        while patch := self.compare(program):
            said = Said(*self._module.run_command(["cibadmin", "--patch", "--xml-pipe"], data=patch))
            if said.code == 0:
                return
            if time.monotonic() >= end:
                self._fail(f"The CIB could not be patched within {self._timeout} s", said.errors.strip() or _last(said))
            time.sleep(PAUSE)

    def wait_until_served(self, command: str) -> None:
        said = self._wait(
            [command, "status", "--json"], lambda said: bool(parse_status({"stdout": said.output}).get("served"))
        )
        pair = parse_status({"stdout": said.output})
        if not pair.get("served"):
            troubles = "; ".join(trouble["text"] for trouble in pair.get("troubles") or [])
            served = f"The pair's clients were not served within {self._timeout} s"
            self._fail(f"{served}. `evernat status` says", troubles or _last(said))

    def _wait(self, command: list[str], is_done: Callable[[Said], bool]) -> Said:
        """What the command said last. At least one look."""
        end = time.monotonic() + self._timeout
        while True:
            said = Said(*self._module.run_command(command))
            if is_done(said) or time.monotonic() >= end:
                return said
            time.sleep(PAUSE)

    def _fail(self, what: str, last: str) -> None:
        self._module.fail_json(msg=f"{what}: {last}")


def _is_comparison(said: Said) -> bool:
    """Return whether the program finished. A command that fails in it may also exit with 1, but prints no patch."""
    return said.code == SAME or (said.code == DIFFERENT and bool(said.output.strip()))


def _last(said: Said) -> str:
    return (said.output or said.errors).strip() or "nothing was said"


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            "reread": {"type": "path"},
            "members": {"type": "list", "elements": "str", "default": []},
            "forget": {"type": "list", "elements": "str", "default": []},
            "patch": {"type": "str"},
            "status": {"type": "path"},
            "timeout": {"type": "int", "default": 240},
        },
        supports_check_mode=True,
    )
    cluster, wanted = Cluster(module), module.params
    acts = not module.check_mode
    if wanted["reread"] and acts:
        cluster.reread(wanted["reread"])
    if wanted["members"] and acts:
        cluster.wait_for(wanted["members"])
    for host in wanted["forget"] if acts else ():
        cluster.forget(host)
    if wanted["patch"] and acts:
        cluster.wait_for_election()
    patch = cluster.compare(wanted["patch"]) if wanted["patch"] else ""
    if patch and acts:
        cluster.upgrade_schema()
        cluster.change(wanted["patch"])
    if wanted["status"] and acts:
        cluster.wait_until_served(wanted["status"])
    more = {"diff": {"prepared": patch}} if patch and module._diff else {}
    module.exit_json(changed=bool(wanted["reread"] or wanted["forget"] or patch), patch=patch, **more)


if __name__ == "__main__":
    main()
