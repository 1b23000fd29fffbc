# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the actions specific to ocf:evernat:eip: cleanup after a switchover, and validate-all."""

from __future__ import annotations

from types import SimpleNamespace
from typing import Any
from unittest.mock import Mock

import pytest

from _evernat_core.api import ApiError
from evernat.aws import denials, session
from evernat.kernel import netconfig
from evernat.kernel.netlink import Address
from evernat.pacemaker import ocf
from evernat.replication import follower
from evernat.resources import guard
from evernat.resources import start as resources_start
from evernat.resources import stop as resources_stop
from evernat.resources.eip import agent, claim_tags, cleanup, dry_run, migrate, mirror, validate
from evernat.resources.eip.association import Association
from evernat.resources.eip.client import Client
from evernat.resources.eip.mover import EipMover
from evernat.util import lock
from evernat.util.deadline import Deadline
from evernat.watcher.modes import eip
from evernat.watcher.partition import eip_witness
from tests.support.node.eip_bench import EIP, OWN_ENI, OWN_IP, PARAMETERS, TABLES

# Where ansible-test runs this, conftest.py makes the agents' library known.
from tests.support.node.fixtures import Recorder
from tests.support.node.stale_ec2 import StaleEc2
from tests.support.virtual_time import VirtualClock


@pytest.fixture
def call(log: Recorder) -> Any:
    environ = {f"OCF_RESKEY_{name}": value for name, value in PARAMETERS.items()}
    return ocf.Call("monitor", environ, agent.AGENT.settings_of(environ), Deadline(20), log)  # type: ignore[arg-type]


@pytest.mark.parametrize("is_probe", [False, True])
def test_a_recurring_monitor_clears_what_is_left_of_a_planned_move(
    monkeypatch: pytest.MonkeyPatch, call: Any, is_probe: bool
) -> None:
    """A probe changes nothing."""
    cleared: list[Any] = []
    monkeypatch.setattr(cleanup, "clear", cleared.append)
    monkeypatch.setattr(agent, "monitor_link", lambda call: ocf.OCF_SUCCESS)
    call.environ["OCF_RESKEY_CRM_meta_interval"] = "0" if is_probe else "5000"
    assert call.is_probe is is_probe
    assert agent.monitor(call) == ocf.OCF_SUCCESS
    assert len(cleared) == (not is_probe)


def test_a_host_that_has_stopped_sends_no_more_copies(monkeypatch: pytest.MonkeyPatch, call: Any) -> None:
    steps: list[Any] = []

    def stop(call: Any, after: Any) -> int:
        steps.append("stopped")
        after(True)
        return ocf.OCF_SUCCESS

    monkeypatch.setattr(resources_stop, "stop", stop)
    monkeypatch.setattr(mirror, "disable", steps.append)
    assert agent.stop(call) == ocf.OCF_SUCCESS
    assert steps == ["stopped", call.settings.mark]


def test_the_watcher_finds_the_service_by_its_address(call: Any) -> None:
    """The link of an Elastic IP is always there."""
    addresses = [Address(3, netconfig.PLACEHOLDER_ADDRESS, 32)]
    kernel: Any = SimpleNamespace(addresses=lambda: addresses)
    assert not eip.is_here(call.settings, kernel)
    addresses.append(Address(3, PARAMETERS["private_ip"], 32))
    assert eip.is_here(call.settings, kernel)


def assert_each_route_and_the_own_address(tried: Mock) -> None:
    names = "NetworkInterfaceId", "PrivateIpAddress", "RouteTableId"
    named = {each.args[0][name] for each in tried.call_args_list for name in names if name in each.args[0]}
    assert named == {PARAMETERS["interface_id"], PARAMETERS["private_ip"], *TABLES}
    own = {"NetworkInterfaceId": OWN_ENI, "PrivateIpAddress": OWN_IP, "AllocationId": EIP, "ResourceId.1": EIP}
    assert all(each.args[0].get(name, own[name]) == own[name] for each in tried.call_args_list for name in own)


