# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Collect snapshots of the cluster's state, from Pacemaker, the kernel and local state files.

The `evernat` subcommands call `take()`, which changes nothing. It calls AWS only about a node that awaits
replacement.
"""

from __future__ import annotations

import contextlib
import json
import time

from _evernat_core.api import ApiError
from evernat.egress import condition
from evernat.events import diagnosis
from evernat.health import needs_restart, peers, replacements, saved_config, translator_state
from evernat.health.snapshot import Snapshot, hosts_of
from evernat.kernel import conntrack_stats, data_path, foreign_rules, netconfig, translator, uptime
from evernat.pacemaker import cluster, commands, daemons
from evernat.pacemaker.names import BARRED, FLOATING_ENI, Service
from evernat.pacemaker.saved_cib import HOSTS_FILE
from evernat.replication import conntrackd, overruns
from evernat.state import (
    alarms,
    api_errors,
    cloud_init,
    cutover,
    findings,
    managed,
    moves,
    patching,
    peer_errors,
    port_failures,
    restarts,
    session_manager,
    subnets,
    support,
    terraform,
    throttling,
)
from evernat.util.deadline import Deadline
from evernat.util.log import one_line
from evernat.watcher.checks import fast_path
from evernat.watcher.heartbeat import HEARTBEAT_FILE, MAX_AGE_SECONDS, is_outdated, lock_holder, read_beat

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Mapping, Sequence

    from evernat.resources.settings import Settings


TIMEOUT_SECONDS = 10.0  # time limit for the whole snapshot
CHECK_SECONDS = 5.0  # time limit for checking firewall rules and sysctl settings
PENDING_UPGRADES_FILE = "/run/evernat-updates"  # packages to upgrade after a switchover, one per line (cli/updates.py)
ELASTIC_IP_FILE = "/etc/evernat/elastic_ip"  # written by Ansible
SYNC_PORTS_FILE = "/etc/evernat/sync_ports"  # conntrackd's ports, written by the router role: "3780" or "3780-3782"
INSTANCE_TYPE_FILE = "/sys/devices/virtual/dmi/id/product_name"  # Nitro exposes the instance type here
CONNTRACKD_QUERIES = {"replication": ["-s"], "queues": ["-s", "queue"], "runtime": ["-s", "runtime"]}
# The commands whose output a snapshot is built from.
COMMANDS = {
    "monitor": commands.CRM_MON_COMMAND,
    "cib": commands.CIB,
    "name": commands.NODE_NAME_COMMAND,
    "links": ["corosync-cfgtool", "-n"],
    **{name: [conntrackd.COMMAND, *options] for name, options in CONNTRACKD_QUERIES.items()},
}


def take(is_root: bool, pings_members: bool = False) -> list[Snapshot]:
    """Return one snapshot per service, within about TIMEOUT_SECONDS. A single-AZ cluster has one service.

    pings_members: also fill in `unresponsive`. Periodic callers omit that, because the peers log each ping.
    If a member fails meanwhile, the result is a new snapshot, which shows the failover.
    """
    deadline = Deadline(TIMEOUT_SECONDS)
    results = _ask_all(deadline)
    try:
        services = cluster.services(results["cib"][1] if results["cib"][0] == 0 else saved_config.read_cib())
    except ValueError:
        services = [FLOATING_ENI]
    tool, ports = managed.read_tool(), _read(SYNC_PORTS_FILE)
    state = terraform.read() if tool == managed.TERRAFORM else terraform.State()
    services = [service for service in services if not state.is_removing(service.name)] or services
    snapshots = [_take(service, results, is_root, deadline) for service in services]
    missing, machines = daemons.missing(), _read_machines()  # the same for all services
    if is_root:
        try:
            _read_peers(snapshots, machines, deadline if pings_members else None)
        except peers.MemberLeft as left:
            snapshots = take(is_root)
            for snapshot in snapshots:
                snapshot.unresponsive = list(left.args)  # reported only if the CIB still lists it as a member
            return snapshots
    if replacements.uses_autoscaling():
        _read_replacements(snapshots, machines, results["cib"][1])
    old, waiting = (needs_restart.reasons() if is_root else []), restarts.waiting()
    has_alert_agent = all(seen.cluster.has_alert_agent for seen in snapshots if seen.cluster)
    undelivered = diagnosis.find(has_alert_agent) if is_root else []
    egress = condition.read() if is_root else None
    nat64 = translator_state.read(next((seen.nat64_faults for seen in snapshots if seen.nat64_faults), []))
    end_of_support = support.read()
    cloud_init_failures = cloud_init.read()
    for snapshot in snapshots:
        snapshot.end_of_support = end_of_support
        snapshot.cloud_init_failures = cloud_init_failures
        snapshot.undelivered, snapshot.egress, snapshot.nat64 = undelivered, egress, nat64
        snapshot.tool, snapshot.terraform, snapshot.sync_ports = tool, state, ports or snapshot.sync_ports
        snapshot.missing_daemons, snapshot.machines, snapshot.outdated, snapshot.restarts = (
            missing,
            machines,
            old,
            waiting,
        )
    return snapshots


def _read_peers(
    snapshots: Sequence[Snapshot], machines: Mapping[str, Mapping[str, str]], deadline: Deadline | None
) -> None:
    """Record the lost nodes that are running and, given a deadline, the members that do not respond."""
    others = [host for host in hosts_of(snapshots).values() if host.name != snapshots[0].name and not host.leaves]
    active = hosts_of([seen for seen in snapshots if seen.is_served_elsewhere])
    mac = next((seen.settings.mac_address for seen in snapshots if seen.settings), "")

    def is_running(name: str) -> bool:
        address = machines.get(name, {}).get("address")
        return name in active or bool(address and peers.answers_ping(address, mac))

    partitioned = [host.name for host in others if not (host.online or host.in_corosync) and is_running(host.name)]
    unresponsive = peers.unresponsive([host.name for host in others if host.online], deadline) if deadline else []
    for snapshot in snapshots:
        snapshot.partitioned, snapshot.unresponsive = partitioned, unresponsive


def _read_replacements(snapshots: Sequence[Snapshot], machines: dict[str, dict[str, str]], cib: str) -> None:
    """Record when lost nodes left, and update the instance IDs that replacements have changed since Ansible ran."""
    for name, instance_id in replacements.instances(cib).items():
        machines.get(name, {})["instance_id"] = instance_id
    first = snapshots[0]
    away = [name for name, host in hosts_of(snapshots).items() if not host.online and not host.in_corosync]
    losses = {name: replacements.losses(replacements.membership_events(name), first.at - first.uptime) for name in away}
    ids = {name: machines[name]["instance_id"] for name in away if machines.get(name, {}).get("instance_id")}
    region = first.cluster.parameters.get("region") if first.cluster else None
    states = None
    scaling_error = ""
    if ids and region:
        try:
            states = replacements.lifecycle(ids, region)
        except ApiError as error:
            scaling_error = one_line(f"autoscaling:DescribeAutoScalingInstances failed: {error}")
    in_standby = {
        name: group for name, (state, group) in (states or {}).items() if state in replacements.STANDBY_STATES
    }
    replaced = [name for name in ids if states is not None and replacements.is_replaced(name, states)]
    for snapshot in snapshots:
        snapshot.gone = {name: times[-1] for name, times in losses.items() if times}
        snapshot.flapping = {name: times[0] for name, times in losses.items() if len(times) > 1}
        snapshot.in_standby = in_standby
        snapshot.scaling_error = scaling_error
        snapshot.partitioned = [name for name in snapshot.partitioned if name not in replaced]


def _take(service: Service, results: Mapping[str, tuple[int, str]], is_root: bool, deadline: Deadline) -> Snapshot:
    snapshot = Snapshot(service, is_root)
    snapshot.uptime = uptime.seconds()
    snapshot.patch_settings, snapshot.patch_progress = patching.read_settings(), patching.read()
    snapshot.alarm_metrics, snapshot.lacks_ssm_agent = alarms.read(), session_manager.is_overdue(snapshot.uptime)
    parameters = _read_cluster(snapshot, results)
    if snapshot.cluster:
        _simulate_failovers(snapshot.cluster, results["cib"][1], deadline)
        snapshot.is_run_full = commands.is_shadow_dir_full()
        snapshot.without_pacemaker = [
            each.name for each in snapshot.cluster.hosts.values() if each.in_corosync and not each.online
        ]
        lost = cluster.lost_links(results["links"][1])
        snapshot.cut_from = [
            each.name for each in snapshot.cluster.hosts.values() if each.online and each.number in lost
        ]
    snapshot.elastic_ip = parameters.get("public_ip", "") or _read(ELASTIC_IP_FILE)
    snapshot.moves = [move for move in moves.read() if move.get("eip") == parameters.get("allocation_id")]
    snapshot.errors = api_errors.read()
    snapshot.cutover, snapshot.cutover_seconds = cutover.pending(), cutover.seconds_pending()
    _read_connections(snapshot)
    if snapshot.settings:
        service_id = snapshot.settings.service_id
        _read_interface(snapshot, snapshot.settings, deadline)
        if is_root:
            snapshot.drift = findings.read(service_id)
            snapshot.unfit = findings.read(service_id, findings.UNREADY)
            snapshot.not_forwarding = findings.read(service_id, findings.NOT_FORWARDING)
            snapshot.ec2 = findings.read(service_id, findings.EC2_ERROR)
            snapshot.peer_error = peer_errors.read(service_id)
            snapshot.fencing_error = peer_errors.read(peer_errors.FENCING)
            snapshot.metadata = findings.read(service_id, findings.METADATA)
            snapshot.clock = findings.read(service_id, findings.CLOCK_SKEW)
            snapshot.rights = findings.read(service_id, findings.PERMISSIONS)
            snapshot.outdated_nodes = findings.read(service_id, findings.OUTDATED)
            snapshot.unserved_subnets = subnets.read_unserved(service_id)
            snapshot.fast_path = fast_path.why_off()
            snapshot.fast_path_yields_to = fast_path.yields_to()
            _read_watcher(snapshot)
            if snapshot.settings.replication:
                if snapshot.settings.link != conntrackd.DEFAULT_DAEMON:
                    command = conntrackd.command(snapshot.settings.link)
                    asked = {name: commands.begin([*command, *options]) for name, options in CONNTRACKD_QUERIES.items()}
                    results = {**results, **{name: commands.end(child, deadline) for name, child in asked.items()}}
                _read_replication(snapshot, results)
    if not is_root:
        snapshot.unseen.append(
            "this node's firewall rules, watcher, replication and EC2 access, because that needs root"
        )
    return snapshot


def _ask_all(deadline: Deadline) -> dict[str, tuple[int, str]]:
    """Run COMMANDS concurrently, and return the exit code and output of each."""
    children = {name: commands.begin(argv) for name, argv in COMMANDS.items()}
    return {name: commands.end(child, deadline) for name, child in children.items()}


def _read_cluster(snapshot: Snapshot, results: Mapping[str, tuple[int, str]]) -> Mapping[str, str]:
    """Fill in Pacemaker's state. Return the resource's parameters, from the CIB on disk if Pacemaker is down."""
    code, monitor = results["monitor"]
    cib = results["cib"][1] if results["cib"][0] == 0 else ""
    snapshot.name = results["name"][1].strip() if results["name"][0] == 0 else ""
    if code == 0 and cib:
        try:
            snapshot.cluster = cluster.parse(monitor, cib, snapshot.service, snapshot.name)
        except ValueError as error:
            snapshot.no_cluster = str(error)
    else:
        failed = "monitor" if code else "cib"
        code, output = results[failed]
        snapshot.no_cluster = one_line(_error_text(output)) or f"{COMMANDS[failed][0]} ended with {code}"
    if snapshot.cluster:
        snapshot.cluster_name, parameters = snapshot.cluster.name, snapshot.cluster.parameters
    else:
        snapshot.cluster_name, name, parameters = saved_config.parse_saved_cib(
            saved_config.read_cib(), snapshot.service, saved_config.own_macs()
        )
        snapshot.name = snapshot.name or name
    snapshot.settings = saved_config.parse_settings(parameters, snapshot.service)
    return parameters


def _simulate_failovers(pair: cluster.Cluster, cib: str, deadline: Deadline) -> None:
    """Ask Pacemaker's scheduler whether each standby would take over. Without a response, that stays unknown."""
    for name in pair.hosts:
        if name != pair.holder:
            child = commands.begin(commands.SIMULATE_COMMAND, takes_input=True)
            code, answer = commands.end(child, deadline, cluster.failover_cib(cib, name, pair.service))
            with contextlib.suppress(ValueError):
                if code == 0:
                    pair.takers[name] = cluster.would_start_on(answer, name, pair.service)


