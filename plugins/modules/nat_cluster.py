#!/usr/bin/python
# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)

from __future__ import annotations

DOCUMENTATION = r"""
module: nat_cluster
version_added: 0.2.0
short_description: (internal) Configure Pacemaker and wait until the cluster provides NAT
description:
  - The role C(evernat.aws.cluster) runs this module on all nodes after starting Corosync and Pacemaker.
  - Each option except O(timeout) enables one step. The task fails if a step does not finish within O(timeout).
  - Several nodes may run the module at the same time. A step that conflicts with another node's is retried.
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
      - The path of a marker file. If set, Corosync rereads its configuration on all nodes.
      - The module then touches the file, so that the next run can detect the reload.
    type: path
  members:
    description: Wait until these nodes are the cluster's members.
    type: list
    elements: str
    default: []
  forget:
    description: Nodes to remove from Pacemaker, because they have left the cluster permanently.
    type: list
    elements: str
    default: []
  touch:
    description: A marker file to touch after O(patch). This does not count as a change.
    type: path
  patch:
    description:
      - A C(sh) script that compares Pacemaker's configuration (the CIB) with the desired one.
      - It exits with 0 if they are equal, or prints a patch and exits with 1.
    type: str
  status:
    description: The path of the C(evernat) command. If set, wait until it reports that all clients have NAT.
    type: path
  timeout:
    description: The timeout for each step in seconds.
    type: int
    default: 240
"""

EXAMPLES = r"""
- name: Wait until the cluster provides NAT
  evernat.aws.nat_cluster:
    members: [nat-a, nat-b]
    status: /usr/local/bin/evernat
"""

RETURN = r"""
patch:
  description: The changes to the CIB, in the format of C(crm_diff).
  returned: success
  type: str
"""

import re
import time
from collections.abc import Callable, Sequence
from pathlib import Path
from typing import NamedTuple

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.evernat.aws.plugins.module_utils._impl import probed_resources
from ansible_collections.evernat.aws.plugins.module_utils._impl.host_verify import parse_status

POLL_SECONDS = 0.5  # between polls
UNMANAGED_SECONDS = 30  # the longest time for which a change keeps Pacemaker from managing a resource
# Exit codes of the script in the option `patch`.
CIB_SAME_EXIT_CODE = 0
CIB_DIFFERS_EXIT_CODE = 1
# With eight nodes, that script can exceed the 128 KiB that Linux allows for an argument. Unlike `sh -s`, this reads it
# whole first, so that no command in it can consume the rest.
RUN_STDIN = ["sh", "-c", 'eval "$(cat)"']
DC_ELECTED_MARKER = " dc-uuid="  # appears in the CIB once a Designated Controller (DC) is elected
MEMBERSHIP_HINT = (
    "Check that Corosync runs on each node, that UDP port 5405 is open between them, and that they have the same key"
    " in /etc/corosync/authkey. A run that includes all nodes repairs the key."
)


class CommandResult(NamedTuple):
    """The exit code and output of a command."""

    code: int
    output: str
    errors: str


