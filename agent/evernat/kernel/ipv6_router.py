# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check that the VPC router responds to neighbor discovery on the NAT ENI's link. All NAT64 replies go through it."""

from __future__ import annotations

import time

from evernat.kernel.netconfig import find_link
from evernat.kernel.netlink import Netlink
from evernat.util import process
from evernat.util.deadline import Deadline

ADDRESS = "fe80:ec2::1"  # as in the command evernat-nat64
DISCOVERY_SECONDS = 2.5  # the kernel sends three solicitations, one each second
POLL_SECONDS = 0.2
COMMAND_SECONDS = 5.0


def is_silent(mac: str) -> bool:
    """Return whether the router's MAC address stays unknown, or False if `ip` fails. Raises OSError."""
    with Netlink() as kernel:
        link = find_link(mac, kernel.links())
    if link is None:
        return False
    entry, deadline = f"{ADDRESS} dev {link.name}", Deadline(DISCOVERY_SECONDS)
    commands = f"neighbour replace {entry} nud none use\nneighbour show {entry}\n"  # `use` acts like a packet
    while True:
        is_last = deadline.left() <= 0
        shown = process.run(["ip", "-6", "-batch", "-"], COMMAND_SECONDS, commands)
        if shown.returncode or "lladdr" in shown.stdout:
            return False
        if is_last:
            return True
        time.sleep(POLL_SECONDS)
