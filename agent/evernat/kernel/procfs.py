# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read single values from /proc and /sys."""

from __future__ import annotations


def read(path: str) -> str:
    """Return a file's content without surrounding whitespace. Raises OSError."""
    with open(path, "rb") as file:
        return file.read().decode().strip()


def link_counter(link: str, name: str) -> int:
    """Return one of a network interface's statistics, such as rx_bytes. Raises OSError."""
    return int(read(f"/sys/class/net/{link}/statistics/{name}"))
