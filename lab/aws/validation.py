# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Validate parameters, filter names, tags and names, as EC2, IAM and CloudWatch do before any resource lookup.

The rules come from botocore's models, or are quoted here from the API reference.
"""

from __future__ import annotations

import base64
import functools
import ipaddress
import math
import re
import time
import unicodedata
from collections.abc import Mapping
from datetime import datetime
from typing import Any

import botocore.session

from lab.aws.errors import refusal

# The actions whose filters are checked by name, with those that EC2 knows though its reference does not list them.
# (Others have more such names, like cidr-block of DescribeVpcs: there moto decides.)
CHECKED_FILTERS = {
    "DescribeNetworkInterfaces": {"group-name", "attachment.network-card-index"},
    "DescribeInstances": set[str](),
    "DescribeRouteTables": {"route.network-interface-id"},
    "DescribeAddresses": {"domain"},
}
# "You cannot specify this parameter [MaxResults] and the ... IDs parameter in the same request."
IDS_WITHOUT_PAGES = {"DescribeNetworkInterfaces": "NetworkInterfaceId", "DescribeInstances": "InstanceId"}
# "If you have a large number of network interfaces, the operation fails unless you use pagination or one of" these.
DEEP_FILTERS = {
    "attachment.instance-id", "group-id", "mac-address", "private-dns-name", "private-ip-address", "subnet-id",
    "vpc-id",
}  # fmt: skip
GROUP_TEXT = re.compile(r"[a-zA-Z0-9 ._\-:/()#,@\[\]+=&;{}!$*]{0,255}")  # of a group's name and descriptions
TAG_KEY_MAX, TAG_VALUE_MAX = 128, 256
USER_DATA_MAX = 16384  # bytes, before base64 encoding
CIDR_VERSIONS = {
    **dict.fromkeys(("CidrBlock", "CidrIp", "CidrIpv4", "DestinationCidrBlock"), 4),
    **dict.fromkeys(("Ipv6CidrBlock", "CidrIpv6", "DestinationIpv6CidrBlock"), 6),
}


@functools.cache
def _model(service: str = "ec2") -> Any:
    return botocore.session.get_session().get_service_model(service)


@functools.cache
def _required(action: str) -> tuple[tuple[str, str], ...]:
    """The required parameters of an action: their name on the wire, and the one that EC2's message uses."""
    shape = _model().operation_model(action).input_shape
    result = []
    for name in shape.required_members if shape else ():
        serialization = shape.members[name].serialization
        location = serialization.get("name", name)
        result.append((serialization.get("queryName") or location[0].upper() + location[1:], location))
    return tuple(result)


@functools.cache
def known_filters(action: str) -> frozenset[str]:
    """The names of a checked action's filters, as its reference lists them."""
    documentation = _model().operation_model(action).input_shape.members["Filters"].documentation
    return frozenset(re.findall(r"<p>\s*<code>([^<\s]+)</code>", documentation)) | CHECKED_FILTERS[action]


def request_tags(parameters: Mapping[str, str], kind: str | None = None) -> dict[str, str]:
    """The tags that a call of EC2's names: Tag.N.Key of CreateTags, TagSpecification.N.Tag.M.Key of the others.

    kind: only those for new objects of this kind.
    """
    tags = {}
    for name, key in parameters.items():
        found = re.fullmatch(r"(TagSpecification\.\d+\.)?Tag\.\d+\.Key", name)
        if found and kind in (None, parameters.get(f"{found[1]}ResourceType")):
            tags[key] = parameters.get(name.removesuffix("Key") + "Value", "")
    return tags


def check(action: str, parameters: Mapping[str, str], large_account: bool = False) -> None:
    """Refuse a call of EC2's whose parameters can't be right, whatever the account holds."""
    if action not in _model().operation_names:
        raise refusal("InvalidAction", f"The action {action} is not valid for this web service.")
    for wire, shown in _required(action):
        if not any(name == wire or name.startswith(wire + ".") for name in parameters):
            raise refusal("MissingParameter", f"The request must contain the parameter {shown}")
    if action != "DeleteTags":
        _check_tags(request_tags(parameters))
    _check_group_texts(parameters)
    _check_cidr_families(parameters)
    _check_user_data(parameters)
    _check_pages(action, parameters)
    if action in CHECKED_FILTERS:
        _check_filters(action, parameters, large_account)


