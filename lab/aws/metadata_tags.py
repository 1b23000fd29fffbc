# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Emulate the account's default for tags in the instance metadata, and the keys that EC2 refuses while they are there.

Sources of the error: https://github.com/aws/karpenter-provider-aws/pull/7012 for a launch, and
https://github.com/aws/aws-cli/issues/8825 for enabling the option. That CreateTags has the same error is assumed.
"""

from __future__ import annotations

import re
from collections.abc import Iterable
from typing import Any

from moto.core.responses import ActionResult
from moto.ec2.responses.tags import TagResponse

from lab.aws.errors import refusal
from lab.aws.patching import replace
from lab.aws.world import world

KEY_PATTERN = r"[0-9a-zA-Z\-_+=,.@:]{1,255}"
RESERVED_KEYS = (".", "..", "_index")


def check_keys(option: str | None, keys: Iterable[str]) -> None:
    """Refuse a key that the metadata cannot show, if the option is `enabled`."""
    if option != "enabled":
        return
    for key in keys:
        if key in RESERVED_KEYS or not re.fullmatch(KEY_PATTERN, key):
            raise refusal(
                "InvalidParameterValue",
                f"'{key}' is not a valid tag key. Tag keys must match pattern ({KEY_PATTERN}), and must not be a"
                f" reserved name {RESERVED_KEYS}",
            )


def of_launch(get: Any) -> str:
    """Return the option that a launch gets. Refuse the launch if a key of the instance's tags conflicts with it."""
    option: str = get("MetadataOptions.InstanceMetadataTags") or world().settings.default_metadata_tags
    specifications = [each for each in get("TagSpecifications") or [] if each["ResourceType"] == "instance"]
    check_keys(option, (tag["Key"] for each in specifications for tag in each["Tags"]))
    return option


def respond_create_tags(self: Any) -> ActionResult:
    keys = [tag["Key"] for tag in self._get_param("Tags", [])]
    for resource in self._get_param("Resources", []):
        if resource.startswith("i-"):
            check_keys(self.ec2_backend.get_instance(resource).metadata_options.instance_metadata_tags, keys)
    result: ActionResult = _respond_create_tags(self)
    return result


def apply() -> None:
    """Patch moto, which accepts every key."""
    global _respond_create_tags
    _respond_create_tags = replace(TagResponse, "create_tags", respond_create_tags)


_respond_create_tags: Any = None
