# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""docs/reference/commands.md describes every command, and every key of `evernat status --json`."""

from __future__ import annotations

import re
from pathlib import Path

from _evernat_core.maintenance_window import Window
from evernat.cli import status, usage
from evernat.egress.condition import Condition
from evernat.health import catalog
from evernat.health.translator_state import TranslatorState
from evernat.state import patching
from evernat.state.alarms import Published
from tests.support.node.recorded import seen, seen_in_zones

PAGE = Path(__file__).parents[4] / "docs/reference/commands.md"


def test_each_command_is_described() -> None:
    assert set(re.findall(r"evernat (\w+)", PAGE.read_text())) == set(usage.COMMANDS)


def test_each_json_key_is_described() -> None:
    state = seen()
    state.nat64 = TranslatorState()
    state.alarm_metrics, state.patch_settings = Published(), patching.Settings(Window(0, 3600), "needed", 600)
    state.patch_progress = patching.Progress(is_open=True, last_run=1)
    single = status.as_data([state], [catalog.Trouble("clock", "nat-a", "")])
    multi = status.as_data(seen_in_zones("nat-a"), [])
    keys = {*single, *single["nat64"], *single["hosts"][0], *single["troubles"][0], *multi, *multi["services"][0]}
    keys.update(single["alarms"], single["patching"], single["patching"]["last_run"], single["patching"]["current_run"])
    keys.update(status.egress_as_data(Condition("enforce", None)))
    table = "".join(re.findall(r"^\|.*", PAGE.read_text(), re.M))
    assert set(re.findall(r"`(\w+)`", table)) == keys
