# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Limit the size of messages about settings, which may quote a value or list of any size. PRIVATE to the collection."""

from __future__ import annotations

from collections.abc import Iterable

MAX_LINES = 40
MAX_LINE_LENGTH = 1000


def shorten(messages: Iterable[str]) -> list[str]:
    """Return the messages' lines, without the middle of a long line or list: its start and end have name and fix."""
    lines = [line for message in messages for line in message.split("\n")]
    if len(lines) > MAX_LINES:
        kept = MAX_LINES - 2
        lines = [*lines[:kept], f"[{len(lines) - kept - 1} more lines]", lines[-1]]
    return [*map(_shorten_line, lines)]


def _shorten_line(line: str) -> str:
    if len(line) <= MAX_LINE_LENGTH:
        return line
    kept = MAX_LINE_LENGTH * 2 // 5
    return f"{line[:kept]} [{len(line) - 2 * kept} more characters] {line[-kept:]}"
