# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the connection timeout of nat_host_ready and its handling of cloud-init's exit codes."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest
import yaml
from ansible.errors import AnsibleError
from ansible_collections.evernat.aws.plugins.action import nat_host_ready

from tests.support.plugins.fake_host import action, said
from tests.support.virtual_time import VirtualClock

HOST = {"inventory_hostname": "nat-a", "ansible_host": "203.0.113.8"}


@pytest.fixture(autouse=True)
def virtual_time(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(nat_host_ready, "time", VirtualClock())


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
