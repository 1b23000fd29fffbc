# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Store the history of moves (failovers and switchovers) to this node.

The resource agents record each move; `evernat status` and `evernat move` report it. The history is informational only:
if the disk is full, the move is still in the log.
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


HISTORY_FILE = f"{directory.PATH}/moves"  # JSON lines, the oldest first
MAX_ENTRIES = 20  # maximum number of entries


def read() -> list[dict[str, Any]]:
    """Return the recent moves to this node, oldest first. Each has a sequence number in `number`."""
    moves = []
    with contextlib.suppress(OSError), open(HISTORY_FILE, encoding="utf-8", errors="replace") as file:
        for line in file:
            with contextlib.suppress(ValueError):
                move = json.loads(line)
                if isinstance(move, dict) and isinstance(move.get("number"), int):
                    moves.append(move)
    return moves


def record(move: Mapping[str, Any]) -> None:
    """Append a move and drop the oldest. The file is world-readable: it contains IDs but no secrets."""
    moves = read()
    moves.append({"number": moves[-1]["number"] + 1 if moves else 1, **move})
    with contextlib.suppress(OSError):
        directory.make()
        with open(f"{HISTORY_FILE}.new", "w", encoding="utf-8") as file:
            file.writelines(json.dumps(each) + "\n" for each in moves[-MAX_ENTRIES:])
            os.fchmod(file.fileno(), 0o644)
        os.replace(f"{HISTORY_FILE}.new", HISTORY_FILE)
