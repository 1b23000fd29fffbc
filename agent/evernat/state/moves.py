# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The moves of the interface to this host, for whoever looks later.

Nothing depends on them: where there is no room to write, the log still has them.
"""

from __future__ import annotations

import contextlib
import json
import os

from evernat.state import directory

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Mapping
    from typing import Any


FILE = f"{directory.PATH}/moves"  # JSON lines, the oldest first
KEPT = 20


def read() -> list[dict[str, Any]]:
    """The last moves to this host, the oldest first. Each has `number`, which counts them all."""
    moves = []
    with contextlib.suppress(OSError), open(FILE, encoding="utf-8", errors="replace") as file:
        for line in file:
            with contextlib.suppress(ValueError):
                move = json.loads(line)
                if isinstance(move, dict) and isinstance(move.get("number"), int):
                    moves.append(move)
    return moves


def record(move: Mapping[str, Any]) -> None:
    """Add a move, and forget the oldest. All can read it: there are ids in it, and no secrets."""
    moves = read()
    moves.append({"number": moves[-1]["number"] + 1 if moves else 1, **move})
    with contextlib.suppress(OSError):
        directory.make()
        with open(f"{FILE}.new", "w", encoding="utf-8") as file:
            file.writelines(json.dumps(each) + "\n" for each in moves[-KEPT:])
            os.fchmod(file.fileno(), 0o644)
        os.replace(f"{FILE}.new", FILE)
