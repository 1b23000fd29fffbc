# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""What EC2 describes, in the form that boto3 gives it: the controller and the hosts share their judges."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

if TYPE_CHECKING:
    from xml.etree.ElementTree import Element

# Names that differ from those in XML by more than their first letter.
NAMES = {
    "associationSet": "Associations",
    "entrySet": "Entries",
    "groups": "UserIdGroupPairs",
    "groupSet": "Groups",
    "prefixListIds": "PrefixListIds",
    "routeSet": "Routes",
    "tagSet": "Tags",
}


def from_xml(element: Element) -> Any:
    """A structure, a list, or a text. What is empty is an empty text: XML doesn't tell what it would be."""
    children = [*element]
    if not children:
        return (element.text or "").strip()
    if all(_name(child) == "item" for child in children):
        return [from_xml(child) for child in children]
    return {_spelled(_name(child)): from_xml(child) for child in children}


def _spelled(name: str) -> str:
    return NAMES.get(name, name[:1].upper() + name[1:])


def _name(element: Element) -> str:
    return element.tag.rpartition("}")[2]
