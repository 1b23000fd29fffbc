# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Files of the kernel's, below /proc and /sys."""

from __future__ import annotations


def read(path: str) -> str:
    """One value. Raises OSError."""
    with open(path, "rb") as file:
        return file.read().decode().strip()


def link_counter(link: str, name: str) -> int:
    """One of a link's statistics, such as rx_bytes. Raises OSError."""
    return int(read(f"/sys/class/net/{link}/statistics/{name}"))
