# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plant problems on a deployed cluster. Each is a context manager that removes the problem on exit."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, contextmanager

from tests.support.e2e.pair_under_test import PairUnderTest

# Its block runs while the trouble is there.
Trouble = Callable[[PairUnderTest], AbstractContextManager[None]]


@contextmanager
def on_host(pair: PairUnderTest, instance_id: str, broken: str, mended: str) -> Iterator[None]:
    """Run a shell command that breaks something on a node, and at the end one that repairs it.

    They can use $resource and $watcher (Pacemaker's resources), $forget, and $address (the active node's NAT address).
    """
    names = f"resource={pair.resource} watcher={pair.watcher} forget={pair.forget} address={pair.nat_address()}"
    pair.run(instance_id, "sh", "-c", f"{names}; {broken}")
    try:
        yield
    finally:
        pair.run(instance_id, "sh", "-c", f"{names}; {mended}")


def on_holder(broken: str, mended: str) -> Trouble:
    return lambda pair: on_host(pair, pair.holder, broken, mended)


def on_standby(broken: str, mended: str) -> Trouble:
    return lambda pair: on_host(pair, pair.standby, broken, mended)


@contextmanager
def missing_route(pair: PairUnderTest) -> Iterator[None]:
    route = {"RouteTableId": pair.lab.account.private_route_table_id, "DestinationCidrBlock": "0.0.0.0/0"}
    interface_id = pair.nat_interface().id
    pair.lab.ec2.delete_route(**route)
    try:
        yield
    finally:
        pair.lab.ec2.create_route(**route, NetworkInterfaceId=interface_id)


def target_role(change: str) -> str:
    """Use the role's set of attributes. A new one would remain, and count as a change in the next run of `site`."""
    command = f"crm_resource --resource $resource --meta --set-name $resource-meta {change} target-role"
    return f"{command} && crm_resource --wait --timeout 60s"


def option(change: str) -> str:
    return f"crm_attribute --type crm_config --name maintenance-mode {change}"


DEAF = "INPUT --source $address --protocol icmp --jump DROP"


def failures(output: str) -> list[str]:
    """Return the playbook's error and message lines."""
    return [line for line in output.splitlines() if line.startswith("[ERROR]") or '"msg": ' in line]


INSTALL = "DEBIAN_FRONTEND=noninteractive apt-get -qq install --no-install-recommends nftables >/dev/null"
