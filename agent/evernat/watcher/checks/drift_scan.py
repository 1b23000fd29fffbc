# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""EC2, asked for what the slow check looks at: the interface, its Elastic IP, and who in the VPC keeps back packets.

The standby rehearses the takeover: one that EC2 would refuse is to be known before it is needed.
"""

from __future__ import annotations

import time
from contextlib import contextmanager
from functools import partial

from _evernat_core import drift
from _evernat_core.drift import Expected, Finding, Seen
from _evernat_core.routes import led_to
from evernat.kernel.data_path import DataPath
from evernat.state import managed
from evernat.watcher.checks import silent_clients
from evernat.watcher.checks.forwarding import COUNTERS
from evernat.watcher.checks.vpc_path import PrimaryInterface, Reader, VpcPath
from evernat.watcher.modes.select import mode_of

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable, Iterator, Mapping, Sequence
    from typing import Any

    from evernat.aws.ec2 import Ec2
    from evernat.watcher.settings import Settings


CHECK_SECONDS = 20.0  # for one look, with its repairs
METADATA_SECONDS = 1.0  # for each question to the metadata service
CLOCK_MAX = 60.0  # seconds that this host's clock and EC2's may differ without a word about it


class Outcome:
    """What one look brought: the findings, or None where EC2 could not be asked. trouble: what went wrong, if any.

    repaired: the reasons for which a call was made that EC2 took. clock: how far this host's is off, or empty.
    lacking: rights without which a part is not looked at, or empty.
    """

    def __init__(
        self,
        found: list[Finding] | None,
        trouble: str = "",
        repaired: Sequence[str] = (),
        clock: str = "",
        lacking: str = "",
    ) -> None:
        self.found = found
        self.trouble = trouble
        self.repaired = repaired
        self.clock = clock
        self.lacking = lacking


class DriftScanner:
    """EC2, asked with a client of its own each time: a connection or credentials would be too old by the next."""

    def __init__(
        self,
        expected: Expected,
        allowed: Sequence[str],
        connect: Callable[[], tuple[Ec2, Callable[[float], str]]],
        dry_run: Callable[[Ec2, str, float], list[Finding]],
        mac: str = "",
        path_check: VpcPath | None = None,
        now: Callable[[], float] = time.monotonic,
    ) -> None:
        """rehearse: a takeover by this instance. mac: of the interface, by which EC2 finds it."""
        self.expected = expected
        self._mac = mac
        self._rehearse = dry_run
        self._allowed = allowed
        self._connect = connect  # the client, and what tells this instance's id within some seconds
        self._now = now
        self._path_check = path_check or VpcPath()

    def scan(self) -> Outcome:
        """One look, and a second one where something was put right. Ends within CHECK_SECONDS."""
        from _evernat_core.api import ApiError

        end = self._now() + CHECK_SECONDS
        try:
            client, instance_id = self._connect()
            here = instance_id(end - self._now())
            found = self._judge(client, end, here)
        except ApiError as error:
            return Outcome(None, str(error))
        repaired, wrong = [], list[str]()
        for repair, reason in drift.calls(found, self._allowed):
            try:
                client.ask(repair, end - self._now())
                repaired.append(reason)
            except ApiError as error:
                wrong.append(f"{repair['Action']}: {error}")
        if repaired:
            try:
                found = self._judge(client, end, here)
            except ApiError as error:
                wrong.append(str(error))
        return Outcome(found, "; ".join(wrong), repaired, _clock(client.clock_error), self._path_check.lacking)

    def find(self) -> list[Finding]:
        """What is wrong now. Puts nothing right. Raises ApiError."""
        end = self._now() + CHECK_SECONDS
        client, instance_id = self._connect()
        return self._judge(client, end, instance_id(end - self._now()))

    def _judge(self, client: Ec2, end: float, here: str) -> list[Finding]:
        """Raises ApiError."""
        with _as_expected():
            seen, reader = self.read(client, end), Reader(client, lambda: end - self._now())
            around = self._path_check.evaluate(reader, self.expected, seen, self._now())
        return [*drift.compare(self.expected, seen, here), *around]

    def scan_from_standby(self) -> Outcome:
        """Whether EC2 would let this host take the ENI: the read that a move begins with, and an attach as DryRun.

        What it would refuse is trouble. A finding is what only makes a takeover worse.
        """
        from _evernat_core.api import ApiError

        end = self._now() + CHECK_SECONDS
        try:
            client, instance_id = self._connect()
            here = instance_id(end - self._now())
            self._describe(client, end)
            found = self._rehearse(client, here, end - self._now())
        except ApiError as error:
            return Outcome([], f"this host could not take over: {error}")
        return Outcome(found, clock=_clock(client.clock_error))

    def dry_run(self) -> str:
        """Whether all that a look may need is permitted: reads, and repairs as DryRun. Raises ApiError.

        Returns how far this host's clock is off, empty if it is not.
        """
        end = self._now() + CHECK_SECONDS
        client, _unused = self._connect()
        with _as_expected():
            attachment = self.read(client, end).attachment_id
        target = "" if self.expected.may_create_routes else "another target"  # CreateRoute, or ReplaceRoute
        worst = Seen(True, attachment, "", bool(attachment), "", (), dict.fromkeys(self.expected.tables, target))
        for repair, _why in drift.calls(drift.compare(self.expected, worst, ""), self._allowed):
            client.dry_run(repair, end - self._now())
        return _clock(client.clock_error)

    def read(self, client: Ec2, end: float) -> Seen:
        """The ENI, and the VPC's routes. By filter, as `describe_interface_call` says why."""
        from _evernat_core.api import DENIED, ApiError

        item = self._describe(client, end)
        reader = Reader(client, lambda: end - self._now())
        tables = reader.read("DescribeRouteTables", {"vpc-id": [_text(item, "vpcId")]})
        if reader.denied and self.expected.tables:
            raise ApiError(DENIED, f"this host's role may not call {reader.denied[0]}")
        routes = {table["RouteTableId"]: led_to(table.get("Routes") or ()) for table in tables}
        return _seen(item, routes, self.expected.private_ip, tables)

    def _describe(self, client: Ec2, end: float) -> Any:
        from _evernat_core.api import ApiError
        from evernat.aws.ec2 import describe_interface_call

        wanted = describe_interface_call(self.expected.interface_id, self.expected.private_ip, self._mac)
        root = client.ask(wanted, end - self._now())
        item = root.find("./{*}networkInterfaceSet/{*}item")
        if item is None:
            which = f"{self.expected.interface_id} with the address {self.expected.private_ip}"
            raise ApiError("InvalidNetworkInterfaceID.NotFound", f"EC2 shows no {which}")
        return item


