# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Scan EC2 for drift: unexpected changes to the NAT ENI, its Elastic IP, or VPC settings that can block client traffic.

The active node reports drift and makes the repairs that the parameter `repair_drift` allows. The standby instead makes
a dry run of a failover, to find out in advance whether EC2 would refuse it. With Elastic IP failover, it also checks
and repairs its own ENI. drift.py schedules the scans.
"""

from __future__ import annotations

import time
from functools import partial

from _evernat_core import bypass, drift
from _evernat_core.drift import Expected, Finding, Observed
from _evernat_core.routes import default_route_target
from evernat.aws import own_interface
from evernat.aws.boto_format import from_xml
from evernat.aws.filters import all_pages, filtered_call
from evernat.aws.vpc import Reader, reject_malformed
from evernat.kernel.data_path import DataPath
from evernat.state import cutover, managed
from evernat.watcher.checks import silent_clients
from evernat.watcher.checks.forwarding import COUNTERS_PATTERN
from evernat.watcher.checks.vpc_path import PrimaryInterface, VpcPath
from evernat.watcher.modes.select import mode_of

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable, Mapping, Sequence
    from typing import Any

    from _evernat_core.routes import AwsObject
    from evernat.aws.ec2 import Ec2
    from evernat.state.subnets import Unserved
    from evernat.watcher.settings import Settings


CHECK_SECONDS = 20.0  # timeout for one scan, including its repairs
METADATA_SECONDS = 1.0  # timeout for each instance metadata request
MAX_SKEW_SECONDS = 60.0  # seconds of clock skew against EC2 above which a warning is reported


class Outcome:
    """The result of one scan.

    found: the differences from the expected settings, or None if EC2 could not be queried.
    trouble: an error message, or "".
    repaired: for each repair that EC2 accepted, a description of what was wrong.
    clock: a warning about this node's clock skew, or "".
    lacking: a warning about missing IAM permissions that left part of the scan undone, or "".
    unserved: the subnets that are routed to the cluster but get no NAT.
    unfit: why the standby's own ENI could not carry client traffic, or "".
    """

    def __init__(
        self,
        found: list[Finding] | None,
        trouble: str = "",
        repaired: Sequence[str] = (),
        clock: str = "",
        lacking: str = "",
        unserved: Sequence[Unserved] = (),
        unfit: str = "",
    ) -> None:
        self.found = found
        self.trouble = trouble
        self.repaired = repaired
        self.clock = clock
        self.lacking = lacking
        self.unserved = unserved
        self.unfit = unfit


class DriftScanner:
    """Scanner for one service."""

    def __init__(
        self,
        expected: Expected,
        allowed: Sequence[str],
        connect: Callable[[], tuple[Ec2, Callable[[float], str]]],
        dry_run: Callable[[Ec2, str, float], list[Finding]],
        mac: str = "",
        path_check: VpcPath | None = None,
        now: Callable[[], float] = time.monotonic,
        why_unfit: Callable[[Ec2, float, Sequence[AwsObject]], str] | None = None,
        peer_ip: str = "",
        may_repair: Callable[[Ec2, str, float], bool] = lambda _client, _kind, _timeout: True,
    ) -> None:
        """Set up the scanner. `dry_run` tests a failover to this instance; `mac` is used to find the ENI in EC2.

        `why_unfit` checks the standby's own ENI, given the ENIs already read, and `peer_ip` is the address of the
        peer's ENI. A floating ENI has neither. `may_repair` approves each repair of the Elastic IP or a route.
        """
        self._may_repair = may_repair
        self._why_unfit = why_unfit
        self._peer_ip = peer_ip
        self._vpc_id = ""
        self.expected = expected
        self._mac = mac
        self._dry_run_takeover = dry_run
        self._allowed = allowed
        self._connect = connect  # returns a client, and a function that gets this instance's ID within a timeout
        self._now = now
        self._path_check = path_check or VpcPath()

    def scan(self) -> Outcome:
        """Scan, make the allowed repairs, and scan again if there were any. Takes at most CHECK_SECONDS."""
        from _evernat_core.api import ApiError

        end = self._now() + CHECK_SECONDS
        try:
            client, instance_id = self._connect()
            own_id = instance_id(end - self._now())
            found = self._find_drift(client, end, own_id)
        except ApiError as error:
            return Outcome(None, str(error))
        repaired, errors = self._repair(client, found, end)
        if repaired:
            try:
                found = self._find_drift(client, end, own_id)
            except ApiError as error:
                errors.append(str(error))
        clock, path = _clock_warning(client.clock_error), self._path_check
        return Outcome(found, "; ".join(errors), repaired, clock, path.lacking, path.unserved)

    def _repair(self, client: Ec2, found: Sequence[Finding], end: float) -> tuple[list[str], list[str]]:
        """Make the allowed repairs. Return what was repaired, and the errors."""
        from _evernat_core.api import ApiError

        repaired, errors = [], []
        for repair, reason in drift.calls(found, self._allowed):
            kind = drift.kinds_of(reason)[0]
            try:
                if kind in (drift.ELASTIC_IP, drift.ROUTE) and not self._may_repair(client, kind, end - self._now()):
                    continue
                client.ask(repair, end - self._now())
                repaired.append(reason)
            except ApiError as error:
                errors.append(f"{repair['Action']}: {error}")
        return repaired, errors

    def find(self) -> list[Finding]:
        """Return the current findings without repairing anything. Raises ApiError."""
        end = self._now() + CHECK_SECONDS
        client, instance_id = self._connect()
        return self._find_drift(client, end, instance_id(end - self._now()))

    def _find_drift(self, client: Ec2, end: float, own_id: str) -> list[Finding]:
        """Read the ENI and its VPC path, and return the differences from the expected state. Raises ApiError."""
        expected = self.expected.without(cutover.pending())
        with reject_malformed():
            seen, reader = self.read(client, end), Reader(client, lambda: end - self._now())
            path_findings = self._path_check.evaluate(reader, self.expected, seen, self._now())
        return [*drift.compare(expected, seen, own_id), *path_findings]

    def scan_from_standby(self) -> Outcome:
        """Test whether EC2 would let this node take over: make a failover's first read, then its writes with DryRun.

        A refusal is returned in `trouble`. Problems that would only degrade a failover are returned as findings.
        """
        from _evernat_core.api import ApiError

        end = self._now() + CHECK_SECONDS
        try:
            client, instance_id = self._connect()
            own_id = instance_id(end - self._now())
            outcome = self._scan_own_interface(client, own_id, end)
            if outcome.unfit:
                return outcome
            if self._why_unfit:
                end = self._now() + CHECK_SECONDS  # the reads above must not shorten the dry run
            found = self._dry_run_takeover(client, own_id, end - self._now())
        except ApiError as error:
            return Outcome([], f"this node could not take over: {error}")
        outcome.found = [*(outcome.found or ()), *found]
        return outcome

    def _scan_own_interface(self, client: Ec2, own_id: str, end: float) -> Outcome:
        """Read the ENI. If it is the standby's own, check it without the Elastic IP and the routes. Raises ApiError."""
        if self._why_unfit is None:
            self._describe(client, end)
            return Outcome([], clock=_clock_warning(client.clock_error))
        items = self._describe_both(client, end)
        own = [item for item in items if _text(item, "networkInterfaceId") == self.expected.interface_id]
        seen = _seen(own[0] if own else self._describe(client, end), {}, self.expected.private_ip, ())
        expected = Expected(self.expected.interface_id, self.expected.private_ip, groups=self.expected.groups)
        found = drift.compare(expected, seen, seen.instance_id and own_id)  # `unfit` reports a detached ENI
        repaired, errors = self._repair(client, found, end)
        # `unfit` covers what blocks traffic. As a finding, that would be reported as an outage.
        lesser = [each for each in found if not each.cuts_off and each.reason not in repaired]
        lesser = [each for each in lesser if each.kind != drift.BYPASS]  # the active node reports that, with the routes
        unfit = self._why_unfit(client, end - self._now(), [] if repaired else [from_xml(item) for item in items])
        return Outcome(lesser, "; ".join(errors), repaired, _clock_warning(client.clock_error), unfit=unfit)

    def dry_run(self) -> str:
        """Verify the IAM permissions for a scan by making its reads, and its repairs with DryRun. Raises ApiError.

        Return a warning about this node's clock skew, or "".
        """
        end = self._now() + CHECK_SECONDS
        client, _unused = self._connect()
        with reject_malformed():
            attachment = self.read(client, end).attachment_id
        target = "" if self.expected.may_create_routes else "another target"  # selects CreateRoute or ReplaceRoute
        worst = Observed(True, attachment, "", bool(attachment), "", (), dict.fromkeys(self.expected.tables, target))
        for repair, _why in drift.calls(drift.compare(self.expected, worst, ""), self._allowed):
            client.dry_run(repair, end - self._now())
        return _clock_warning(client.clock_error)

    def read(self, client: Ec2, end: float) -> Observed:
        """Read the ENI and the VPC's route tables. `describe_interface_call` explains why filters are used."""
        from _evernat_core.api import UNAUTHORIZED_CODE, ApiError

        item = self._describe(client, end)
        reader = Reader(client, lambda: end - self._now())
        tables = reader.read("DescribeRouteTables", {"vpc-id": [_text(item, "vpcId")]})
        if reader.denied and self.expected.tables:
            raise ApiError(UNAUTHORIZED_CODE, f"this instance's IAM role may not call {reader.denied[0]}")
        routes = {table["RouteTableId"]: default_route_target(table.get("Routes") or ()) for table in tables}
        return _seen(item, routes, self.expected.private_ip, tables)

    def _describe_both(self, client: Ec2, end: float) -> list[Any]:
        """Read the ENIs that have this node's and the peer's address. EC2 requires the VPC filter in large accounts."""
        self._vpc_id = self._vpc_id or _text(self._describe(client, end), "vpcId")
        wanted = {"vpc-id": [self._vpc_id], "addresses.private-ip-address": [self.expected.private_ip, self._peer_ip]}
        call = filtered_call("DescribeNetworkInterfaces", wanted)
        root = all_pages(lambda each: client.ask(each, end - self._now()), call)
        return [*root.findall("./{*}networkInterfaceSet/{*}item")]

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


