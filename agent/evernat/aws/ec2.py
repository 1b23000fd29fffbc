# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""A small client for EC2, and for AWS's other Query APIs.

Credentials live in this process's memory only. A call never repeats a write by itself: the engine reads first. Only
where EC2 did not look at a request (expired credentials, a wrong clock) is it sent again.
"""

from __future__ import annotations

import time
from typing import TYPE_CHECKING, Callable
from urllib.parse import quote, urlencode
from xml.etree import ElementTree

from _evernat_core.api import ApiError
from _evernat_core.eni_plan import Interface
from evernat.aws import responses
from evernat.aws.http_client import HttpClient
from evernat.aws.signature import Credentials, sign
from evernat.state import api_errors

if TYPE_CHECKING:
    from collections.abc import Mapping


API_VERSION = "2016-11-15"
DRY_RUN = "DryRunOperation"  # how EC2 says yes to a dry run
SKEW_MIN = 30.0  # a smaller difference between the clocks is not why a signature was refused

_STALE_CREDENTIALS = frozenset(
    {"ExpiredToken", "ExpiredTokenException", "RequestExpired", "InvalidClientTokenId", "AuthFailure"}
)
_CLOCK_SUSPECT = frozenset({"RequestExpired", "AuthFailure", "SignatureDoesNotMatch", "InvalidSignatureException"})
_ROUTE_EXISTS, _NO_ROUTE = "RouteAlreadyExists", "no route defined"  # a code, and what a message has


class Ec2:
    """The engine's client. Each call takes the seconds it may last, and raises ApiError."""

    def __init__(
        self,
        region: str,
        server: HttpClient,
        credentials: Callable[[float], Credentials],
        wall_clock: Callable[[], float] = time.time,
        service: str = "ec2",
        version: str = API_VERSION,
        private_ip: str = "",
        mac: str = "",
    ) -> None:
        """service, version: another of AWS's Query APIs, for `ask`.

        private_ip: of the interface to be described; or mac, where that is not its first address.
        """
        self.region = region
        self._service = service
        self._version = version
        self._private_ip = private_ip
        self._mac = mac
        self.server = server
        self._fetch_credentials = credentials
        self._credentials: Credentials | None = None
        self._wall_clock = wall_clock
        self._fresh: Credentials | None = None  # credentials that were fetched for the call under way
        self._skew = 0.0  # EC2's clock minus ours, as it is put into signatures
        self._measured_skew = 0.0  # the same, by the last answer
        self._attached_since: dict[str, float] = {}  # attachment id: time.monotonic()

    def describe(self, interface_id: str, timeout: float) -> Interface:
        root, server_time = self._call(describe_interface_call(interface_id, self._private_ip, self._mac), timeout)
        items = root.findall("./{*}networkInterfaceSet/{*}item")
        if not items:
            which = f"{interface_id} with the address {self._private_ip}" if self._private_ip else interface_id
            raise ApiError("InvalidNetworkInterfaceID.NotFound", f"there is no {which} in {self.region}")
        interface = responses.read_interface(items[0])
        if interface.interface_id != interface_id:
            raise ApiError("BadAnswer", f"EC2 was asked for {interface_id} and showed {interface.interface_id}")
        if interface.attachment is not None:
            since = responses.attach_time(items[0])
            if since is not None:
                age = max(0.0, (server_time or self._wall_clock() + self._skew) - since)
                self._attached_since[interface.attachment.attachment_id] = time.monotonic() - age
        return interface

    def attach(self, interface_id: str, instance_id: str, device_index: int, timeout: float) -> str:
        root, _unused = self._call(_attach_parameters(interface_id, instance_id, device_index), timeout)
        return responses.required(root, "attachmentId")

    def detach(self, attachment_id: str, force: bool, timeout: float) -> None:
        parameters = {"Action": "DetachNetworkInterface", "AttachmentId": attachment_id}
        if force:
            parameters["Force"] = "true"
        self._call(parameters, timeout)

    def may_attach(self, interface_id: str, instance_id: str, device_index: int, timeout: float) -> None:
        """DryRun of attach: returns if it is permitted, else raises ApiError."""
        self._dry_run(_attach_parameters(interface_id, instance_id, device_index), timeout)

    def may_detach(self, attachment_id: str, timeout: float) -> None:
        """DryRun of detach: returns if it is permitted, else raises ApiError."""
        self._dry_run({"Action": "DetachNetworkInterface", "AttachmentId": attachment_id}, timeout)

    def ask(self, parameters: Mapping[str, str], timeout: float) -> ElementTree.Element:
        """Any other call: its answer. Raises ApiError."""
        return self._call(parameters, timeout)[0]

    def dry_run(self, parameters: Mapping[str, str], timeout: float) -> None:
        """DryRun of any other call: raises ApiError if EC2 would refuse it, but for what is so at the moment alone."""
        check_permitted(lambda: self._dry_run(parameters, timeout))

    def attached_for(self, attachment_id: str) -> float | None:
        """Seconds since an attachment that was described began, by EC2's clock; None if not known."""
        since = self._attached_since.get(attachment_id)
        return None if since is None else time.monotonic() - since

    @property
    def clock_error(self) -> float:
        """EC2's clock minus this host's in seconds, by the last answer; 0.0 before it."""
        return self._measured_skew

    def _dry_run(self, parameters: Mapping[str, str], timeout: float) -> None:
        try:
            self._call({**parameters, "DryRun": "true"}, timeout)
        except ApiError as error:
            if error.code != DRY_RUN:
                raise

    def _call(self, parameters: Mapping[str, str], timeout: float) -> tuple[ElementTree.Element, float | None]:
        try:
            return self._call_and_cure(parameters, time.monotonic() + timeout)
        except ApiError as error:
            if error.code != DRY_RUN and self._service == "ec2":
                api_errors.count(error.code)
            raise

    def _call_and_cure(self, parameters: Mapping[str, str], end: float) -> tuple[ElementTree.Element, float | None]:
        try:
            return self._call_once(parameters, end)
        except ApiError as error:
            if not self._cured(error.code):
                raise
        return self._call_once(parameters, end)

    def _cured(self, code: str) -> bool:
        """Whether what made EC2 refuse the signature was put right here."""
        if code in _CLOCK_SUSPECT and abs(self._measured_skew - self._skew) > SKEW_MIN:
            self._skew = self._measured_skew
            return True
        if code in _STALE_CREDENTIALS and self._credentials is not self._fresh:
            self._credentials = None
            return True
        return False

    def _call_once(self, parameters: Mapping[str, str], end: float) -> tuple[ElementTree.Element, float | None]:
        self._fresh = None
        if self._credentials is None:
            self._credentials = self._fresh = self._fetch_credentials(end - time.monotonic())
        body = urlencode({**parameters, "Version": self._version}, quote_via=quote).encode()
        headers = {
            "Host": self.server.host_header,
            "Content-Type": "application/x-www-form-urlencoded; charset=utf-8",
        }
        now = self._wall_clock() + self._skew
        signed = sign("POST", self.server.path, "", headers, body, self._credentials, self.region, self._service, now)
        answer = self.server.request("POST", self.server.path, signed, body, end - time.monotonic())
        if answer.server_time is not None:
            self._measured_skew = answer.server_time - self._wall_clock()
        return responses.parse(answer), answer.server_time


