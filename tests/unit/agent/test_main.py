# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the dispatch from a command name to its module."""

from __future__ import annotations

import importlib
import os
import sys
from pathlib import Path
from unittest.mock import Mock

import pytest

from evernat.main import main
from tests.support.node.fixtures import LIBRARY
from tests.support.scripts import load_script

MORE = ["more"]
COMMANDS = ("cloudwatch", "egress", "events", "move", "top", "trace", "updates")


@pytest.mark.parametrize(
    ("name", "module", "function", "given"),
    [
        *((name, f"cli.{name}", "main", (MORE,)) for name in COMMANDS),
        *((name, f"lifecycle.{name}", "main", ()) for name in ("attach", "handover")),
        ("look", "cli.collect", "main", (MORE,)),
        ("measure", "cli.measure.command", "main", (MORE,)),
        ("alone", "lifecycle.lone_start", "main", ()),
        ("cloud-init", "lifecycle.cloud_init", "main", ()),
        ("group", "lifecycle.autoscaling", "main", (MORE,)),
        ("policy", "lifecycle.policy_rc", "main", (MORE,)),
        ("egress-daemon", "egress.daemon", "main", ()),
        ("egress-revoke", "egress.revocation", "main", ()),
        ("deliver", "events.delivery", "deliver", ()),
        ("metrics", "cli.status", "main", (["metrics", *MORE],)),
    ],
)
def test_each_name_leads_to_its_program(
    monkeypatch: pytest.MonkeyPatch, name: str, module: str, function: str, given: tuple[object, ...]
) -> None:
    program = Mock(return_value=7)
    monkeypatch.setattr(importlib.import_module(f"evernat.{module}"), function, program)
    assert (started(monkeypatch, name, *MORE), program.call_args.args) == (7, given)


@pytest.mark.parametrize(
    ("name", "package"), [("eni", "resources.eni"), ("eip", "resources.eip"), ("watch", "watcher")]
)
def test_each_agent_gets_its_action(monkeypatch: pytest.MonkeyPatch, name: str, package: str) -> None:
    agent = Mock(**{"main.return_value": 7})
    monkeypatch.setattr(importlib.import_module(f"evernat.{package}.agent"), "AGENT", agent)
    assert (started(monkeypatch, name, "monitor"), agent.main.call_args.args) == (7, (["monitor"],))


def test_fencing_arrives_on_standard_input_and_an_alert_in_variables(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr("evernat.pacemaker.fence_agent.main", lambda arguments, options: (arguments, options))
    monkeypatch.setattr("evernat.events.alert.handle_alert", lambda environ: environ["CRM_alert_kind"])
    monkeypatch.setattr("evernat.cli.status.main", lambda arguments: "usage")
    assert (started(monkeypatch, "gone", *MORE), started(monkeypatch)) == ((MORE, sys.stdin), "usage")
    monkeypatch.setenv("CRM_alert_kind", "node")
    assert (started(monkeypatch), started(monkeypatch, "status")) == ("node", "usage")


@pytest.mark.parametrize("stream", ["stdout", "stderr"])
def test_output_to_a_file_is_flushed_before_the_exit(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path, stream: str
) -> None:
    file, ends = tmp_path / stream, []
    with file.open("w") as out, monkeypatch.context() as patch:
        patch.setattr(sys, stream, out)
        patch.setattr(sys, "argv", ["evernat", "status"])
        patch.setattr("evernat.cli.status.main", lambda arguments: out.write("told") and 7)
        patch.setattr(os, "_exit", lambda code: ends.append((code, file.read_text())))
        load_script(LIBRARY / "__main__.py", "__main__")
    assert ends == [(7, "told")]


def started(monkeypatch: pytest.MonkeyPatch, *arguments: str) -> object:
    monkeypatch.setattr(sys, "argv", ["evernat", *arguments])
    return main()
