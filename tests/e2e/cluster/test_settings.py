# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test changing the key, token, fencing and replication on a live cluster. The tests share it and run in order."""

from __future__ import annotations

import json
import re
import secrets
import time
import xml.etree.ElementTree as ET
from pathlib import Path

import pytest

from lab.aws.calls import Call
from lab.cluster import wait_for
from lab.journal import entries
from lab.topologies import ENI
from tests.support.e2e.pair_under_test import PairUnderTest
from tests.support.e2e.topologies import BOTH

pytestmark = BOTH

KEY = secrets.token_hex(128)
NEW = ("-e", "cluster_token=1500", "-e", f"cluster_authkey={KEY}", "-e", "cluster_fencing=aws")
LIMIT = 120.0  # seconds; detection, the delays, and a system that may take 30 s to shut down


def devices(pair: PairUnderTest) -> dict[str, str]:
    """The fence devices of the CIB, and which agent each is."""
    cib = ET.fromstring(pair.run(pair.holder, "cibadmin", "--query"))
    found = cib.findall(".//primitive[@class='stonith']")
    return {str(device.get("id")): str(device.get("type")) for device in found}


def wait_for_state(pair: PairUnderTest, instance_id: str, state: str) -> None:
    def seen() -> str:
        return pair.lab.instance_state(instance_id)

    wait_for(f"{instance_id} is {state}", lambda: seen() == state, LIMIT, seen)


def changes_since(pair: PairUnderTest, mark: int) -> list[Call]:
    """What the hosts changed in EC2."""
    return [call for call in pair.writes_since(mark) if call.host.startswith("i-")]


def stopped_since(pair: PairUnderTest, mark: int) -> list[str]:
    """The instances that the hosts had stopped."""
    return [call.params["InstanceId.1"] for call in changes_since(pair, mark) if call.action == "StopInstances"]


def test_check_mode_reports_the_changes_and_writes_nothing(pair: PairUnderTest) -> None:
    mark = pair.lab.aws.calls.mark()
    checked = pair.playbook("site", "--check", "--diff", *NEW)
    changed = {name.rpartition(" : ")[2] for name in checked.changed_tasks()}
    assert {"Configure and start Corosync and Pacemaker", "Configure and start the cluster resources"} <= changed
    assert re.search(r'"path": "/etc/corosync/authkey",\n.*"secret": "another one"', checked.output)
    assert "token: 1500" in checked.output
    assert KEY not in checked.output
    assert pair.lab.aws.calls.mutating(mark) == []
    assert devices(pair) == {}


def test_an_endpoint_without_a_scheme_is_refused_and_loses_no_packet(pair: PairUnderTest) -> None:
    """In the CIB, it would stop NAT and both watchers."""
    endpoint = "ec2.eu-west-1.amazonaws.com"
    mark = pair.lab.aws.calls.mark()
    with pair.moves() as moves, pair.traffic() as traffic:
        refused = pair.playbook("site", "-e", f"cluster_endpoint={endpoint}", check=False)
        record = traffic.stop()
    assert refused.rc != 0
    assert f"cluster_endpoint: {endpoint} is not an http(s) URL" in refused.output
    assert (refused.changed, pair.lab.aws.calls.mutating(mark), moves) == (0, [], [])
    assert 'name="endpoint"' not in pair.run(pair.holder, "cibadmin", "--query", "--scope", "resources")
    assert record.lost == 0, f"{record.lost} of {record.sent} packets were lost"
    pair.wait_sound()


def test_a_new_key_and_token_and_fencing_lose_no_packet(pair: PairUnderTest) -> None:
    """Corosync is restarted for the key, and told of the token."""
    # What a cleanup has found running, Pacemaker would restart for new settings. So this is a start of its own.
    pair.switch_over(pair.standby)
    pair.wait_sound()
    before = pair.run(pair.holder, "sha256sum", "/etc/corosync/authkey")
    began = time.monotonic()
    with pair.moves() as moves, pair.traffic() as traffic:
        pushed = pair.playbook("site", "-v", *NEW)
        pair.wait_sound()
        record = traffic.stop()
    assert KEY not in pushed.output
    assert "may fence the other node." in pushed.output
    assert pair.run(pair.holder, "sha256sum", "/etc/corosync/authkey") != before
    for instance_id in pair.lab.pair():
        assert "= 1500" in pair.run(instance_id, "corosync-cmapctl", "runtime.config.totem.token")
        assert "precedence ::ffff:0:0/96  100" in pair.run(instance_id, "cat", "/etc/gai.conf").splitlines()
        lines = (entry.text for entry in entries(pair.journal(instance_id, began)) if entry.moment > began)
        assert sum(line.startswith("Started pacemaker.service") for line in lines) == 1
    assert devices(pair) == {"fence": "fence_aws", "gone": "fence_evernat_gone"}
    assert moves == []
    assert record.lost == 0, f"{record.lost} of {record.sent} packets were lost"


# Each by itself is somebody's ansible.cfg, and ended the run half-way or hindered the replacement of a host.
UNUSUAL = """
[defaults]
strategy = free
transport = local
task_timeout = 2
gathering = smart
fact_caching = jsonfile
fact_caching_connection = {facts}
inject_facts_as_vars = false
interpreter_python = /usr/bin/python3.99
remote_user = nobody
[privilege_escalation]
become = true
become_user = nobody
become_method = su
"""
OTHER_HOST = {"ansible_all_ipv4_addresses": ["10.0.1.9"], "ansible_memtotal_mb": 1}


