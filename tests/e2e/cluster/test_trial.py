# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that the `trial` playbook's measurements match those of the lab's client, and that it cleans up."""

from __future__ import annotations

import json
import os
import signal

import pytest

from lab.topologies import ENI
from tests.support.e2e.pair_under_test import PairUnderTest
from tests.support.e2e.topologies import BOTH, ENI_ONLY
from tests.support.e2e.trials import TRIED, Killed, beyond_the_policy, left_of_trial, tried


@pytest.mark.ci
@BOTH
def test_its_client_sees_what_ours_sees(pair: PairUnderTest) -> None:
    mark = pair.lab.aws.calls.mark()
    with pair.traffic() as traffic:
        _, record = tried(pair, "-e", "trial_faults=crash")
        outages = traffic.stop().outages
    (crash,) = record["runs"]
    ours = [outage.milliseconds for outage in outages if outage.milliseconds]
    assert min(abs(crash["traffic"]["outage_ms"] - seen) for seen in ours) < 100, (crash["traffic"], ours)
    assert crash["traffic"]["connections_alive"] == crash["traffic"]["connections"] == 22
    assert crash["traffic"]["addresses"] == [pair.elastic_ip()]
    delays = pair.lab.settings.delays
    if pair.topology == ENI:
        injected = {"detach": delays.detach, "attach": delays.attach, "link": delays.attach + delays.link}
    else:
        injected = {"off": delays.association, "on": delays.association}
    (measured,) = record["ec2"]["runs"]
    for step, seconds in injected.items():
        # A busy machine adds time. The margin stays below one step, so counting the previous step too still fails.
        assert seconds - 0.1 <= measured[step] <= seconds + 0.8 * min(injected.values()), step
    assert record["harm"] == []
    assert beyond_the_policy(pair.lab, mark) == set()
    assert left_of_trial(pair.lab) == []


@BOTH
def test_it_goes_on_after_a_termination(pair: PairUnderTest) -> None:
    instances = set(pair.lab.pair())
    _, record = tried(pair, "-e", "trial_faults=terminate,reboot")
    assert [run["fault"] for run in record["runs"]] == ["terminate", "reboot"]
    if pair.topology == ENI:  # its move always costs downtime
        assert all(run["traffic"]["outage_ms"] > 0 for run in record["runs"])
    assert record["harm"] == []
    assert len(set(pair.lab.pair()) - instances) == 1
    assert left_of_trial(pair.lab) == []


def test_the_next_trial_removes_the_leftovers_of_a_killed_one(pair: PairUnderTest) -> None:
    def kill(line: str) -> None:
        if "Wait until all connections of the client are open" in line:
            raise Killed

    with pytest.raises(Killed):
        pair.playbook("trial", *TRIED, on_line=kill)
    assert len(left_of_trial(pair.lab)) == 3  # client, server and their security group
    _, record = tried(pair, "-e", "trial_faults=planned_move")
    assert record["harm"] == []
    assert left_of_trial(pair.lab) == []


def test_a_dead_client_ends_the_trial_and_keeps_the_earlier_results(pair: PairUnderTest) -> None:
    def kill_client(line: str) -> None:
        if "Stop the active instance" not in line:
            return
        running = [each for each in pair.lab.aws.snapshot().instances.values() if each.state == "running"]
        (client,) = [each for each in running if "-trial-client" in each.tags.get("Name", "")]
        (pid,) = [pid for pid, argv in pair.lab.hosts[client.id].commands().items() if "traffic.client" in argv]
        os.kill(pid, signal.SIGKILL)

    folder = pair.lab.state / "new" / "reports"
    options = ("-e", "trial_faults=planned_move,stop,crash", "-e", f"trial_folder={folder}")
    run = pair.playbook("trial", *TRIED, *options, check=False, on_line=kill_client)
    assert run.rc != 0
    assert "Reset the active node" not in run.output
    assert "The trial ended early, so the table has only" in run.output
    record = json.loads((folder / "trial-nat.json").read_text())
    assert "has stopped recording" in record["error"]
    assert (list(record["faults"]), record["harm"]) == (["planned move"], [])
    assert [pair.lab.instance_state(each) for each in pair.lab.pair()] == ["running", "running"]
    assert left_of_trial(pair.lab) == []


@pytest.mark.parametrize(
    ("setting", "told"),
    [
        ("provision_untracked_flows", "AWS leaves nothing untracked"),
        ("router_replication", "Connections are not replicated."),
    ],
)
def test_a_setting_that_costs_connections_is_named(pair: PairUnderTest, setting: str, told: str) -> None:
    off = ("-e", f"{setting}=false")
    pair.playbook("site", *off)
    try:
        run, record = tried(pair, *off, "-e", "trial_faults=crash")
    finally:
        pair.playbook("site")
    assert "connections died" in record["harm"][0]
    assert told in run.output
    assert setting in run.output


@ENI_ONLY
def test_a_pair_that_is_cut_off_is_refused_or_shown_as_it_is(pair: PairUnderTest) -> None:
    """With Elastic IP failover, each node has its own ENI, so the first switchover would end the outage."""
    eni = pair.nat_interface().id
    pair.lab.ec2.modify_network_interface_attribute(NetworkInterfaceId=eni, SourceDestCheck={"Value": True})
    try:
        refused, _ = tried(pair, check=False)
        assert refused.rc != 0
        assert "the source/dest check is on" in refused.output
        shown, record = tried(
            pair, "-e", "trial_despite_troubles=true", "-e", "trial_faults=planned_move", "-e", "trial_timeout=60"
        )
    finally:
        pair.lab.ec2.modify_network_interface_attribute(NetworkInterfaceId=eni, SourceDestCheck={"Value": False})
    assert "packets were not answered" in record["harm"][0]
    assert "the source/dest check is on" in shown.output
    assert left_of_trial(pair.lab) == []