def _clock_warning(error: float) -> str:
    """Return a warning about clock skew, or "". After EC2 rejects a call for skew, calls are signed with its time."""
    if abs(error) <= MAX_SKEW_SECONDS:
        return ""
    return f"this node's clock is {abs(error) / 60:.0f} min {'behind' if error > 0 else 'ahead of'} EC2's"


def _seen(item: Any, routes: Mapping[str, str], private_ip: str, tables: Sequence[Any]) -> Observed:
    addresses = item.findall("./{*}privateIpAddressesSet/{*}item")
    address = next((each for each in addresses if _text(each, "privateIpAddress") == private_ip), item)
    tags = {_text(tag, "key"): _text(tag, "value") for tag in item.findall("./{*}tagSet/{*}item")}
    return Observed(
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
        bypass_id=tags.get(bypass.TAG, ""),
    )


def _text(element: Any, path: str) -> str:
    return (element.findtext("{*}" + path) or "").strip()


def build_scanner(settings: Settings) -> DriftScanner:
    """Build a scanner from the parameters of the agent `watch`."""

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

    def count() -> tuple[int, int] | None:
        found = COUNTERS_PATTERN.search("".join(path.query("counters")))
        return (int(found.group(1)), int(found.group(2))) if found else None

    def sample_clients() -> list[str]:
        from evernat.kernel.conntrack_sample import client_addresses

        return client_addresses(path.clients() or [], silent_clients.SAMPLE_SIZE)

    def host() -> PrimaryInterface:
        from _evernat_core.api import ApiError
        from evernat.aws.imds import Metadata

        metadata = Metadata()
        try:
            own = [metadata.item(name, METADATA_SECONDS) for name in ("mac", "local-ipv4")]
            groups = metadata.item(f"network/interfaces/macs/{own[0]}/security-group-ids", METADATA_SECONDS)
        except ApiError:
            return PrimaryInterface()  # Corosync and the probes also detect blocked traffic between the nodes
        return PrimaryInterface(groups.split(), (each for each in settings.hosts or () if each not in own))

    def why_unfit(client: Ec2, timeout: float, known: Sequence[AwsObject]) -> str:
        own = expected.interface_id, settings.private_ip, settings.mac_address
        found = own_interface.find_problems(
            client, *own, timeout, peer_ip=settings.ip_elsewhere, data_path=path.command, known=known
        )
        return "; ".join(each.with_kind for each in found)

    def may_repair(client: Ec2, kind: str, timeout: float) -> bool:
        from evernat.pacemaker import maintenance

        is_managed = not maintenance.is_on(settings.service.resource)
        return is_managed and mode_of(settings).may_repair(settings, client, kind, timeout)

    own_check = why_unfit if settings.peer_ip else None
    dry_run = partial(mode_of(settings).dry_run_takeover, settings)
    allowed = settings.repair_drift or ()
    active_clients = silent_clients.ActiveClients(count, sample_clients)
    path_check = VpcPath(path.clients, host, active_clients, partial(path.clients, "ipv6-clients"))
    return DriftScanner(
        expected,
        allowed,
        connect,
        dry_run,
        settings.mac_address,
        path_check,
        why_unfit=own_check,
        peer_ip=settings.ip_elsewhere,
        may_repair=may_repair,
    )
