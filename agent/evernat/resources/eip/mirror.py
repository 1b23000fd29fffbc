# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the clients send, for both hosts while both serve: by the set `moving` of the data path, which a mark names.

Packets that skip the data path's rules would not be copied. So they take the slow path until the end of the move.
"""

from __future__ import annotations

import contextlib
import os

from evernat.kernel.data_path import FAST_PATH
from evernat.pacemaker.ocf import Failure
from evernat.util.process import run

MOVE_SECONDS = 200  # the set forgets by itself, should nobody end the move; longer than a migration may take
NFT_SECONDS = 5.0
FORGET_WAYS = "/proc/sys/net/ipv4/route/flush"  # whoever knows a way looks for it anew, known connections too


def enable(mark: int) -> None:
    """From now on the other host gets a copy of each packet. Raises Failure."""
    problem = _nft(f"add element ip evernat moving_{mark} {{ 0.0.0.0/0 timeout {MOVE_SECONDS}s }}")
    if problem:
        raise Failure(f"the clients' packets could not be shared with the other host: {problem}")
    if os.path.exists(FAST_PATH):
        _nft(f"add element ip evernat_fast moving {{ {mark} timeout {MOVE_SECONDS}s }}")
        with contextlib.suppress(OSError), open(FORGET_WAYS, "w") as file:
            file.write("1")


def disable(mark: int) -> None:
    """The end of a move, on either host."""
    _nft(f"flush set ip evernat moving_{mark}")
    if os.path.exists(FAST_PATH):
        _nft(f"delete element ip evernat_fast moving {{ {mark} }}")


def mirror(mark: int, begins: bool) -> str:
    """One of both; returns what went wrong, or nothing."""
    try:
        (enable if begins else disable)(mark)
    except Failure as failure:
        return str(failure)
    return ""


def _nft(command: str) -> str:
    """Returns why it failed, if it did."""
    done = run(["nft", command], NFT_SECONDS)
    return done.stderr.strip() if done.returncode else ""
