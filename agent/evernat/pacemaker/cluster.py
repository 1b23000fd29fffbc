# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Parse the cluster state from the XML of `crm_mon`, the CIB and `crm_simulate`. This module does no I/O.

`health.snapshot` uses it to build one Cluster per service. A service is what moves between nodes in a failover: the
shared ("floating") ENI, or one Elastic IP with its routes. The node that runs a service is its "holder".
"""

from __future__ import annotations

from datetime import datetime
from xml.etree import ElementTree

from _evernat_core.parsers import number
from evernat.pacemaker.names import BARRED, FLOATING_ENI, REPLICA, RETRIED, TAKEN_BACK, WANTED, Service
from evernat.pacemaker.ocf import OCF_DEGRADED, OCF_NOT_RUNNING
from evernat.pacemaker.stalls import Retry
from evernat.util.log import one_line

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Iterator
    from xml.etree.ElementTree import Element


# In corosync-cfgtool's output, this address prefix identifies a link that the `router` role relays via a third node.
RELAYED_LINK_MARKER = "(169.254.70."
BAN_ID_PREFIX, PREFER_ID_PREFIX = "cli-ban-", "cli-prefer-"  # ID prefixes of the constraints that crm_resource creates
HOME_ID_SUFFIX = "at-home"  # ID suffix of the constraint that names a service's preferred (home) node
# The IDs of evernat's own constraints start with the resource ID, followed by one of these strings.
EVERNAT_CONSTRAINT_NAMES = ("where-", "not-where-", "planned-move")
ACTIVE_ROLES = ("Started", "Migrating")  # resource roles that forward traffic; in a switchover both nodes do
ACTIVATING_OPERATIONS = ("start", "migrate_from")  # operations that make a node active
PENDING_STATUS = "-1"  # `op-status` of an unfinished operation in the CIB
PENDING_CALL = "-1"  # `call` of an unfinished operation in crm_mon's output
NODE_RULE_XPATH = "rule/expression[@attribute='#uname']"  # XPath of the rule that limits a parameter set to one node


class Host:
    """The state of one node in Pacemaker. Times are seconds since the epoch.

    attributes: the node attributes set by the watcher, each node's monitoring daemon. names.py explains them.
    online: whether the node is a cluster member.
    in_corosync: whether the node is a member of Corosync, with or without Pacemaker.
    joins: whether the node is still joining the cluster.
    leaves: whether the node is shutting down.
    joined: when the node became a member, or None if unknown.
    watches: whether the service's watcher runs on the node.
    monitor_message: the warning from the last monitor action on the service or its watcher, or empty.
    failed: a failed operation that has not been cleared, with its reason.
    failed_starts: the reasons of the service's failed starts, keyed by (call ID, time).
    failed_stop: why the service's stop failed, or empty. Until a new probe, Pacemaker leaves the service alone.
    failed_watcher_stop: the same for the watcher.
    retries: by resource, the last new probe after a failure.
    is_given_up: the fail count has reached its limit, so Pacemaker does not start the service on the node.
    taken_back: when AWS will reclaim the Spot Instance, or None without an interruption notice.
    """

    def __init__(self, name: str, number: str = "") -> None:
        """Create an offline node. `number` is its Corosync node ID."""
        self.name = name
        self.number = number
        self.online = self.standby = self.leaves = self.joins = self.in_corosync = False
        self.joined: float | None = None
        self.taken_back: float | None = None
        self.attributes: dict[str, str] = {}
        self.watches = False
        self.is_given_up = False
        self.failed = self.failed_stop = self.failed_watcher_stop = ""
        self.retries: dict[str, Retry] = {}
        self.failed_starts: dict[tuple[str, str], str] = {}
        self.monitor_message = ""

    @property
    def lacks_connections(self) -> bool:
        """True if some of the peer's connections are not replicated to this node."""
        return self.attributes.get(REPLICA) == "0"


class Step:
    """A start or stop of the service that is in progress. `since` is in seconds since the epoch, or None."""

    def __init__(self, task: str, host: str, since: float | None) -> None:
        self.task = task
        self.host = host
        self.since = since


