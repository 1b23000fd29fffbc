# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Play trials in which something fails, and print each one's notes and exit code as JSON."""

from __future__ import annotations

import json
import os
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from tests.support.snapshots import player
from tests.support.snapshots.inventories import ONE_PAIR, TERRAFORM, TRIAL_IN_ZONES
from tests.support.snapshots.scenes import APPLIED, SCENES
from tests.support.snapshots.world import SHOWN, Scene

DEAD = "The test client has stopped recording."


@dataclass
class FailingTrial(Scene):
    """dead_read: the number of the read of a test client that fails, from 1."""

    playbook: str = "trial"
    dead_read: int = 0
    fails_clean_up: bool = False
    is_unhealthy: bool = False

    def answer(self, name: str, arguments: Mapping[str, Any], past: Sequence[Mapping[str, Any]]) -> Any:
        reads = sum("trial_traffic" in each for note in past for each in note["asked"])
        if name == "trial_traffic" and reads + 1 == self.dead_read:
            return {"failed": True, "msg": DEAD}
        answer = super().answer(name, arguments, past)
        if self.is_unhealthy and "status --json" in str(arguments):
            status = json.loads(answer["stdout"])
            status["hosts"] = [{**host, "ready": False} for host in status["hosts"]]
            return {**answer, "stdout": json.dumps({**status, "served": False})}
        return answer

    def reach(self, handler: Any, note: Any) -> None:
        super().reach(handler, note)
        is_clean_up = handler._task.action.endswith("nat_pair_removal") and handler._task.ignore_unreachable
        if self.fails_clean_up and is_clean_up:
            handler.run = lambda **_options: {"failed": True, "msg": "The credentials have expired."}


def trial(faults: list[str], runs: int = 1, **scene: Any) -> FailingTrial:
    variables = {"trial_faults": faults, "trial_runs": runs, "trial_despite_troubles": True}
    return FailingTrial(variables=variables, inventory=TERRAFORM, applied=APPLIED, **scene)


def in_zones(dead_read: int) -> FailingTrial:
    """A round has eight reads: three to wait for the clients, two to check them again, and three after the fault."""
    variables = {**TRIAL_IN_ZONES, "trial_despite_troubles": True}
    return FailingTrial(variables=variables, inventory=ONE_PAIR, shown=SHOWN, dead_read=dead_read)


TRIALS = {
    "long plan, dead at first": trial(["planned_move", "reboot", "crash", "stop"], runs=30, dead_read=1),
    "dead between faults": trial(["crash", "reboot"], dead_read=3, fails="copy"),
    "dead during a fault": trial(["crash", "stop", "reboot"], dead_read=4),
    "one dead while another starts": in_zones(dead_read=4),
    "one dead during a fault": in_zones(dead_read=7),
    "unwritable": trial(["crash"], fails="trial_report_check"),
    "unwritable in check mode": trial(["crash"], fails="trial_report_check", options=["--check"]),
    "unhealthy, clean-up fails": trial(["reboot", "crash", "hang", "stop"], is_unhealthy=True, fails_clean_up=True),
}


def main() -> None:
    folder = Path(os.environ["HOME"])
    SCENES.update(TRIALS)
    player.main(folder, list(TRIALS))
    played = {
        name: {
            "notes": [json.loads(line) for line in (folder / f"{name}.notes").read_text().splitlines()],
            "code": int((folder / f"{name}.code").read_text()),
        }
        for name in TRIALS
    }
    print(json.dumps(played))


if __name__ == "__main__":
    main()
