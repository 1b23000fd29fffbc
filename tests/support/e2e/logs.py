# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Search the logs of a lab."""

from __future__ import annotations

import re

from lab.lab import Lab

# The error codes of the nodes' HTTP client, and what bucket.py reports for a dead connection to S3.
CONNECTION_ERROR = re.compile(r"ConnectionError|BadAnswer|S3 failed: .*(Broken pipe|reset by peer|closed connection)")


def connection_errors(lab: Lab) -> list[str]:
    """Return the lines about failed connections to AWS in the journals of the instances that still exist."""
    lines = [line for host in list(lab.hosts.values()) for line in host.journal().splitlines()]
    assert any("evernat" in line for line in lines), "the journals are empty"
    return [line for line in lines if CONNECTION_ERROR.search(line)]
