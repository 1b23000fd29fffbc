# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test how nat_host_ready handles an unreachable host, a refused key, cloud-init's exit codes and a reboot."""

from __future__ import annotations

import subprocess
import time
from datetime import UTC, datetime
from pathlib import Path
from typing import Any
from unittest import mock

import pytest
import yaml
from ansible.errors import AnsibleError
from ansible_collections.evernat.aws.plugins.action import nat_host_ready

from tests.support.plugins.fake_host import action, said
from tests.support.virtual_time import VirtualClock

HOST = {"inventory_hostname": "nat-a", "ansible_host": "203.0.113.8"}


@pytest.fixture(autouse=True)
def clock(monkeypatch: pytest.MonkeyPatch) -> VirtualClock:
    made = VirtualClock()
    made.seconds = 0.0
    monkeypatch.setattr(nat_host_ready, "time", made)
    return made


def waited(answers: Any) -> tuple[dict[str, Any], int]:
    """The result, and how often the connection was made anew."""
    waiting = action(nat_host_ready.ActionModule, answers)
    return waiting.run(task_vars=HOST), waiting._connection.reset.call_count


@pytest.mark.parametrize("code", [0, 2])
def test_a_host_is_asked_each_second_until_it_answers(code: int) -> None:
    assert waited([AnsibleError("refused")] * 3 + [said(rc=code)]) == ({"changed": False, "elapsed": 3}, 3)


def test_after_five_minutes_it_has_failed() -> None:
    result, times = waited(AnsibleError("refused"))
    assert (result["failed"], times) == (True, 300)
    assert result["msg"].startswith("nat-a could not be reached at 203.0.113.8 within 300 s.")


@pytest.mark.parametrize(
    ("code", "how"), [(1, "ended with an error"), (124, "has not finished ten minutes after boot")]
)
def test_trouble_of_cloud_init_is_a_warning(code: int, how: str) -> None:
    result, _times = waited([said(rc=code)])
    assert "failed" not in result
    assert result["warnings"][0].startswith(f"nat-a: cloud-init {how}.")


def test_the_router_role_waits_for_the_hotplug_hook_in_the_same_way() -> None:
    variables = yaml.safe_load((Path(nat_host_ready.__file__).parents[2] / "roles/router/vars/main.yml").read_text())
    assert variables["__router_wait_for_hotplug"] == nat_host_ready.HOTPLUG_WAIT_SCRIPT


@pytest.mark.parametrize("error", ["Too many authentication failures", "Permission denied (publickey)."])
def test_a_refused_key_is_not_blamed_on_the_network(error):
    message = waited(AnsibleError(error))[0]["msg"]
    assert ("IdentitiesOnly" in message, "security group" in message) == (True, False)


class Sshd:
    """Debian 13's sshd. A refused login adds 5 s of penalty, which drops all connections once it exceeds 15 s."""

    def __init__(self, clock: VirtualClock, key_at: float = float("inf"), logins_per_attempt: int = 1) -> None:
        self._clock = clock
        self._key_at = key_at
        self._logins_per_attempt = logins_per_attempt  # Ansible's setting `reconnection_retries` adds more
        self._penalty_end = 0.0
        self._is_enforced = False
        self.dropped = 0

    def __call__(self, _script: str) -> dict[str, Any]:
        now = self._clock.now()
        if self._is_enforced and now < self._penalty_end:
            self.dropped += 1
            raise AnsibleError("kex_exchange_identification: read: Connection reset by peer")
        if now >= self._key_at:
            return said()
        self._penalty_end = max(self._penalty_end, now) + 5 * self._logins_per_attempt
        self._is_enforced = self._penalty_end - now > 15
        raise AnsibleError("admin@203.0.113.8: Permission denied (publickey).")


@pytest.mark.parametrize("logins_per_attempt", [1, 2, 3, 4, 5])
def test_a_wrong_key_is_named_after_a_minute(clock: VirtualClock, logins_per_attempt: int) -> None:
    sshd = Sshd(clock, logins_per_attempt=logins_per_attempt)
    message = waited(sshd)[0]["msg"]
    assert message.startswith("nat-a answers at 203.0.113.8, but refuses your SSH key.")
    assert message.endswith("Permission denied (publickey).")
    assert clock.now() == 60
    assert bool(sshd.dropped) == (logins_per_attempt > 1)


def test_a_booting_host_has_a_minute_from_its_first_refusal_to_get_the_key(clock: VirtualClock) -> None:
    sshd = Sshd(clock, key_at=160)

    def host(script: str) -> dict[str, Any]:
        if clock.now() < 100:
            raise AnsibleError("Connection timed out")
        return sshd(script)

    assert waited(host)[0] == {"changed": False, "elapsed": 160}


def test_a_host_that_goes_down_after_a_refusal_is_unreachable() -> None:
    errors = [AnsibleError("Permission denied (publickey)."), *[AnsibleError("Connection timed out")] * 300]
    assert "could not be reached at 203.0.113.8 within 300 s" in waited(errors)[0]["msg"]


