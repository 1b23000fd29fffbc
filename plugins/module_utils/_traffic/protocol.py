# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Ports and helpers shared by the test traffic client and server. PRIVATE to the collection."""

from __future__ import annotations

import asyncio
import struct

ECHO_PORT, DOWNLOAD_PORT, BULK_PORT, HTTP_PORT = 7, 19, 20, 80
CLOSED_PORT = 9  # no server listens here, so the host returns an ICMP error
BLOCK_BYTES = 1024  # a download block is filled with its own index
RESUME_MARGIN_SECONDS = 5.0  # extra time for connections to resume on a busy machine


def recovery_timeout(outage: float) -> float:
    """Return the seconds within which a surviving connection resumes after an outage of `outage` seconds.

    TCP doubles its retransmission timeout, so the next attempt follows the outage by at most the outage's length.
    """
    return outage + RESUME_MARGIN_SECONDS


def content(offset: int, length: int) -> bytes:
    """Return `length` bytes of the bulk download from `offset`. Each block differs, which reveals lost data."""
    first, end = offset // BLOCK_BYTES, -(-(offset + length) // BLOCK_BYTES)
    blocks = b"".join(struct.pack("!Q", number) * (BLOCK_BYTES // 8) for number in range(first, end))
    return blocks[offset - first * BLOCK_BYTES :][:length]


async def wait_for_end_of_input(seconds: float) -> None:
    """Wait until the parent process closes standard input or exits, for at most `seconds`."""
    loop = asyncio.get_running_loop()
    ended = asyncio.Event()
    # A pipe without data becomes readable only when it is closed.
    loop.add_reader(0, ended.set)
    try:
        await asyncio.wait_for(ended.wait(), seconds)
    except TimeoutError:
        return
    finally:
        loop.remove_reader(0)
