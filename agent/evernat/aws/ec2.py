# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""A small client for EC2 and the other AWS Query APIs. `aws.session` creates the clients.

A failed write is not retried: it may have taken effect, so the caller must read the state first. A request is resent
only if AWS rejected it unprocessed (expired credentials or clock skew).
"""

from __future__ import annotations

import time
from collections.abc import Callable
from typing import TYPE_CHECKING, Protocol
from urllib.parse import quote, urlencode
from xml.etree import ElementTree

from _evernat_core.api import ApiError
from _evernat_core.eni_plan import Interface
from evernat.aws import responses
from evernat.aws.http_client import HttpClient, ResponseTooLarge
from evernat.aws.signature import Credentials, sign
from evernat.state import api_errors

if TYPE_CHECKING:
    from collections.abc import Mapping


API_VERSION = "2016-11-15"
DRY_RUN_OK_CODE = "DryRunOperation"  # the error code of a successful dry run
RENEW_SECONDS = 3.0  # timeout for replacing rejected credentials
MIN_SKEW_SECONDS = 30.0  # seconds; a smaller clock skew does not explain a rejected signature

_STALE_CREDENTIAL_CODES = frozenset(
    {"ExpiredToken", "ExpiredTokenException", "RequestExpired", "InvalidClientTokenId", "AuthFailure"}
)
_CLOCK_SKEW_CODES = frozenset({"RequestExpired", "AuthFailure", "SignatureDoesNotMatch", "InvalidSignatureException"})
_ROUTE_EXISTS_CODE, _NO_ROUTE_MESSAGE = (
    "RouteAlreadyExists",
    "no route defined",
)  # an error code, and part of an error message


class Caller(Protocol):
    """An `Ec2`, or a wrapper that retries its calls."""

    def ask(self, parameters: Mapping[str, str], timeout: float) -> ElementTree.Element:
        """Call any API action and return the parsed XML response. Raises ApiError."""


class CredentialSource(Protocol):
    def __call__(self, timeout: float, rejected: Credentials | None = None, /) -> Credentials:
        """Return credentials, if possible others than those that AWS has `rejected`. Raises ApiError."""


class Ec2:
    """A Query API client, with the calls needed to move an ENI between instances.

    Each call takes a timeout in seconds and raises ApiError on failure.
    """

    def __init__(
        self,
        region: str,
        server: HttpClient,
        credentials: CredentialSource,
        wall_clock: Callable[[], float] = time.time,
        service: str = "ec2",
        version: str = API_VERSION,
        private_ip: str = "",
        mac: str = "",
    ) -> None:
        """Create a client.

        service, version: select another AWS Query API, to be called with `ask`.
        private_ip: the primary address of the ENI, used as a filter by `describe`.
        mac: used as the filter instead if the address is a secondary one.
        """
        self.region = region
        self._service = service
        self._version = version
        self._private_ip = private_ip
        self._mac = mac
        self.server = server
        self._credentials = credentials
        self._wall_clock = wall_clock
        self._skew = 0.0  # EC2's clock minus the local clock, as applied to signatures
        self._measured_skew = 0.0  # the same difference, measured from the last response
        self._attached_since: dict[str, float] = {}  # attachment id: time.monotonic()

    def describe(self, interface_id: str, timeout: float) -> Interface:
        root, server_time = self._call(describe_interface_call(interface_id, self._private_ip, self._mac), timeout)
        items = root.findall("./{*}networkInterfaceSet/{*}item")
        if not items:
            which = f"{interface_id} with the address {self._private_ip}" if self._private_ip else interface_id
            raise ApiError("InvalidNetworkInterfaceID.NotFound", f"there is no {which} in {self.region}")
        interface = responses.read_interface(items[0])
        if interface.interface_id != interface_id:
            raise ApiError("BadAnswer", f"requested {interface_id}, but EC2 returned {interface.interface_id}")
        if interface.attachment is not None:
            since = responses.attach_time(items[0])
            if since is not None:
                age = max(0.0, (server_time or self._wall_clock() + self._skew) - since)
                self._attached_since[interface.attachment.attachment_id] = time.monotonic() - age
        return interface

    def attach(self, interface_id: str, instance_id: str, device_index: int, timeout: float) -> str:
        root, _unused = self._call(attach_call(interface_id, instance_id, device_index), timeout)
        return responses.required(root, "attachmentId")

    def detach(self, attachment_id: str, force: bool, timeout: float) -> None:
        parameters = {"Action": "DetachNetworkInterface", "AttachmentId": attachment_id}
        if force:
            parameters["Force"] = "true"
        self._call(parameters, timeout)

    def may_attach(self, interface_id: str, instance_id: str, device_index: int, timeout: float) -> None:
        """Dry-run an attach. Raises ApiError unless it is permitted."""
        self._dry_run(attach_call(interface_id, instance_id, device_index), timeout)

    def may_detach(self, attachment_id: str, timeout: float) -> None:
        """Dry-run a detach. Raises ApiError unless it is permitted."""
        self._dry_run({"Action": "DetachNetworkInterface", "AttachmentId": attachment_id}, timeout)

    def ask(self, parameters: Mapping[str, str], timeout: float) -> ElementTree.Element:
        """Call any API action and return the parsed XML response. Raises ApiError."""
        return self._call(parameters, timeout)[0]

    def dry_run(self, parameters: Mapping[str, str], timeout: float) -> None:
        """Dry-run any API action. Raises ApiError if EC2 would reject it; see `check_permitted` for exceptions."""
        check_permitted(lambda: self._dry_run(parameters, timeout))

    def attached_for(self, attachment_id: str) -> float | None:
        """Return the age in seconds, by EC2's clock, of an attachment seen by `describe`, or None if unknown."""
        since = self._attached_since.get(attachment_id)
        return None if since is None else time.monotonic() - since

    @property
    def clock_error(self) -> float:
        """EC2's clock minus the local clock in seconds, from the last response; 0.0 before the first."""
        return self._measured_skew

    def _dry_run(self, parameters: Mapping[str, str], timeout: float) -> None:
        try:
            self._call({**parameters, "DryRun": "true"}, timeout)
        except ApiError as error:
            if error.code != DRY_RUN_OK_CODE:
                raise

    def _call(self, parameters: Mapping[str, str], timeout: float) -> tuple[ElementTree.Element, float | None]:
        try:
            return self._call_with_recovery(parameters, time.monotonic() + timeout)
        except ApiError as error:
            if error.code != DRY_RUN_OK_CODE and self._service == "ec2":
                api_errors.count(error.code)
            raise

    def _call_with_recovery(
        self, parameters: Mapping[str, str], end: float
    ) -> tuple[ElementTree.Element, float | None]:
        credentials = self._credentials(end - time.monotonic())
        try:
            return self._call_once(parameters, credentials, end)
        except ApiError as error:
            if error.code in _CLOCK_SKEW_CODES and abs(self._measured_skew - self._skew) > MIN_SKEW_SECONDS:
                self._skew = self._measured_skew
            elif error.code in _STALE_CREDENTIAL_CODES:
                credentials = self._renew(credentials, error, end)
            else:
                raise
        return self._call_once(parameters, credentials, end)

    def _renew(self, rejected: Credentials, rejection: ApiError, end: float) -> Credentials:
        """Return other credentials. If there are none, raise ApiError with the code of the rejection."""
        try:
            renewed = self._credentials(min(RENEW_SECONDS, end - time.monotonic()), rejected)
        except ApiError as error:
            reason = f"the credentials were rejected and cannot be renewed: {error.message} ({rejection.message})"
            raise ApiError(rejection.code, reason) from error
        if renewed.access_key == rejected.access_key:
            raise rejection
        return renewed

    def _call_once(
        self, parameters: Mapping[str, str], credentials: Credentials, end: float
    ) -> tuple[ElementTree.Element, float | None]:
        body = urlencode({**parameters, "Version": self._version}, quote_via=quote).encode()
        headers = {
            "Host": self.server.host_header,
            "Content-Type": "application/x-www-form-urlencoded; charset=utf-8",
        }
        now = self._wall_clock() + self._skew
        signed = sign("POST", self.server.path, "", headers, body, credentials, self.region, self._service, now)
        try:
            response = self.server.request("POST", self.server.path, signed, body, end - time.monotonic())
        except ResponseTooLarge:
            raise ResponseTooLarge(parameters["Action"]) from None
        if response.server_time is not None:
            self._measured_skew = response.server_time - self._wall_clock()
        return responses.parse(response), response.server_time


def check_permitted(dry_run: Callable[[], None]) -> None:
    """Run a dry run and raise its ApiError, unless the error only reflects a resource's current state.

    Such states are an ENI in use, a stopped instance, and a route that already exists or does not exist yet. Any other
    error would also block the real call, regardless of its code.
    """
    try:
        dry_run()
    except ApiError as error:
        is_route_state = error.code == _ROUTE_EXISTS_CODE or _NO_ROUTE_MESSAGE in error.message.lower()
        if not (error.stale or error.index_taken or is_route_state):
            raise


def describe_interface_call(interface_id: str, private_ip: str, mac: str = "") -> dict[str, str]:
    """Return the DescribeNetworkInterfaces parameters for one ENI.

    The ID is passed as a filter, because unfiltered calls share a smaller rate limit (EC2 developer guide, request
    throttling). The address is a second filter, because EC2 rejects the call without such a filter in an account with
    many ENIs (API reference). Pass `mac` instead if the address is a secondary one.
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


def attach_call(interface_id: str, instance_id: str, device_index: int) -> dict[str, str]:
    return {
        "Action": "AttachNetworkInterface",
        "NetworkInterfaceId": interface_id,
        "InstanceId": instance_id,
        "DeviceIndex": str(device_index),
    }