class Cluster:
    """The state of the cluster in Pacemaker, for one service.

    home: the node that is active when both are able to be; empty for a floating ENI.
    home_after: the seconds for which that node must be ready before it requests failback; 0 if it never does.
    holder: the active node, or empty if there is none.
    is_shared: the other node runs the resource too, as it does until a switchover ends.
    since: when the holder's start finished (seconds since the epoch), or None if Pacemaker has no record.
    parameters: the OCF parameters of the service's resource.
    banned: the nodes that a constraint excludes, each with the constraint's ID.
    preferred: the nodes that a user has preferred with crm_resource.
    preferred_until: when that preference expires (seconds since the epoch).
    fencing: the nodes with a pending fencing action.
    step: the start or stop in progress.
    accepts_move_requests: a constraint moves the service to the node that has the attribute `wanted`.
    has_alert_agent: Pacemaker passes its events to `evernat`.
    takers: by node, whether Pacemaker would fail over to it. Nodes that were not simulated are absent.
    """

    def __init__(self, name: str, service: Service = FLOATING_ENI) -> None:
        self.name = name
        self.service = service
        self.hosts: dict[str, Host] = {}
        self.home = service.name
        self.home_after = 0
        self.holder = ""
        self.is_shared = False
        self.since: float | None = None
        self.is_quorate = False
        self.is_maintained = False
        self.is_unmanaged = False  # is_maintained, but only because the resource has is-managed=false
        self.is_disabled = False
        self.fencing: list[str] = []
        self.idle_fences: list[str] = []
        self.banned: dict[str, str] = {}
        self.preferred: list[str] = []
        self.preferred_until = float("inf")
        self.accepts_move_requests = False
        self.has_alert_agent = False
        self.parameters: dict[str, str] = {}
        self.step: Step | None = None
        self.takers: dict[str, bool] = {}


def services(cib: str) -> list[Service]:
    """Return the Elastic IP services in the CIB or, if there are none, the floating ENI. Raises ValueError."""
    try:
        found = ElementTree.fromstring(cib).iterfind(".//primitive[@type='eip']") if cib else iter(())
    except ElementTree.ParseError as error:
        raise ValueError(f"Pacemaker returned invalid XML: {error}") from None
    return [Service(each.get("id", "").partition("-")[2]) for each in found] or [FLOATING_ENI]


def parse(monitor: str, cib: str, service: Service = FLOATING_ENI, own_name: str = "") -> Cluster:
    """Parse the output of `crm_mon --output-as=xml` and `cibadmin --query`. Raises ValueError for invalid XML.

    own_name: this node's name, which selects the node-specific parameters.
    """
    try:
        status, config = ElementTree.fromstring(monitor), ElementTree.fromstring(cib)
    except ElementTree.ParseError as error:
        raise ValueError(f"Pacemaker returned invalid XML: {error}") from None
    cluster = Cluster(_property(config, "cluster-name"), service)
    cluster.parameters = _parameters(config, service, own_name)
    own = _own_hosts(config, service)
    for node in status.iterfind("./nodes/node"):
        if not own or node.get("name") in own:
            cluster.hosts[node.get("name", "")] = _host(node)
    _read_options(cluster, status)
    _read_failures(cluster, status)
    _read_resources(cluster, status)
    for state in config.iterfind("./status/node_state"):
        if state.get("uname") in cluster.hosts:
            host = cluster.hosts[state.get("uname", "")]
            host.joined = _joined(state)
            host.in_corosync = state.get("in_ccm", "0") not in ("0", "false")  # a time, or a boolean before 2.1.7
    cluster.has_alert_agent = config.find("./configuration/alerts/alert[@id='evernat']") is not None
    _read_operations(cluster, config)
    # Read the bans from crm_mon, because the CIB also contains expired ones.
    for ban in status.iterfind(f"./bans/ban[@resource='{service.resource}']"):
        if not is_own_constraint(ban.get("id", ""), service.resource):
            cluster.banned.setdefault(ban.get("node", ""), ban.get("id", ""))
    rules = {rule.get("id", ""): rule for rule in config.iterfind(f".//rsc_location[@rsc='{service.resource}']")}
    _read_preference(cluster, rules.get(f"{PREFER_ID_PREFIX}{service.resource}"))
    cluster.accepts_move_requests = f"{service.resource}-where-{WANTED}" in rules
    if f"{service.resource}-{HOME_ID_SUFFIX}" in rules:
        cluster.home = rules[f"{service.resource}-{HOME_ID_SUFFIX}"].get("node", "")
    delays = config.iterfind(f".//primitive[@id='{service.watcher}']//nvpair[@name='home_after']")
    cluster.home_after = max((number(each.get("value", "")) or 0 for each in delays), default=0)  # the standby's is 0
    return cluster


