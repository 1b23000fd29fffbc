# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the drift check of a standby's own ENI, from the watcher's parameters to the monitor's result."""

from __future__ import annotations

from pathlib import Path
from typing import Any
from unittest.mock import Mock

import pytest

from evernat.aws import imds, session
from evernat.pacemaker import ocf
from evernat.state import findings
from evernat.watcher import agent, heartbeat
from evernat.watcher.checks import drift_scan
from evernat.watcher.checks.drift import DriftCheck
from evernat.watcher.modes import eip
from tests.support.node.standby_vpc import INSTANCE, PEER_IP, StandbyVpc

EIP, GROUP = "eipalloc-0123456789abcdef0", "sg-0123456789abcdef0"


class Standby:
    """A standby whose ENI has the source/destination check on."""

    def __init__(self, environ: dict[str, str]) -> None:
        self.vpc = StandbyVpc({"sourceDestCheck": "true"})
        self.now = 0.0
        self._environ = environ
        self.configure()

    def configure(self, **parameters: str) -> None:
        parameters.update(peer_ip=PEER_IP, elastic_ip=EIP, route_tables="rtb-0123456789abcdef0")
        more = {f"OCF_RESKEY_{name}": value for name, value in parameters.items()}
        self.settings = agent.AGENT.settings_of({**self._environ, **more})
        scanner = drift_scan.build_scanner(self.settings)
        self.check = DriftCheck(EIP, 300, scanner.scan, scanner.scan_from_standby, Mock(), lambda: self.now)
        self.check.tick(False)

    def scan_after(self, seconds: float, here: bool = False) -> None:
        self.now += seconds
        self.check.tick(here)
        assert self.check._background.thread, "no scan was due"
        self.check._background.thread.join()
        self.check.tick(here)

    def monitor(self) -> int:
        return agent.monitor(Mock(is_probe=False, settings=self.settings))


@pytest.fixture
def standby(monkeypatch: pytest.MonkeyPatch, environ: dict[str, str], tmp_path: Path) -> Standby:
    monkeypatch.setattr(findings, "FINDINGS_FILE", f"{tmp_path}/{{}}.{{}}")
    monkeypatch.setattr(imds, "find_instance_id", lambda metadata, timeout: INSTANCE)
    monkeypatch.setattr(eip, "dry_run_takeover", lambda *arguments: [])
    monkeypatch.setattr(heartbeat, "is_outdated", lambda path: False)
    for name in ("_daemon_problem", "_restore_attributes", "_is_here"):
        monkeypatch.setattr(agent, name, lambda argument: False)
    node = Standby(environ)
    monkeypatch.setattr(session, "ec2_client", lambda *arguments: node.vpc)
    return node


def test_an_unfit_interface_is_reported_and_blocks_failback_until_it_is_fixed(standby: Standby, capsys: Any) -> None:
    standby.scan_after(150)
    assert (standby.monitor(), standby.check.has_trouble()) == (ocf.OCF_DEGRADED, True)
    assert capsys.readouterr().err.endswith(
        "unready: [source_dest_check] eni-0123456789abcdef0 has its source/destination check on\n"
    )
    standby.vpc.own["sourceDestCheck"] = "false"
    standby.scan_after(60)
    assert (standby.monitor(), standby.check.has_trouble()) == (ocf.OCF_SUCCESS, False)


def test_a_later_scan_reads_both_interfaces_in_one_call(standby: Standby) -> None:
    vpc = standby.vpc
    vpc.own["sourceDestCheck"] = "false"
    standby.scan_after(150)
    vpc.calls.clear()
    standby.scan_after(360)
    assert (standby.monitor(), vpc.calls) == (ocf.OCF_SUCCESS, ["DescribeNetworkInterfaces"])


def test_an_interface_that_has_lost_its_address_is_still_found(standby: Standby) -> None:
    standby.vpc.own.update(sourceDestCheck="false", privateIpAddressesSet=[{"privateIpAddress": "10.0.1.9"}])
    standby.scan_after(150)
    assert "lacks the address" in findings.of_standby(EIP)[0]


def test_an_api_error_does_not_clear_the_report(standby: Standby) -> None:
    standby.scan_after(150)
    standby.vpc.errors["DescribeNetworkInterfaces"] = "Unavailable"
    standby.scan_after(60)
    assert standby.monitor() == ocf.OCF_DEGRADED


def test_a_failover_to_the_unfit_node_is_reported_as_an_outage_within_seconds(standby: Standby) -> None:
    standby.scan_after(150)
    standby.check.tick(True)
    standby.scan_after(10, here=True)
    assert findings.of_standby(EIP)[0].startswith("cut-off: [source_dest_check] the source/dest check is on")


def test_the_standby_makes_the_allowed_repairs(standby: Standby) -> None:
    standby.configure(repair_drift="source_dest_check,route,elastic_ip")
    standby.scan_after(150)
    assert [call for call in standby.vpc.calls if "Describe" not in call] == ["ModifyNetworkInterfaceAttribute"]
    assert standby.monitor() == ocf.OCF_SUCCESS


def test_a_verification_clears_what_is_fixed_and_keeps_lesser_drift(standby: Standby) -> None:
    standby.configure(security_groups=GROUP)
    standby.scan_after(150)
    standby.vpc.own["sourceDestCheck"] = "false"
    agent._refresh_findings(standby.settings)
    assert findings.of_standby(EIP) == [
        f"[security_groups] the security groups are sg-open, and should include {GROUP}"
    ]
