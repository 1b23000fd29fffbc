# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read the instance ID, IAM role credentials and other items from the EC2 instance metadata service (IMDSv2)."""

from __future__ import annotations

import json
import time
from typing import Any
from urllib.parse import quote

from _evernat_core import parsers
from _evernat_core.api import ApiError
from evernat.aws.http_client import HttpClient
from evernat.aws.signature import Credentials
from evernat.state import identity

METADATA_URL = "http://169.254.169.254"
METADATA_TOKEN_SECONDS = 60  # lifetime of a session token
DMI_INSTANCE_ID_FILE = "/sys/devices/virtual/dmi/id/board_asset_tag"  # Nitro exposes the instance ID here


class NoSuchItem(ApiError):
    """The requested metadata item does not exist (HTTP 404)."""


class Metadata:
    """An IMDSv2 client that obtains and renews its session token."""

    def __init__(self, server: HttpClient | None = None) -> None:
        self.server = server or HttpClient(METADATA_URL, "the instance metadata service")
        self._token = ""

    def instance_id(self, timeout: float) -> str:
        body = self._get("/latest/meta-data/instance-id", timeout)
        try:
            return _instance_id(_printable(body.strip()))
        except ValueError:
            raise ApiError("BadAnswer", "the metadata service returned an invalid instance ID") from None

    def item(self, name: str, timeout: float) -> str:
        """Return an item under /latest/meta-data, such as instance-type. Raises ApiError or NoSuchItem."""
        return self._get(f"/latest/meta-data/{name}", timeout).decode(errors="replace").strip()

    def credentials(self, timeout: float) -> Credentials:
        end = time.monotonic() + timeout
        base_path = "/latest/meta-data/iam/security-credentials/"
        role = self._get(base_path, timeout).decode(errors="replace").split("\n")[0].strip()
        if not role:
            raise ApiError("NoCredentials", "this instance has no role (instance profile)")
        response = self._get(base_path + quote(role), end - time.monotonic())
        document: Any = None
        try:
            document = json.loads(response)
            return Credentials(*(_printable(document[name]) for name in ("AccessKeyId", "SecretAccessKey", "Token")))
        except (ValueError, KeyError, TypeError, RecursionError):  # not chained: the error text could contain secrets
            reason = f"the metadata service gave no credentials for role {role}{_error_suffix(document)}"
            raise ApiError("NoCredentials", reason) from None

    def _get(self, path: str, timeout: float) -> bytes:
        """Fetch a path, renewing the session token if it is rejected."""
        end = time.monotonic() + timeout
        for fresh in (not self._token, True):
            if fresh:
                self._token = self._new_token(end - time.monotonic())
            headers = {"X-aws-ec2-metadata-token": self._token}
            response = self.server.request("GET", path, headers, b"", end - time.monotonic())
            if response.status != 401 or fresh:
                break
        if response.status == 404:
            raise NoSuchItem("NoCredentials", f"the metadata service has no {path}")
        if response.status != 200:
            raise ApiError("ConnectionError", f"the metadata service answered HTTP {response.status} for {path}")
        return response.body

    def _new_token(self, timeout: float) -> str:
        headers = {"X-aws-ec2-metadata-token-ttl-seconds": str(METADATA_TOKEN_SECONDS)}
        response = self.server.request("PUT", "/latest/api/token", headers, b"", timeout)
        if response.status != 200:
            raise ApiError("ConnectionError", f"the metadata service answered HTTP {response.status} for a token")
        try:
            return _printable(response.body)
        except ValueError:
            raise ApiError("BadAnswer", "the metadata service returned an invalid token") from None


def _error_suffix(response: object) -> str:
    """Return the error code of a credentials response as a message suffix, such as ": InstanceProfileNotFound"."""
    code = response.get("Code") if isinstance(response, dict) else None
    is_word = isinstance(code, str) and code.isascii() and code.isalpha() and len(code) <= 60
    return f": {code}" if is_word and code != "Success" else ""


def _printable(value: object) -> str:
    """Return the value as text that is safe in a header and a canonical request.

    Raises ValueError without quoting the value, which may be a secret.
    """
    text = value.decode("ascii", "replace") if isinstance(value, bytes) else value
    if not isinstance(text, str) or not text or not all("!" <= char <= "~" for char in text):
        raise ValueError("not a text of printable characters")
    return text


_instance_id = parsers.aws_id("i")


def find_instance_id(metadata: Metadata, timeout: float, dmi_path: str = DMI_INSTANCE_ID_FILE) -> str:
    """Return this instance's ID from DMI (on Nitro), the watcher's file or the metadata service. Raises ApiError."""
    try:
        with open(dmi_path, "rb") as file:
            return _instance_id(file.read().strip().decode("ascii", "replace"))
    except (OSError, ValueError):  # not every instance type has its ID in DMI
        stored = identity.read()
        return stored.instance_id if stored else metadata.instance_id(timeout)
