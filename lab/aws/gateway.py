# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The request pipeline: parse a call, inject faults, authenticate the caller, dispatch to moto and log the result."""

from __future__ import annotations

import contextlib
import io
import json
import logging
import select
import socket
import time
import uuid
from collections.abc import Iterable
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any
from urllib.parse import parse_qsl
from xml.etree import ElementTree
from xml.sax.saxutils import escape

from moto.core.exceptions import ServiceException
from werkzeug.test import run_wsgi_app

from lab.aws import (
    backends,
    cloudformation,
    cloudwatch,
    guards,
    iam_limits,
    quotas,
    s3,
    signals,
    stale,
    validation,
    wire,
)
from lab.aws.access import OBSERVER
from lab.aws.authentication import Caller, Denied, Signed, authenticate, parse
from lab.aws.authorization import Origin, Policies, authorize
from lab.aws.calls import Call, CallLog, tags_addresses, without_secrets
from lab.aws.delayed_visibility import Unseen
from lab.aws.faults import IMDS, Fault, Faults
from lab.aws.imds import TOKEN_PATH, Metadata, limit_hops
from lab.aws.policy import PolicyError
from lab.aws.settings import ACCOUNT_ID
from lab.aws.world import Closed, World

log = logging.getLogger("lab.aws")

READING = ("Describe", "Get", "List")
STATUS_LINES = {
    200: "200 OK", 204: "204 No Content", 206: "206 Partial Content", 304: "304 Not Modified",
    400: "400 Bad Request", 401: "401 Unauthorized", 403: "403 Forbidden", 404: "404 Not Found",
    405: "405 Method Not Allowed", 409: "409 Conflict", 412: "412 Precondition Failed",
    500: "500 Internal Server Error", 501: "501 Not Implemented", 503: "503 Service Unavailable",
}  # fmt: skip
SIMPLE_FAULTS = {
    "throttle": (503, "RequestLimitExceeded", "Request limit exceeded."),
    "unavailable": (503, "Unavailable", "The service is unavailable. Please try again shortly."),
    "internal": (500, "InternalError", "An internal error has occurred"),
}
THROTTLING = {  # of the services whose response differs from EC2's
    **dict.fromkeys(("autoscaling", "cloudformation", "iam", "sts"), (400, "Throttling", "Rate exceeded")),
    "s3": (503, "SlowDown", "Please reduce your request rate."),
}
LONGEST_HANG = 600.0


@dataclass
class Reply:
    """What goes back, and how the log names it."""

    status: int
    body: bytes
    outcome: str = "ok"
    headers: list[tuple[str, str]] = field(default_factory=lambda: [("Content-Type", "text/xml;charset=UTF-8")])


class Dropped(Exception):
    """The connection closes without an answer."""

    def __init__(self, outcome: str) -> None:
        super().__init__(outcome)
        self.outcome = outcome


@dataclass(frozen=True)
class Request:
    """One API call as it came in."""

    environ: dict[str, Any]
    body: bytes
    parameters: dict[str, str]
    signed: Signed | None
    arrived: float = field(default_factory=time.time)
    started: float = field(default_factory=time.monotonic)

    @property
    def action(self) -> str:
        return self.parameters.get("Action", "")

    @property
    def is_signal(self) -> bool:
        return signals.is_signal(self.environ)

    @property
    def service(self) -> str:
        if self.is_signal:
            return "cloudformation"
        if self.signed:
            return self.signed.service
        return "ec2" if self.action else "s3"  # the download of a public object names no action

    @property
    def is_dry_run(self) -> bool:
        return self.parameters.get("DryRun", "").lower() == "true"

    @property
    def is_observers(self) -> bool:
        return OBSERVER in self.environ.get("HTTP_USER_AGENT", "")

    @property
    def headers(self) -> dict[str, str]:
        found = {
            key[5:].replace("_", "-").lower(): value for key, value in self.environ.items() if key.startswith("HTTP_")
        }
        for name in ("CONTENT_TYPE", "CONTENT_LENGTH"):
            if self.environ.get(name):
                found[name.replace("_", "-").lower()] = self.environ[name]
        return found

    @property
    def url(self) -> str:
        query = self.environ.get("QUERY_STRING", "")
        path = self.environ.get("REQUEST_URI", "/").partition("?")[0]
        host = self.environ.get("HTTP_HOST", "localhost")
        path = path.removeprefix(f"http://{host}")  # a client that uses the emulator as its proxy sends the whole URL
        return f"{self.environ['wsgi.url_scheme']}://{host}{path}{'?' + query if query else ''}"


