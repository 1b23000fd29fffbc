# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Warn about values that YAML has changed before any code could see them. No I/O. PRIVATE to the collection.

YAML reads 0123 as 83, 1.10 as 1.1, and no as false. Released clusters have tags with such values, so they are no
errors. conversion.py refuses those that it can.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import Any

from ansible_collections.evernat.aws.plugins.plugin_utils._settings.values.conversion import OptionSpec

ACCOUNT_ID_DIGITS = 12  # a number of this length has lost no leading zero


def warnings(name: str, given: Any, converted: Any, option: OptionSpec) -> Iterator[str]:
    """Yield the warnings for one variable, from its value before and after the conversion to the option's type."""
    if name.startswith("provision_") and name.endswith("_tags"):
        yield from _tags(name, given, converted)
    elif not option.get("no_log"):
        yield from _nested(name, given, option)


def _tags(name: str, given: Any, tags: Mapping[str, Any]) -> Iterator[str]:
    for key in given if isinstance(given, Mapping) else ():
        if not isinstance(key, str):
            yield _changed(f"A key of {name}", key)
    for key, value in tags.items():
        if not isinstance(value, str):
            yield _changed(f"{name}.{key}", value)


def _nested(name: str, value: Any, option: OptionSpec) -> Iterator[str]:
    kind, suboptions = option.get("type", "str"), option.get("options", {})
    if kind == "list" and isinstance(value, (list, tuple)):
        for each in value:
            yield from _nested(name, each, {**option, "type": option.get("elements", "str")})
    elif isinstance(value, Mapping):
        for key in (key for key in value if key in suboptions):
            if value[key] is None:
                yield f"{name} has a blank {key}, which counts as not set. Give it a value, or remove it."
            else:
                yield from _nested(f"{name}.{key}", value[key], suboptions[key])
    elif kind == "str" and "choices" not in option and _may_have_lost_digits(value):
        yield _changed(name, value)


def _may_have_lost_digits(value: Any) -> bool:
    """Return whether a number may be the octal one that a leading zero makes. Below 8, both readings agree."""
    is_number = isinstance(value, int) and not isinstance(value, bool)
    return is_number and value >= 8 and len(str(value)) != ACCOUNT_ID_DIGITS


def _changed(subject: str, value: Any) -> str:
    return (
        f"{subject} is {value}, which may not be what you wrote: YAML reads 0123 as 83, 1.10 as 1.1, and no as False."
        ' Put the text in quotes, as in "0123".'
    )