def _check_tags(tags: Mapping[str, str]) -> None:
    for key, value in tags.items():
        if key.lower().startswith("aws:"):
            raise refusal(
                "InvalidParameterValue", f"Tag keys starting with 'aws:' are reserved for internal use: {key}"
            )
        if not 1 <= len(key) <= TAG_KEY_MAX:
            raise refusal("InvalidParameterValue", f"Tag key exceeds the maximum length of {TAG_KEY_MAX} characters")
        if len(value) > TAG_VALUE_MAX:
            raise refusal(
                "InvalidParameterValue", f"Tag value exceeds the maximum length of {TAG_VALUE_MAX} characters"
            )


def _check_cidr_families(parameters: Mapping[str, str]) -> None:
    """Refuse a malformed CIDR block, or one in the parameter of the other IP version."""
    for key, text in parameters.items():
        name = key.rpartition(".")[2]
        if text and name in CIDR_VERSIONS and _cidr_version(text) != CIDR_VERSIONS[name]:
            shown = name[0].lower() + name[1:]
            raise refusal(
                "InvalidParameterValue",
                f"Value ({text}) for parameter {shown} is invalid. This is not a valid CIDR block.",
            )


def _cidr_version(text: str) -> int | None:
    try:
        return ipaddress.ip_network(text, strict=False).version if "/" in text else None
    except ValueError:
        return None


def _check_user_data(parameters: Mapping[str, str]) -> None:
    for name, code in (
        ("UserData", "InvalidParameterValue"),
        ("UserData.Value", "InvalidParameterValue"),
        ("LaunchTemplateData.UserData", "InvalidUserData.Malformed"),
    ):
        try:
            size = len(base64.b64decode(parameters.get(name, ""), validate=True))
        except ValueError:
            raise refusal("InvalidUserData.Malformed", "Invalid BASE64 encoding of user data.") from None
        if size > USER_DATA_MAX:
            raise refusal(code, f"User data is limited to {USER_DATA_MAX} bytes")


def _check_group_texts(parameters: Mapping[str, str]) -> None:
    """The name of a new security group, its description, and those of its rules."""
    name = parameters.get("GroupName", "")
    if parameters.get("Action") == "CreateSecurityGroup" and name.startswith("sg-"):
        raise refusal(
            "InvalidParameterValue",
            f"Value ({name}) for parameter GroupName is invalid. Group names may not be in the format sg-*.",
        )
    for key, text in parameters.items():
        is_text = key in ("GroupName", "GroupDescription") or re.fullmatch(r"IpPermissions\.\d+\..*\.Description", key)
        if is_text and not GROUP_TEXT.fullmatch(text):
            raise refusal(
                "InvalidParameterValue", f"Value ({text}) for parameter {key} is invalid: {GROUP_TEXT.pattern}"
            )


def _check_pages(action: str, parameters: Mapping[str, str]) -> None:
    ids = IDS_WITHOUT_PAGES.get(action)
    if ids and "MaxResults" in parameters and any(name.startswith(f"{ids}.") for name in parameters):
        raise refusal(
            "InvalidParameterCombination", f"The parameter {ids} cannot be used with the parameter maxResults"
        )


def require_page_size(action: str, parameters: Mapping[str, str]) -> None:
    """Refuse a listing as some large accounts do. No source says that a filter by ID helps, so here it does not."""
    ids = {"DescribeRouteTables": "RouteTableId.", "DescribeSecurityGroups": "GroupId."}.get(action)
    if ids and not any(name == "MaxResults" or name.startswith(ids) for name in parameters):
        raise refusal("OperationNotPermitted", "Unpaginated and unqualified requests are not permitted.")


def _check_filters(action: str, parameters: Mapping[str, str], large_account: bool) -> None:
    names = [value for key, value in parameters.items() if re.fullmatch(r"Filter\.\d+\.Name", key)]
    for name in names:
        if name not in known_filters(action) and name[:4] != "tag:":
            raise refusal("InvalidParameterValue", f"The filter '{name}' is invalid")
    if large_account and action == "DescribeNetworkInterfaces":
        is_bounded = any(key == "MaxResults" or key.startswith("NetworkInterfaceId.") for key in parameters)
        if not is_bounded and DEEP_FILTERS.isdisjoint(names):
            raise refusal(
                "OperationNotPermitted",
                "This account has many network interfaces: use pagination, or one of the filters "
                + ", ".join(sorted(DEEP_FILTERS)),
            )


# --- IAM -----------------------------------------------------------------------------------------------------------

