# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Validate an AWS region against botocore's list and suggest a correction. PRIVATE to the collection."""

from __future__ import annotations

import difflib
import os
import re
import socket
from collections.abc import Callable, Mapping

from ansible_collections.evernat.aws.plugins.plugin_utils._deadline import call_with_timeout

REGION_PATTERN = re.compile(r"[a-z]+(-[a-z]+)+-[0-9]+")
DNS_TIMEOUT_SECONDS = 3.0


def known_regions() -> dict[str, str]:
    """Map each region to its location, such as `Europe (Ireland)`. Empty if botocore's list cannot be read."""
    try:
        from botocore.loaders import create_loader

        partitions = create_loader().load_data("partitions")["partitions"]
        return {
            name: details.get("description", "")
            for each in partitions
            for name, details in each["regions"].items()
            if REGION_PATTERN.fullmatch(name)
        }
    except Exception:  # botocore is missing or its data format differs: leave the validation to AWS
        return {}


def effective_region(region: str) -> tuple[str, str]:
    """Return (where it is set, its name) for the region that boto3 will use. `region` is provision_region, or empty."""
    if region:
        return "provision_region", region
    for name in ("AWS_REGION", "AWS_DEFAULT_REGION"):
        if os.environ.get(name):
            return name, os.environ[name]
    try:
        from botocore.session import Session

        return "The region of your AWS profile", Session().get_config_variable("region") or ""
    except Exception:  # for example a missing profile, which the AWS modules report
        return "", ""


def has_endpoint(region: str) -> bool:
    """Return whether the region's EC2 hostname resolves. Assume so with a custom endpoint or a proxy."""
    if any(name.upper().startswith(("AWS_ENDPOINT_URL", "HTTPS_PROXY")) for name in os.environ):
        return True
    name = f"ec2.{region}.amazonaws.com{'.cn' if region.startswith('cn-') else ''}"
    return bool(call_with_timeout(DNS_TIMEOUT_SECONDS, lambda: socket.getaddrinfo(name, 443)))


def nearest(text: str, regions: Mapping[str, str]) -> str:
    """Return the region that best matches a typo, an Availability Zone or a location, or an empty string."""
    typed = re.sub(r"[\s_]+", "-", text.strip().lower())
    by_place = [name for name, place in regions.items() if len(typed) > 3 and typed.replace("-", " ") in place.lower()]
    near = difflib.get_close_matches(typed, regions, n=1, cutoff=0.75)
    return next(iter([*near, *by_place]), "")


def validate(region: str) -> tuple[str | None, str]:
    """Return the region and an empty string, or for an unknown region its closest match (or None) and an error."""
    name, text = effective_region(region)
    regions = known_regions()
    message = problem(name, text, regions, has_endpoint)
    return (nearest(text, regions) or None) if message else region, message


def problem(name: str, text: str, regions: Mapping[str, str], resolves: Callable[[str], bool]) -> str:
    """Return an error message if the region does not exist, or an empty string.

    A region may be newer than botocore, so accept an unlisted name that consists of known words and `resolves`.
    """
    if not text or text in regions:
        return ""
    is_formed = bool(REGION_PATTERN.fullmatch(text))
    words = {word for region in regions for word in region.split("-")[:-1]}
    if is_formed and (not regions or ({*text.split("-")[:-1]} <= words and resolves(text))):
        return ""
    suggestion = nearest(text, regions)
    return f"{name} is {text}: AWS has no such region. " + (
        f"Did you mean {suggestion}?" if suggestion else "A region has a name like eu-west-1."
    )
