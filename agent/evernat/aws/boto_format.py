# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Convert EC2's XML responses to the dicts and lists that boto3 returns.

This lets `watcher.checks.vpc_path` use the same checks in `_evernat_core` as the Ansible modules, which use boto3.
"""

from __future__ import annotations

import functools
from typing import TYPE_CHECKING, Any

if TYPE_CHECKING:
    from xml.etree.ElementTree import Element

# XML name: boto3 name. All other names only get a capital first letter.
BOTO_NAMES = {
    "associationSet": "Associations",
    "entrySet": "Entries",
    "groups": "UserIdGroupPairs",
    "groupSet": "Groups",
    "prefixListIds": "PrefixListIds",
    "routeSet": "Routes",
    "tagSet": "Tags",
}


def from_xml(element: Element) -> Any:
    """Convert an element to a dict, list or string. An empty element becomes "", because XML has no types."""
    children = [*element]
    if not children:
        return (element.text or "").strip()
    if all(_tag_name(child) == "item" for child in children):
        return [from_xml(child) for child in children]
    return {_boto_name(_tag_name(child)): from_xml(child) for child in children}


@functools.lru_cache(maxsize=512)  # so that thousands of routes share their keys
def _boto_name(name: str) -> str:
    return BOTO_NAMES.get(name, name[:1].upper() + name[1:])


def _tag_name(element: Element) -> str:
    return element.tag.rpartition("}")[2]
