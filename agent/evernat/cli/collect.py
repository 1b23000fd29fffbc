# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""`evernat look [FILE]`: check the cluster once, write Prometheus metrics to FILE, and queue an event per new problem.

evernat-metrics.service runs this command periodically. It also publishes the metrics for the CloudWatch alarms.
"""

from __future__ import annotations

import sys

from evernat.events import spool
from evernat.health import alarms, collector, metrics, notify, troubles
from evernat.state import alarms as alarm_files

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Mapping, Sequence

    from evernat.health.snapshot import Snapshot

SEND_SECONDS = 10.0


def main(arguments: Sequence[str]) -> int:
    snapshots = collector.take(is_root=True)
    exit_code = metrics.write(snapshots, arguments[0]) if arguments else 0
    try:
        if spool.read_settings():  # event delivery is configured
            notify.queue_events(snapshots)
    except OSError as error:
        sys.stderr.write(f"evernat look: could not queue events for new problems: {error}\n")
        exit_code = 1
    if settings := alarm_files.read_settings():
        _publish_health(snapshots, settings)
    return exit_code


def _publish_health(snapshots: Sequence[Snapshot], settings: Mapping[str, str]) -> None:
    """Publish once a minute, and after each change. A failed call is not repeated: the next check has newer values."""
    values: dict[str, int] = {}
    for seen in snapshots:
        if seen.cluster is None or seen.name in seen.cluster.hosts:
            values |= alarms.values_of(seen, troubles.find(seen), troubles.is_ready(seen, seen.name))
    published, now = alarm_files.read() or alarm_files.Published(), snapshots[0].at
    if not values or not alarms.is_due(published, values, now):
        return
    published.error = _send(values, settings, now)
    if published.error:
        published.failing_since = published.failing_since or now
    else:
        published.since = published.since if values.keys() == published.values.keys() else now
        published.at, published.values, published.failing_since = now, values, 0.0
    alarm_files.write(published)


def _send(values: Mapping[str, int], settings: Mapping[str, str], now: float) -> str:
    """Return the error, or an empty string."""
    from _evernat_core.api import ApiError
    from evernat.aws import cloudwatch  # imported here, because most runs send nothing

    data = []
    for key, value in values.items():
        metric, _space, egress_ip = key.partition(" ")
        data.append(
            cloudwatch.Datum(metric, {"Cluster": settings["cluster"], "EgressIp": egress_ip}, value, "None", now)
        )
    try:
        cloudwatch.put(cloudwatch.parameters_of(alarms.NAMESPACE, data), settings["region"], SEND_SECONDS)
    except ApiError as error:
        return str(error)
    return ""
