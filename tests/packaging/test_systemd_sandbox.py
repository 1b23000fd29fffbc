# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the sandboxing of the systemd services that run on the nodes."""

from __future__ import annotations

from pathlib import Path

import pytest

from lab import ROOT

UNITS = sorted((ROOT / "roles").glob("*/templates/evernat-*.service.j2"))


@pytest.mark.parametrize("unit", UNITS, ids=lambda unit: unit.name.partition(".")[0])
def test_it_has_a_sandbox(unit: Path) -> None:
    settings = {line.partition("=")[0] for line in unit.read_text().splitlines()}
    assert {"NoNewPrivileges", "ProtectSystem", "ProtectHome"} <= settings