def test_validate_all_names_what_a_takeover_would_meet(monkeypatch: pytest.MonkeyPatch, call: Any) -> None:
    ec2, missing = StaleEc2(VirtualClock(), 0), list[str]()
    tools: Any = SimpleNamespace(elastic_ip=Client(ec2, EIP))  # type: ignore[arg-type]
    monkeypatch.setattr(netconfig, "missing_for_start", lambda config: missing)
    monkeypatch.setattr(validate, "Dependencies", lambda settings: tools)
    monkeypatch.setattr(ec2, "dry_run", tried := Mock(wraps=ec2.dry_run))
    assert validate.validate(call) == ocf.OCF_SUCCESS
    assert_each_route_and_the_own_address(tried)
    ec2.refusals = {"AssociateAddress": ApiError("OperationNotPermitted", "says EC2")}
    with pytest.raises(ocf.Failure, match="EC2 would refuse AssociateAddress: OperationNotPermitted: says EC2"):
        validate.validate(call, tools)
    ec2.away_until = float("inf")
    with pytest.raises(ocf.Failure, match="Timeout"):
        validate.validate(call, tools)
    missing.append("the rules of the router are missing")
    with pytest.raises(ocf.Failure, match="the rules of the router are missing"):
        validate.validate(call, tools)
    monkeypatch.setattr(
        netconfig, "missing_for_start", Mock(side_effect=netconfig.HostError("the kernel does not tell"))
    )
    with pytest.raises(ocf.Failure, match="the kernel does not tell"):
        validate.validate(call, tools)


def test_validate_all_passes_just_after_a_move(monkeypatch: pytest.MonkeyPatch, call: Any) -> None:
    ec2 = StaleEc2(VirtualClock(), 5.0)
    monkeypatch.setattr(denials, "time", ec2.time)
    monkeypatch.setattr(netconfig, "missing_for_start", lambda config: [])
    ec2.time.sleep(60)
    ec2.lead_to(OWN_ENI, OWN_IP)
    assert validate.validate(call, SimpleNamespace(elastic_ip=Client(ec2, EIP))) == ocf.OCF_SUCCESS


def test_a_start_asks_the_other_host_and_ec2_while_it_is_loaded(monkeypatch: pytest.MonkeyPatch, call: Any) -> None:
    start, early = Mock(), Mock()
    monkeypatch.setattr(session, "ec2_client", Mock())
    monkeypatch.setattr(guard, "answers", lambda settings: settings is call.settings)
    monkeypatch.setattr(Client, "prefetch_description", early)
    monkeypatch.setattr(resources_start, "start", start)
    assert agent.start(call) is start.return_value
    given, tools, mover = start.call_args.args
    assert (given, mover, tools.answers(), early.call_count) == (call, EipMover, True, 1)


def test_each_half_of_a_planned_move_has_its_action(monkeypatch: pytest.MonkeyPatch, call: Any) -> None:
    monkeypatch.setattr("evernat.resources.eip.rollback.prepare", Mock())
    monkeypatch.setattr(migrate, "migrate_to", lambda call: "gives")
    monkeypatch.setattr(migrate, "migrate_from", lambda call: "takes")
    assert (agent.migrate_to(call), agent.migrate_from(call)) == ("gives", "takes")


@pytest.mark.parametrize(("level", "code"), [("", 0), ("9", 0), ("10", 6)])
def test_validate_all_asks_ec2_from_level_10_on(
    monkeypatch: pytest.MonkeyPatch, call: Any, level: str, code: int
) -> None:
    monkeypatch.setattr(validate, "validate", lambda call: 6)
    call.environ["OCF_CHECK_LEVEL"] = level
    assert agent.validate_all(call) == code


def test_it_is_the_other_hosts_address_that_answers_for_the_service(call: Any) -> None:
    assert call.settings.ip_elsewhere == PARAMETERS["peer_ip"]


def test_the_clients_packets_get_the_elastic_ip_as_their_source(call: Any) -> None:
    assert call.settings.link_config().nat_ip == PARAMETERS["public_ip"]


