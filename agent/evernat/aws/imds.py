# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The instance metadata service, version 2: who this instance is, and its role's credentials."""

from __future__ import annotations

import json
import time
from typing import Any
from urllib.parse import quote

from _evernat_core.api import ApiError
from evernat.aws.http_client import HttpClient
from evernat.aws.signature import Credentials
from evernat.util import parsers

METADATA_URL = "http://169.254.169.254"
METADATA_TOKEN_SECONDS = 60
DMI_INSTANCE_ID = "/sys/devices/virtual/dmi/id/board_asset_tag"


class NoSuchItem(ApiError):
    """The metadata service has nothing there."""


class Metadata:
    """The instance metadata service, version 2."""

    def __init__(self, server: HttpClient | None = None) -> None:
        self.server = server or HttpClient(METADATA_URL, "the instance metadata service")
        self._token = ""

    def instance_id(self, timeout: float) -> str:
        body = self._get("/latest/meta-data/instance-id", timeout)
        try:
            return _instance_id(_printable(body.strip()))
        except ValueError:
            raise ApiError("BadAnswer", "the metadata service gave something else for an instance id") from None

    def item(self, name: str, timeout: float) -> str:
        """One of the items under /latest/meta-data, such as instance-type. Raises ApiError, or NoSuchItem."""
        return self._get(f"/latest/meta-data/{name}", timeout).decode(errors="replace").strip()

    def credentials(self, timeout: float) -> Credentials:
        end = time.monotonic() + timeout
        folder = "/latest/meta-data/iam/security-credentials/"
        role = self._get(folder, timeout).decode(errors="replace").split("\n")[0].strip()
        if not role:
            raise ApiError("NoCredentials", "this instance has no role (instance profile)")
        answer = self._get(folder + quote(role), end - time.monotonic())
        found: Any = None
        try:
            found = json.loads(answer)
            return Credentials(*(_printable(found[name]) for name in ("AccessKeyId", "SecretAccessKey", "Token")))
        except (ValueError, KeyError, TypeError, RecursionError):  # its text would tell what is secret
            reason = f"the metadata service gave no credentials for role {role}{_why_none(found)}"
            raise ApiError("NoCredentials", reason) from None

    def _get(self, path: str, timeout: float) -> bytes:
        """One item, with a fresh session token if the present one is refused."""
        end = time.monotonic() + timeout
        for fresh in (not self._token, True):
            if fresh:
                self._token = self._new_token(end - time.monotonic())
            headers = {"X-aws-ec2-metadata-token": self._token}
            answer = self.server.request("GET", path, headers, b"", end - time.monotonic())
            if answer.status != 401 or fresh:
                break
        if answer.status == 404:
            raise NoSuchItem("NoCredentials", f"the metadata service has no {path}")
        if answer.status != 200:
            raise ApiError("ConnectionError", f"the metadata service answered HTTP {answer.status} for {path}")
        return answer.body

    def _new_token(self, timeout: float) -> str:
        headers = {"X-aws-ec2-metadata-token-ttl-seconds": str(METADATA_TOKEN_SECONDS)}
        answer = self.server.request("PUT", "/latest/api/token", headers, b"", timeout)
        if answer.status != 200:
            raise ApiError("ConnectionError", f"the metadata service answered HTTP {answer.status} for a token")
        try:
            return _printable(answer.body)
        except ValueError:
            raise ApiError("BadAnswer", "the metadata service gave no token that could be sent back") from None


def _why_none(answer: object) -> str:
    """The word with which the metadata service says why it has no credentials, such as InstanceProfileNotFound."""
    code = answer.get("Code") if isinstance(answer, dict) else None
    is_word = isinstance(code, str) and code.isascii() and code.isalpha() and len(code) <= 60
    return f": {code}" if is_word and code != "Success" else ""


def _printable(value: object) -> str:
    """A text that can stand in a header, and in a canonical request. Raises ValueError, which does not tell it."""
    text = value.decode("ascii", "replace") if isinstance(value, bytes) else value
    if not isinstance(text, str) or not text or not all("!" <= char <= "~" for char in text):
        raise ValueError("not a text of printable characters")
    return text


_instance_id = parsers.aws_id("i")


def find_instance_id(metadata: Metadata, timeout: float, dmi_path: str = DMI_INSTANCE_ID) -> str:
    """This host's instance id: from DMI (Nitro) or from the metadata service. Raises ApiError."""
    try:
        with open(dmi_path, "rb") as file:
            return _instance_id(file.read().strip().decode("ascii", "replace"))
    except (OSError, ValueError):  # not everywhere is it written there
        return metadata.instance_id(timeout)
