# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run the manual's node commands in order on a NAT instance."""

from __future__ import annotations

import sys
from pathlib import Path

from pair_under_test import PairUnderTest

sys.path.insert(0, str(Path(__file__).parents[1] / "collection"))

import manual

SEARCHES = ("journalctl", "evernat status")  # end with 1 where they find nothing, or something
SHORTER = {"--runs 10": "--runs 1"}


def test_the_commands_on_a_host(pair: PairUnderTest) -> None:
    typed = 0
    # The commands for the active instance come last: they first check that the others left the cluster healthy.
    for page, place, line in sorted(manual.commands(), key=lambda command: command[1] == "on-holder"):
        if place not in ("on-host", "on-holder"):
            continue
        for long, short in SHORTER.items():
            line = line.replace(long, short)
        ends_well = f"{line}; [ $? -le 1 ]" if any(word in line for word in SEARCHES) else line
        host = pair.holder if place == "on-holder" else pair.standby
        if place == "on-holder":
            pair.wait_sound()
        told = pair.run(host, "bash", "-c", f"cd /tmp && {ends_well}", timeout=120)
        assert "command not found" not in told, f"{page}: {line}"
        typed += 1
    assert typed > 20