class Cluster:
    """The steps of the module. Each one blocks until it is complete, or fails the task."""

    def __init__(self, module: AnsibleModule) -> None:
        self._module = module
        self._timeout: int = module.params["timeout"]

    def reread(self, marker: str) -> None:
        result = self._wait(["corosync-cfgtool", "-R"], lambda result: result.code == 0)
        if result.code:
            self._fail(
                f"Corosync did not reload its configuration within {self._timeout} s", result.errors or result.output
            )
        Path(marker).touch()

    def wait_for(self, members: Sequence[str]) -> None:
        result = self._wait(
            ["crm_node", "--partition"], lambda result: sorted(result.output.split()) == sorted(members)
        )
        if sorted(result.output.split()) != sorted(members):
            missing = f"This node did not see {' and '.join(members)} within {self._timeout} s"
            self._fail(missing, f"{_output(result)}. {MEMBERSHIP_HINT}")

    def forget(self, host: str) -> None:
        """Remove a node. Pacemaker refuses while it is still a member, or if another node has just removed it."""
        remove = ["crm_node", "--force", "--remove", host]
        result = self._wait(remove, lambda result: result.code == 0 or self._is_forgotten(host))
        if result.code and not self._is_forgotten(host):
            self._fail(f"Pacemaker did not remove {host} within {self._timeout} s", _output(result))

    def _is_forgotten(self, host: str) -> bool:
        result = CommandResult(*self._module.run_command(["crm_node", "--list"]))
        names = [name for line in result.output.splitlines() for name in line.split()[1:2]]
        return result.code == 0 and bool(names) and host not in names

    def wait_for_election(self) -> str:
        """Return the CIB once it names a DC. Until then, a joining node still has its own CIB, not the cluster's."""
        result = self._wait(["cibadmin", "--query"], lambda result: DC_ELECTED_MARKER in result.output)
        if DC_ELECTED_MARKER not in result.output:
            self._fail(f"Pacemaker did not elect a DC within {self._timeout} s", "see crm_mon -1")
        return result.output

    def supersede(self, cib: str) -> None:
        """Raise admin_epoch before a change, so that no CIB from an earlier image can replace the changed one.

        When nodes join, the highest version wins, and a node that runs alone raises its ordinary epoch. A CIB without
        resources is skipped: it may belong to a new node that has yet to join.
        """
        found = re.search(r' admin_epoch="(\d+)"', cib)
        if not found or "<primitive " not in cib:
            return
        version = f'<cib admin_epoch="{int(found[1]) + 1}"/>'
        code, output, errors = self._module.run_command(["cibadmin", "--modify", "--xml-text", version])
        if code:
            self._module.warn(f"The CIB's admin_epoch could not be raised: {(errors or output).strip()}")

    def compare(self, program: str) -> str:
        """Return the required patch. Retry, because Pacemaker may not respond during an election."""
        result = self._wait(RUN_STDIN, _is_comparison, data=program)
        if not _is_comparison(result):
            self._fail(f"The CIB could not be compared within {self._timeout} s", _output(result))
        return result.output if result.code == CIB_DIFFERS_EXIT_CODE else ""

    def upgrade_schema(self) -> None:
        """Upgrade the CIB to the newest schema that all nodes support.

        Otherwise every Pacemaker command, and the scheduler during a failover, converts the CIB again, which costs 0.2
        s of CPU time. The request is lost if the nodes have not elected a DC yet.
        """
        code, output, errors = self._module.run_command(["cibadmin", "--upgrade", "--force"])
        if code:
            self._module.warn(f"The CIB schema could not be upgraded: {(errors or output).strip()}")

    def change(self, program: str) -> None:
        """Patch the CIB. A patch fails if another node changed the CIB after the comparison, so compare again then.

        A resource that Pacemaker would restart needlessly is unmanaged until a probe has recorded its new parameters.
        That equals a reload, because each action of the agents reads the current parameters.
        """
        end = time.monotonic() + self._timeout
        is_probed = False
        while patch := self.compare(program):
            unmanaged = [] if is_probed else self._unmanage(patch)
            result = CommandResult(*self._module.run_command(["cibadmin", "--patch", "--xml-pipe"], data=patch))
            if result.code == 0:
                if not unmanaged:
                    return
                self._probe_again(unmanaged)
                is_probed = True
                continue  # the next patch makes them managed again
            if time.monotonic() >= end:
                self._fail(
                    f"The CIB could not be patched within {self._timeout} s", result.errors.strip() or _output(result)
                )
            time.sleep(POLL_SECONDS)

    def _unmanage(self, patch: str) -> list[probed_resources.Probe]:
        probes = probed_resources.needlessly_restarted(self.wait_for_election(), patch)
        for probe in probes:
            xml = probed_resources.unmanaged_until(probe.resource, time.time() + UNMANAGED_SECONDS)
            command = ["cibadmin", "--modify", "--scope", "resources", "--xml-text", xml]
            result = CommandResult(*self._module.run_command(command))
            if result.code:
                self._fail(f"The change was not applied, because it would restart {probe.resource}", _output(result))
        return probes

    def _probe_again(self, probes: Sequence[probed_resources.Probe]) -> None:
        def is_done(cib: CommandResult) -> bool:
            new = {each.resource for each in probed_resources.probes(cib.output) if each not in probes}
            return all(each.resource in new for each in probes)

        for probe in probes:
            refresh = ["crm_resource", "--refresh", "--resource", probe.resource, "--node", probe.node]
            self._module.run_command(refresh)
        seconds = min(self._timeout, UNMANAGED_SECONDS)
        if not is_done(self._wait(["cibadmin", "--query"], is_done, seconds)):
            self._module.warn(
                f"Pacemaker did not probe the changed resources within {seconds} s, and may restart them."
            )

    def wait_until_served(self, command: str) -> None:
        result = self._wait(
            [command, "status", "--json"], lambda result: bool(parse_status({"stdout": result.output}).get("served"))
        )
        pair = parse_status({"stdout": result.output})
        if not pair.get("served"):
            troubles = "; ".join(trouble["text"] for trouble in pair.get("troubles") or [])
            served = f"The cluster did not provide NAT within {self._timeout} s"
            self._fail(f"{served}. `evernat status` reports", troubles or _output(result))

    def _wait(
        self, command: list[str], is_done: Callable[[CommandResult], bool], seconds: int = 0, data: str | None = None
    ) -> CommandResult:
        """Run the command at least once, until `is_done` or the timeout, and return its last result."""
        end = time.monotonic() + (seconds or self._timeout)
        while True:
            result = CommandResult(*self._module.run_command(command, data=data))
            if is_done(result) or time.monotonic() >= end:
                return result
            time.sleep(POLL_SECONDS)

    def _fail(self, what: str, last: str) -> None:
        self._module.fail_json(msg=f"{what}: {last}")


def _is_comparison(result: CommandResult) -> bool:
    """Return whether the program finished. A command that fails in it may also exit with 1, but prints no patch."""
    return result.code == CIB_SAME_EXIT_CODE or (result.code == CIB_DIFFERS_EXIT_CODE and bool(result.output.strip()))


def _output(result: CommandResult) -> str:
    return (result.output or result.errors).strip() or "no output"


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            "reread": {"type": "path"},
            "members": {"type": "list", "elements": "str", "default": []},
            "forget": {"type": "list", "elements": "str", "default": []},
            "touch": {"type": "path"},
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
    cib = cluster.wait_for_election() if wanted["patch"] and acts else ""
    patch = cluster.compare(wanted["patch"]) if wanted["patch"] else ""
    if patch and acts:
        cluster.upgrade_schema()
        cluster.supersede(cib)
        cluster.change(wanted["patch"])
    if wanted["touch"] and acts:
        Path(wanted["touch"]).touch()
    if wanted["status"] and acts:
        cluster.wait_until_served(wanted["status"])
    more = {"diff": {"prepared": patch}} if patch and module._diff else {}
    module.exit_json(changed=bool(wanted["reread"] or wanted["forget"] or patch), patch=patch, **more)


if __name__ == "__main__":
    main()