def read_request(environ: dict[str, Any]) -> Request:
    length = int(environ.get("CONTENT_LENGTH") or 0)
    body = environ["wsgi.input"].read(length) if length else b""
    text = environ.get("QUERY_STRING", "")
    if environ.get("CONTENT_TYPE", "").startswith("application/x-www-form-urlencoded"):
        text = body.decode("utf-8", "replace") or text
    signed = parse(environ.get("HTTP_AUTHORIZATION", ""))
    if signals.is_signal(environ):
        parameters = signals.parameters(environ, body)
    elif signed and signed.service == "s3":
        parameters = s3.parameters(environ)
    elif signed and signed.service == quotas.SERVICE:
        parameters = quotas.parameters(environ, body)
    else:
        is_cloudwatch = signed and signed.service == "monitoring"
        parameters = (is_cloudwatch and cloudwatch.parameters(environ, body)) or dict(parse_qsl(text, True))
    return Request(environ, body, parameters, signed)


class Gateway:
    """Serves the API. One per emulator; used by all of its listeners."""

    def __init__(self, world: World, calls: CallLog, faults: Faults) -> None:
        self._world = world
        self._calls = calls
        self._faults = faults
        self._moto = backends.application()
        self._unseen = Unseen(world.settings)
        self._policies = Policies(world.settings)

    def reset(self) -> None:
        for part in (self._unseen, self._policies):
            part.clear()

    # --- a call -----------------------------------------------------------------------------------------------

    def __call__(self, environ: dict[str, Any], start_response: Any) -> Iterable[bytes]:
        request = read_request(environ)
        caller, denied = self._caller(request)
        faults = self._faults.hitting(request.action, caller.host if caller else "unknown", request.is_dry_run)
        try:
            reply = in_protocol_of(request, self._answer(request, caller, denied, faults))
        except Dropped as drop:
            self._log(request, caller, drop.outcome)
            return close_connection(environ)
        except Closed:
            return close_connection(environ)
        self._log(request, caller, reply.outcome)
        is_indented = request.service in wire.INDENTS and reply.outcome == "ok"
        body = wire.indented(reply.body, wire.INDENTS[request.service]) if is_indented else reply.body
        headers = [*reply.headers]
        if request.service != "ec2" and environ["REQUEST_METHOD"] != "HEAD":  # EC2's responses are chunked
            headers.append(("Content-Length", str(len(body))))
        if request.is_observers:  # so that no idle connection delays a measurement
            headers.append(("Connection", "close"))
        start_response(STATUS_LINES[reply.status], headers)
        return [body]

    def _caller(self, request: Request) -> tuple[Caller | None, Denied | None]:
        if request.signed is None:
            return None, Denied("MissingAuthenticationToken", "Request is missing Authentication Token", 403)
        try:
            with self._world.lock:
                return authenticate(
                    request.signed, request.environ["REQUEST_METHOD"], request.url, request.headers, request.body,
                    self._world.settings,
                ), None  # fmt: skip
        except Denied as denied:
            return None, denied

    def _answer(self, request: Request, caller: Caller | None, denied: Denied | None, faults: list[Fault]) -> Reply:
        self._world.wait(self._world.settings.api_delay)
        if request.service == "ec2" and not request.action.startswith(READING):
            self._world.wait(self._world.settings.write_delay)
        suffer_before(self._world, faults, request.environ)
        for fault in faults:
            service = "s3" if request.is_signal else request.service
            if fault.kind == "throttle" and service in THROTTLING:
                return error_reply(service, *THROTTLING[service])
            if fault.kind in SIMPLE_FAULTS:
                return error_reply(request.service, *SIMPLE_FAULTS[fault.kind])
            if fault.kind == "error":
                return error_reply(request.service, fault.status, fault.code, "An error that was asked for")
        if request.is_signal:
            reply = self._signal(request)
        elif not request.signed and (public := self._world.settings.public_objects.get(request.environ["PATH_INFO"])):
            reply = Reply(200, Path(public).read_bytes(), headers=[("Content-Type", "application/octet-stream")])
        elif caller is None:
            assert denied is not None
            return error_reply(request.service, denied.status, denied.code, denied.message)
        else:
            reply = self._carry_out(request, caller)
        for fault in faults:
            if fault.kind == "drop-after":
                raise Dropped("dropped-after" if reply.outcome == "ok" else "dropped")
            if fault.kind == "garbage":
                outcome = "garbage" if reply.outcome == "ok" else reply.outcome
                return Reply(200, b"\x00\xfe<<not xml at all", outcome)
        return reply

    def _signal(self, request: Request) -> Reply:
        try:
            with self._world.lock:
                signals.receive(self._backend(request), request.environ, request.parameters)
        except Denied as denied:
            return error_reply("s3", denied.status, denied.code, denied.message)
        return Reply(200, b"", headers=[])

    def _backend(self, request: Request) -> Any:
        return backends.ec2(request.signed.region if request.signed else self._world.settings.region, ACCOUNT_ID)

    def _carry_out(self, request: Request, caller: Caller) -> Reply:
        reading = request.action.startswith(READING) and request.service != "s3"  # which is always up to date
        lags = stale.lags(request.service, request.action, request.environ.get("HTTP_USER_AGENT", ""))

        def act() -> Reply:
            self._world.is_dry_run = request.is_dry_run
            try:
                self._check(request, caller)
                if request.is_observers and reading:
                    return self._serve(request)
                if reading:
                    with self._world.history.rewound() if lags else contextlib.nullcontext():
                        return self._unseen.read(lambda: self._serve(request))
                if lags and not request.is_dry_run:
                    self._world.history.record()
                reply = self._serve(request)
                self._unseen.learn()
                if request.service == "iam":
                    self._policies.learn()
                return reply
            except Denied as denied:
                return error_reply(request.service, denied.status, denied.code, denied.message)
            except ServiceException as refused:
                status = 412 if refused.code == "DryRunOperation" else 400
                return error_reply(request.service, status, refused.code, refused.message)
            except (PolicyError, NotImplementedError) as gap:
                log.error("%s: %s", request.action, gap)
                return error_reply(request.service, 501, "LabNotImplemented", str(gap))
            except Exception as error:
                log.exception("%s failed", request.action)
                return error_reply(request.service, 500, "InternalError", f"{type(error).__name__}: {error}")

        reply: Reply = self._world.call(act)
        if not reading and reply.outcome == "ok" and not tags_addresses(request.action, request.parameters):
            self._world.changed()
        return reply

    def _check(self, request: Request, caller: Caller) -> None:
        if request.service == "ec2":
            is_large = self._world.settings.large_account and not request.is_observers
            validation.check(request.action, request.parameters, is_large)
            if self._world.settings.needs_page_size and not request.is_observers:
                validation.require_page_size(request.action, request.parameters)
            guards.check(request.action)
        elif request.service == "iam":
            validation.check_iam(request.action, request.parameters)
        elif request.service == "monitoring" and not cloudwatch.content_type(request.environ):
            validation.check_cloudwatch(request.action, request.parameters)
        if not caller.is_operator:
            backend = self._backend(request)
            source = request.environ.get("REMOTE_ADDR", "")
            documents = self._policies.of(caller.session.role_arn)
            if request.service == "s3":
                documents = [*documents, *s3.bucket_policies(request.parameters)]
            is_trusted = self._world.settings.loopback_is_secure and source.startswith("127.")
            origin = Origin(source, is_trusted or request.environ["wsgi.url_scheme"] == "https")
            authorize(caller, documents, request.service, request.action, request.parameters, backend, origin)
        if request.service == "s3":
            s3.check(request.parameters, request.headers)
        elif request.service == "iam":
            iam_limits.check(request.action, request.parameters)

    def _serve(self, request: Request) -> Reply:
        if request.service == quotas.SERVICE:
            body = quotas.respond(self._world.settings, request.parameters)
            return Reply(200, body, headers=[("Content-Type", quotas.CONTENT_TYPE)])
        if request.service == "cloudformation":
            return Reply(200, cloudformation.respond(self._backend(request), request.action, request.parameters))
        if request.service == "monitoring" and request.action in cloudwatch.ACTIONS:
            kind, region = cloudwatch.content_type(request.environ), self._backend(request).region_name
            body = cloudwatch.respond(region, request.action, kind, request.body)
            return Reply(200, body, headers=cloudwatch.headers(kind))
        environ = dict(request.environ)
        environ["wsgi.input"] = io.BytesIO(request.body)
        chunks, status, headers = run_wsgi_app(self._moto, environ, buffered=True)
        body = as_ec2_writes(b"".join(chunks))
        number = int(status.split()[0])
        has_length = request.environ["REQUEST_METHOD"] == "HEAD"  # of what it would have sent
        kept = [(name, value) for name, value in headers.items() if has_length or name.lower() != "content-length"]
        return Reply(number, body, "ok" if number < 300 else error_code(body), kept)

    def _log(self, request: Request, caller: Caller | None, outcome: str) -> None:
        call = Call(
            time=request.arrived,
            monotonic=request.started,
            caller=caller.arn if caller else "unknown",
            host=caller.host if caller else "unknown",
            service=request.service,
            action=request.action,
            params=without_secrets(request.parameters),
            outcome=outcome,
            duration=time.monotonic() - request.started,
            dry_run=request.is_dry_run,
        )
        self._calls.add(call)
        self._world.hook(self._world.hooks.call_ended, call)


