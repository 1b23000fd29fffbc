# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The floating ENI functions of the watcher, the monitoring daemon on each NAT node.

A failover moves one "floating" ENI between the nodes. eip.py has the same functions for Elastic IP failover, and
select.py picks one of the two modules.
"""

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

DRY_RUN_DEVICE_INDEX = 1  # device index for the dry run; no IAM permission depends on it


def is_here(settings: Settings, kernel: Netlink) -> bool:
    """Return whether this node is active, that is, whether the floating ENI is attached to it."""
    return netconfig.find_link(settings.mac_address, kernel.links()) is not None


def dry_run_takeover(settings: Settings, client: Ec2, instance_id: str, timeout: float) -> list[Finding]:
    """Test a failover with DryRun and raise ApiError if EC2 would refuse it. The returned list is always empty."""
    from evernat.aws.ec2 import check_permitted

    check_permitted(lambda: client.may_attach(str(settings.interface_id), instance_id, DRY_RUN_DEVICE_INDEX, timeout))
    return []


def may_repair(settings: Settings, client: Ec2, kind: str, timeout: float) -> bool:
    """Return True: the Elastic IP and the routes point to the floating ENI, whichever node has it."""
    return True


def build_components(call: Call) -> tuple[Follower, None, None]:
    """Build the Follower, which keeps the standby's copy of the conntrack table complete.

    The other two components handle two nodes being active at once. They are None here, because EC2 attaches an ENI to
    only one node at a time.
    """
    from evernat.replication.follower import Follower

    return Follower(alone=lambda: Lock(call.settings.service_id, Deadline(0.0))), None, None
