# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Recognize filter settings that were written beside router_egress instead of in it. No I/O. PRIVATE to the collection.

Such a slip leaves the filter off or changes its list. A project may have variables of its own with the same names, so
a variable counts only if its value looks like a setting of the filter, and router_egress lacks that setting.
"""

from __future__ import annotations

import difflib
import re
from collections.abc import Collection, Iterator, Mapping
from typing import Any, NamedTuple

from ansible_collections.evernat.aws.plugins.plugin_utils._egress import entries
from ansible_collections.evernat.aws.plugins.plugin_utils._egress.settings import ACTIVE_MODES, KEYS, VARIABLE
from ansible_collections.evernat.aws.plugins.plugin_utils._settings.problem import Problem, unusable
from ansible_collections.evernat.aws.plugins.plugin_utils._settings.values.conversion import fallback_value

PREFIXES = ("", "router", "cluster", "monitoring", "provision", "evernat", "nat")
PREFIX_SIMILARITY = 0.8
# Ansible overrides a variable named groups. Without groups or ipv6, the filter only allows less.
LOOSE_KEYS = ("mode", "allow", "verify")
SWITCHES = ("enable", "enabled", "enforce", "filter", "monitor")
# Maps in which the filter may be nested: the role's name, and the input of the Terraform module.
NESTS = ("router", "settings")
IF_OWN = "If it is your own variable, give it another name."
IF_OWN_WITHOUT_FILTER = f"If it is your own variable, set {VARIABLE}: {{mode: off}}."


class Filter(NamedTuple):
    """The variable router_egress."""

    written: object  # before its templates are rendered; {} if it is not set
    value: Mapping[str, Any]  # rendered and converted

    @property
    def is_blank(self) -> bool:
        return self.written in (None, "")

    @property
    def is_unset(self) -> bool:
        return self.is_blank or self.written == {}

    @property
    def is_active(self) -> bool:
        return self.value.get("mode") in ACTIVE_MODES


def suspects(variables: Mapping[str, Any], used: Collection[str]) -> dict[str, Any]:
    """Return the variables whose name could be a slip. A nested one is named by its path, such as router.egress.

    used: the variables that the templates of a filter refer to.
    """
    nested = {
        f"{nest}.{key}": value
        for nest in NESTS
        if isinstance(variables.get(nest), Mapping) and nest not in used
        for key, value in variables[nest].items()
    }
    named = {**{str(name): value for name, value in variables.items() if name not in used}, **nested}
    return {name: value for name, value in named.items() if _loose_key(name) or _suffix(name) is not None}


def problems(given: Filter, others: Mapping[str, Any]) -> Iterator[Problem]:
    """Yield a problem for each slip. `others` is the rendered result of `suspects`."""
    for name, value in sorted(others.items()):
        key = _loose_key(name)
        messages = _unindented(given, name, key, value) if key else _misnamed(given, name, value)
        yield from (unusable(name, text) for text in messages)


def _unindented(given: Filter, name: str, key: str, value: object) -> Iterator[str]:
    if key in given.value or not (given.is_blank or given.is_active):
        return
    if name != key:
        yield f"{name!a} is not a key of {VARIABLE}, and has no effect. Indent it with plain spaces."
        return
    blocks_all = given.value.get("mode") == "enforce" and not given.value.get("groups")
    if _is_setting(key, value) or (key == "allow" and blocks_all and _allowed(value)):
        yield (
            f"{name} is not indented under {VARIABLE}, so the egress filter would ignore it. Indent it with plain"
            f" spaces. {IF_OWN_WITHOUT_FILTER if given.is_blank else IF_OWN}"
        )


def _misnamed(given: Filter, name: str, value: object) -> Iterator[str]:
    suffix = _suffix(name) or ""
    has_prefix = _words(name)[0] == "router"
    if suffix in KEYS:
        if _is_ignored(given, suffix, value, has_prefix):
            yield f"{name} has no effect on the egress filter. Write {VARIABLE}: {{{suffix}: ...}} instead. {IF_OWN}"
    elif given.is_unset and (_is_filter(value) or _is_part(suffix, value, has_prefix)):
        yield (
            f"{name!a} has no effect, so the egress filter would be off. Write {VARIABLE}: {{mode: ..., allow: [...]}}"
            f" instead. {IF_OWN_WITHOUT_FILTER}"
        )


def _is_ignored(given: Filter, key: str, value: object, has_prefix: bool) -> bool:
    """Return whether a flat name, such as router_egress_mode, asks for something that the filter lacks."""
    if key in given.value:
        return has_prefix and key != "allow" and _is_setting(key, value) and value != given.value[key]
    if not (given.is_unset or given.is_active):
        return False
    if given.is_unset and key != "mode" and not has_prefix:
        return False  # a list alone turns no filter on, and may be another cluster's
    return _is_setting(key, value) or (has_prefix and key in ("allow", "groups") and bool(value))


def _is_part(suffix: str, value: object, has_prefix: bool) -> bool:
    """Return whether a guessed name has a mode or a list, as in `egress: enforce` or router_egress_allowlist."""
    if suffix in ("", "filter") and _is_setting("mode", value):
        return True
    return has_prefix and (_is_setting("allow", value) or (suffix in SWITCHES and value is True))


def _is_setting(key: str, value: object) -> bool:
    """Return whether the value is typical of this key. A list of networks alone could be for any firewall."""
    if key == "allow":
        return any(isinstance(each, entries.Name) and "." in each.pattern for each in _allowed(value))
    return str(value).strip().lower() in {"mode": ACTIVE_MODES, "verify": ("dns",)}.get(key, ())


def _is_filter(value: object) -> bool:
    """Return whether the value looks like a filter that is meant to be on."""
    found = fallback_value(value, {"type": "dict"}) if isinstance(value, (str, Mapping)) else {}
    if "mode" in found:
        return _is_setting("mode", found["mode"]) and (found.keys() <= {*KEYS} or "allow" in found)
    return found.keys() <= {*KEYS} and _is_setting("allow", found.get("allow"))


def _allowed(value: object) -> list[entries.Name | entries.Network]:
    """Return what a list would allow, or nothing if it is not an allow list."""
    try:
        return [each for entry in value for each in entries.parse(entry)] if isinstance(value, list) else []
    except ValueError:
        return []


def _loose_key(name: str) -> str:
    """Return the key of the filter that a name is, apart from no-break spaces and the like. Otherwise return ""."""
    key = re.sub(r"^\W+", "", name)
    return key if key in LOOSE_KEYS else ""


def _suffix(name: str) -> str | None:
    """Return what follows "egress" in a name that has one of the collection's prefixes or none. Otherwise, None."""
    words = _words(name.removeprefix("settings."))
    if name == VARIABLE or name.startswith("_") or "egress" not in words[:2]:
        return None
    position = words.index("egress")
    is_ours = difflib.get_close_matches("".join(words[:position]), PREFIXES, n=1, cutoff=PREFIX_SIMILARITY)
    return "_".join(words[position + 1 :]) if is_ours else None


def _words(name: str) -> list[str]:
    return re.findall(r"[a-z0-9]+", name.lower())
