# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""`evernat attach`: attach this node's client-facing ENI at boot if it is missing. systemd runs it before Corosync.

With Elastic IP failover, each node has a second ENI of its own for client traffic, but an Auto Scaling group launches a
replacement instance with only one. If the ENI is attached elsewhere, it is on the instance being replaced, which is
terminating. This module therefore waits for the ENI and never detaches it.
"""

from __future__ import annotations

import os

from _evernat_core import eni_move
from _evernat_core.api import ApiError, MonotonicClock
from _evernat_core.eni_plan import Wanted
from evernat.kernel import netconfig
from evernat.kernel.netlink import Netlink
from evernat.pacemaker import saved_cib
from evernat.util.deadline import Deadline
from evernat.util.log import Log
from evernat.util.process import failure_reason, run

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Collection, Iterable, Mapping

    from _evernat_core.api import Clock


TOTAL_SECONDS = 60.0  # overall timeout; Corosync then starts regardless, and systemd retries this command
INSTANCE_ID_SECONDS = 10.0  # timeout for reading the instance ID
LINK_SECONDS = 15.0  # timeout for the network device to appear
APPLY_SECONDS = 20.0  # timeout for applying the NAT rules
RETRY_SECONDS = 1.0  # between attempts while another instance has the ENI
# The time that one attempt needs. With less, it may report a timeout instead of naming the instance that has the ENI.
MIN_ATTEMPT_SECONDS = 5.0
IN_USE_CODE = "HolderAlive"  # the error code for an ENI that is still attached to another instance


def main() -> int:
    """Attach every missing ENI. Return 0 if all are present afterwards."""
    log, deadline = Log("evernat-attach", os.environ), Deadline(TOTAL_SECONDS)
    with Netlink() as kernel:
        macs = {link.mac for link in kernel.links()}
    missing_enis = missing(saved_cib.read(), macs)
    return max([0, *(attach_and_wait(parameters, deadline, log) for parameters in missing_enis)])


def missing(services: Iterable[Mapping[str, str]], macs: Collection[str]) -> list[Mapping[str, str]]:
    """Return the parameters of one Pacemaker resource for each ENI whose MAC is not in `macs`. No I/O.

    services: the parameters of each resource. A resource that runs only on other nodes has no ENI on this one.
    """
    by_mac = {each["mac_address"]: each for each in services if "mac_address" in each and "allocation_id" in each}
    return [each for mac, each in by_mac.items() if mac not in macs]


def attach(
    client: eni_move.Client, clock: Clock, interface_id: str, instance_id: str, deadline: float
) -> eni_move.Outcome:
    """Attach the ENI as soon as it is available. Raise MoveError on failure."""
    wanted = Wanted(interface_id, instance_id, force="never", wait=False)
    while True:
        try:
            return eni_move.move(
                client, clock, wanted, deadline, may_take=lambda held: "it is never detached from a running instance"
            )
        except eni_move.MoveError as error:
            if error.code != IN_USE_CODE or clock.now() + MIN_ATTEMPT_SECONDS >= deadline:
                raise
        clock.sleep(RETRY_SECONDS)


def attach_and_wait(parameters: Mapping[str, str], deadline: Deadline, log: Log) -> int:
    """Attach an ENI and wait for its link. Return 0 on success; otherwise log the error and return 1.

    parameters: interface_id, mac_address and region, and optionally endpoint and data_path.
    """
    from evernat.aws import session
    from evernat.aws.imds import Metadata, find_instance_id

    interface_id, mac, region = parameters["interface_id"], parameters["mac_address"], parameters["region"]
    try:
        metadata = Metadata()
        client = session.ec2_client(region, parameters.get("endpoint"), metadata, mac=mac)
        own_id = find_instance_id(metadata, min(INSTANCE_ID_SECONDS, deadline.left()))
        attach(client, MonotonicClock(), interface_id, own_id, deadline.at)
        if netconfig.wait_for_link(mac, deadline.part(LINK_SECONDS)) is None:
            raise netconfig.HostError(f"EC2 attached it, but no link with the MAC {mac} appeared")
    except (ApiError, eni_move.MoveError, netconfig.HostError) as error:
        log(
            "error",
            action="attach",
            eni=interface_id,
            reason=f"this node cannot forward traffic, because its client-facing ENI is not attached: {error}",
            next="retrying every 30 s; to see which instance has the ENI, run"
            f" aws ec2 describe-network-interfaces --region {region} --network-interface-ids {interface_id}",
        )
        return 1
    log("notice", action="attach", eni=interface_id, seconds=deadline.spent())
    if "data_path" in parameters:  # some data path rules depend on the link
        done = run([parameters["data_path"], "apply"], APPLY_SECONDS)
        if done.returncode:
            log("warning", action="attach", reason=f"the watcher will repair the data path: {failure_reason(done)}")
    return 0
