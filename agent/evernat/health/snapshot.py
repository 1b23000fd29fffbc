# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Looks at the pair from this host: at Pacemaker, at this kernel and at what was written down here. Changes nothing.

No call to AWS. What needs root and is asked without it is `None`, and named in `Snapshot.unseen`.
"""

from __future__ import annotations

import contextlib
import json
import os
import time
from xml.etree import ElementTree

from evernat.health import needs_restart, replacements
from evernat.kernel import conntrack_stats, data_path, foreign_rules, netconfig
from evernat.kernel.netlink import Netlink
from evernat.pacemaker import cluster, commands, daemons
from evernat.pacemaker.names import BARRED, INTERFACE, Service
from evernat.pacemaker.ocf import Failure
from evernat.pacemaker.saved_cib import MACHINES, NOTHING_SEEN, STORED_CIB
from evernat.replication import conntrackd
from evernat.state import api_errors, findings, managed, moves, restarts, terraform, throttling
from evernat.util.deadline import Deadline
from evernat.util.log import one_line
from evernat.util.parsers import number
from evernat.watcher import decision
from evernat.watcher.checks import fast_path
from evernat.watcher.heartbeat import BEAT_MAX_AGE, FILE, is_outdated, lock_holder, read_beat

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Iterator, Mapping, Sequence
    from typing import Any

    from evernat.resources.settings import Settings


SECONDS = 10.0
CHECK_SECONDS = 5.0
UPDATES = "/run/evernat-updates"  # packages that wait for a planned move, one a line (updates.py)
ELASTIC_IP = "/etc/evernat/elastic_ip"  # written by Ansible
SYNC_PORTS = "/etc/evernat/sync_ports"  # written by the role router: "3780", or a range such as "3780-3782"
INSTANCE_TYPE = "/sys/devices/virtual/dmi/id/product_name"  # of an instance, as Nitro says it
# Why the watcher bars this host, if the other one serves for certain.
SERVED_ELSEWHERE = (decision.ELSEWHERE, decision.PARTITIONED, decision.CLAIMED)
REPLICATION = {"replication": ["-s"], "queues": ["-s", "queue"]}
COMMANDS = {
    "monitor": commands.MONITOR,
    "cib": commands.CIB,
    "name": commands.OWN_NAME,
    "links": ["corosync-cfgtool", "-n"],
    **{name: [conntrackd.COMMAND, *options] for name, options in REPLICATION.items()},
}


class Snapshot:
    """What was seen of one service, and of this host.

    cluster: None where Pacemaker does not answer, and `no_cluster` says why. settings: its agent's parameters as
    values; None where they are not known. pair, name: of the pair and of this host. elastic_ip: that the internet
    should see; empty where it is not known. machines: address, zone and instance_id of each host, as far as known.
    uptime: seconds since this host booted. gone: if AWS replaces lost hosts, since when which are not in the cluster
    (seconds of the epoch).
    """

    def __init__(self, service: Service = INTERFACE, is_root: bool = True) -> None:
        self.service = service
        self.at = time.time()
        self.uptime = float("inf")
        self.is_root = is_root
        self.tool = managed.SITE  # that built the cluster
        self.terraform = terraform.State()
        self.sync_ports = "3780"  # UDP, for replication
        self.cluster: cluster.Cluster | None = None
        self.no_cluster = ""
        self.missing_daemons: list[str] = []  # of Pacemaker's
        self.pair = self.name = self.elastic_ip = ""
        self.machines: dict[str, dict[str, str]] = {}
        self.gone: dict[str, float] = {}
        self.settings: Settings | None = None
        self.unseen: list[str] = []
        self.here = False
        self.faults: list[str] = []  # of the interface or the data path
        self.check_error = ""  # why rules and kernel switches could not be compared with what they should be
        self.repeated: list[str] = []  # repairs that do not last
        self.cut_from: list[str] = []  # members of the cluster that one of Corosync's links does not reach
        self.watcher = ""  # what is wrong with it
        self.barred: int | None = None
        self.barred_why = ""
        self.drift: list[str] = []
        self.not_forwarding: list[str] = []  # why, and what to do
        self.ec2: list[str] = []  # why EC2 could not be asked, or would refuse
        self.clock: list[str] = []  # how far it is off EC2's
        self.rights: list[str] = []  # that this host's role lacks to notice all cuts
        self.fast_path = ""  # why this host does without
        self.errors: dict[str, int] = {}
        self.connections: int | None = None
        self.connections_max: int | None = None
        self.crowding: list[str] = []
        self.dropped: dict[str, int] = {}
        self.throttled_packets: dict[
            str, int
        ] = {}  # packets, by AWS, since this host booted; empty where nobody counts them
        self.limits: list[str] = []  # of the instance type, which it reaches lately
        self.instance_type = ""  # empty where that is not known
        self.replication: conntrackd.Statistics | None = None
        self.no_replication = ""
        self.blocked_by: list[str] = []  # chains of others that may drop what the hosts send each other
        self.backlog: int | None = None  # messages that the other host has not confirmed yet
        self.moves: list[dict[str, Any]] = []
        self.outdated: list[str] = []  # why this host should boot
        self.restarts: list[str] = []  # units that still run what was there before an upgrade
        self.fast_path_yields_to: list[str] = []  # for whose firewall rules this host does without the fast path
        self.updates: list[str] = []  # of the cluster's packages, left alone because the interface is here

    @property
    def is_served_elsewhere(self) -> bool:
        """By what the interface's address answers, or EC2, whatever Pacemaker thinks."""
        return any(why in self.barred_why for why in SERVED_ELSEWHERE)

    @property
    def waits_for_ec2(self) -> str:
        """Why the watcher keeps this host from what nobody is known to serve; empty if it does not."""
        return self.barred_why if self.barred and not self.is_served_elsewhere and "EC2" in self.barred_why else ""

    @property
    def is_holding_off(self) -> bool:
        """Whether it leaves the interface to a host that it does not hear."""
        return decision.PARTITIONED in self.barred_why


