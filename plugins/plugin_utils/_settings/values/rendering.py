# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Render variables, and convert them to their declared types. PRIVATE to the collection."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Mapping
from typing import Any, NamedTuple

from ansible.errors import AnsibleError
from ansible_collections.evernat.aws.plugins.plugin_utils._settings import specs
from ansible_collections.evernat.aws.plugins.plugin_utils._settings.problem import Kind, Problem
from ansible_collections.evernat.aws.plugins.plugin_utils._settings.specs import Option
from ansible_collections.evernat.aws.plugins.plugin_utils._settings.values import conversion, yaml_warnings

Variables = Mapping[str, Any]

# Ansible's own error would quote the value. Scripts and passwords often contain Jinja delimiters by accident.
INVALID_SECRET_MESSAGE = "it is an invalid template. To use the text literally, put the YAML tag !unsafe before it."
# For other texts, an empty one is a value, such as "no command" for cluster_data_path.
NEVER_EMPTY = frozenset(
    ("provision_image_name", "provision_image_owner", "provision_instance_type", "trial_folder", "trial_pair")
)


class Converted(NamedTuple):
    """Variables under their full names, rendered and converted."""

    given: dict[str, Any]  # rendered, but not converted
    valid: dict[str, Any]
    usable: dict[str, Any]  # the valid ones, plus a fallback for each of the others
    problems: list[Problem]
    warnings: list[str]


def convert(
    templar: Any, variables: Variables, options: Mapping[str, Option], skipped: Collection[str] = ()
) -> Converted:
    """Return those variables of `options` that are defined, and those from which their defaults derive.

    skipped: names that are not ours here, and are not even rendered.
    """
    templates = {name: variables[name] for name in options if name in variables and name not in skipped}
    templates = _with_defaults(templates, templates, options)
    sources = [name for name in _sources(templates) if name in variables and name not in skipped]
    options = {**options, **{name: specs.option(name) for name in sources}}
    templates = {**{name: variables[name] for name in sources}, **templates}
    templates = _with_defaults(templates, templates, options)
    others = {name: value for name, value in variables.items() if name not in options or name in skipped}

    converted = _attempt(templar, {**others, **templates}, templates, options)
    # A template may refer to a variable that the conversion has changed, or may have turned out to be blank.
    completed = _with_defaults(templates, converted.given, options)
    known = {name: converted.usable[name] for name in converted.given if name in completed}
    if completed == templates and known == converted.given:
        return converted
    return _attempt(templar, {**others, **completed, **known}, completed, options)


def values(templar: Any, variables: Variables, names: Iterable[str]) -> dict[str, Any]:
    """Return those of the role variables `names` that are defined and can be converted."""
    options = {name: specs.option(name) for name in names}
    valid = convert(templar, variables, options).valid
    return {name: valid[name] for name in options if name in valid}


def is_set(variables: Variables, name: str) -> bool:
    """Return whether a variable is defined and not blank."""
    return not is_blank(variables.get(name))


def is_blank(value: Any) -> bool:
    return value is None or (isinstance(value, str) and not value.strip())


def _attempt(templar: Any, scope: Variables, templates: Variables, options: Mapping[str, Option]) -> Converted:
    templar = templar.copy_with_new_env(available_variables=scope)
    given: dict[str, Any] = {}
    errors: list[Problem] = []
    for name, template in templates.items():
        try:
            given[name] = templar.template(template)
        except AnsibleError as error:
            reason = INVALID_SECRET_MESSAGE if options[name].get("no_log") else error
            causes = (*_sources({name: template}), name)
            errors.append(Problem(Kind.UNRENDERABLE, causes, f"{name} cannot be read: {reason}"))
    valid, problems = conversion.convert_all(given, options)
    fallbacks = {
        name: conversion.fallback_value(given.get(name), options[name]) for name in templates if name not in valid
    }
    warnings = [
        text for name in valid for text in yaml_warnings.warnings(name, given[name], valid[name], options[name])
    ]
    return Converted(given, valid, {**valid, **fallbacks}, [*problems, *errors], warnings)


def _with_defaults(templates: Variables, given: Variables, options: Mapping[str, Option]) -> dict[str, Any]:
    """Give each variable that has no value in `given` its role's default, or else drop it if it is optional."""
    unset = [name for name, value in given.items() if _means_unset(name, value, options[name])]
    defaults = specs.defaults_of(unset)
    dropped = {name for name in unset if defaults.get(name) is None and not options[name].get("required")}
    return {name: value for name, value in {**templates, **defaults}.items() if name not in dropped}


def _means_unset(name: str, value: Any, option: Option) -> bool:
    is_text = option.get("type", "str") == "str" and "choices" not in option
    if is_text and name not in NEVER_EMPTY:
        return value is None
    return is_blank(value)


def _sources(templates: Variables) -> list[str]:
    """Return the variables that the defaults among these templates refer to."""
    defaults = {name: value for name, value in specs.defaults_of(templates).items() if specs.sources_of(value)}
    in_effect = [value for name, value in defaults.items() if templates[name] == value]
    return [source for default in in_effect for source in specs.sources_of(default)]