def _read(path: str) -> str:
    try:
        with open(path) as file:
            return file.read(1000).strip()
    except (OSError, ValueError):
        return ""


def _read_machines() -> dict[str, dict[str, str]]:
    """Return each node's address, zone and instance ID, by node name."""
    try:
        with open(HOSTS_FILE, encoding="utf-8") as file:
            return {host["name"]: {key: str(value) for key, value in host.items()} for host in json.load(file)}
    except (OSError, ValueError, TypeError, KeyError, AttributeError):
        return {}


def _error_text(answer: str) -> str:
    """Extract the error text from crm_mon's XML, or return the start of the output."""
    for begin, end in (("<error>", "</error>"), ('message="', '"')):
        text = answer.partition(begin)[2].partition(end)[0]
        if text:
            return text
    return answer[:200]


def _read_interface(snapshot: Snapshot, settings: Settings, deadline: Deadline) -> None:
    config = settings.link_config()
    try:
        view = netconfig.read_view(config)
    except netconfig.HostError as error:
        if snapshot.is_root:
            snapshot.faults.append(str(error))
        return
    snapshot.here = not netconfig.is_stopped(view, config)
    snapshot.updates = _read(PENDING_UPGRADES_FILE).split() if snapshot.here else []
    if not snapshot.is_root:
        return
    if snapshot.here:
        snapshot.faults += netconfig.faults(view, config)
    path = data_path.DataPath(settings.data_path, settings.service_id)
    snapshot.repeated = path.repair_warnings()
    try:
        if not path.is_unchanged():
            for line in path.missing(deadline.part(CHECK_SECONDS)):
                if settings.repair and line.startswith(data_path.MISPLACED):
                    continue  # the next monitor corrects it, or reports why it cannot
                (snapshot.nat64_faults if line.startswith(translator.MISSING) else snapshot.faults).append(line)
    except data_path.PathError as error:
        snapshot.check_error = str(error)