def take(is_root: bool) -> list[Snapshot]:
    """Look at everything, for some SECONDS at most. Returns a survey for each service; an interface is one."""
    deadline = Deadline(SECONDS)
    answers = _ask_all(deadline)
    try:
        services = cluster.services(answers["cib"][1] if answers["cib"][0] == 0 else _read_stored())
    except ValueError:
        services = [INTERFACE]
    surveys = [_take(service, answers, is_root, deadline) for service in services]
    missing, machines = daemons.missing(), _read_machines()  # whatever this host serves
    if replacements.are_replaced():
        _look_for_replaced(surveys, machines, answers["cib"][1])
    old, waiting = (needs_restart.reasons() if is_root else []), restarts.waiting()
    tool, ports = managed.read_tool(), _read(SYNC_PORTS)
    state = terraform.read() if tool == managed.TERRAFORM else terraform.State()
    for survey in surveys:
        survey.tool, survey.terraform, survey.sync_ports = tool, state, ports or survey.sync_ports
        survey.missing_daemons, survey.machines, survey.outdated, survey.restarts = missing, machines, old, waiting
    return surveys


def _look_for_replaced(surveys: Sequence[Snapshot], machines: dict[str, dict[str, str]], cib: str) -> None:
    """A host that AWS has replaced is another instance than Ansible knew."""
    for name, instance_id in replacements.instances(cib).items():
        machines.get(name, {})["instance_id"] = instance_id
    away = {each.name for seen in surveys if seen.cluster for each in seen.cluster.hosts.values() if not each.online}
    gone = replacements.gone_since(away, surveys[0].at, surveys[0].at - surveys[0].uptime)
    for survey in surveys:
        survey.gone = gone


def hosts_of(surveys: Sequence[Snapshot]) -> dict[str, cluster.Host]:
    """Of all services, in the cluster's order. Of three hosts or more, each service has two."""
    return {name: host for seen in surveys if seen.cluster for name, host in seen.cluster.hosts.items()}


def by_link(surveys: Sequence[Snapshot]) -> list[Snapshot]:
    """One for each conntrackd of this host: of three hosts or more, each replicates with two."""
    found = {seen.settings.link: seen for seen in reversed(surveys) if seen.settings and seen.replication}
    return [found[link] for link in sorted(found)]