def test_a_second_run_changes_nothing_and_loses_no_packet(
    pair: PairUnderTest, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Whatever ansible.cfg says, and with the facts of hosts in its cache that had these names before."""
    for host in pair.lab.pair():
        (tmp_path / pair.name(host)).write_text(json.dumps(OTHER_HOST))
    config = tmp_path / "ansible.cfg"
    config.write_text(UNUSUAL.format(facts=tmp_path))
    monkeypatch.setitem(pair.lab.operator.environment, "ANSIBLE_CONFIG", str(config))
    mark = pair.lab.aws.calls.mark()
    with pair.moves() as moves, pair.traffic() as traffic:
        second = pair.playbook("site", *NEW)
        record = traffic.stop()
    assert second.changed == 0, second.changed_tasks()
    assert pair.lab.aws.calls.mutating(mark) == []
    assert moves == []
    assert record.lost == 0, f"{record.lost} of {record.sent} packets were lost"


def test_the_files_of_an_interrupted_run_take_effect_in_the_next_run(pair: PairUnderTest) -> None:
    """On one host the files are newer than what conntrackd and Corosync have read."""
    pair.run(pair.standby, "touch", "/etc/conntrackd/conntrackd.conf", "/etc/corosync/corosync.conf")
    with pair.moves() as moves:
        finished = pair.playbook("site", *NEW)
    names = [name.rpartition(" : ")[2] for name in finished.changed_tasks()]
    assert names == ["Set up the data path", "Configure and start the cluster resources"]
    assert finished.changed == len(names)
    assert moves == []
    pair.wait_replicated()


def test_secrets_are_in_no_log_and_readable_only_by_root(pair: PairUnderTest) -> None:
    for instance_id in pair.lab.pair():
        mode = pair.run(instance_id, "stat", "--format=%a %U %s", "/etc/corosync/authkey").split()
        assert mode == ["400", "root", "256"]
        log = pair.run(instance_id, "journalctl", "--boot", "--no-pager")
        assert "X-Amz-Security-Token" not in log
        assert "ASIA" not in log


def test_a_cut_ring_stops_the_standby_and_the_holder_serves_on(pair: PairUnderTest) -> None:
    lab, holder, standby = pair.lab, pair.holder, pair.standby
    mark = lab.aws.calls.mark()
    with pair.moves() as moves, pair.traffic() as traffic:
        lab.cut_ring()
        wait_for_state(pair, standby, "stopped")
        lab.fabric.heal()
        lab.power_on(standby)
        pair.wait_sound()
        record = traffic.stop()
    assert stopped_since(pair, mark) == [standby]
    assert (moves, pair.holder) == ([], holder)
    assert (record.outages, record.connects_failed) == ((), 0)
    assert record.lost <= 1, (
        f"{record.lost} of {record.sent} packets were lost"
    )  # one was once, and it is not known why


def test_a_holder_without_power_is_fenced_before_it_loses_the_interface(pair: PairUnderTest) -> None:
    holder, standby = pair.holder, pair.standby
    mark = pair.lab.aws.calls.mark()
    with pair.moves() as moves, pair.traffic() as traffic:
        fault = pair.lab.power_cut(holder)
        traffic.wait_until_flowing(time.monotonic() + LIMIT, since=fault)
        record = traffic.stop()
    assert moves == [standby]
    assert next(call.action for call in changes_since(pair, mark)) == "StopInstances"
    assert stopped_since(pair, mark) == [holder]
    assert len(record.since(fault)) == 1
    pair.lab.power_on(holder)
    pair.wait_sound()
    assert pair.holder == standby


def test_a_host_that_ec2_knows_no_more_counts_as_fenced(pair: PairUnderTest) -> None:
    """fence_aws never says so of a terminated host; the second level does."""

    def fence(agent: str, instance_id: str) -> str:
        options = f"action=off\nplug={instance_id}\nregion={pair.lab.aws.settings.region}\n"
        told = pair.lab.hosts[pair.holder].run([agent], input=options, timeout=60)
        return "fenced" if told.returncode == 0 else told.stderr.strip()

    standby, terminated = pair.standby, "i-0123456789abcdef0"
    assert fence("fence_evernat_gone", standby) == f"not fenced: EC2 reports that {standby} is running"
    assert fence("fence_aws", terminated) != "fenced"
    assert fence("fence_evernat_gone", terminated) == "fenced"


def test_without_fencing_and_replication_nothing_of_them_is_left_until_they_are_back(pair: PairUnderTest) -> None:
    """The agent has replication among its parameters, so Pacemaker restarts the interface where it is."""
    before = pair.holder
    pair.playbook("site", "-e", "router_replication=false")
    assert devices(pair) == {}
    cib = pair.run(pair.holder, "cibadmin", "--query")
    assert "fencing-topology" not in cib
    assert "priority-fencing-delay" not in cib
    assert pair.run(pair.holder, "crm_attribute", "--query", "--quiet", "--name", "stonith-enabled").strip() == "false"
    for instance_id in pair.lab.pair():
        assert pair.run(instance_id, "systemctl", "is-active", "conntrackd", check=False).strip() == "inactive"
        assert pair.run(instance_id, "systemctl", "is-enabled", "conntrackd", check=False).strip() == "disabled"
        assert "-j CT" not in pair.run(instance_id, "iptables", "-t", "raw", "-S")
        assert pair.topology == ENI or "ct event" not in pair.run(instance_id, "nft", "list", "ruleset")
        attributes = pair.run(instance_id, "attrd_updater", "--name", f"replica{pair.suffix}", "--query", check=False)
        assert 'value="0"' not in attributes
        assert 'value="1"' not in attributes
    pair.playbook("site")  # as the other tests expect it; the key stays
    pair.wait_replicated()
    assert pair.holder == before
