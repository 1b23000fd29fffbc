# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the TLS and HTTP parsers share. No I/O."""

from __future__ import annotations

from _evernat_core.egress import is_name


class Incomplete(Exception):
    """More data may still contain the name."""


def host_name(raw: bytes) -> str:
    """Return a name from the network in canonical form, or "" if it is invalid. The result is safe to print."""
    name = raw.lower().decode("latin-1").removesuffix(".")
    return name if is_name(name) else ""
