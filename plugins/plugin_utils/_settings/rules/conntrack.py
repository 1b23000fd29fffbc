# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Validate and normalize router_conntrack, the user's netfilter sysctl settings. No I/O. PRIVATE to the collection."""

from __future__ import annotations

import difflib
import re
from collections.abc import Iterator, Mapping
from typing import Any

from ansible_collections.evernat.aws.plugins.plugin_utils._settings.problem import Problem, malformed

PREFIX_PATTERN = re.compile(r"\A(\.proc\.sys\.)?net\.(netfilter\.)?")  # net.nf_conntrack_max is an alias
NUMBER_PATTERN = re.compile(r"([0-9]+)(\.0*)?|(0x[0-9a-fA-F]+)")
LOGGER_PATTERN = re.compile(r"\w+", re.ASCII)
LOGGERS = [f"nf_log.{family}" for family in range(13)]  # the only settings whose value is a name
FLAG, BYTE, SIZE = (0, 1), (0, 255), (1, 2**31 - 1)
SECONDS = (0, (2**31 - 1) // 250)  # the kernel stores clock ticks, of which Debian has 250 per second
TIMEOUT_STATES = {
    "tcp": "close close_wait established fin_wait last_ack max_retrans syn_recv syn_sent time_wait unacknowledged",
    "sctp": "closed cookie_echoed cookie_wait established heartbeat_acked heartbeat_sent shutdown_ack_sent"
    " shutdown_recd shutdown_sent",
    "dccp": "closereq closing open partopen request respond timewait",
    "udp": "stream",
    "gre": "stream",
}
CONNTRACK_RANGES = {
    **dict.fromkeys(("buckets", "expect_max", "frag6_high_thresh", "frag6_low_thresh", "max"), SIZE),
    **dict.fromkeys(("acct", "checksum", "dccp_loose", "helper", "timestamp"), FLAG),
    **dict.fromkeys(("tcp_be_liberal", "tcp_ignore_invalid_rst", "tcp_loose"), FLAG),
    **dict.fromkeys(("log_invalid", "tcp_max_retrans"), BYTE),
    **{f"{protocol}_timeout": SECONDS for protocol in ("frag6", "generic", "gre", "icmp", "icmpv6", "udp")},
    **{f"{name}_timeout_{state}": SECONDS for name, states in TIMEOUT_STATES.items() for state in states.split()},
    "events": (0, 2),
}
# The inclusive limits of each writable number in /proc/sys/net/netfilter.
RANGES = {
    **{f"nf_conntrack_{name}": limits for name, limits in CONNTRACK_RANGES.items()},
    **dict.fromkeys(("nf_flowtable_tcp_timeout", "nf_flowtable_udp_timeout"), SECONDS),
    **dict.fromkeys(("nf_hooks_lwtunnel", "nf_log_all_netns"), FLAG),
}


def normalize(given: Mapping[Any, Any]) -> dict[str, Any]:
    """Return the settings with short names and, where possible, integer values."""
    return {_name(key): _value(_name(key), value) for key, value in given.items()}


def problems(given: Mapping[Any, Any], replicates: bool) -> Iterator[Problem]:
    """Yield a problem for each invalid entry."""
    settings, events = normalize(given), 1 if replicates else 2  # as in sysctl.conf.j2
    for key, raw in given.items():
        name, value = _name(key), _value(_name(key), raw)
        if name in LOGGERS:
            problem = "" if LOGGER_PATTERN.fullmatch(str(value)) else f"is {raw!r}: it must be the name of a logger."
        elif name not in RANGES:
            problem = f"is not a writable setting of net.netfilter. {_suggestion(name)}"
        elif value != settings[name]:
            problem = f"is set twice, to {value} and {settings[name]}. Remove one entry."
        elif name == "nf_conntrack_events" and value != events:
            problem = f"is {raw!r}, but router_replication sets it to {events}. Remove the entry."
        else:
            problem = _range_problem(value, RANGES[name])
        if problem:
            yield malformed("router_conntrack", f"router_conntrack: {key} {problem}")


def _range_problem(value: object, limits: tuple[int, int]) -> str:
    if isinstance(value, int) and not isinstance(value, bool) and limits[0] <= value <= limits[1]:
        return ""
    unit = " of seconds" if limits == SECONDS else ""
    shown = "empty" if value in (None, "") else repr(value)
    return f"is {shown}: it must be a whole number{unit} from {limits[0]} to {limits[1]}."


def _suggestion(name: str) -> str:
    """Compare without the common prefix, which would make all names similar."""
    names = {each.removeprefix("nf_conntrack_"): each for each in RANGES}
    close = difflib.get_close_matches(name.lower().rpartition("track_")[2], names, 1, 0.75)
    return f"Did you mean {names[close[0]]}?" if close else "`sysctl net.netfilter` lists the names."


def _name(key: object) -> str:
    return PREFIX_PATTERN.sub("", str(key).strip().replace("/", "."))


def _value(name: str, value: object) -> object:
    text = str(value).strip()
    if RANGES.get(name) == FLAG and text.lower() in ("true", "false"):
        return int(text.lower() == "true")
    number = NUMBER_PATTERN.fullmatch(text)
    if not number:
        return value
    return int(number[1]) if number[1] else int(text, 16)
