# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test behavior that depends on the tool that built the cluster, or on an egress IP that has no clients yet."""

from __future__ import annotations

from pathlib import Path
from types import SimpleNamespace
from typing import Any
from unittest.mock import Mock

import pytest

from _evernat_core import drift
from _evernat_core.api import ApiError
from evernat.aws import session
from evernat.cli import trace
from evernat.kernel.data_path import DataPath
from evernat.lifecycle import autoscaling
from evernat.resources.eip import dry_run
from evernat.resources.eip.agent import AGENT
from evernat.resources.eip.association import Association
from evernat.resources.eip.client import Client
from evernat.state import managed
from evernat.watcher.agent import AGENT as WATCH
from evernat.watcher.checks import drift_scan
from tests.support.node.eip_bench import (
    OWN_ENI,
    PARAMETERS,
    PEER,
    TABLES,
    Bench,
)

# Where ansible-test runs this, conftest.py makes the agents' library known.
from tests.support.node.fixtures import Recorder

NO_ROUTE = ApiError("InvalidParameterValue", "There is no route defined for '0.0.0.0/0' in the route table.")


@pytest.fixture(params=managed.TOOLS)
def tool(request: pytest.FixtureRequest) -> str:
    Path(managed.MANAGED_BY_FILE).write_text(f"{request.param}\n")
    return str(request.param)


@pytest.mark.parametrize("content", [None, b"", b"puppet\n", b"\xff"])
def test_without_a_known_tool_it_is_site(content: bytes | None) -> None:
    if content is not None:
        Path(managed.MANAGED_BY_FILE).write_bytes(content)
    assert managed.read_tool() == "site"


def test_the_dry_run_includes_create_route_unless_terraform_owns_the_routes(tool: str) -> None:
    actions = {call["Action"] for call in dry_run.calls(Association("eipalloc-1"), "eni-1", "10.0.1.4", ["rtb-1"])}
    assert ("ReplaceRoute" in actions, "CreateRoute" in actions) == (True, tool != "terraform")


def test_a_start_logs_and_leaves_a_missing_route_of_terraform(tool: str, log: Recorder) -> None:
    asked = []

    def ask(parameters: dict[str, str], timeout: float) -> None:
        asked.append(parameters["Action"])
        if parameters["Action"] == "ReplaceRoute":
            raise NO_ROUTE

    bench = Bench(log, PEER)
    bench.ec2.put_route = Client(Mock(ask=ask), "eipalloc-1").put_route  # type: ignore[method-assign]
    bench.take()
    left = sorted(fields["table"] for level, fields in log.lines if level == "warning")
    assert (asked.count("CreateRoute"), left) == ((0, TABLES) if tool == "terraform" else (2, []))


def test_drift_repair_never_creates_a_route_of_terraform(tool: str, environ: dict[str, str]) -> None:
    more = {"OCF_RESKEY_route_tables": TABLES[0], "OCF_RESKEY_repair_drift": "route"}
    made: Any = drift_scan.build_scanner(WATCH.settings_of({**environ, **more}))
    seen = drift.Observed(False, "", "", False, "", (), {TABLES[0]: ""})
    found = drift.compare(made.expected, seen, "")
    assert [each.cuts_off for each in found] == [True]
    assert len(drift.calls(found, ["route"])) == (tool != "terraform")
    client = Mock(clock_error=0.0)
    made._connect, made.read = lambda: (client, None), lambda client, end: seen
    made.dry_run()
    assert client.dry_run.call_args.args[0]["Action"] == ("ReplaceRoute" if tool == "terraform" else "CreateRoute")


@pytest.mark.parametrize("state", ["Pending", "Pending:Wait", "Pending:Proceed", "Terminating"])
def test_a_launch_lifecycle_hook_is_no_reason_for_a_warning(state: str, log: Any) -> None:
    aws = Mock(**{"membership.return_value": ("group", state)})
    assert bool(autoscaling.rejoin(aws, log)) == (state == "Terminating")


def test_cloudformation_is_a_known_service() -> None:
    assert session.SERVICES["cloudformation"] == ("CloudFormation", "2010-05-15")


@pytest.mark.parametrize("method", ["take", "take_planned"])
def test_an_egress_ip_without_route_tables_moves(method: str, log: Recorder, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.delitem(PARAMETERS, "route_tables")
    bench = Bench(log, PEER)
    if method == "take":
        bench.take()
    else:
        bench.switch_over()
    assert (bench.ec2.place[0], bench.ec2.routes) == (OWN_ENI, {})


@pytest.mark.parametrize("agent", [AGENT, WATCH], ids=["eip", "watch"])
def test_route_tables_are_optional_and_reloadable(agent: Any) -> None:
    """Pacemaker's restart digest covers only parameters that are not reloadable, whether they are set or not."""
    assert '<parameter name="route_tables" unique="0" required="0" reloadable="1">' in agent.meta_data()


@pytest.mark.parametrize("networks", [[], ["10.0.4.0/24 10.0.1.5"]])
def test_trace_skips_an_egress_ip_without_clients(
    networks: list[str], monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    settings = AGENT.settings_of({f"OCF_RESKEY_{name}": value for name, value in PARAMETERS.items()})
    monkeypatch.setattr(DataPath, "answer", lambda self, verb: networks)
    monkeypatch.setattr(trace.os, "geteuid", lambda: 0)
    monkeypatch.setattr(trace.saved_config, "settings_here", lambda: [(SimpleNamespace(name="nat-a"), settings)])
    assert (trace.main([]), trace.main(["--json"])) == (trace.PASSES, trace.PASSES)
    assert capsys.readouterr() == ("The egress IP of nat-a has no clients yet.\n[]\n", "")
