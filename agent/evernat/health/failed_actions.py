# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Describe a node's failed actions, and the recovery from them (lifecycle/recovery.py). No I/O."""

from __future__ import annotations

from evernat.health.catalog import Trouble

TYPE_CHECKING = False
if TYPE_CHECKING:
    from evernat.pacemaker.cluster import Cluster, Host


def worst(host: Host, pair: Cluster, now: float) -> Trouble | None:
    """Return the most important failure on a node, or None."""
    service = pair.service
    if host.failed_stop:
        message = f"Pacemaker could not stop {service.what} on {host.name}: {host.failed_stop}"
        fix = _fix_for_stop(host, pair, service.resource)
        return Trouble("failed", host.name, message, fix, "there is no failover until its state is known")
    if host.failed_watcher_stop:
        message = f"Pacemaker could not stop the watcher on {host.name}: {host.failed_watcher_stop}"
        return Trouble("failed", host.name, message, _fix_for_stop(host, pair, service.watcher))
    message = _listed_failure(host, pair) or _retried_failure(host, now)
    return Trouble("failed", host.name, message) if message else None


def _fix_for_stop(host: Host, pair: Cluster, resource: str) -> str:
    has_standby = any(each.online and not each.failed_stop for each in pair.hosts.values() if each is not host)
    last_resort = f"{'stop' if has_standby else 'reboot'} {host.name} in EC2"
    if resource in host.retries:
        return f"{last_resort}, because the stop has failed again after a new probe"
    return f"wait for a new probe; if the problem remains for two minutes, {last_resort}"


def _listed_failure(host: Host, pair: Cluster) -> str:
    """Describe a failure that Pacemaker still lists. An idle fence device has its own problem."""
    is_of_fence = host.failed.startswith(tuple(f"{name} " for name in pair.idle_fences))
    failure = f"an operation failed on {host.name}: {host.failed}" if host.failed else ""
    if host.is_given_up:
        failure = failure or f"{host.name} failed too often"
        return f"{failure}; for now, Pacemaker does not start {pair.service.what} there"
    return "" if is_of_fence else failure


def _retried_failure(host: Host, now: float) -> str:
    """Describe a recent failure that a new probe has erased from Pacemaker's list."""
    for resource, retry in host.retries.items():
        if retry.is_recent(now):
            return f"an operation failed on {host.name}: {resource} {retry.failure}; Pacemaker has probed it again"
    return ""