class MetadataService:
    """Serves IMDS on one listener. The instance is the one with the peer's address, or a given one."""

    def __init__(
        self, world: World, metadata: Metadata, calls: CallLog, faults: Faults, instance_id: str | None
    ) -> None:
        self._world = world
        self._metadata = metadata
        self._calls = calls
        self._faults = faults
        self._instance_id = instance_id

    def __call__(self, environ: dict[str, Any], start_response: Any) -> Iterable[bytes]:
        started, arrived = time.monotonic(), time.time()
        request = read_request(environ)
        method, path = environ["REQUEST_METHOD"], environ.get("PATH_INFO", "/")
        instance = self._metadata.instance_of(self._address(environ))
        host = instance.id if instance is not None else "unknown"
        outcome = "hung"
        try:
            outcome, answer = self._answer(method, path, request.headers, instance, host, environ)
        except Dropped as drop:
            outcome = drop.outcome
            return close_connection(environ)
        except Closed:
            return close_connection(environ)
        finally:
            action, took = f"{method} {path}", time.monotonic() - started
            self._calls.add(Call(arrived, started, host, host, "imds", action, {}, outcome, took))
        status, headers, body = answer
        if method == "PUT" and path == TOKEN_PATH and instance is not None:
            limit_hops(environ["werkzeug.socket"], int(instance.metadata_options.http_put_response_hop_limit))
        start_response(STATUS_LINES[status], [*headers.items(), ("Content-Length", str(len(body)))])
        return [body]

    def _address(self, environ: dict[str, Any]) -> str:
        if self._instance_id is None:
            return str(environ.get("REMOTE_ADDR", ""))
        return self._metadata.address_of(self._instance_id)

    def _answer(
        self, method: str, path: str, headers: dict[str, str], instance: Any, host: str, environ: dict[str, Any]
    ) -> tuple[str, tuple[int, dict[str, str], bytes]]:
        faults = self._faults.hitting(IMDS, host)
        suffer_before(self._world, faults, environ)
        for fault in faults:
            if fault.kind in ("throttle", "unavailable", "internal", "error"):
                return fault.kind, (500 if fault.kind == "internal" else 503, {"Content-Type": "text/html"}, b"")
            if fault.kind == "garbage":
                return fault.kind, (200, {"Content-Type": "text/plain"}, b"\x00\xfegarbage")
            if fault.kind == "drop-after":
                raise Dropped("dropped")
        answer = self._metadata.answer(method, path, headers, instance)
        return "ok" if answer[0] == 200 else str(answer[0]), answer


