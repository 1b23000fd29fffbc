# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find the started resources whose recurring monitor does not run. No I/O.

Pacemaker cancels a monitor before every other action except a probe, but keeps its last result in the CIB. A monitor
therefore runs only if it was scheduled after all those actions.
"""

from __future__ import annotations

import xml.etree.ElementTree as ET


def unmonitored(report: ET.Element, cib: ET.Element) -> list[str]:
    """Return "RESOURCE on NODE" for each one, given the XML of `crm_mon` and the CIB."""
    found = []
    for resource in report.iterfind(".//resource[@active='true']"):
        for node in resource.iterfind("node"):
            name, host = resource.get("id"), node.get("name")
            history = f"./status/node_state[@uname='{host}']//lrm_resource[@id='{name}']/lrm_rsc_op"
            if not _is_monitored(cib.findall(history)):
                found.append(f"{name} on {host}")
    return found


def _is_monitored(operations: list[ET.Element]) -> bool:
    monitors = [_call(each) for each in operations if each.get("interval") != "0"]
    others = [_call(each) for each in operations if each.get("operation") != "monitor"]
    return max(monitors, default=-1) > max(others, default=0)


def _call(operation: ET.Element) -> int:
    """Return the position in the node's history, or -1 for an operation without a result."""
    return int(operation.attrib["call-id"])
