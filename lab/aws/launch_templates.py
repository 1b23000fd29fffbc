# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Emulate launch templates: version inheritance, and mutable template tags that do not propagate to instances."""

from __future__ import annotations

from typing import Any

from moto.ec2.models.launch_templates import LaunchTemplate, LaunchTemplateBackend
from moto.ec2.responses.launch_templates import LaunchTemplates
from moto.ec2.utils import parse_user_data

from lab.aws import filters
from lab.aws.patching import add, replace


def create(backend: Any, name: str, description: str, data: dict[str, Any], tags: Any) -> Any:
    of_instances = [each for each in data.get("TagSpecifications", []) if each["ResourceType"] != "launch-template"]
    return _create(backend, name, description, {**data, "TagSpecifications": of_instances}, tags)


def respond_create_version(self: Any) -> Any:
    """Create a version. It inherits the parameters of SourceVersion that the request does not set."""
    get, backend = self._get_param, self.ec2_backend
    data = dict(get("LaunchTemplateData") or {})
    if data.get("UserData"):
        data["UserData"] = parse_user_data(data["UserData"])
    if get("SourceVersion"):
        name = get("LaunchTemplateName")
        template = (
            backend.get_launch_template_by_name(name) if name else backend.get_launch_template(get("LaunchTemplateId"))
        )
        data = {**template.get_version(get("SourceVersion")).data, **data}
    self._get_param = lambda name, if_none=None: data if name == "LaunchTemplateData" else get(name, if_none)
    try:
        return _respond_create_version(self)
    finally:
        self._get_param = get


def _tags(template: Any) -> list[dict[str, str]]:
    return [{"Key": key, "Value": value} for key, value in filters.tags_of(template).items()]


def apply() -> None:
    """Put all of this in moto's place."""
    global _create, _respond_create_version
    _respond_create_version = replace(LaunchTemplates, "create_launch_template_version", respond_create_version)
    _create = replace(LaunchTemplateBackend, "create_launch_template", create)
    add(LaunchTemplate, "tags", property(_tags, lambda self, value: None))


_create: Any = None
_respond_create_version: Any = None
