# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the cluster as `site` has just deployed it. The file's name makes it the first to run."""

from __future__ import annotations

import json

from tests.support import streams
from tests.support.e2e.pair_under_test import PairUnderTest
from tests.support.e2e.topologies import BOTH

NEEDED = {"provision_name", "provision_subnet_id", "provision_route_table_ids"}


@BOTH
def test_three_values_and_the_failover_method_are_enough(pair: PairUnderTest) -> None:
    assert json.loads(pair.lab.pair_file.read_text()).keys() - {"provision_failover"} == NEEDED
    with pair.traffic() as traffic:
        assert traffic.stop().connects_failed == 0


@BOTH
def test_an_unchanged_site_is_short_and_names_only_the_work_that_it_does(pair: PairUnderTest) -> None:
    run = pair.playbook("site")
    assert run.changed == 0
    names = streams.task_names(run.output)
    assert [name for name in names if names.count(name) > 1] == []
    assert "skipping: [" not in run.output
    assert len(run.output.splitlines()) <= 130, run.output
