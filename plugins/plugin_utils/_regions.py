# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""AWS's regions, as botocore lists them, and names that are none. PRIVATE to the collection."""

from __future__ import annotations

import difflib
import os
import re
import socket
from collections.abc import Callable, Mapping

from ansible_collections.evernat.aws.plugins.plugin_utils._deadline import call_with_timeout

FORM = re.compile(r"[a-z]+(-[a-z]+)+-[0-9]+")
ANSWER_SECONDS = 3.0


def known_regions() -> dict[str, str]:
    """The regions with their places, such as `Europe (Ireland)`. None if botocore isn't there or has another list."""
    try:
        from botocore.loaders import create_loader

        partitions = create_loader().load_data("partitions")["partitions"]
        return {
            name: told.get("description", "")
            for each in partitions
            for name, told in each["regions"].items()
            if FORM.fullmatch(name)
        }
    except Exception:  # whatever it is: then AWS judges the name
        return {}


def chosen(region: str) -> tuple[str, str]:
    """Where the region is set that boto3 takes, and the region. region: that of the settings, if there is one."""
    if region:
        return "provision_region", region
    for name in ("AWS_REGION", "AWS_DEFAULT_REGION"):
        if os.environ.get(name):
            return name, os.environ[name]
    try:
        from botocore.session import Session

        return "The region of your AWS profile", Session().get_config_variable("region") or ""
    except Exception:  # such as a profile that isn't there, which AWS's modules name
        return "", ""


def has_endpoint(region: str) -> bool:
    """Whether EC2 has a name there. Where calls go elsewhere, or by a proxy, the name tells nothing."""
    if any(name.upper().startswith(("AWS_ENDPOINT_URL", "HTTPS_PROXY")) for name in os.environ):
        return True
    name = f"ec2.{region}.amazonaws.com{'.cn' if region.startswith('cn-') else ''}"
    return bool(call_with_timeout(ANSWER_SECONDS, lambda: socket.getaddrinfo(name, 443)))


def nearest(text: str, regions: Mapping[str, str]) -> str:
    """The region that is meant by a slip, a zone or a place, or an empty text."""
    typed = re.sub(r"[\s_]+", "-", text.strip().lower())
    by_place = [name for name, place in regions.items() if len(typed) > 3 and typed.replace("-", " ") in place.lower()]
    near = difflib.get_close_matches(typed, regions, n=1, cutoff=0.75)
    return next(iter([*near, *by_place]), "")


def validate(region: str) -> tuple[str | None, str]:
    """The region that is meant, and a sentence if AWS has none of that name. None if it's not clear what is meant."""
    name, text = chosen(region)
    regions = known_regions()
    said = problem(name, text, regions, has_endpoint)
    return (nearest(text, regions) or None) if said else region, said


def problem(name: str, text: str, regions: Mapping[str, str], answers: Callable[[str], bool]) -> str:
    """A sentence if AWS has no such region, or an empty text.

    botocore may be older than a region. So a name made of the usual words is a new one, if AWS `answers` there.
    """
    if not text or text in regions:
        return ""
    is_formed = bool(FORM.fullmatch(text))
    words = {word for region in regions for word in region.split("-")[:-1]}
    if is_formed and (not regions or ({*text.split("-")[:-1]} <= words and answers(text))):
        return ""
    meant = nearest(text, regions)
    return f"{name} is {text}: AWS has no such region. " + (
        f"Did you mean {meant}?" if meant else "A region has a name like eu-west-1."
    )
