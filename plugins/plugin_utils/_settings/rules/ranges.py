# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The range of each duration and count in the roles' settings. No I/O. PRIVATE to the collection.

A range excludes only values that cannot work. The reference is generated from RANGES. Numbers whose range depends on
the topology or on AWS have their own checks, such as those in routing.py.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import Any, NamedTuple

from ansible_collections.evernat.aws.plugins.module_utils._evernat_core.agent_parameters import LIMITS
from ansible_collections.evernat.aws.plugins.plugin_utils._settings.problem import Problem, unusable

MAX_INT = 2**31 - 1
MAX_PORT = 65535
MAX_PACEMAKER_SECONDS = MAX_INT // 1000  # Pacemaker stores milliseconds in an int
# Corosync's token timeout must allow for four retransmits, and its consensus timeout for several replies to a join (50
# ms each).
MIN_TOKEN_MS = MIN_CONSENSUS_MS = 200
MAX_TIMEOUT_MS = LIMITS["patience_ms"][1]  # the watcher waits about as long as Corosync
LINK_CHECK_MS = 200  # the interval at which Corosync checks a link
# In constraints.xml.j2, the active node scores up to four times the stickiness plus 6. A switchover's target must
# exceed that, and Pacemaker caps scores at 1,000,000.
MAX_STICKINESS = (1_000_000 - 7) // 4
SECONDS, MILLISECONDS = "seconds", "ms"


class Range(NamedTuple):
    """The inclusive limits of a number."""

    minimum: int
    maximum: int
    unit: str = ""
    zero: str = ""  # the meaning of 0, if it is valid although it is below the minimum
    if_lower: str = ""  # what a value below the minimum would cause

    def __str__(self) -> str:
        limits = f"from {self.minimum} to {self.maximum} {self.unit}".strip()
        return f"0 ({self.zero}), or {limits}" if self.zero else limits

    def problem(self, name: str, value: int) -> str:
        """Return the message for a value outside the range, or an empty string."""
        if self.minimum <= value <= self.maximum or (value == 0 and self.zero):
            return ""
        reason = f", or {self.if_lower}" if self.if_lower and value < self.minimum else ""
        return f"{name} is {value}: it must be {self}{reason}."


# By variable. A dot selects a key of a dictionary, or of each dictionary in a list.
RANGES = {
    "provision_rules_per_group": Range(1, MAX_INT),
    "provision_timeout": Range(1, MAX_INT, SECONDS),
    "router_mark": Range(*LIMITS["mark"]),
    "router_services.link": Range(*LIMITS["link"]),
    "router_services.mark": Range(*LIMITS["mark"]),
    "router_services.port_offset": Range(0, MAX_PORT - 1),
    "router_sync_port": Range(1, MAX_PORT),
    "cluster_boot_timeout": Range(1, MAX_INT, SECONDS),
    "cluster_check_interval": Range(10, LIMITS["check_interval"][1], SECONDS, zero="never"),
    "cluster_consensus": Range(MIN_CONSENSUS_MS, MAX_TIMEOUT_MS, MILLISECONDS, zero="1.2 times the token"),
    "cluster_detach_grace": Range(*LIMITS["detach_grace"], SECONDS),
    "cluster_device_index": Range(*LIMITS["device_index"]),
    "cluster_failure_timeout": Range(1, MAX_PACEMAKER_SECONDS, SECONDS, zero="never"),
    "cluster_fencing_delay": Range(3, 60, SECONDS, if_lower="both nodes may fence each other"),
    "cluster_fencing_timeout": Range(60, LIMITS["power_timeout"][1], SECONDS),
    "cluster_holddown": Range(*LIMITS["holddown"], SECONDS),
    "cluster_home_after": Range(*LIMITS["home_after"], SECONDS),
    "cluster_knet_ping.interval": Range(
        LINK_CHECK_MS,
        MAX_INT,
        MILLISECONDS,
        zero="derived from the token",
        if_lower=f"it has no effect, because Corosync checks links every {LINK_CHECK_MS} ms",
    ),
    "cluster_knet_ping.pong_count": Range(1, 255, zero="Corosync's default"),
    "cluster_knet_ping.timeout": Range(1, MAX_INT, MILLISECONDS, zero="derived from the token"),
    "cluster_migration_threshold": Range(1, MAX_INT, zero="no limit"),
    "cluster_monitor_interval": Range(1, MAX_PACEMAKER_SECONDS, SECONDS, if_lower="Pacemaker never checks the NAT"),
    "cluster_path_holddown": Range(*LIMITS["path_holddown"], SECONDS),
    "cluster_route_table": Range(*LIMITS["route_table"]),
    "cluster_rule_priority": Range(*LIMITS["rule_priority"]),
    "cluster_services.mark": Range(*LIMITS["mark"]),
    "cluster_start_timeout": Range(1, MAX_PACEMAKER_SECONDS, SECONDS),
    "cluster_stickiness": Range(1, MAX_STICKINESS, if_lower="the cluster would fail back as soon as a node returns"),
    "cluster_stop_timeout": Range(1, MAX_PACEMAKER_SECONDS, SECONDS),
    "cluster_timeout": Range(1, MAX_PACEMAKER_SECONDS, SECONDS),
    "cluster_token": Range(MIN_TOKEN_MS, MAX_TIMEOUT_MS, MILLISECONDS),
    "monitoring_interval": Range(5, MAX_INT, SECONDS),
}
FENCING_VARIABLES = ("cluster_fencing_delay", "cluster_fencing_timeout")


def problems(variables: Mapping[str, Any]) -> Iterator[Problem]:
    """Yield a problem for each number that is out of range. `variables` are converted, and have their role prefix."""
    unused = FENCING_VARIABLES if variables.get("cluster_fencing", "none") == "none" else ()
    for name, limits in RANGES.items():
        if name not in unused:
            messages = (limits.problem(name, value) for value in _values(variables, name))
            yield from (unusable(name.partition(".")[0], text) for text in messages if text)


def _values(variables: Mapping[str, Any], name: str) -> list[int]:
    variable, _dot, key = name.partition(".")
    if variable not in variables:
        return []
    given = variables[variable]
    if not key:
        return [given]
    return [entry[key] for entry in (given if isinstance(given, list) else [given]) if key in entry]