@pytest.mark.parametrize("association", ["eipassoc-1", ""])
def test_a_dry_run_disassociates_only_an_existing_association(association: str) -> None:
    calls = dry_run.calls(Association(EIP, association), "eni-1", "10.0.1.4", ["rtb-1"])
    ended = [each["AssociationId"] for each in calls if each["Action"] == "DisassociateAddress"]
    assert ended == ([association] if association else [])


@pytest.mark.parametrize(
    ("code", "told"),
    [
        ("UnauthorizedOperation", "UnauthorizedOperation: its role may not call ReplaceRoute: no"),
        ("OperationNotPermitted", "Refused: EC2 would refuse ReplaceRoute: OperationNotPermitted: no"),
    ],
)
def test_the_watcher_blames_the_role_for_a_denial_alone(
    monkeypatch: pytest.MonkeyPatch, call: Any, code: str, told: str
) -> None:
    ec2: Any = StaleEc2(VirtualClock(), 0)
    ec2.refusals, call.settings.elastic_ip = {"ReplaceRoute": ApiError(code, "no")}, EIP
    monkeypatch.setattr(ec2, "ask", asked := Mock(wraps=ec2.ask))
    monkeypatch.setattr(eip, "has_interface", lambda mac: True)
    monkeypatch.setattr(ec2, "dry_run", tried := Mock(wraps=ec2.dry_run))
    with pytest.raises(ApiError, match=f"^{told}$"):
        eip.dry_run_takeover(call.settings, ec2, "i-1", 10.0)
    assert asked.call_args_list[0].args[0]["Filter.1.Value.1"] == EIP
    assert_each_route_and_the_own_address(tried)


def test_the_watcher_follows_the_services_own_replica_and_gives_way_to_a_start(
    monkeypatch: pytest.MonkeyPatch, call: Any
) -> None:
    made = Mock()
    monkeypatch.setattr(follower, "MultiServiceFollower", made)
    call.settings.elastic_ip, call.settings.link = EIP, 2
    call.settings.peer_interface_id = call.settings.repair_drift = None
    monkeypatch.setattr("evernat.watcher.partition.claims.Claims", lambda *arguments: arguments[2])
    is_starting: Any = eip.build_components(call)[1]
    *named, alone = made.call_args.args
    assert (named, made.call_args.kwargs) == ([EIP, PARAMETERS["public_ip"]], {"link": 2, "mark": 70})
    with lock.Lock(EIP, Deadline(0.0)), alone() as is_alone:
        assert not is_alone
        assert is_starting()
    assert not is_starting()


def test_the_watcher_mirrors_the_packets_of_its_own_service(monkeypatch: pytest.MonkeyPatch, call: Any) -> None:
    call.settings.elastic_ip = EIP
    call.settings.peer_interface_id = call.settings.repair_drift = None
    monkeypatch.setattr("evernat.watcher.partition.claims.Claims", lambda settings, witness, is_starting, log: log)
    monkeypatch.setattr("evernat.watcher.partition.dual_active.DualActive", lambda mirror, log: (mirror(True), log))
    monkeypatch.setattr(mirror, "mirror", lambda mark, begins: (mark, begins))
    assert eip.build_components(call)[1:] == (call.log, ((70, True), call.log))


def test_a_witness_claims_its_own_elastic_ip_at_its_own_endpoint(monkeypatch: pytest.MonkeyPatch, call: Any) -> None:
    call.settings.elastic_ip, call.settings.endpoint = EIP, "https://ec2.example"
    monkeypatch.setattr(session, "ec2_client", to_ec2 := Mock(return_value=Mock(clock_error=0.0)))
    monkeypatch.setattr(eip_witness, "find_instance_id", lambda service, seconds: "i-1")
    eip_witness.Witness(call.settings, call.log).claim(0)
    assert to_ec2.call_args.args == ("eu-west-1", "https://ec2.example")
    assert to_ec2.return_value.ask.call_args.args[0] == claim_tags.write(EIP, "i-1", 0)
