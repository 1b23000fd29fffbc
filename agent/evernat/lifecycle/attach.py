# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Attaches this host's interface for the clients if the instance has started without it. Runs before Corosync.

An Auto Scaling group starts an instance with one interface. The one for the clients is this host's own. If another
instance has it, that is this host's former one, which is on its way out. So it is never taken from anybody.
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


SECONDS = 60.0  # for all of it: Corosync starts afterwards in any case, and systemd tries this again
ID_SECONDS = 10.0
LINK_SECONDS = 15.0
APPLY_SECONDS = 20.0
AGAIN_SECONDS = 1.0  # between two looks while another instance has the interface
LAST_SECONDS = 5.0  # with less time left, the engine may tell of that, and not of the instance that has the interface
HELD = "HolderAlive"  # the engine's code for an interface that is not to be taken


def main() -> int:
    """0 once all interfaces are here."""
    log, deadline = Log("evernat-attach", os.environ), Deadline(SECONDS)
    with Netlink() as kernel:
        macs = {link.mac for link in kernel.links()}
    wanted = missing(saved_cib.read(), macs)
    return max([0, *(bring(parameters, deadline, log) for parameters in wanted)])


def missing(services: Iterable[Mapping[str, str]], macs: Collection[str]) -> list[Mapping[str, str]]:
    """The services whose interface is not here, one for each interface. Pure.

    A service that only other hosts have gives this one no interface.
    """
    found = {each["mac_address"]: each for each in services if "mac_address" in each and "allocation_id" in each}
    return [each for mac, each in found.items() if mac not in macs]


def attach(
    client: eni_move.Client, clock: Clock, interface_id: str, instance_id: str, deadline: float
) -> eni_move.Outcome:
    """Attach the interface as soon as nobody has it. Raises MoveError."""
    wanted = Wanted(interface_id, instance_id, force="never", wait=False)
    while True:
        try:
            return eni_move.move(
                client, clock, wanted, deadline, may_take=lambda held: "it is not taken from a running instance"
            )
        except eni_move.MoveError as error:
            if error.code != HELD or clock.now() + LAST_SECONDS >= deadline:
                raise
        clock.sleep(AGAIN_SECONDS)


def bring(parameters: Mapping[str, str], deadline: Deadline, log: Log) -> int:
    """Attach an interface, and wait for its link. 0 if that went well; else the log says why not.

    parameters: interface_id, mac_address and region; endpoint and data_path if there are any.
    """
    from evernat.aws import session
    from evernat.aws.imds import Metadata, find_instance_id

    interface_id, mac, region = parameters["interface_id"], parameters["mac_address"], parameters["region"]
    try:
        metadata = Metadata()
        client = session.ec2_client(region, parameters.get("endpoint"), metadata, mac=mac)
        own_id = find_instance_id(metadata, min(ID_SECONDS, deadline.left()))
        attach(client, MonotonicClock(), interface_id, own_id, deadline.at)
        if netconfig.wait_for_link(mac, deadline.part(LINK_SECONDS)) is None:
            raise netconfig.HostError(f"EC2 has attached it, but no link with the MAC {mac} has come")
    except (ApiError, eni_move.MoveError, netconfig.HostError) as error:
        log(
            "error",
            action="attach",
            eni=interface_id,
            reason=f"this host can't serve its clients, because their interface is not attached: {error}",
            next="it is tried again every 30 s; to see who has the interface, run"
            f" aws ec2 describe-network-interfaces --region {region} --network-interface-ids {interface_id}",
        )
        return 1
    log("notice", action="attach", eni=interface_id, seconds=deadline.spent())
    if "data_path" in parameters:  # some of its rules are the link's
        done = run([parameters["data_path"], "apply"], APPLY_SECONDS)
        if done.returncode:
            log("warning", action="attach", reason=f"the watcher will repair the data path: {failure_reason(done)}")
    return 0