def suffer_before(world: World, faults: list[Fault], environ: dict[str, Any]) -> None:
    """The faults that come before the call: latency, hanging, a connection that closes."""
    for fault in faults:
        if fault.kind == "latency":
            world.wait(fault.seconds)
        elif fault.kind == "hang":
            _hang(world, fault.seconds or LONGEST_HANG, environ)
            raise Dropped("hung")
        elif fault.kind == "drop-before":
            raise Dropped("dropped")


def _hang(world: World, seconds: float, environ: dict[str, Any]) -> None:
    """Say nothing until the time is over, the client has gone or the emulator closes."""
    deadline = time.monotonic() + seconds
    while time.monotonic() < deadline:
        world.wait(min(0.2, max(0.0, deadline - time.monotonic())))
        if select.select([environ["werkzeug.socket"]], [], [], 0)[0]:
            return


def close_connection(environ: dict[str, Any]) -> Iterable[bytes]:
    """Let the server close the connection without a word."""
    with contextlib.suppress(OSError):
        environ["werkzeug.socket"].shutdown(socket.SHUT_RDWR)
    raise ConnectionResetError("a fault closes this connection")


def error_reply(service: str, status: int, code: str, message: str) -> Reply:
    """An error in the service's own shape."""
    number = uuid.uuid4()
    error = f"<Code>{escape(code)}</Code><Message>{escape(message)}</Message>"
    if service == "ec2":
        text = f"<Response><Errors><Error>{error}</Error></Errors><RequestID>{number}</RequestID></Response>"
    elif service == "s3":
        text = f"<Error>{error}<RequestId>{number}</RequestId></Error>"
    else:
        text = (
            f"<ErrorResponse><Error><Type>Sender</Type>{error}</Error><RequestId>{number}</RequestId></ErrorResponse>"
        )
    return Reply(status, f'<?xml version="1.0" encoding="UTF-8"?>\n{text}'.encode(), code)


