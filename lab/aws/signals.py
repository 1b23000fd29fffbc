# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The presigned S3 URL of a wait condition handle.

S3 checks only the request, so a PUT succeeds even if its body is invalid or the stack no longer waits.
"""

from __future__ import annotations

import json
from collections.abc import Mapping
from typing import Any
from urllib.parse import parse_qsl

from lab.aws import stacks
from lab.aws.authentication import Denied
from lab.aws.world import world

ACTION = "SignalWaitCondition"  # for the call log and for faults; AWS has no name for this request
FIELDS = ("Status", "Reason", "UniqueId", "Data")


def is_signal(environ: Mapping[str, Any]) -> bool:
    """Match on the path, so that a test can also send a signal to a loopback listener."""
    return bool(environ.get("PATH_INFO", "").startswith("/arn:aws:cloudformation:"))


def parameters(environ: Mapping[str, Any], body: bytes) -> dict[str, str]:
    """Return the stack name and the string fields of the signal, in the form of API parameters."""
    try:
        document = json.loads(body)
    except ValueError:
        document = None
    fields = document if isinstance(document, dict) else {}
    name = environ["PATH_INFO"].partition(":stack/")[2].partition("/")[0]
    return {
        "Action": ACTION,
        "StackName": name,
        **{key: fields[key] for key in FIELDS if isinstance(fields.get(key), str)},
    }


def receive(ec2: Any, environ: Mapping[str, Any], fields: Mapping[str, str]) -> None:
    """Pass a signal to its stack. Raise Denied if S3 would reject the request. The caller holds the lock."""
    query = dict(parse_qsl(environ.get("QUERY_STRING", "")))
    if "X-Amz-Signature" not in query:
        raise Denied("AccessDenied", "Access Denied", 403)
    if environ.get("HTTP_AUTHORIZATION"):
        raise Denied("InvalidArgument", "Only one auth mechanism allowed", 400)
    stack = next((each for each in stacks.stacks_of(ec2) if environ["PATH_INFO"] == f"/{each.signal_key}"), None)
    is_plain_put = environ["REQUEST_METHOD"] == "PUT" and not environ.get("CONTENT_TYPE")
    if stack is None or query != stack.signal_query or not is_plain_put:
        raise Denied(
            "SignatureDoesNotMatch",
            "The request signature we calculated does not match the signature you provided. "
            "Check your key and signing method.",
            403,
        )
    if (world().settings.now() - stack.created).total_seconds() > stacks.URL_LIFETIME:
        raise Denied("AccessDenied", "Request has expired", 403)
    # The user guide gives all four fields as the required format. That AWS ignores other bodies is unconfirmed.
    if all(key in fields for key in FIELDS) and fields["Status"] in ("SUCCESS", "FAILURE"):
        stack.signal(fields["UniqueId"], stacks.Signal(fields["Status"], fields["Reason"]))
