# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Find the NAT resources that a CIB patch would restart needlessly. No I/O. PRIVATE to the collection.

After a refresh or its own restart, Pacemaker probes a resource. It records a probe that finds the resource running as
a failure, without the list of reloadable parameters. Until the next start, any parameter change then causes a restart.
"""

from __future__ import annotations

import re
import time
from collections.abc import Iterator
from typing import NamedTuple
from xml.etree import ElementTree

NAT_AGENTS = ("eni", "eip")
RUNNING_CODES = ("0", "190")  # success, and degraded
OFFLINE = ("offline", "0")  # Pacemaker 3 records the time at which a node came online
ID_IN_PATH = re.compile(r"\[@id='([^']*)'\]")


class Probe(NamedTuple):
    """A probe that found a resource running. A change of one of `restart_parameters` does need a restart."""

    resource: str
    node: str
    call_id: str
    restart_parameters: frozenset[str]


def probes(cib: str) -> list[Probe]:
    """Return the probe of each running NAT resource that has not been started since. An unreadable CIB has none."""
    try:
        nodes = ElementTree.fromstring(cib).findall("status/node_state")
    except ElementTree.ParseError:
        return []
    return [
        Probe(
            resource.attrib["id"],
            node.attrib["uname"],
            last.attrib["call-id"],
            frozenset(last.attrib["op-force-restart"].split()),
        )
        for node in nodes
        if node.get("crmd", "0") not in OFFLINE
        for resource in node.iterfind(".//lrm_resource[@provider='evernat']")
        for last in resource.iterfind("lrm_rsc_op[@operation='monitor'][@interval='0'][@op-force-restart]")
        if resource.get("type") in NAT_AGENTS and last.get("rc-code") in RUNNING_CODES
    ]


def needlessly_restarted(cib: str, patch: str) -> list[Probe]:
    """Return the probes of the resources of which the patch changes parameters, but only reloadable ones."""
    changes = {probe: {*_changed_parameters(probe, cib, patch)} for probe in probes(cib)}
    return [probe for probe, names in changes.items() if names and not names & probe.restart_parameters]


def _changed_parameters(probe: Probe, cib: str, patch: str) -> Iterator[str]:
    """Yield the parameters that change on the probe's node. The IDs of their sets come from resources.xml.j2."""
    sets = {f"{probe.resource}-params", f"{probe.resource}-on-{probe.node}"}
    by_id = {each.get("id"): each for each in ElementTree.fromstring(cib).iterfind("configuration/resources//*")}
    for change in ElementTree.fromstring(patch).iterfind("change"):
        ids = ID_IN_PATH.findall(change.attrib["path"])
        if change.get("operation") != "move" and sets.intersection(ids):
            element = change if change.get("operation") == "create" else by_id.get(ids[-1], change)
            yield from (each.attrib["name"] for each in element.iter("nvpair"))


def unmanaged_until(resource: str, end: float) -> str:
    """Return the XML that keeps Pacemaker from stopping a resource. It expires, in case the deployment is killed."""
    name = f"{resource}-reload-{end:.0f}"
    date = time.strftime("%Y-%m-%d %H:%M:%SZ", time.gmtime(end))
    return (
        f'<primitive id="{resource}"><meta_attributes id="{name}"><rule id="{name}-rule" score="INFINITY">'
        f'<date_expression id="{name}-end" operation="lt" end="{date}"/></rule>'
        f'<nvpair id="{name}-is-managed" name="is-managed" value="false"/></meta_attributes></primitive>'
    )
