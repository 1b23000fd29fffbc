# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Slips in the names of variables and groups, told from the user's own names. No I/O. PRIVATE to the collection."""

from __future__ import annotations

import difflib
import re
from collections.abc import Iterable, Mapping
from typing import Any

from ansible_collections.evernat.aws.plugins.plugin_utils._pair.model import host_vars

Option = Mapping[str, Any]

# What the playbooks take, hand over to the hosts and look for in an inventory, beside the variables of the roles.
PLAYBOOKS = (
    "verify_egress_url", "teardown_wait", "switchover_from", "switchover_service", "evernat_instance_id",
    "evernat_public_ip", "evernat_owner",
)  # fmt: skip
GROUPS = (
    "evernat_pairs",
    "evernat_hosts",
    "evernat_standbys",
    "evernat_holders",
    "evernat_remaining",
    "evernat_upgrades",
    "evernat_preexisting",
)
# The hosts are told these (roles/provision/tasks/inventory.yml, playbooks/configure.yml). So nobody misspells them.
DERIVED_VARIABLES = frozenset(host_vars.variables({"nodes": [{"name": "a"}, {"name": "b"}]}, "a"))
# Of two names that are this much alike, one is the other one misspelled: cluster_fencng, provision_instance_typ.
# Other people's variables begin with `cluster_` or `router_`, too. So these must be nearer.
ALIKE, NEARER = 0.75, 0.85
OWN_BEGINNINGS = ("provision", "evernat")
VARIABLE = re.compile(r"\b(?:provision|router|cluster|monitoring|trial)_\w+(?:\.\w+)?")


def check_names(
    given: Mapping[str, Any], options: Mapping[str, Option], settled: Iterable[str] = ()
) -> tuple[dict[str, str], list[str]]:
    """Of the `given` variables, the slips with what is meant; and a sentence for each that only begins like ours.

    options: all that are known. settled: those that have their value, so that no slip of theirs can be missed.
    """
    settled = {*settled}
    beginnings = tuple({name.partition("_")[0] + "_" for name in options})
    slips: dict[str, str] = {}
    strangers = []
    for name in sorted(name for name in given if name not in options):
        is_like_ours = _usual(name).startswith(beginnings)
        meant = misspelled(name, options) if is_like_ours else _misbegun(name, options)
        meant = "" if meant in settled else meant
        if meant and _is_meant(name, given[name], options[meant], meant):
            slips[name] = meant
        elif meant or is_like_ours:
            asked = f" Did you mean {meant}?" if meant else ""
            strangers.append(f"{name} is no variable of evernat.aws, and has no effect on the pair.{asked}")
    return slips, strangers


def typo_message(slip: str, meant: str) -> str:
    """The sentence. It doesn't show the value, which may be a secret."""
    return f"There is no variable {slip}. Did you mean {meant}? If it is your own, give it another name."


def check_groups(variables: Iterable[str], groups: Mapping[str, Any], pair: str) -> list[str]:
    """A sentence for each group that came as a variable, and for each that is a slip of the pairs' own."""
    pairs = GROUPS[0]
    given = [name for name in GROUPS if name in variables]
    slips = [name for name in groups if name not in (pairs, f"evernat_{pair}") and misspelled(name, [pairs])]
    return [
        *(f"{name} is a group, not a variable. Describe it in an inventory, and give that with -i." for name in given),
        *(f"The inventory has a group {name}. Did you mean {pairs}?" for name in slips if not groups.get(pairs)),
    ]


def invalid_variables(problems: Iterable[str]) -> set[str]:
    """The variables, or parts of them, that these sentences are about: each begins with its own."""
    return {found[0] for each in problems if (found := VARIABLE.match(each))}


def additional_problems(problems: Iterable[str], more: Iterable[str]) -> list[str]:
    """Of `more` sentences, those that name no variable which has a problem already: their judge saw another value.

    What AWS hasn't is told all the same.
    """
    known = invalid_variables(problems)
    return [
        each
        for each in dict.fromkeys(more)
        if each and (each.startswith("There is no ") or not known & {*VARIABLE.findall(each)})
    ]


def misspelled(name: str, known: Iterable[str]) -> str:
    """The one of the `known` names that `name` is a slip of, or an empty text."""
    prefix, _unused, end = _usual(name).partition("_")  # they begin alike, so their ends are compared
    ends = [other.partition("_")[2] for other in known if other.startswith(f"{prefix}_")]
    near = difflib.get_close_matches(end, ends, n=1, cutoff=ALIKE if prefix in OWN_BEGINNINGS else NEARER)
    return f"{prefix}_{near[0]}" if near else ""


def _misbegun(name: str, known: Iterable[str]) -> str:
    """The one of the `known` names that is like `name` but for a slip in its first word: provison_region."""
    first, _unused, end = _usual(name).partition("_")
    words = [other.partition("_")[0] for other in known if end and other.partition("_")[2] == end]
    near = [word for word in words if abs(len(word) - len(first)) <= 1]
    return "".join(f"{word}_{end}" for word in difflib.get_close_matches(first, near, n=1, cutoff=NEARER))


def _usual(name: str) -> str:
    """As variables are written: provision_region for Provision-Region."""
    return str(name).lower().replace("-", "_")


def _is_meant(name: str, value: Any, option: Option, meant: str) -> bool:
    """Whether this is a slip for sure. Of another shape than the option, or without our beginning, it may not be."""
    if meant.startswith(OWN_BEGINNINGS):
        return True
    kind, has_parts = option.get("type", "str"), "dict" in (option.get("type"), option.get("elements"))
    if not _usual(name).startswith(meant.partition("_")[0]):
        return False
    if isinstance(value, Mapping):
        return has_parts
    if isinstance(value, (list, tuple)):
        return kind == "list" or len(value) == 1
    return not has_parts or (isinstance(value, str) and any(sign in value for sign in "{="))
