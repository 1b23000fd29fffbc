# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the watcher does for an interface, which has its link with it. eip.py has the same for an Elastic IP."""

from __future__ import annotations

from evernat.kernel import netconfig
from evernat.util.deadline import Deadline
from evernat.util.lock import Lock

TYPE_CHECKING = False
if TYPE_CHECKING:
    from _evernat_core.drift import Finding
    from evernat.aws.ec2 import Ec2
    from evernat.kernel.netlink import Netlink
    from evernat.pacemaker.ocf import Call
    from evernat.replication.follower import Follower
    from evernat.watcher.settings import Settings

ANY_INDEX = 1  # of a device: no permission depends on it


def is_here(settings: Settings, kernel: Netlink) -> bool:
    return netconfig.find_link(settings.mac_address, kernel.links()) is not None


def dry_run_takeover(settings: Settings, client: Ec2, instance_id: str, timeout: float) -> list[Finding]:
    """A takeover as DryRun: ApiError if EC2 would refuse it. Returns what would only make it worse."""
    from evernat.aws.ec2 import check_permitted

    check_permitted(lambda: client.may_attach(str(settings.interface_id), instance_id, ANY_INDEX, timeout))
    return []


def build_components(call: Call) -> tuple[Follower, None, None]:
    """The replica's follower, and nothing else: an interface is at one host only, and EC2 says at which."""
    from evernat.replication.follower import Follower

    return Follower(alone=lambda: Lock(call.settings.service_id, Deadline(0.0))), None, None
