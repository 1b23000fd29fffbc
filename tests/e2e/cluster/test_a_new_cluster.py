# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the cluster as `site` has just deployed it. The file's name makes it the first to run."""

from __future__ import annotations

import json
import re
import time

import pytest

from tests.support import streams
from tests.support.e2e.pair_under_test import PairUnderTest
from tests.support.e2e.topologies import BOTH

NEEDED = {"provision_name", "provision_subnet_id", "provision_route_table_ids"}


@BOTH
def test_three_values_and_the_failover_method_are_enough(pair: PairUnderTest) -> None:
    assert json.loads(pair.lab.pair_file.read_text()).keys() - {"provision_failover"} == NEEDED
    with pair.traffic() as traffic:
        assert traffic.stop().connects_failed == 0


def filtered_packets(pair: PairUnderTest) -> int:
    """Return the number of packets that the standby's reverse path filter has dropped."""
    names, values = pair.run(pair.standby, "grep", "^TcpExt:", "/proc/net/netstat").splitlines()
    return int(values.split()[names.split().index("IPReversePathFilter")])


def test_the_pings_of_the_active_node_are_no_martians_on_the_new_standby(pair: PairUnderTest) -> None:
    before = filtered_packets(pair)
    time.sleep(1.0)  # ten pings
    assert filtered_packets(pair) == before


def standard_output(pair: PairUnderTest, playbook: str, as_json: bool = False) -> str:
    run = streams.play(pair.lab.operator, f"evernat.aws.{playbook}", "-e", f"@{pair.lab.pair_file}", as_json=as_json)
    assert run.returncode == 0, run.stdout + run.stderr
    return run.stdout


@BOTH
def test_an_unchanged_site_is_short_and_names_only_the_work_that_it_does(pair: PairUnderTest) -> None:
    output = standard_output(pair, "site")
    assert re.findall(r"\bchanged=(\d+)", output) == ["0"] * 3
    names = streams.task_names(output)
    assert [name for name in names if names.count(name) > 1] == []
    assert "skipping: [" not in output
    assert len(output.splitlines()) <= 130, output


@pytest.mark.parametrize("playbook", ["site", "verify"])
def test_a_json_callback_prints_only_json(pair: PairUnderTest, playbook: str) -> None:
    results = json.loads(standard_output(pair, playbook, as_json=True))
    assert "is healthy" in json.dumps(results)