def in_protocol_of(request: Request, reply: Reply) -> Reply:
    """Convert an error for a client that speaks JSON or CBOR."""
    kind = cloudwatch.content_type(request.environ) if request.service == "monitoring" else ""
    if request.service == quotas.SERVICE:
        kind = cloudwatch.JSON
    if not kind or not reply.body.startswith(b"<?xml"):
        return reply
    error = {"__type": reply.outcome, "message": ElementTree.fromstring(reply.body).findtext(".//Message")}
    return Reply(reply.status, cloudwatch.encoded(kind, error), reply.outcome, cloudwatch.headers(kind))


def as_ec2_writes(body: bytes) -> bytes:
    """moto's answer with a request id of its own and the namespace that ends in a slash."""
    body = body.replace(b"<requestId>request-id<", f"<requestId>{uuid.uuid4()}<".encode(), 1)
    return body.replace(b'/doc/2016-11-15">', b'/doc/2016-11-15/">', 1)


def error_code(body: bytes) -> str:
    """The Code element of an error answer."""
    start, end = body.find(b"<Code>"), body.find(b"</Code>")
    return body[start + 6 : end].decode("utf-8", "replace") if 0 <= start < end else "Unknown"


def json_reply(value: Any, status: int = 200) -> Reply:
    return Reply(status, json.dumps(value).encode(), headers=[("Content-Type", "application/json")])