@pytest.mark.parametrize(
    ("age", "key_at", "ends_at", "fails"), [(590, 200, 204, False), (590, 999, 300, True), (610, 200, 60, True)]
)
def test_only_recent_user_data_may_install_the_key_later(
    clock: VirtualClock, age: int, key_at: int, ends_at: int, fails: bool
) -> None:
    launch = datetime.fromtimestamp(clock.time() - age, UTC)
    waiting = action(nat_host_ready.ActionModule, Sshd(clock, key_at))
    waiting._display = mock.Mock()
    result = waiting.run(task_vars={**HOST, "__provision_user_data_began": str(launch)})
    assert (clock.now(), "refuses your SSH key" in result.get("msg", "")) == (ends_at, fails)
    assert waiting._display.warning.called == (ends_at > 60)


class Shell:
    """Runs the action's script with stubs, for a host on which cloud-init has finished 40 s after boot."""

    def __init__(self, folder: Path) -> None:
        self._folder = folder
        self.schedule = folder / "scheduled"
        self.stub(ps="echo 40", cloud_init="true", pgrep="false", busctl="echo b false", systemctl="echo running")

    def stub(self, **commands: str) -> None:
        for name, line in commands.items():
            file = self._folder / name.replace("_", "-")
            file.write_text(f"#!/bin/sh\n{line}\n")
            file.chmod(0o755)

    def schedule_reboot(self, seconds: int) -> None:
        self.schedule.write_text(f"USEC={int(time.time() + seconds) * 10**6}\nWARN_WALL=1\nMODE=reboot\n")

    def __call__(self, script: str) -> dict[str, Any]:
        script = script.replace("/run/systemd/shutdown/scheduled", str(self.schedule))
        environment = {"PATH": f"{self._folder}:/usr/bin:/bin"}
        return said(rc=subprocess.run(["sh", "-c", script], env=environment, timeout=60, check=False).returncode)


SIGNS_OF_A_REBOOT = {
    "power_state": lambda shell: shell.stub(pgrep="echo 512"),
    "scheduled": lambda shell: shell.schedule_reboot(300),
    "delayed by logind": lambda shell: shell.stub(busctl="echo b true"),
    "begun": lambda shell: shell.stub(busctl="false", systemctl="echo stopping"),
    "cloud-init is killed": lambda shell: shell.stub(cloud_init="exit 143"),
}


@pytest.mark.parametrize("sign", SIGNS_OF_A_REBOOT)
def test_a_host_that_is_about_to_reboot_is_ready_when_it_is_back(
    clock: VirtualClock, tmp_path: Path, sign: str
) -> None:
    before = Shell(tmp_path)
    SIGNS_OF_A_REBOOT[sign](before)
    (tmp_path / "after").mkdir()
    after = Shell(tmp_path / "after")

    def host(script: str) -> dict[str, Any]:
        if clock.now() < 3:
            return before(script)
        if clock.now() < 23:
            raise AnsibleError("Connection refused")
        return after(script)

    assert waited(host) == ({"changed": False, "elapsed": 23}, 20)


@pytest.mark.parametrize(("uptime", "due"), [(40, 3600), (600, 60)], ids=["a later reboot", "an older host"])
def test_other_reboots_delay_nothing(tmp_path: Path, uptime: int, due: int) -> None:
    shell = Shell(tmp_path)
    shell.stub(ps=f"echo {uptime}")
    shell.schedule_reboot(due)
    assert waited(shell)[0] == {"changed": False, "elapsed": 0}


def test_user_data_that_never_ends_is_a_warning_ten_minutes_after_boot(clock: VirtualClock, tmp_path: Path) -> None:
    shell, waits = Shell(tmp_path), tmp_path / "waits"
    shell.stub(pgrep="echo 512", timeout=f'[ "$2" != cloud-init ] || {{ echo "$1" >{waits}; exit 124; }}')

    def host(script: str) -> dict[str, Any]:
        shell.stub(ps=f"echo {int(clock.now())}")
        response = shell(script)
        clock.sleep(int(waits.read_text()))
        return response

    result = waited(host)[0]
    assert result["elapsed"] == 600
    assert "has not finished ten minutes after boot" in result["warnings"][0]


def test_the_timeout_begins_again_with_a_reboot_after_long_user_data() -> None:
    answers = [*[said(rc=75)] * 400, *[AnsibleError("Connection refused")] * 299, said()]
    assert waited(answers)[0] == {"changed": False, "elapsed": 699}


def test_a_host_that_keeps_rebooting_fails() -> None:
    answers = [said(rc=75), *[AnsibleError("Connection refused")] * 29] * 61
    assert waited(answers)[0]["msg"].startswith("nat-a is still booting or rebooting after 1800 s.")


def test_a_stopped_host_fails_a_preview_without_an_attempt() -> None:
    waiting = action(nat_host_ready.ActionModule, [], is_check=True)
    assert waiting.run(task_vars={**HOST, "__provision_is_stopped": True})["msg"].startswith("nat-a is stopped")


def test_a_delegated_wait_uses_the_variables_of_the_node(clock: VirtualClock) -> None:
    waiting = action(nat_host_ready.ActionModule, Sshd(clock))
    waiting._task.delegate_to = "nat-a"
    node = {**HOST, "__provision_user_data_began": str(datetime.fromtimestamp(clock.time(), UTC))}
    result = waiting.run(task_vars={"inventory_hostname": "localhost", "hostvars": {"nat-a": node}})
    assert (clock.now(), result["msg"].startswith("nat-a answers at 203.0.113.8")) == (300, True)