def is_own_constraint(name: str, resource: str) -> bool:
    """Return whether the ID of a resource's constraint or rule is evernat's, and not an operator's."""
    return name.startswith(tuple(f"{resource}-{rule}" for rule in EVERNAT_CONSTRAINT_NAMES))


def lost_links(output: str) -> list[str]:
    """Return the IDs of the nodes that have a disconnected link in the output of `corosync-cfgtool -n`.

    A link through a third node is ignored, because it also fails when that node does.
    """
    members = [each.splitlines() for each in output.split("nodeid: ")[1:]]
    links = {
        lines[0].split()[0]: [line for line in lines if "LINK:" in line and RELAYED_LINK_MARKER not in line]
        for lines in members
    }
    return [number for number, found in links.items() if any(" connected" not in link for link in found)]


def failover_cib(cib: str, name: str, service: Service = FLOATING_ENI) -> str:
    """Return a CIB that simulates a failover to node `name`: the other nodes are banned and `name` is not barred.

    `crm_simulate` then shows what Pacemaker would do, taking constraints, standby mode and failures into account.
    """
    root = ElementTree.fromstring(cib)
    constraints = root.find("./configuration/constraints")
    for node in root.iterfind("./configuration/nodes/node"):
        if node.get("uname") != name and constraints is not None:
            out = {"id": f"lost-{node.get('id')}", "node": node.get("uname", ""), "score": "-INFINITY"}
            ElementTree.SubElement(constraints, "rsc_location", {**out, "rsc": service.resource})
    for state in root.iterfind(f"./status/node_state[@uname='{name}']"):
        for attribute in state.iterfind(f"./transient_attributes//nvpair[@name='{BARRED}{service.suffix}']"):
            attribute.set("value", "0")
    return ElementTree.tostring(root, encoding="unicode")


def would_start_on(answer: str, name: str, service: Service = FLOATING_ENI) -> bool:
    """Return True if the XML of `crm_simulate --run` starts the service on node `name`. Raises ValueError."""
    try:
        root = ElementTree.fromstring(answer)
    except ElementTree.ParseError as error:
        raise ValueError(f"Pacemaker returned invalid XML: {error}") from None
    return any(
        action.get("resource") == service.resource and name in (action.get("dest"), action.get("node"))
        for action in root.iterfind("./actions/rsc_action")
        if action.get("action") in ("start", "move", "recover", "migrate")
    )


def _parameters(cib: Element, service: Service, own_name: str) -> dict[str, str]:
    """Return the resource's common parameters, merged with those that a rule assigns to this node."""
    found = {}
    for attributes in cib.iterfind(f".//primitive[@id='{service.resource}']/instance_attributes"):
        host = attributes.find(NODE_RULE_XPATH)
        if host is None or host.get("value") == own_name:
            found.update({pair.get("name", ""): pair.get("value", "") for pair in attributes.iterfind("nvpair")})
    return found


def _own_hosts(cib: Element, service: Service) -> list[str]:
    """Return the nodes that may run the service, from its node-specific parameters; empty if it has none."""
    found = cib.iterfind(f".//primitive[@id='{service.resource}']/instance_attributes/{NODE_RULE_XPATH}")
    return [each.get("value", "") for each in found]


def _property(cib: Element, name: str) -> str:
    found = cib.find(f".//crm_config//nvpair[@name='{name}']")
    return "" if found is None else found.get("value", "")


def _is(element: Element | None, name: str) -> bool:
    return element is not None and element.get(name) == "true"


def _host(node: Element) -> Host:
    host = Host(node.get("name", ""), node.get("id", ""))
    host.joins = _is(node, "online") and _is(node, "pending")
    host.online = _is(node, "online") and not host.joins
    host.standby = _is(node, "standby")
    host.leaves = _is(node, "shutdown")
    return host


def _read_preference(cluster: Cluster, constraint: Element | None) -> None:
    """Read the constraint of `crm_resource --move --node`. With `--lifetime`, a rule has the node and the expiry."""
    if constraint is None:
        return
    node = constraint.find(NODE_RULE_XPATH)
    cluster.preferred = [constraint.get("node", "") if node is None else node.get("value", "")]
    lifetime = constraint.find("rule/date_expression")
    if lifetime is not None:
        cluster.preferred_until = _parse_time(lifetime.get("end", ""))