def _read_watcher(snapshot: Snapshot) -> None:
    file = HEARTBEAT_FILE.format(BARRED + snapshot.service.suffix)
    beat = read_beat(file)
    if lock_holder(file) is None:
        snapshot.watcher = "the watcher does not work: its daemon is not running"
    elif beat is None or abs(beat.age()) > MAX_AGE_SECONDS:
        snapshot.watcher = "the watcher does not work: its daemon hangs"
    else:
        snapshot.barred, snapshot.barred_code, snapshot.barred_why = beat.value, beat.code, beat.why
        if is_outdated(file):
            snapshot.watcher = (
                "the watcher still runs the code of another release: Pacemaker's next monitor replaces it"
            )


def _read_connections(snapshot: Snapshot) -> None:
    snapshot.connections, snapshot.connections_max = conntrack_stats.connections()
    snapshot.crowding = conntrack_stats.capacity_warnings()
    snapshot.dropped = conntrack_stats.dropped()
    failures = snapshot.dropped.get(port_failures.COUNTER, 0)
    snapshot.lacks_ports = port_failures.is_exhausted(port_failures.load(), failures, time.monotonic())
    throttled_packets = throttling.load()
    if throttled_packets is not None:
        snapshot.throttled_packets, snapshot.limits = (
            dict(throttled_packets.totals),
            throttled_packets.recent_limits(time.monotonic()),
        )
        name = _read(INSTANCE_TYPE_FILE)
        snapshot.instance_type = name if "." in name and " " not in name else ""


def _read_replication(snapshot: Snapshot, results: Mapping[str, tuple[int, str]]) -> None:
    code, output = results["replication"]
    snapshot.backlog = conntrackd.read_backlog(results["queues"][1])
    snapshot.overruns = conntrackd.read_overruns(results["runtime"][1])
    snapshot.loses_events = snapshot.here and overruns.is_recent(time.monotonic())
    if code != 0:
        snapshot.no_replication = one_line(output) or f"conntrackd ended with {code}"
        return
    try:
        snapshot.replication = conntrackd.read_statistics(output)
    except conntrackd.ReplicaError as error:
        snapshot.no_replication = str(error)
    if snapshot.cluster and any(host.lacks_connections for host in snapshot.cluster.hosts.values()):
        with contextlib.suppress(OSError):
            snapshot.blocked_by = foreign_rules.blocking_chains((foreign_rules.INPUT, foreign_rules.OUTPUT))
