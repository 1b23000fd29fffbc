# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Parse EC2's XML responses into Interface, Attachment and ApiError objects for the EC2 clients."""

from __future__ import annotations

from xml.etree import ElementTree

from _evernat_core import parsers
from _evernat_core.api import ApiError, error_from_response
from _evernat_core.eni_plan import Attachment, Interface
from evernat.aws.http_client import Response, seconds_since_epoch
from evernat.util.log import one_line

STALE_SECONDS = 12.0  # how long a write may take to appear in responses


def parse(response: Response) -> ElementTree.Element:
    """Return the root element of a successful response. Raise ApiError for any other."""
    try:
        text = response.body.decode()  # EC2 sends UTF-8; ignore the document's encoding declaration
        if "<!DOCTYPE" in text:
            raise ValueError("a DOCTYPE could declare entities that expand without limit")
        root = ElementTree.fromstring(text)
    except (ElementTree.ParseError, ValueError):
        raise ApiError("BadAnswer", f"EC2 answered HTTP {response.status} and no XML") from None
    if response.status == 200:
        return root
    request_id = _text(root, "{*}RequestID") or _text(root, "{*}RequestId")
    code = one_line(_text(root, ".//{*}Error/{*}Code"))
    if not code:
        raise ApiError("BadAnswer", f"EC2 answered HTTP {response.status} without an error code", request_id)
    raise error_from_response(response.status, code, shorten_denial(_text(root, ".//{*}Error/{*}Message")), request_id)


def shorten_denial(message: str) -> str:
    """Reduce an IAM denial to its action and resource, because Pacemaker shows only the start of a long message."""
    _unused, separator, rest = message.partition("is not authorized to perform: ")
    words = rest.split()
    if not separator or not words:
        return message
    resource = words[3] if words[1:3] == ["on", "resource:"] and len(words) > 3 else ""
    return f"this node's role is denied {words[0]}" + (f" on {resource}" if resource else "")


def read_interface(item: ElementTree.Element) -> Interface:
    attached = item.find("{*}attachment")
    check = _text(item, "{*}sourceDestCheck")
    return Interface(
        interface_id=required(item, "networkInterfaceId"),
        status=required(item, "status"),
        attachment=None if attached is None or not _text(attached, "{*}attachmentId") else _attachment(attached),
        mac_address=_text(item, "{*}macAddress").lower(),
        private_ip=_text(item, "{*}privateIpAddress"),
        subnet_id=_text(item, "{*}subnetId"),
        availability_zone=_text(item, "{*}availabilityZone"),
        source_dest_check=check == "true" if check else None,
        requester_managed=_text(item, "{*}requesterManaged") == "true",
    )


def _attachment(element: ElementTree.Element) -> Attachment:
    return Attachment(
        attachment_id=required(element, "attachmentId"),
        instance_id=_text(element, "{*}instanceId") or "unknown",  # EC2 omits the ID of another account's instance
        device_index=_device_index(_text(element, "{*}deviceIndex") or "0"),
        status=required(element, "status"),
        delete_on_termination=_text(element, "{*}deleteOnTermination") == "true",
    )


def _device_index(text: str) -> int:
    index = parsers.number(text)
    if index is None:
        raise ApiError("BadAnswer", f"EC2 returned {text[:40]!r} for a device index")
    return index


def attach_time(item: ElementTree.Element) -> float | None:
    return seconds_since_epoch(_text(item, "{*}attachment/{*}attachTime")[:19], "%Y-%m-%dT%H:%M:%S")


def _text(element: ElementTree.Element, path: str) -> str:
    return (element.findtext(path) or "").strip()


def required(element: ElementTree.Element, name: str) -> str:
    text = _text(element, "{*}" + name)
    if not text:
        raise ApiError("BadAnswer", f"EC2's answer has no {name}")
    return text