# Letters, separators and numbers of any script: Python's `re` has no such classes.
CATEGORIES = {"L": ("a", "a-zA-Z"), "Z": (" ", " "), "N": ("0", "0-9")}


def check_iam(action: str, parameters: Mapping[str, str]) -> None:
    """Refuse texts that are longer than IAM's model says, or have characters that its patterns don't."""
    if action not in _model("iam").operation_names:
        return
    shape = _model("iam").operation_model(action).input_shape
    for name, text in parameters.items():
        member = _member(shape, name.split("."))
        if member is not None and member.type_name == "string":
            _check_text(name, text, member.metadata)


def _member(shape: Any, path: list[str]) -> Any:
    """What the model says of a parameter such as Tags.member.1.Value; None for those that are no member."""
    while shape is not None and path:
        if shape.type_name == "list" and path[0] == "member":
            shape, path = shape.member, path[2:]
        elif shape.type_name == "structure":
            shape, path = shape.members.get(path[0]), path[1:]
        else:
            return None
    return shape


def _check_text(name: str, text: str, rules: Mapping[str, Any]) -> None:
    low, high, pattern = rules.get("min", 0), rules.get("max", len(text)), rules.get("pattern")
    if not low <= len(text) <= high:
        wanted = f"length between {low} and {high}"
    elif pattern and not _matches(pattern, text):
        wanted = f"satisfy regular expression pattern: {pattern}"
    elif name.endswith(".Key") and text.lower().startswith("aws:"):
        raise refusal("InvalidInput", f"aws: prefixed tag key names are not allowed for external use: {text}")
    else:
        return
    raise refusal(
        "ValidationError",
        f"1 validation error detected: Value at '{name}' failed to satisfy constraint: Member must have {wanted}",
    )


def _matches(pattern: str, text: str) -> bool:
    if r"\p{" in pattern:
        text = "".join(CATEGORIES.get(unicodedata.category(char)[0], (char,))[0] for char in text)
        for name, (_unused, group) in CATEGORIES.items():
            pattern = pattern.replace(rf"\p{{{name}}}", group)
    return re.fullmatch(pattern, text, re.ASCII) is not None  # as Java's classes are


# --- CloudWatch ----------------------------------------------------------------------------------------------------

DATA_MAX, DIMENSIONS_MAX = 1000, 30  # of one call, and of one metric
OLDEST, NEWEST = 14 * 86400, 2 * 3600  # seconds before and after now


def check_cloudwatch(action: str, parameters: Mapping[str, str]) -> None:
    """Refuse metrics that CloudWatch doesn't take, by the API reference of PutMetricData."""
    if action != "PutMetricData":
        return
    namespace = parameters.get("Namespace", "")
    if not namespace:
        raise refusal("MissingParameter", "The parameter Namespace is required.")
    if namespace.startswith(("AWS/", ":")) or len(namespace) > 255:
        raise refusal("InvalidParameterValue", f"The value {namespace} for parameter Namespace is invalid.")
    data: dict[str, dict[str, str]] = {}
    for name, value in parameters.items():
        found = re.fullmatch(r"(MetricData\.member\.\d+)\.(.+)", name)
        if found:
            data.setdefault(found[1], {})[found[2]] = value
    if not 1 <= len(data) <= DATA_MAX:
        raise refusal("InvalidParameterValue", f"The collection MetricData must have a size from 1 to {DATA_MAX}.")
    for member, datum in data.items():
        _check_datum(member, datum)


def _check_datum(member: str, datum: Mapping[str, str]) -> None:
    units = _model("cloudwatch").shape_for("StandardUnit").enum
    if not datum.get("MetricName"):
        raise refusal("MissingParameter", f"The parameter {member}.MetricName is required.")
    dimensions = [value for name, value in datum.items() if re.fullmatch(r"Dimensions\.member\.\d+\.Value", name)]
    moment = datum.get("Timestamp")
    age = time.time() - datetime.fromisoformat(moment.replace("Z", "+00:00")).timestamp() if moment else 0.0
    for name, is_good in (
        ("Value", math.isfinite(float(datum.get("Value", 0)))),
        ("Unit", datum.get("Unit", "None") in units),
        ("Dimensions", len(dimensions) <= DIMENSIONS_MAX and all(dimensions)),
        ("Timestamp", -NEWEST <= age <= OLDEST),
    ):
        if not is_good:
            raise refusal(
                "InvalidParameterValue", f"The value {datum.get(name)} for parameter {member}.{name} is invalid."
            )
