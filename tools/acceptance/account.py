# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The AWS account of an acceptance run: clients, the run's tag, and waits with a deadline."""

from __future__ import annotations

import re
import secrets
import threading
import time
from collections.abc import Callable, Iterator, Mapping
from functools import cached_property
from typing import Any, TypeVar
from urllib.parse import urlsplit

import boto3
from botocore.config import Config
from botocore.credentials import RefreshableCredentials
from botocore.exceptions import BotoCoreError, ClientError

Json = dict[str, Any]
T = TypeVar("T")

RUN_TAG = "evernat-acceptance"
KARPENTER_TAG = "karpenter.sh/discovery"  # Karpenter gives its nodes each security group that names their cluster in it
# With tags in the instance metadata, which may be the account's default, EC2 refuses keys such as "Cost Center".
METADATA_OPTIONS = {"HttpTokens": "required", "InstanceMetadataTags": "disabled"}
RUN_NAME = re.compile(r"nat-test-[0-9a-f]{8}")  # the documented IAM policies cover names that begin with nat-
SERVICES = ("autoscaling", "cloudformation", "cloudwatch", "ec2", "iam", "s3", "sts")
AWS_DOMAINS = (".amazonaws.com", ".amazonaws.com.cn", ".amazonaws.eu", ".api.aws")
DENIED_CODES = frozenset(
    ("AccessDenied", "AccessDeniedException", "AuthFailure", "ExpiredToken", "InvalidClientTokenId", "RequestExpired",
     "UnauthorizedOperation")
)  # fmt: skip
AWS_ERRORS = (BotoCoreError, ClientError, RuntimeError)  # botocore raises the last one for expired credentials
POLL_SECONDS, WAIT_SECONDS, VISIBLE_SECONDS = 2.0, 600.0, 60.0


class Failure(Exception):
    """A step did not succeed. `output` holds what its program printed."""

    def __init__(self, message: str, output: str = "") -> None:
        super().__init__(message)
        self.output = output


class TimedOut(Failure):
    """A wait reached its deadline."""


class Account:
    """One Region of an account. Threads may share it. `tags` are the user's, for all resources of the run."""

    def __init__(self, session: boto3.Session, tags: Mapping[str, str] | None = None) -> None:
        self.tags = dict(tags or {})
        self.region: str = session.region_name
        self.stopping = threading.Event()  # ends the waits of all threads
        self._session, self._lock = session, threading.Lock()
        self.clients = {service: self.new_client(service) for service in SERVICES}
        self.ec2, self.autoscaling, self.iam = (self.clients[name] for name in ("ec2", "autoscaling", "iam"))

    def new_client(self, service: str, **credentials: str) -> Any:
        with self._lock:  # sessions are not thread-safe
            return self._session.client(service, config=Config(retries={"mode": "standard"}), **credentials)

    @cached_property
    def id(self) -> str:
        return str(self.clients["sts"].get_caller_identity()["Account"])

    def is_aws(self) -> bool:
        """Return whether all endpoints belong to AWS, and not to an emulator."""
        hosts = (urlsplit(client.meta.endpoint_url).hostname or "" for client in self.clients.values())
        return all(host.endswith(AWS_DOMAINS) for host in hosts)

    def credential_source(self) -> str:
        """Return botocore's name for the source of the credentials, such as env or assume-role."""
        return str(self._session.get_credentials().method)

    def has_static_session(self) -> bool:
        """Return whether the credentials are temporary, and nothing renews them."""
        credentials = self._session.get_credentials()
        return not isinstance(credentials, RefreshableCredentials) and bool(credentials.token)

    def are_credentials_valid(self) -> bool:
        try:
            self.clients["sts"].get_caller_identity()
        except AWS_ERRORS:
            return False
        return True

    def tag_list(self, name: str, kind: str = "") -> list[Json]:
        """Return the tags of a new resource of the run, or the question, that has this name."""
        tags = {**self.tags, RUN_TAG: name, "Name": name}
        if kind == "security-group" and KARPENTER_TAG in tags:
            tags[KARPENTER_TAG] = "evernat:excluded"
        return [{"Key": key, "Value": value} for key, value in tags.items()]

    def tagged(self, name: str, *kinds: str) -> Json:
        """Return the parameter that tags new EC2 resources in the call that creates them, so that a kill leaks none."""
        return {"TagSpecifications": [{"ResourceType": kind, "Tags": self.tag_list(name, kind)} for kind in kinds]}

    def secrets(self) -> list[str]:
        credentials = self._session.get_credentials().get_frozen_credentials()
        return [each for each in (credentials.access_key, credentials.secret_key, credentials.token) if each]

    def items(self, service: str, operation: str, path: str, **parameters: Any) -> list[Any]:
        """Return the items at a JMESPath in all pages of a response."""
        client = self.clients[service]
        if not client.can_paginate(operation):
            return list(getattr(client, operation)(**parameters)[path])
        # EC2 refuses to list the ENIs of a large account without a page size.
        paging = {"PageSize": 100} if service == "ec2" and "Filters" in parameters else {}
        pages = client.get_paginator(operation).paginate(**parameters, PaginationConfig=paging)
        return [item for item in pages.search(path) if item is not None]

    def instances(self, **conditions: str | list[str]) -> list[Json]:
        return self.items("ec2", "describe_instances", "Reservations[].Instances[]", Filters=filters(**conditions))

    def wait(self, condition: Callable[[], T | None], what: str, seconds: float = WAIT_SECONDS) -> T:
        """Return the condition's first true value. Raise TimedOut if there is none in time."""
        for _attempt in self._attempts(seconds):
            if value := condition():
                return value
        raise TimedOut(f"Waited {seconds:.0f} s in vain for {what}.")

    def once_visible(self, call: Callable[..., Any], **parameters: Any) -> Any:
        """Make a call, and repeat it while EC2 does not find a new resource yet."""
        for _attempt in self._attempts(VISIBLE_SECONDS):
            try:
                return call(**parameters)
            except ClientError as error:
                if not code_of(error).endswith((".NotFound", ".Unknown")):
                    raise
        return call(**parameters)

    def _attempts(self, seconds: float) -> Iterator[None]:
        deadline = time.monotonic() + seconds
        while time.monotonic() < deadline:
            yield
            if self.stopping.wait(POLL_SECONDS):
                raise Failure("The run was interrupted.")


def new_run_name() -> str:
    return f"nat-test-{secrets.token_hex(4)}"


def code_of(error: ClientError) -> str:
    return str(error.response["Error"]["Code"])


def explain(error: Exception) -> str:
    """Return an error's message. botocore's own for expired credentials speaks of a refresh."""
    is_expired = isinstance(error, RuntimeError) and "still expired" in str(error)
    return "Your AWS credentials have expired. Renew them." if is_expired else str(error)


def filters(**conditions: str | list[str]) -> list[Json]:
    """Return EC2's filters for keyword arguments such as `vpc_id="vpc-1"`."""
    return [
        {"Name": name.replace("_", "-"), "Values": [value] if isinstance(value, str) else value}
        for name, value in conditions.items()
    ]


def tags_of(resource: Json) -> dict[str, str]:
    return {tag["Key"]: tag.get("Value", "") for tag in resource.get("Tags") or resource.get("TagSet") or ()}
