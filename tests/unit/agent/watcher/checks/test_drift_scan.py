# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test how the drift scanner is built from a node's parameters. test_drift.py covers its findings."""

from __future__ import annotations

from pathlib import Path
from typing import Any
from unittest.mock import Mock
from xml.etree.ElementTree import fromstring

import pytest

from _evernat_core.api import ApiError
from _evernat_core.drift import Expected, Finding, Observed
from evernat.aws import imds, session, vpc
from evernat.kernel import conntrack_sample
from evernat.state import cutover
from evernat.watcher import agent
from evernat.watcher.checks import drift_scan, silent_clients

MAC = "02:00:00:00:00:05"
ROUTER = """#!/bin/sh
case $1 in
  clients) printf '10.0.3.0/24 10.0.1.101\\n10.0.2.0/24 10.0.1.100\\n\\n10.0.2.0/24 10.0.1.101\\n' ;;
  counters) echo asked=7 left=6 answered=5 ;;
esac
"""


@pytest.fixture
def made(environ: dict[str, str], tmp_path: Path) -> Any:
    (tmp_path / "router").write_text(ROUTER)
    (tmp_path / "router").chmod(0o755)
    more = {
        "data_path": str(tmp_path / "router"),
        "elastic_ip": "eipalloc-0123456789abcdef0",
        "security_groups": "sg-0123456789abcdef0",
        "route_tables": "rtb-0123456789abcdef0",
        "hosts": "10.0.1.4,10.0.1.5",
        "endpoint": "http://127.0.0.1:9",
        "repair_drift": "route",
    }
    return drift_scan.build_scanner(
        agent.AGENT.settings_of({**environ, **{f"OCF_RESKEY_{name}": more[name] for name in more}})
    )


def test_the_parameters_define_the_expectations(made: Any) -> None:
    place = "eni-0123456789abcdef0", "10.0.1.100", "eipalloc-0123456789abcdef0"
    assert vars(made.expected) == vars(Expected(*place, ["sg-0123456789abcdef0"], ["rtb-0123456789abcdef0"]))
    assert (made._allowed, made._mac) == (["route"], "02:00:00:00:00:01")


def test_a_service_of_two_zones_is_looked_for_at_the_hosts_interface(environ: dict[str, str]) -> None:
    more = {"OCF_RESKEY_peer_ip": "10.0.3.100", "OCF_RESKEY_elastic_ip": "eipalloc-0123456789abcdef0"}
    assert (
        drift_scan.build_scanner(agent.AGENT.settings_of({**environ, **more})).expected.interface_id
        == "eni-0123456789abcdef0"
    )


def test_each_check_has_its_own_connection(made: Any, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(session, "ec2_client", lambda region, endpoint, _metadata: (region, endpoint))
    monkeypatch.setattr(imds, "find_instance_id", lambda _metadata, timeout: {1.0: "i-own"}[timeout])
    client, instance_id = made._connect()
    assert (client, instance_id(1.0)) == (("eu-west-1", "http://127.0.0.1:9"), "i-own")


def test_the_data_path_provides_the_clients(made: Any, monkeypatch: pytest.MonkeyPatch) -> None:
    around, some = made._path_check, Mock(return_value=["10.0.2.5"])
    monkeypatch.setattr(conntrack_sample, "client_addresses", some)
    assert around.clients() == ["10.0.2.0/24", "10.0.3.0/24"]
    assert (around.active_clients._count(), around.active_clients._sample()) == ((7, 5), ["10.0.2.5"])
    some.assert_called_once_with(around.clients(), silent_clients.SAMPLE_SIZE)


def test_the_metadata_service_identifies_this_node(made: Any, monkeypatch: pytest.MonkeyPatch) -> None:
    items = {"mac": MAC, "local-ipv4": "10.0.1.4", f"network/interfaces/macs/{MAC}/security-group-ids": "sg-1\nsg-2"}
    monkeypatch.setattr(imds.Metadata, "item", lambda self, name, timeout: timeout <= 2 and items[name])
    own = made._path_check.host()
    assert (own.groups, own.others) == ({"sg-1", "sg-2"}, ("10.0.1.5",))
    monkeypatch.setattr(imds.Metadata, "item", Mock(side_effect=ApiError("Timeout")))
    assert not made._path_check.host().groups


@pytest.mark.parametrize("error", [AttributeError, KeyError, TypeError, ValueError])
def test_an_answer_of_another_form_is_an_error_of_ec2s(error: type[Exception]) -> None:
    with pytest.raises(ApiError, match=r"BadAnswer.*in an unexpected format"), vpc.reject_malformed():
        raise error


def test_a_data_path_without_counters_counts_nothing(made: Any, tmp_path: Path) -> None:
    (tmp_path / "router").write_text("#!/bin/sh\n")
    assert made._path_check.active_clients._count() is None


def test_a_pending_cutover_is_not_drift(made: Any) -> None:
    expected = made.expected
    seen = Observed(False, "", "i-own", False, "", expected.groups, dict.fromkeys(expected.tables, "eni-old"))
    made.read, made._path_check = Mock(return_value=seen), Mock(evaluate=Mock(return_value=[]))
    made._connect = lambda: (Mock(), lambda timeout: "i-own")
    for pending, reported in ((expected.tables, "elastic_ip"), ([expected.elastic_ip], "route")):
        cutover.begin(pending)
        assert [each.kind for each in made.find()] == [reported]


@pytest.mark.parametrize("is_on", [False, True])
def test_maintenance_mode_suspends_the_repair_of_addresses_and_routes(made, monkeypatch, is_on):
    monkeypatch.setattr("evernat.pacemaker.maintenance.is_on", lambda resource: is_on and resource == "eni")
    made._allowed, client = ["source_dest_check", "elastic_ip", "route"], Mock()
    made._repair(client, [Finding(kind, "differs", {"Action": kind}) for kind in made._allowed], 0.0)
    assert [call.args[0]["Action"] for call in client.ask.call_args_list] == made._allowed[: 1 if is_on else 3]


def test_no_route_is_repaired_while_the_peer_has_the_elastic_ip(environ):
    more = {"peer_ip": "10.0.3.100", "elastic_ip": "eipalloc-0123456789abcdef0", "repair_drift": "route"}
    settings = agent.AGENT.settings_of({**environ, **{f"OCF_RESKEY_{name}": more[name] for name in more}})
    address = "<associationId>eipassoc-1</associationId><privateIpAddress>10.0.3.100</privateIpAddress>"
    client = Mock(**{"ask.return_value": fromstring(f"<r><addressesSet><item>{address}</item></addressesSet></r>")})
    drift_scan.build_scanner(settings)._repair(client, [Finding("route", "differs", {"Action": "ReplaceRoute"})], 0.0)
    assert [call.args[0]["Action"] for call in client.ask.call_args_list] == ["DescribeAddresses"]
