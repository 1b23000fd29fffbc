# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Parse the only kind of CloudFormation template that is emulated: one wait condition and its handle."""

from __future__ import annotations

import json
import re
from dataclasses import dataclass
from typing import Any

from lab.aws.errors import invalid

HANDLE, CONDITION = "AWS::CloudFormation::WaitConditionHandle", "AWS::CloudFormation::WaitCondition"
MAX_BODY, MAX_DESCRIPTION = 51200, 1024  # bytes
MAX_TIMEOUT = 43200  # seconds


@dataclass(frozen=True)
class Template:
    """A parsed template. `handle` and `condition` are logical IDs."""

    body: str
    description: str | None
    handle: str
    condition: str
    timeout: int
    count: int

    @property
    def resources(self) -> Any:
        return json.loads(self.body)["Resources"]


def parse(body: str) -> Template:
    """Raise ValidationError for an invalid template, and NotImplementedError for one that is not emulated."""
    document = _document(body)
    resources = document["Resources"]
    for name in resources:
        if not re.fullmatch("[A-Za-z0-9]{1,255}", name):
            raise invalid(f"Template format error: Resource name {name} is non alphanumeric.")
    names = {resource.get("Type"): name for name, resource in resources.items()}
    if len(resources) != 2 or set(names) != {HANDLE, CONDITION}:
        raise NotImplementedError(f"a stack with other resources than one {HANDLE} and one {CONDITION}")
    for resource in resources.values():
        if extra := set(resource) - {"Type", "Properties", "DependsOn", "Metadata"}:
            raise NotImplementedError(f"the resource attributes {sorted(extra)}")
    properties = resources[names[CONDITION]].get("Properties") or {}
    # AWS accepts the call and fails the stack for the following errors. The emulator reports them earlier.
    if extra := {*properties} - {"Handle", "Timeout", "Count"} | {*(resources[names[HANDLE]].get("Properties") or ())}:
        raise invalid(f"Encountered unsupported property {min(extra)}")
    if properties.get("Handle") != {"Ref": names[HANDLE]}:
        raise invalid(f"Template format error: the Handle of {names[CONDITION]} must be a Ref to {names[HANDLE]}")
    timeout, count = _integer("Timeout", properties.get("Timeout")), _integer("Count", properties.get("Count", 1))
    if not 1 <= timeout <= MAX_TIMEOUT:
        raise invalid(f"Timeout must be between 1 and {MAX_TIMEOUT} seconds")
    return Template(body, document.get("Description"), names[HANDLE], names[CONDITION], timeout, count)


def _document(body: str) -> Any:
    if len(body.encode()) > MAX_BODY:
        raise invalid(f"Value at 'templateBody' must have length less than or equal to {MAX_BODY}")
    if not body.lstrip().startswith("{"):
        raise NotImplementedError("a template that is not a JSON TemplateBody")
    try:
        document = json.loads(body)
    except ValueError as error:
        raise invalid(f"Template format error: JSON not well-formed. ({error})") from None
    if extra := set(document) - {"AWSTemplateFormatVersion", "Description", "Metadata", "Resources"}:
        raise NotImplementedError(f"the template sections {sorted(extra)}")
    if document.get("AWSTemplateFormatVersion", "2010-09-09") != "2010-09-09":
        raise invalid("Template format error: unsupported value for AWSTemplateFormatVersion.")
    description = document.get("Description", "")
    if not isinstance(description, str) or len(description.encode()) > MAX_DESCRIPTION:
        raise invalid(f"Template format error: 'Description' must be a string of at most {MAX_DESCRIPTION} bytes.")
    if not document.get("Resources"):
        raise invalid("Template format error: At least one Resources member must be defined.")
    return document


def _integer(name: str, value: Any) -> int:
    if not re.fullmatch("[0-9]+", str(value)):
        raise invalid(f"Value of property {name} must be an integer")
    return int(value)
