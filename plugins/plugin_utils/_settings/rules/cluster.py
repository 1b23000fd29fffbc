# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Rules for the role `cluster`. `settings` are converted, and lack the prefix. No I/O. PRIVATE to the collection."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from typing import Any

from ansible_collections.evernat.aws.plugins.module_utils._evernat_core import maintenance_window
from ansible_collections.evernat.aws.plugins.plugin_utils._settings.problem import (
    Problem,
    contradictory,
    malformed,
    missing,
    unusable,
)
from ansible_collections.evernat.aws.plugins.plugin_utils._settings.rules import agents, nodes

Settings = Mapping[str, Any]

AUTHKEY_LENGTH = 256  # characters in Corosync's shared key
SAFE_TOKEN_MS = 1000  # the shortest token timeout from which Corosync derives a stable link heartbeat
# Free text, except for characters that are unsafe in corosync.conf or on a command line.
NAME_PATTERN = re.compile(r"[^\s\x00-\x1f'\"$`{}\\#][^\x00-\x1f'\"$`{}\\]*\Z")


def problems(settings: Settings) -> Iterator[Problem]:
    """Check the variables that do not describe the nodes. This is possible before they exist."""
    yield from _authkey(settings["authkey"])
    yield from _timers(settings)
    if not NAME_PATTERN.match(settings.get("name", "nat")):
        yield malformed(
            "cluster_name",
            f"cluster_name is {settings['name']}: it must be one line, without quotes, braces and"
            " the characters # $ ` \\ in it.",
        )
    window = (settings.get("maintenance_window") or "").strip()
    if window and not maintenance_window.parse(window):
        yield malformed(
            "cluster_maintenance_window", f'cluster_maintenance_window is "{window}". {maintenance_window.EXPECTED}.'
        )
    if settings["fencing"] != "none":
        yield from _fencing(settings)


def node_problems(settings: Settings, host: str, facts: Mapping[str, Any]) -> Iterator[Problem]:
    """Check the complete settings of the node `host`. `facts` are its Ansible facts, if gathered."""
    yield from problems(settings)
    if "nodes" not in settings:
        return
    absent = [missing(f"cluster_{name}") for name in ("name", *agents.REQUIRED_SETTINGS) if name not in settings]
    found = absent or [*nodes.problems(settings, host, facts.get("all_ipv4_addresses") or [])]
    yield from found or agents.resource_problems(settings)


def warnings(settings: Settings) -> list[str]:
    """Warn about a maintenance window that ends before it begins on the same day, and so lasts most of the week."""
    text = (settings.get("maintenance_window") or "").strip()
    window = maintenance_window.parse(text)
    if window is None or not 6 * maintenance_window.DAY < window.seconds < maintenance_window.WEEK:
        return []
    return [
        f'cluster_maintenance_window is "{text}", which lasts {window.seconds // maintenance_window.HOUR} hours.'
        ' If it should end after midnight, leave out the second day, as in "Sun 23:00-01:00".'
    ]


def _authkey(key: str) -> Iterator[Problem]:
    invalid = len(re.sub(r"[!-~]", "", key))
    if key and (len(key) != AUTHKEY_LENGTH or invalid):
        yield malformed(
            "cluster_authkey",
            f"cluster_authkey has {len(key)} characters, {invalid} of them not printable ASCII (a space or the end of"
            f" a line counts); it must have exactly {AUTHKEY_LENGTH}, all of them printable ASCII. Or leave it empty,"
            " and a key is generated.",
        )


def _timers(settings: Settings) -> Iterator[Problem]:
    token = settings["token"]
    interval = settings["knet_ping"].get("interval") or 0
    timeout = settings["knet_ping"].get("timeout") or 0
    if token < SAFE_TOKEN_MS and not (interval and timeout):
        yield contradictory(
            ("cluster_token", "cluster_knet_ping"),
            f"cluster_token is {token} ms: below {SAFE_TOKEN_MS} ms the link flaps unless cluster_knet_ping sets"
            " interval and timeout.",
        )
    if 0 < timeout < 2 * interval:
        yield unusable(
            "cluster_knet_ping",
            f"cluster_knet_ping.timeout is {timeout} ms: it must be at least twice the interval of {interval} ms, or"
            " one late answer takes the link down.",
        )


def _fencing(settings: Settings) -> Iterator[Problem]:
    fencing = settings["fencing"]
    if settings["endpoint"]:
        yield contradictory(
            ("cluster_endpoint", "cluster_fencing"),
            f"cluster_endpoint is {settings['endpoint']}, and cluster_fencing is {fencing}: Debian's fence_aws can use"
            " only the region's own endpoint. Leave cluster_endpoint empty. With private DNS, a VPC endpoint has the"
            " same name.",
        )
    if not settings["wait_for_all"]:
        yield contradictory(
            ("cluster_wait_for_all", "cluster_fencing"),
            f"cluster_wait_for_all is false, and cluster_fencing is {fencing}: a node that boots alone would fence the"
            " other one, which may be active. Set it to true.",
        )