def _parse_time(text: str) -> float:
    """Convert "2027-01-05 07:30:45Z" or "2027-01-05 08:30:45 +01:00" to seconds since the epoch, or else infinity."""
    try:
        return datetime.strptime(text.replace(" ", ""), "%Y-%m-%d%H:%M:%S%z").timestamp()
    except ValueError:
        return float("inf")


def _read_options(cluster: Cluster, status: Element) -> None:
    options = status.find("./summary/cluster_options")
    ignores_quorum = options is not None and options.get("no-quorum-policy") == "ignore"
    cluster.is_quorate = ignores_quorum or _is(status.find("./summary/current_dc"), "with_quorum")
    cluster.is_maintained = _is(options, "maintenance-mode")
    cluster.fencing = [
        event.get("target", "")
        for event in status.iterfind("./fence_history/fence_event")
        if event.get("status") == "pending"
    ]
    for node in status.iterfind("./node_attributes/node"):
        host = cluster.hosts.get(node.get("name", ""))
        if host is not None:
            found = {each.get("name", ""): each.get("value", "") for each in node.iterfind("attribute")}
            host.taken_back = number(found.get(TAKEN_BACK, ""))
            for resource in (cluster.service.resource, cluster.service.watcher):
                if retry := Retry.parse(found.get(f"{RETRIED}-{resource}", "")):
                    host.retries[resource] = retry
            end = cluster.service.suffix
            host.attributes = {name[: len(name) - len(end)]: found[name] for name in found if name.endswith(end)}


def _read_resources(cluster: Cluster, status: Element) -> None:
    for resource in status.iterfind("./resources//resource"):
        name = resource.get("id", "")
        hosts = [cluster.hosts[host] for host in _serving(status, resource) if host in cluster.hosts]
        if _is(resource, "failed"):
            hosts = [host for host in hosts if _is_healthy(status, host.name, name)]
        serving = [host for host in hosts if host.online]
        if name == cluster.service.resource:
            cluster.is_disabled = resource.get("target_role") == "Stopped"
            is_blocked = any(host.failed_stop for host in cluster.hosts.values())  # also shown as unmanaged
            cluster.is_maintained |= _is(resource, "maintenance")
            if not (cluster.is_maintained or _is(resource, "managed") or is_blocked):
                cluster.is_maintained = cluster.is_unmanaged = True
            cluster.is_shared = len(resource.findall("node")) > 1 or resource.get("role") == "Migrating"
            if serving and resource.get("pending") in (None, "Monitoring"):
                cluster.holder = serving[0].name
        elif name == cluster.service.watcher:
            for host in serving:
                host.watches = True
        elif resource.get("resource_agent", "").startswith("stonith:") and not hosts:
            cluster.idle_fences.append(name)


def _serving(status: Element, resource: Element) -> list[str]:
    """Return the nodes that run a resource. Late in a switchover both do, until the old node stops it."""
    name = resource.get("id", "")
    hosts = [node.get("name", "") for node in resource.iterfind("node")]
    if resource.get("role") == "Stopping" and len(hosts) > 1:
        return [host for host in hosts if not _stops(status, host, name)]
    if resource.get("role") not in ACTIVE_ROLES:
        return []
    return [host for host in hosts if _has_begun(status, host, name)] or _migration_sources(status, name)


def _stops(status: Element, host: str, resource: str) -> bool:
    path = f"./node_history/node[@name='{host}']/resource_history[@id='{resource}']/operation_history[@task='stop']"
    return any(stop.get("call") == PENDING_CALL for stop in status.iterfind(path))


def _has_begun(status: Element, host: str, resource: str) -> bool:
    """Return False for a switchover target that Pacemaker lists early, when only the source has begun to migrate."""
    last = _last_done(status, host, resource)
    return last is None or not (last.get("task") == "stop" or last.get("rc") == str(OCF_NOT_RUNNING))


def _migration_sources(status: Element, resource: str) -> list[str]:
    """Return the nodes whose last operation is migrate_to. Such a node stays active until the target takes over."""
    hosts = [node.get("name", "") for node in status.iterfind("./node_history/node")]
    last = {host: _last_done(status, host, resource) for host in hosts}
    return [host for host, done in last.items() if done is not None and done.get("task") == "migrate_to"]


def _is_healthy(status: Element, host: str, resource: str) -> bool:
    """Return True if the last operation was a successful monitor.

    After a failed switchover the old node stays active, although Pacemaker marks the resource as failed.
    """
    last = _last_done(status, host, resource)
    return last is not None and last.get("task") == "monitor" and last.get("rc") == "0"