def _take(service: Service, answers: Mapping[str, tuple[int, str]], is_root: bool, deadline: Deadline) -> Snapshot:
    survey = Snapshot(service, is_root)
    survey.uptime = _uptime()
    parameters = _look_at_cluster(survey, answers)
    if survey.cluster:
        _ask_who_would_take_it(survey.cluster, answers["cib"][1], deadline)
        lost = cluster.lost_links(answers["links"][1])
        survey.cut_from = [each.name for each in survey.cluster.hosts.values() if each.online and each.number in lost]
    survey.elastic_ip = parameters.get("public_ip", "") or _read(ELASTIC_IP)
    survey.moves = [move for move in moves.read() if move.get("eip") == parameters.get("allocation_id")]
    survey.errors = api_errors.read()
    _look_at_connections(survey)
    if survey.settings:
        service_id = survey.settings.service_id
        _look_at_interface(survey, survey.settings, deadline)
        if is_root:
            survey.drift = findings.read(service_id)
            survey.not_forwarding = findings.read(service_id, findings.NOT_FORWARDING)
            survey.ec2 = findings.read(service_id, findings.TROUBLE)
            survey.clock = findings.read(service_id, findings.CLOCK)
            survey.rights = findings.read(service_id, findings.RIGHTS)
            survey.fast_path = fast_path.why_off()
            survey.fast_path_yields_to = fast_path.yields_to()
            _look_at_watcher(survey)
            if survey.settings.replication:
                if survey.settings.link != conntrackd.FIRST:
                    command = conntrackd.command(survey.settings.link)
                    asked = {name: commands.begin([*command, *options]) for name, options in REPLICATION.items()}
                    answers = {**answers, **{name: commands.end(child, deadline) for name, child in asked.items()}}
                _look_at_replication(survey, answers)
    if not is_root:
        survey.unseen.append("this host's rules, watcher, replication and EC2's answers, because that needs root")
    return survey


def _ask_all(deadline: Deadline) -> dict[str, tuple[int, str]]:
    """Exit code and output of each command; all run at once."""
    children = {name: commands.begin(argv) for name, argv in COMMANDS.items()}
    return {name: commands.end(child, deadline) for name, child in children.items()}


def _look_at_cluster(survey: Snapshot, answers: Mapping[str, tuple[int, str]]) -> Mapping[str, str]:
    """Returns the parameters of what Pacemaker keeps, which it has on the disk too."""
    code, monitor = answers["monitor"]
    cib = answers["cib"][1] if answers["cib"][0] == 0 else ""
    survey.name = answers["name"][1].strip() if answers["name"][0] == 0 else ""
    if code == 0 and cib:
        try:
            survey.cluster = cluster.parse(monitor, cib, survey.service, survey.name)
        except ValueError as error:
            survey.no_cluster = str(error)
    else:
        failed = "monitor" if code else "cib"
        code, said = answers[failed]
        survey.no_cluster = one_line(_essence(said)) or f"{COMMANDS[failed][0]} ended with {code}"
    if survey.cluster:
        survey.pair, parameters = survey.cluster.name, survey.cluster.parameters
    else:
        survey.pair, name, parameters = in_stored(_read_stored(), survey.service, _own_macs())
        survey.name = survey.name or name
    survey.settings = _settings(parameters, survey.service)
    return parameters


def _ask_who_would_take_it(pair: cluster.Cluster, cib: str, deadline: Deadline) -> None:
    """Of each host that does not serve. Where Pacemaker's scheduler does not answer, it is not known."""
    for name in pair.hosts:
        if name != pair.holder:
            child = commands.begin(commands.SIMULATE, takes_input=True)
            code, answer = commands.end(child, deadline, cluster.as_if_lost(cib, name, pair.service))
            with contextlib.suppress(ValueError):
                if code == 0:
                    pair.takers[name] = cluster.takes(answer, name, pair.service)


def _uptime() -> float:
    """Seconds since this host booted, by its first process; infinite where that cannot be told."""
    words = _read("/proc/1/stat").rpartition(")")[2].split()
    began = number(words[19]) if len(words) > 19 else None
    if began is None:
        return float("inf")
    return time.clock_gettime(time.CLOCK_BOOTTIME) - began / os.sysconf("SC_CLK_TCK")


def _read(path: str) -> str:
    try:
        with open(path) as file:
            return file.read(1000).strip()
    except (OSError, ValueError):
        return ""


def _read_machines() -> dict[str, dict[str, str]]:
    """By their names."""
    try:
        with open(MACHINES, encoding="utf-8") as file:
            return {host["name"]: {key: str(value) for key, value in host.items()} for host in json.load(file)}
    except (OSError, ValueError, TypeError, KeyError, AttributeError):
        return {}


def _essence(answer: str) -> str:
    """The error's text in crm_mon's XML, or the answer itself."""
    for begin, end in (("<error>", "</error>"), ('message="', '"')):
        text = answer.partition(begin)[2].partition(end)[0]
        if text:
            return text
    return answer[:200]


def _read_stored() -> str:
    """The CIB that Pacemaker has left on the disk; empty without root, or without one."""
    try:
        with open(STORED_CIB, encoding="utf-8") as file:
            return file.read()
    except (OSError, ValueError):
        return ""


