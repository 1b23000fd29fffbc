# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The status of a lost node that Auto Scaling should replace."""

from __future__ import annotations

import pytest

from evernat.cli import status
from evernat.health import metrics, replacements, troubles
from evernat.health.snapshot import Snapshot
from tests.support.node.fake_host import LOST
from tests.support.node.recorded import CIB, seen

NOTE = '<instance_attributes id="n"><nvpair id="i" name="instance" value="i-2"/></instance_attributes>'


def gone_for(seconds: float) -> Snapshot:
    found = seen("nat-a", LOST)
    found.gone = {"nat-b": found.at - seconds}
    return found


@pytest.mark.parametrize(
    ("seconds", "level", "says", "remedy"),
    [
        (5, "info", "AWS is replacing it", "wait"),
        (599, "info", "AWS is replacing it", "wait"),
        (600, "warning", "AWS has not replaced it", "--auto-scaling-group-name nat-b"),
    ],
)
def test_help_is_called_for_once_it_is_needed(seconds: float, level: str, says: str, remedy: str) -> None:
    found = gone_for(seconds)
    (trouble,) = troubles.find_all([found])
    assert (trouble.kind, trouble.level) == ("host-lost", level)
    assert says in trouble.text
    assert remedy in trouble.remedy
    assert status.exit_code(found, [trouble]) == int(level == "warning")
    numbers = "".join(metrics.lines([found]))
    assert f'kind="host-lost",level="warning"}} {int(level == "warning")}\n' in numbers
    assert 'evernat_host_gone_since_timestamp_seconds{pair="nat",name="nat-b"}' in numbers
    told = {host["name"]: host["gone_since"] for host in status.as_data([found], [trouble])["hosts"]}
    assert told == {"nat-a": None, "nat-b": found.gone["nat-b"]}


def test_a_host_that_serves_unheard_is_not_being_replaced() -> None:
    found = gone_for(5)
    assert found.cluster
    found.cluster.holder, found.here, found.barred_code = "", False, "peer-active"
    (trouble,) = troubles.find(found)
    assert (trouble.kind, trouble.level) == ("host-lost", "warning")


def test_a_host_has_written_down_which_instance_it_is() -> None:
    cib = CIB.replace('uname="nat-b"/>', f'uname="nat-b">{NOTE}</node>', 1)
    assert replacements.instances(cib) == {"nat-b": "i-2"}
    assert replacements.instances("") == {}