def _last_done(status: Element, host: str, resource: str) -> Element | None:
    path = f"./node_history/node[@name='{host}']/resource_history[@id='{resource}']/operation_history"
    return max(status.iterfind(path), key=lambda done: number(done.get("call", "")) or 0, default=None)


def _read_failures(cluster: Cluster, status: Element) -> None:
    """Record each node's uncleared failures and whether it has reached the migration threshold."""
    service, others = cluster.service, ("eip-", "watch-")
    for failure in status.iterfind("./failures/failure"):
        host = cluster.hosts.get(failure.get("node", ""))
        failed = failure.get("op_key", "")
        if failed.startswith(others) and not failed.startswith((f"{service.resource}_", f"{service.watcher}_")):
            continue
        if host is not None and number(failure.get("exitcode", "")) != OCF_DEGRADED:
            reason = one_line(failure.get("exitreason") or failure.get("exitstatus", ""))
            host.failed = f"{failed.rsplit('_', 1)[0].replace('_', ' ')}: {reason}"
            if failed.startswith(f"{service.resource}_stop_"):
                host.failed_stop = reason
            if failed.startswith(f"{service.watcher}_stop_"):
                host.failed_watcher_stop = reason
            if failed.startswith((f"{service.resource}_start_", f"{service.resource}_migrate_")):
                host.failed_starts[failure.get("call", ""), failure.get("last-rc-change", "")] = reason
    for node in status.iterfind("./node_history/node"):
        history = node.find(f"./resource_history[@id='{service.resource}']")
        host = cluster.hosts.get(node.get("name", ""))
        if history is not None and host is not None:
            failures, threshold = history.get("fail-count", "0"), history.get("migration-threshold", "")
            host.is_given_up = failures == "INFINITY" or (number(failures) or 0) >= (number(threshold) or 1)


def _read_operations(cluster: Cluster, cib: Element) -> None:
    """Record the operation in progress, the monitors' warnings and the time at which the holder became active."""
    for host, name, operation in _last_operations(cluster, cib):
        task, is_of_service = operation.get("operation"), name == cluster.service.resource
        if operation.get("op-status") == PENDING_STATUS:
            if is_of_service and task in (*ACTIVATING_OPERATIONS, "stop") and host.online:
                began = number(operation.get("last-rc-change", ""))
                cluster.step = Step("stop" if task == "stop" else "start", host.name, began)
        elif task == "monitor" and number(operation.get("rc-code", "")) == OCF_DEGRADED:
            host.monitor_message = one_line(operation.get("exit-reason", "")) or "no reason was given"
        elif is_of_service and task in ACTIVATING_OPERATIONS and host.name == cluster.holder:
            cluster.since = max(filter(None, (cluster.since, _ended(operation))), default=None)


def _last_operations(cluster: Cluster, cib: Element) -> Iterator[tuple[Host, str, Element]]:
    """Yield the latest operation of each kind for the service and its watcher, on every node.

    Pacemaker also keeps the last failure, however old, and counts a degraded monitor as a failure. That entry therefore
    describes the current state only if it is newer than all the others.
    """
    for state in cib.iterfind("./status/node_state"):
        host = cluster.hosts.get(state.get("uname", ""))
        for name in (cluster.service.watcher, cluster.service.resource):
            found = state.findall(f".//lrm_resource[@id='{name}']/lrm_rsc_op")
            last = [operation for operation in found if "_last_failure_" not in operation.get("id", "")]
            newest = max(map(_changed, last), default=0.0)
            for operation in found:
                if host is not None and (operation in last or _changed(operation) > newest):
                    yield host, name, operation


def _changed(operation: Element) -> float:
    return number(operation.get("last-rc-change", "")) or 0.0


def _joined(state: Element) -> float | None:
    """Return when a node joined the cluster, or None if unknown.

    Pacemaker before 2.1.7 does not record this. It does clear a lost node's history, so the oldest operation is used.
    """
    at = number(state.get("crmd", ""))
    if at is not None and at > 1:
        return at
    began = (number(operation.get("last-rc-change", "")) for operation in state.iter("lrm_rsc_op"))
    return min((each for each in began if each), default=None)


def _ended(operation: Element) -> float | None:
    began, took = number(operation.get("last-rc-change", "")), number(operation.get("exec-time", ""))
    return None if began is None else began + (took or 0) / 1000
