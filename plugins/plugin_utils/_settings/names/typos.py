# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Detect misspelled variable and group names, and distinguish them from the user's own variables.

No I/O. PRIVATE to the collection.
"""

from __future__ import annotations

import difflib
from collections.abc import Iterable, Iterator, Mapping
from typing import Any

from ansible_collections.evernat.aws.plugins.plugin_utils._settings.problem import Kind, Problem
from ansible_collections.evernat.aws.plugins.plugin_utils._settings.specs import CLUSTER_ROLES, INVENTORY_GROUPS

OptionSpec = Mapping[str, Any]

# The difflib similarity from which a name counts as a typo, such as cluster_fencng or provision_instance_typ. The
# strict limit applies to prefixes that other projects use too, such as `cluster_` and `router_`.
TYPO_SIMILARITY = 0.75
STRICT_TYPO_SIMILARITY = 0.85
EXCLUSIVE_PREFIXES = ("provision", "evernat")  # variable prefixes that are assumed to be this collection's
ROLE_PREFIXES = tuple(f"{role}_" for role in (*CLUSTER_ROLES, "trial"))


def check_names(
    given: Mapping[str, Any], options: Mapping[str, OptionSpec], assigned: Iterable[str] = ()
) -> tuple[dict[str, str], list[str]]:
    """Return the typos in `given` with their corrections, and warnings for other unknown names with our prefixes.

    options: the specifications of all known variables.
    assigned: the known variables that already have a value. A name that resembles one of these is not a typo.
    """
    assigned = {*assigned}
    prefixes = tuple({name.partition("_")[0] + "_" for name in options})
    typos: dict[str, str] = {}
    warnings = []
    for name in sorted(name for name in given if name not in options):
        is_like_ours = _normalize(name).startswith(prefixes)
        intended = misspelled(name, options) if is_like_ours else _misspelled_prefix(name, options)
        intended = "" if intended in assigned else intended
        if intended and _is_typo(name, given[name], options[intended], intended):
            typos[name] = intended
        elif intended or is_like_ours:
            intended = intended or _with_other_prefix(name, options)
            hint = f" Did you mean {intended}?" if intended else ""
            warnings.append(f"{name} is not a variable of evernat.aws, and has no effect on the cluster.{hint}")
    return typos, warnings


def problem(typo: str, intended: str) -> Problem:
    """Return the problem of a typo. It omits the value, which may be a secret."""
    text = f"There is no variable {typo}. Did you mean {intended}? If it is your own, give it another name."
    return Problem(Kind.MISSPELLED, (intended,), text)


def check_groups(variables: Iterable[str], groups: Mapping[str, Any], pair: str) -> Iterator[Problem]:
    """Yield a problem for each group that was passed as a variable, and for each misspelling of evernat_pairs."""
    for name in INVENTORY_GROUPS:
        if name in variables:
            text = f"{name} is a group, not a variable. Define it in an inventory, and pass that with -i."
            yield Problem(Kind.MISSPELLED, (name,), text)
    pairs = INVENTORY_GROUPS[0]
    for name in () if groups.get(pairs) else groups:
        if name not in (pairs, f"evernat_{pair}") and misspelled(name, [pairs]):
            yield Problem(Kind.MISSPELLED, (pairs,), f"The inventory has a group {name}. Did you mean {pairs}?")


def misspelled(name: str, known: Iterable[str]) -> str:
    """Return the known name that `name` is a misspelling of, or an empty string."""
    prefix, _unused, end = _normalize(name).partition("_")  # the prefixes are equal, so compare only the rest
    ends = [other.partition("_")[2] for other in known if other.startswith(f"{prefix}_")]
    near = difflib.get_close_matches(
        end, ends, n=1, cutoff=TYPO_SIMILARITY if prefix in EXCLUSIVE_PREFIXES else STRICT_TYPO_SIMILARITY
    )
    return f"{prefix}_{near[0]}" if near else ""


def _misspelled_prefix(name: str, known: Iterable[str]) -> str:
    """Return the known name that differs from `name` only by a typo in the prefix, as in provison_region."""
    first, _unused, end = _normalize(name).partition("_")
    words = [other.partition("_")[0] for other in known if end and other.partition("_")[2] == end]
    near = [word for word in words if abs(len(word) - len(first)) <= 1]
    return "".join(
        f"{word}_{end}" for word in difflib.get_close_matches(first, near, n=1, cutoff=STRICT_TYPO_SIMILARITY)
    )


def _with_other_prefix(name: str, known: Iterable[str]) -> str:
    """Return the variables of other roles that have this name after their prefix, joined by "or"."""
    prefix, _unused, end = _normalize(name).partition("_")
    others = [each for each in known if each.startswith(ROLE_PREFIXES) and not each.startswith(prefix)]
    return " or ".join(each for each in others if each.partition("_")[2] == end)


def _normalize(name: str) -> str:
    """Normalize a variable name, for example Provision-Region to provision_region."""
    return str(name).lower().replace("-", "_")


def _is_typo(name: str, value: Any, option: OptionSpec, intended: str) -> bool:
    """Return whether the name is certainly a typo. With another type or prefix, it may be the user's own variable."""
    if intended.startswith(EXCLUSIVE_PREFIXES):
        return True
    kind, has_parts = option.get("type", "str"), "dict" in (option.get("type"), option.get("elements"))
    if not _normalize(name).startswith(intended.partition("_")[0]):
        return False
    if isinstance(value, Mapping):
        return has_parts
    if isinstance(value, (list, tuple)):
        return kind == "list" or len(value) == 1
    return not has_parts or (isinstance(value, str) and any(sign in value for sign in "{="))