@contextmanager
def _as_expected() -> Iterator[None]:
    """Raises ApiError where EC2 describes something in another form than ever: a part is missing, or no number."""
    from _evernat_core.api import ApiError

    try:
        yield
    except (AttributeError, LookupError, TypeError, ValueError) as error:
        raise ApiError("BadAnswer", f"EC2 described the VPC in a form that nobody knows: {error!r}") from error


def _clock(error: float) -> str:
    """What is to be said of this host's clock. Calls are signed by EC2's, once it has refused one for that."""
    if abs(error) <= CLOCK_MAX:
        return ""
    return f"this host's clock is {abs(error) / 60:.0f} min {'behind' if error > 0 else 'ahead of'} EC2's"


def _seen(item: Any, routes: Mapping[str, str], private_ip: str, tables: Sequence[Any]) -> Seen:
    addresses = item.findall("./{*}privateIpAddressesSet/{*}item")
    address = next((each for each in addresses if _text(each, "privateIpAddress") == private_ip), item)
    return Seen(
        source_dest_check=_text(item, "sourceDestCheck") == "true",
        attachment_id=_text(item, "attachment/{*}attachmentId"),
        instance_id=_text(item, "attachment/{*}instanceId"),
        delete_on_termination=_text(item, "attachment/{*}deleteOnTermination") == "true",
        elastic_ip=_text(address, "association/{*}allocationId"),
        groups=[_text(group, "groupId") for group in item.findall("{*}groupSet/{*}item")],
        routes=routes,
        vpc_id=_text(item, "vpcId"),
        subnet_id=_text(item, "subnetId"),
        tables=tables,
    )


def _text(element: Any, path: str) -> str:
    return (element.findtext("{*}" + path) or "").strip()


def build_scanner(settings: Settings) -> DriftScanner:
    """The one that the parameters of the agent watch name."""

    def connect() -> tuple[Any, Callable[[float], str]]:
        from evernat.aws import session
        from evernat.aws.imds import Metadata, find_instance_id

        metadata = Metadata()
        client = session.ec2_client(settings.region, settings.endpoint, metadata)
        return client, lambda timeout: find_instance_id(metadata, timeout)

    expected = Expected(
        settings.interface_id or "",
        settings.private_ip,
        settings.elastic_ip or "",
        settings.security_groups or (),
        settings.route_tables or (),
        managed.may_create_routes(),
    )

    path = DataPath(settings.data_path, settings.service_id)

    def clients() -> list[str]:
        """Of all services that this host may have: their interface lets all of them in."""
        return sorted({line.split()[0] for line in path.query("clients") if line.strip()})

    def count() -> tuple[int, int] | None:
        found = COUNTERS.search("".join(path.query("counters")))
        return (int(found.group(1)), int(found.group(2))) if found else None

    def some_clients() -> list[str]:
        from evernat.kernel.conntrack_sample import client_addresses

        return client_addresses(clients(), silent_clients.MOST)

    def host() -> PrimaryInterface:
        from _evernat_core.api import ApiError
        from evernat.aws.imds import Metadata

        metadata = Metadata()
        try:
            own = [metadata.item(name, METADATA_SECONDS) for name in ("mac", "local-ipv4")]
            groups = metadata.item(f"network/interfaces/macs/{own[0]}/security-group-ids", METADATA_SECONDS)
        except ApiError:
            return PrimaryInterface()  # what the hosts hear of each other is told by Corosync and the probes, too
        return PrimaryInterface(groups.split(), (each for each in settings.hosts or () if each not in own))

    dry_run = partial(mode_of(settings).dry_run_takeover, settings)
    allowed = settings.repair_drift or ()
    path_check = VpcPath(clients, host, silent_clients.ActiveClients(count, some_clients))
    return DriftScanner(expected, allowed, connect, dry_run, settings.mac_address, path_check)
