# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Determine whether an operator has taken a resource out of Pacemaker's control.

Pacemaker then runs no actions, but the daemons on the node keep running. They must change no address or route either.
"""

from __future__ import annotations

from xml.etree.ElementTree import Element, ParseError, fromstring

from evernat.pacemaker import commands
from evernat.pacemaker.saved_cib import CIB_FILE
from evernat.util import process

QUERY_SECONDS = 2.0  # timeout
TRUE_VALUES, FALSE_VALUES = ("true", "on", "yes", "y", "1"), ("false", "off", "no", "n", "0")  # as Pacemaker reads them


def is_on(resource: str = "") -> bool:
    """Return whether the cluster, this node or the resource with this ID is in maintenance mode, or unmanaged."""
    cib = _read_cib()
    if applies_to(cib, resource):
        return True
    nodes = nodes_in_maintenance(cib)
    return bool(nodes) and process.run(commands.NODE_NAME_COMMAND, QUERY_SECONDS).stdout.strip() in ("", *nodes)


def applies_to(cib: Element, resource: str) -> bool:
    """Return whether the configuration suspends the resource on all nodes."""
    own = (each for each in cib.iter("primitive") if each.get("id") == resource)
    sets = (each for one in own for each in one.iterfind("meta_attributes"))
    # A deployment suspends the resource for seconds, with a rule that expires. A killed one leaves that rule behind.
    meta = _values(*cib.iter("rsc_defaults"), *(each for each in sets if each.find("rule/date_expression") is None))
    return (
        _values(*cib.iter("crm_config")).get("maintenance-mode") in TRUE_VALUES
        or meta.get("maintenance") in TRUE_VALUES
        or meta.get("is-managed") in FALSE_VALUES
    )


def nodes_in_maintenance(cib: Element) -> list[str]:
    nodes = (*cib.iter("node"), *cib.iter("node_state"))
    return [node.get("uname", "") for node in nodes if _values(node).get("maintenance") in TRUE_VALUES]


def _values(*parents: Element) -> dict[str, str]:
    return {pair.get("name", ""): pair.get("value", "").lower() for each in parents for pair in each.iter("nvpair")}


def _read_cib() -> Element:
    """Return the live CIB or else the saved one, because Pacemaker is often stopped during maintenance."""
    done = process.run(commands.CIB, QUERY_SECONDS)
    try:
        if done.returncode == 0:
            return fromstring(done.stdout)
        with open(CIB_FILE, encoding="utf-8") as file:
            return fromstring(file.read())
    except (OSError, ValueError, ParseError):
        return Element("cib")