def in_stored(cib: str, service: Service, macs: Sequence[str]) -> tuple[str, str, dict[str, str]]:
    """The pair's name, this host's, and the parameters of what it keeps, where Pacemaker itself does not answer.

    Without Pacemaker a host does not know its name in the cluster, but parameters that differ by host have its MAC. The
    name is empty where they are the same for all hosts.
    """
    try:
        hosts = ElementTree.fromstring(cib).iterfind(f".//instance_attributes/{cluster.BY_HOST}")
        names = dict.fromkeys(each.get("value", "") for each in hosts)
        for name in names:
            stored = cluster.parse(NOTHING_SEEN, cib, service, name)
            if stored.parameters.get("mac_address") in macs:
                return stored.name, name, stored.parameters
        stored = cluster.parse(NOTHING_SEEN, cib, service)
    except (ValueError, ElementTree.ParseError):
        return "", "", {}
    return stored.name, "", stored.parameters


def settings_here() -> Iterator[tuple[Service, Settings]]:
    """The services that this host serves, each with its agent's parameters.

    By the CIB on the disk and by the kernel: Pacemaker may be busy, or away.
    """
    cib, macs = _read_stored(), _own_macs()
    for service in cluster.services(cib):
        settings = _settings(in_stored(cib, service, macs)[2], service)
        if settings is not None:
            config = settings.link_config()
            if not netconfig.is_stopped(netconfig.read_view(config), config):
                yield service, settings


def _own_macs() -> list[str]:
    try:
        with Netlink() as kernel:
            return [link.mac for link in kernel.links()]
    except OSError:
        return []


def _settings(parameters: Mapping[str, str], service: Service = INTERFACE) -> Settings | None:
    """The values of its agent's parameters; None where one is missing or wrong."""
    if service.agent == "eip":
        from evernat.resources.eip.agent import AGENT
    else:
        from evernat.resources.eni.agent import AGENT
    try:
        found: Settings = AGENT.settings_of({f"OCF_RESKEY_{each}": parameters[each] for each in parameters})
    except Failure:
        return None
    return found


def _look_at_interface(survey: Snapshot, settings: Settings, deadline: Deadline) -> None:
    config = settings.link_config()
    try:
        view = netconfig.read_view(config)
    except netconfig.HostError as error:
        if survey.is_root:
            survey.faults.append(str(error))
        return
    survey.here = not netconfig.is_stopped(view, config)
    survey.updates = _read(UPDATES).split() if survey.here else []
    if not survey.is_root:
        return
    if survey.here:
        survey.faults += netconfig.faults(view, config)
    path = data_path.DataPath(settings.data_path, settings.service_id)
    survey.repeated = path.repair_warnings()
    try:
        if not path.is_unchanged():
            survey.faults += path.missing(deadline.part(CHECK_SECONDS))
    except data_path.PathError as error:
        survey.check_error = str(error)


def _look_at_watcher(survey: Snapshot) -> None:
    file = FILE.format(BARRED + survey.service.suffix)
    beat = read_beat(file)
    if lock_holder(file) is None:
        survey.watcher = "the watcher does not work: its daemon does not run"
    elif beat is None or abs(beat.age()) > BEAT_MAX_AGE:
        survey.watcher = "the watcher does not work: its daemon hangs"
    else:
        survey.barred, survey.barred_why = beat.value, beat.why
        if is_outdated(file):
            survey.watcher = "the watcher still runs the code of another release: Pacemaker's next monitor replaces it"


def _look_at_connections(survey: Snapshot) -> None:
    survey.connections, survey.connections_max = conntrack_stats.connections()
    survey.crowding = conntrack_stats.capacity_warnings()
    survey.dropped = conntrack_stats.dropped()
    throttled_packets = throttling.load()
    if throttled_packets is not None:
        survey.throttled_packets, survey.limits = (
            dict(throttled_packets.totals),
            throttled_packets.recent_limits(time.monotonic()),
        )
        name = _read(INSTANCE_TYPE)
        survey.instance_type = name if "." in name and " " not in name else ""


def _look_at_replication(survey: Snapshot, answers: Mapping[str, tuple[int, str]]) -> None:
    code, output = answers["replication"]
    survey.backlog = conntrackd.read_backlog(answers["queues"][1])
    if code != 0:
        survey.no_replication = one_line(output) or f"conntrackd ended with {code}"
        return
    try:
        survey.replication = conntrackd.read_statistics(output)
    except conntrackd.ReplicaError as error:
        survey.no_replication = str(error)
    if survey.cluster and any(host.lacks_connections for host in survey.cluster.hosts.values()):
        with contextlib.suppress(OSError):
            survey.blocked_by = foreign_rules.blocking_chains((foreign_rules.INPUT, foreign_rules.OUTPUT))
