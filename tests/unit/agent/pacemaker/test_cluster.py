# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Who serves while something moves, by what crm_mon tells."""

from __future__ import annotations

import pytest

from pacemaker import cluster

NODES = '<nodes><node name="nat-a" online="true"/><node name="nat-b" online="true"/></nodes>'
STATES = {
    "it serves": ("Started", "", ["nat-b"], {"nat-b": [(5, "start", 0), (6, "monitor", 0)]}, "nat-b"),
    "its first monitor runs": ("Started", "Monitoring", ["nat-b"], {"nat-b": [(5, "start", 0)]}, "nat-b"),
    "it starts": ("Starting", "Starting", ["nat-b"], {"nat-b": [(-1, "start", -1)]}, ""),
    "it was named too early": ("Started", "", ["nat-b"], {"nat-b": [(5, "stop", 0)]}, ""),
    "a probe had found nothing": ("Started", "", ["nat-b"], {"nat-b": [(5, "monitor", 7)]}, ""),
    "the other one was told of the move": (
        "Started",
        "",
        ["nat-b"],
        {"nat-a": [(7, "migrate_to", 0)], "nat-b": [(5, "monitor", 7)]},
        "nat-a",
    ),
    "the other one stops": (
        "Stopping",
        "",
        ["nat-a", "nat-b"],
        {"nat-a": [(-1, "stop", -1)], "nat-b": [(8, "migrate_from", 0)]},
        "nat-b",
    ),
    "it stops": ("Stopping", "Stopping", ["nat-b"], {"nat-b": [(5, "start", 0), (-1, "stop", -1)]}, ""),
}


@pytest.mark.parametrize("name", STATES)
def test_who_serves(name: str) -> None:
    """Two readers of crm_mon differed in half of these states."""
    role, pending, hosts, history, holder = STATES[name]
    done = "".join(
        f'<node name="{host}"><resource_history id="eni">'
        + "".join(f'<operation_history call="{call}" task="{task}" rc="{rc}"/>' for call, task, rc in operations)
        + "</resource_history></node>"
        for host, operations in history.items()
    )
    has = "".join(f'<node name="{host}"/>' for host in hosts)
    is_pending = f' pending="{pending}"' if pending else ""
    resource = f'<resource id="eni" role="{role}" managed="true"{is_pending}>{has}</resource>'
    monitor = f"<r>{NODES}<resources>{resource}</resources><node_history>{done}</node_history></r>"
    found = cluster.parse(monitor, "<cib/>")
    assert found.holder == holder
    assert found.is_shared is (len(hosts) > 1)
