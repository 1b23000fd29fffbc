# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Fixtures for the unit tests of the node library. The autouse ones keep the tests away from this machine's state."""

from __future__ import annotations

import signal
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import hypothesis
import pytest

LIBRARY = Path(__file__).resolve().parents[3] / "agent"

# A busy machine is slow, and a test's temporary directory serves all of its examples.
hypothesis.settings.register_profile("agents", deadline=None, suppress_health_check=list(hypothesis.HealthCheck))
hypothesis.settings.load_profile("agents")

PARAMETERS = {
    "interface_id": "eni-0123456789abcdef0",
    "mac_address": "02:00:00:00:00:01",
    "private_ip": "10.0.1.100",
    "subnet": "10.0.1.0/24",
    "region": "eu-west-1",
}


class Recorder:
    """A log that keeps its lines as (level, fields)."""

    def __init__(self) -> None:
        self.lines: list[tuple[str, dict[str, Any]]] = []

    def __call__(self, level: str, **fields: Any) -> None:
        self.lines.append((level, fields))

    def last(self) -> dict[str, Any]:
        return self.lines[-1][1]


@pytest.fixture(autouse=True)
def keep_signals() -> Iterator[None]:
    """The main() of an agent or a command takes them over."""
    before = {number: signal.getsignal(number) for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP)}
    yield
    for number, handler in before.items():
        signal.signal(number, handler)


@pytest.fixture(autouse=True)
def keep_off_this_machine(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    """Redirect the agents' state files to the test's directory, and IMDS to a closed port."""
    from evernat.aws import credentials, imds, resolver
    from evernat.egress import files
    from evernat.events import diagnosis, failures, spool
    from evernat.health import collector
    from evernat.kernel import data_path
    from evernat.replication import markers, pickup
    from evernat.state import (
        api_errors,
        change_marker,
        directory,
        flags,
        managed,
        moves,
        port_failures,
        terraform,
        throttling,
    )
    from evernat.util import lock

    monkeypatch.setattr(imds, "METADATA_URL", "http://127.0.0.1:9")
    monkeypatch.setattr("evernat.state.identity.FILE", f"{tmp_path}/identity/current")
    monkeypatch.setattr(credentials, "SHARED", credentials.CredentialCache())
    monkeypatch.setattr(resolver, "_resolved", {})
    monkeypatch.setattr(resolver, "_unanswered", {})
    monkeypatch.setattr(spool, "SETTINGS_FILE", f"{tmp_path}/events.json")
    monkeypatch.setattr(spool, "FALLBACK_DIR", f"{tmp_path}/fallback")
    monkeypatch.setattr(failures, "RECORD_FILE", f"{tmp_path}/{{target}}.{{kind}}")
    monkeypatch.setattr(diagnosis, "PATH_UNIT_FILE", f"{tmp_path}/evernat-events.path")
    monkeypatch.setattr("evernat.state.cutover.PENDING_FILE", str(tmp_path / "cutover"))
    for name in ("INTERFACES_FILE", "HEALTH_FILE"):
        monkeypatch.setattr(f"evernat.state.nat64.{name}", f"{tmp_path}/nat64-{name}")
    monkeypatch.setattr(change_marker, "MARKER_FILE", str(tmp_path / "changing"))
    monkeypatch.setattr(lock, "LOCK_FILE", str(tmp_path / "{}.lock"))
    monkeypatch.setattr("evernat.watcher.checks.drift.LOCK_FILE", str(tmp_path / "drift-check.lock"))
    for name in ("START_TIME_FILE", "REPLICA_COMPLETE_FILE", "LOADER_LOCK", "COMMIT_LOCK"):
        monkeypatch.setattr(markers, name, getattr(markers, name).replace("/run", str(tmp_path)))
    for name in ("SYSCTL", "SUSPENDED_FILE", "LOCK_FILE"):
        monkeypatch.setattr(pickup, name, f"{tmp_path}/pickup-{name}")
    monkeypatch.setattr(flags, "FLAG_FILE", str(tmp_path / "{}.{}"))
    monkeypatch.setattr(managed, "MANAGED_BY_FILE", str(tmp_path / "managed_by"))
    monkeypatch.setattr(terraform, "STATUS_FILE", str(tmp_path / "terraform.json"))
    monkeypatch.setattr(collector, "SYNC_PORTS_FILE", str(tmp_path / "sync_ports"))
    monkeypatch.setattr(data_path, "STATE_FILE", str(tmp_path / "{}.path"))
    monkeypatch.setattr(directory, "PATH", str(tmp_path))
    monkeypatch.setattr(
        "evernat.state.path_failure.RECORD_FILES", (f"{tmp_path}/failed-{{}}", f"{tmp_path}/{{}}.failed")
    )
    monkeypatch.setattr("evernat.state.path_failure.INSTANCE_ID_FILE", f"{tmp_path}/instance-id")
    monkeypatch.setattr("evernat.state.cloud_init.INSTANCE_DIR", f"{tmp_path}/instance")
    monkeypatch.setattr(moves, "HISTORY_FILE", f"{tmp_path}/moves")
    monkeypatch.setattr(api_errors, "COUNTS_FILE", f"{tmp_path}/errors")
    monkeypatch.setattr(port_failures, "STATE_FILE", f"{tmp_path}/port-failures")
    monkeypatch.setattr(throttling, "STATE_FILE", f"{tmp_path}/throttled")
    monkeypatch.setattr(data_path, "EGRESS_RULES_FILE", f"{tmp_path}/egress.rules")
    for name in ("POLICY", "STATUS", "SEEN", "NAMES"):
        monkeypatch.setattr(files, f"{name}_FILE", f"{tmp_path}/egress.{name.lower()}")


@pytest.fixture
def egress_filter(monkeypatch: pytest.MonkeyPatch) -> Any:
    from tests.support.node.fake_egress import FakeFilter

    return FakeFilter(monkeypatch)


@pytest.fixture
def log() -> Recorder:
    return Recorder()


@pytest.fixture
def environ() -> dict[str, str]:
    """Return Pacemaker's environment for the resource eni, without the timeout."""
    parameters = {f"OCF_RESKEY_{name}": value for name, value in PARAMETERS.items()}
    return {"OCF_RESOURCE_INSTANCE": "eni", "HA_LOGFACILITY": "none", **parameters}


def but(settings: Any, **changes: Any) -> Any:
    """An agent's settings with other values in them."""
    return type(settings)({**vars(settings), **changes})


@pytest.fixture
def settings(environ: dict[str, str]) -> Any:
    """Return the settings of the agent eni."""
    from evernat.resources.eni.agent import AGENT

    return AGENT.settings_of(environ)
