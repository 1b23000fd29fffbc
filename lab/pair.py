# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""A cluster deployed on a lab by the collection: its variables, node status, and waits for recovery."""

from __future__ import annotations

import json
import re
from collections.abc import Callable, Iterator, Mapping
from contextlib import contextmanager
from dataclasses import replace
from pathlib import Path
from typing import Any

from lab import journal
from lab.account import make_subnet
from lab.cluster import ClusterState, Stays, crm_mon, node_name, state_of, told_by, wait_for
from lab.lab import Lab, LabError
from lab.operator import BUNDLE, ROOT, PlaybookRun, install_collection

SOUND_LIMIT = 90.0  # seconds
RESTORE_LIMIT = 180.0  # seconds; hosts may have to boot, and calls that hang to end
SOUND_FOR = 1.0  # seconds; just after a fault each host may still tell of the time before it
CLEANUP_LIMIT = 20.0  # seconds; while the hosts come together again nobody answers, and crm_resource would wait for 60


class Pair:
    """Two hosts by the ids of their instances. Times are seconds. Errors: HostError, LabError, PlaybookFailed."""

    forget = "--cleanup"  # the option of crm_resource that clears a failure
    suffix = ""  # of the node attributes' names

    def __init__(self, lab: Lab) -> None:
        self.lab = lab

    # -- building it

    def install(self, source: Path = ROOT) -> None:
        """Build the collection, out of this checkout or another, and install its tarball, as a user would."""
        install_collection(self.lab.operator.collections, BUNDLE, source)

    def set_variables(self, variables: Mapping[str, Any]) -> None:
        """Add to what a user would write for this pair; for the playbooks after this."""
        file = self.lab.pair_file
        file.write_text(json.dumps({**json.loads(file.read_text()), **variables}, indent=2))

    def place_standby_elsewhere(self) -> None:
        """Create a public subnet in an AZ without clients, and set the variables that put the second node there."""
        ec2, zone = self.lab.ec2, f"{self.lab.aws.settings.region}b"
        subnet_id, table_id = make_subnet(ec2, self.lab.account.vpc_id, "10.0.41.0/24", zone)
        [gateway] = ec2.describe_internet_gateways()["InternetGateways"]
        ec2.create_route(
            RouteTableId=table_id, DestinationCidrBlock="0.0.0.0/0", GatewayId=gateway["InternetGatewayId"]
        )
        self.set_variables({"provision_hosts": [{"name": "a"}, {"name": "b", "subnet_id": subnet_id}]})

    def playbook(
        self, name: str, *arguments: str, check: bool = True, on_line: Callable[[str], None] = lambda line: None
    ) -> PlaybookRun:
        """Run one of the collection's playbooks ("site") with the variables that a user would write for this pair."""
        variables = ("-e", f"@{self.lab.pair_file}")
        return self.lab.operator.playbook(f"evernat.aws.{name}", *variables, *arguments, check=check, on_line=on_line)

    # -- asking it

    @property
    def holder(self) -> str:
        return self.lab.holder()

    @property
    def standby(self) -> str:
        return self.lab.peer(self.holder)

    def run(self, instance_id: str, *argv: str, timeout: float = 60, check: bool = True) -> str:
        """Run a command on a host; returns what it printed."""
        return self.lab.hosts[instance_id].run(list(argv), timeout=timeout, check=check).stdout

    def name(self, instance_id: str) -> str:
        """What the cluster calls a host."""
        return node_name(self.lab.hosts[instance_id])

    def boot_id(self, instance_id: str) -> str:
        """Another one after each boot."""
        return self.run(instance_id, "cat", "/proc/sys/kernel/random/boot_id")

    def state(self, instance_id: str) -> ClusterState:
        """What a host's Pacemaker says; HostError if it does not answer."""
        return state_of(self.lab.hosts[instance_id])

    def leader(self) -> str:
        """The instance whose controller is the DC. LabError if the holder knows of none."""
        found = crm_mon(self.lab.hosts[self.holder]).find("./summary/current_dc")
        name = found.get("name") if found is not None else None
        for instance_id in self.lab.pair():
            if self.name(instance_id) == name:
                return instance_id
        raise LabError("the cluster has no DC")

    def journal(self, instance_id: str, since: float) -> list[str]:
        """A host's journal from a moment (monotonic) on, or earlier: the lines of `journalctl --output=json`."""
        read = ("journalctl", "--quiet", "--output=json", journal.since(since))
        return self.run(instance_id, *read, timeout=120).splitlines()

    def replica(self, instance_id: str) -> int:
        """How many connections of the other host conntrackd keeps on this one."""
        return replica_size(self.run(instance_id, "conntrackd", "-s"))

    @contextmanager
    def moves(self) -> Iterator[list[str]]:
        """Collects the instances that got the interface while the block ran: successful attaches, from AWS's log."""
        mark = self.lab.aws.calls.mark()
        moved: list[str] = []
        yield moved
        moved.extend(self.lab.moves_since(mark))

    # -- waiting for it

    def restore(self) -> None:
        """End every fault, and wait until the pair is sound, and stays so.

        Once both hosts are members, failures are forgotten, as an operator would.
        """
        self.lab.heal()

        def is_sound() -> bool:
            self.lab.start_stopped()  # a fencing that was under way may end only now
            states = self._states()
            if all(len(state.online) == 2 for state in states) and states[0].failures:
                self.run(self.lab.pair()[0], "crm_resource", self.forget, timeout=CLEANUP_LIMIT, check=False)
            return self._is_sound(states)

        wait_for("the pair is sound again", Stays(is_sound, SOUND_FOR), RESTORE_LIMIT, self._told)

    def wait_sound(self) -> None:
        """Wait until both hosts agree that both are online, one has the interface, and nothing failed."""
        wait_for("the pair is sound", self.is_sound, SOUND_LIMIT, self._told)

    def is_sound(self, with_failures: bool = False) -> bool:
        """with_failures: also while Pacemaker still tells of actions that have failed."""
        states = self._states()
        return self._is_sound([replace(state, failures=()) for state in states] if with_failures else states)

    def wait_serving(self, instance_id: str, timeout: float) -> None:
        """Wait until the interface is attached to this instance, and its host says that it is active there."""

        def serves() -> bool:
            return self.lab.is_attached_to(instance_id) and self.state(instance_id).eni_on == (self.name(instance_id),)

        def told() -> str:
            return f"{self.lab.interface().attachment}; {told_by(self.lab.hosts[instance_id])}"

        wait_for(f"{instance_id} serves", serves, timeout, told)

    def wait_replicated(self) -> None:
        """Wait until each node reports that it has all connections of its peer."""
        attribute, marker = f"replica{self.suffix}", ("sh", "-c", "cat /run/evernat-replica*")

        def told() -> str:
            queries = (("attrd_updater", "--name", attribute, "--query"), marker)
            return "; ".join(self.run(host, *query, check=False) for host in self.lab.pair() for query in queries)

        def whole() -> bool:
            return len(hosts_with(attribute, told())) == 2 and all(
                self.run(host, *marker, check=False) == "1" for host in self.lab.pair()
            )

        wait_for("both hosts have the other one's connections", whole, SOUND_LIMIT, told)

    def _states(self) -> list[ClusterState]:
        return [state_of(host) for host in self.lab.pair_hosts()]

    def _is_sound(self, states: list[ClusterState]) -> bool:
        attachment = self.lab.interface().attachment
        attached = attachment is not None and attachment.status == "attached"
        running = all(self.lab.instance_state(instance_id) == "running" for instance_id in self.lab.pair())
        return attached and running and all(state.is_sound() for state in states)

    def _told(self) -> str:
        hosts = "; ".join(f"{host.key}: {told_by(host)}" for host in self.lab.pair_hosts())
        return f"{hosts}; {self.lab.interface().attachment}"


def hosts_with(attribute: str, told: str) -> set[str]:
    """The hosts whose node attribute is 1, as attrd_updater tells. Pacemaker 2 tells each host of both, 3 of itself."""
    return set(re.findall(rf'name="{attribute}" host="([^"]+)" value="1"', told))


def replica_size(statistics: str) -> int:
    """How many connections conntrackd has of the other host, from `conntrackd -s`. LabError if it does not tell."""
    _, found, external = statistics.partition("cache external:")
    for line in external.splitlines():
        name, _, value = line.partition(":")
        if name.strip() == "current active connections" and value.split():
            return int(value.split()[0])
    raise LabError(f"conntrackd tells no size of its external cache: {statistics[:300] if found else statistics!r}")