def check_permitted(dry_run: Callable[[], None]) -> None:
    """Raises ApiError if a dry run was refused, but for what is so at the moment alone.

    That is an interface in use, a host that is stopped, a route that exists or doesn't yet. Any other refusal would
    stand in the way of the real call too, whatever its code is.
    """
    try:
        dry_run()
    except ApiError as error:
        is_of_route = error.code == _ROUTE_EXISTS or _NO_ROUTE in error.message.lower()
        if not (error.stale or error.index_taken or is_of_route):
            raise


def describe_interface_call(interface_id: str, private_ip: str, mac: str = "") -> dict[str, str]:
    """The call that shows one interface.

    By filter, not by id: unfiltered calls share a smaller budget (EC2 developer guide, request throttling). And by its
    address too: in an account with many interfaces EC2 refuses the call without a filter of that kind (API reference).
    mac: in its place, where the address is a secondary one.
    """
    parameters = {
        "Action": "DescribeNetworkInterfaces",
        "Filter.1.Name": "network-interface-id",
        "Filter.1.Value.1": interface_id,
    }
    if mac or private_ip:
        name = "mac-address" if mac else "private-ip-address"
        parameters.update({"Filter.2.Name": name, "Filter.2.Value.1": mac or private_ip})
    return parameters


def _attach_parameters(interface_id: str, instance_id: str, device_index: int) -> dict[str, str]:
    return {
        "Action": "AttachNetworkInterface",
        "NetworkInterfaceId": interface_id,
        "InstanceId": instance_id,
        "DeviceIndex": str(device_index),
    }
