# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""What Pacemaker knows of the pair, out of the XML of `crm_mon`, of the CIB and of `crm_simulate`. No I/O."""

from __future__ import annotations

from xml.etree import ElementTree

from evernat.pacemaker.names import BARRED, INTERFACE, REPLICA, TAKEN_BACK, WANTED, Service
from evernat.pacemaker.ocf import OCF_DEGRADED, OCF_NOT_RUNNING
from evernat.util.log import one_line
from evernat.util.parsers import number

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Iterator
    from xml.etree.ElementTree import Element


DETOUR = "(169.254.70."  # how an address of such a link begins there (role router)
BANNED, PREFERRED = "cli-ban-", "cli-prefer-"  # how crm_resource begins the ids of the constraints that it makes
AT_HOME = "at-home"  # the end of the id of the one that says which host is a service's home
OUR_RULES = ("not-where-", "planned-move")  # how the ids of our own constraints go on after the resource's
SERVING = ("Started", "Migrating")  # roles of a resource; in a planned move both hosts serve
TAKING = ("start", "migrate_from")  # operations after which a host serves
PENDING = "-1"  # the status of an operation that has not ended, in the CIB
UNDER_WAY = "-1"  # the call of one, as crm_mon has it
BY_HOST = "rule/expression[@attribute='#uname']"  # in a block of parameters: for which host they are


class Host:
    """A host as Pacemaker sees it. attributes: the watcher's (barred, replica, path), as text.

    online: it is a member of the cluster. leaves: it is shutting down. joins: it is not a member yet. joined: when it
    became one (seconds since the epoch), None where Pacemaker has not said. complaint: what the last monitor of the
    interface or of the watcher said there, empty if nothing. failed: an operation that failed there and is not
    forgotten yet, with its reason. failed_starts: the reasons of those of the interface, each by what tells it from
    others. is_given_up: Pacemaker tries the interface there no more. taken_back: when AWS ends it (seconds since the
    epoch), None unless it has said so.
    """

    def __init__(self, name: str, number: str = "") -> None:
        """number: by which Corosync knows it."""
        self.name = name
        self.number = number
        self.online = self.standby = self.leaves = self.joins = False
        self.joined: float | None = None
        self.taken_back: float | None = None
        self.attributes: dict[str, str] = {}
        self.watches = False
        self.is_given_up = False
        self.failed = ""
        self.failed_starts: dict[tuple[str, str], str] = {}
        self.monitor_message = ""

    @property
    def lacks_connections(self) -> bool:
        """Whether some of the other host's are not replicated there."""
        return self.attributes.get(REPLICA) == "0"


class Step:
    """A start or stop of the interface that is under way, and since when (seconds since the epoch, or None)."""

    def __init__(self, task: str, host: str, since: float | None) -> None:
        self.task = task
        self.host = host
        self.since = since


class Cluster:
    """The pair as Pacemaker sees it.

    home: the host that serves a service where both could, empty for an interface. holder: the name of the host that
    serves the interface, empty if none does. is_shared: the other host has it too, as
    until the end of a planned move. since: when the holder's start ended (seconds since the epoch), None where
    Pacemaker has forgotten. parameters: of the resource eni. banned: hosts that a constraint keeps the interface from,
    each with its id; preferred: hosts that somebody has by crm_resource. fencing: hosts that are to be fenced, and are
    not yet. step: what is under way. accepts_move_requests: a rule moves it to the host that is wanted. takers: whether
    Pacemaker would start the interface on a host, had the other one lost it; a host that is not there was not asked
    about.
    """

    def __init__(self, name: str, service: Service = INTERFACE) -> None:
        self.name = name
        self.service = service
        self.hosts: dict[str, Host] = {}
        self.home = service.name
        self.holder = ""
        self.is_shared = False
        self.since: float | None = None
        self.is_quorate = False
        self.is_maintained = False
        self.is_disabled = False
        self.fencing: list[str] = []
        self.idle_fences: list[str] = []
        self.banned: dict[str, str] = {}
        self.preferred: list[str] = []
        self.accepts_move_requests = False
        self.parameters: dict[str, str] = {}
        self.step: Step | None = None
        self.takers: dict[str, bool] = {}


def services(cib: str) -> list[Service]:
    """Those that the CIB has; by default the interface alone. Raises ValueError."""
    try:
        found = ElementTree.fromstring(cib).iterfind(".//primitive[@type='eip']") if cib else iter(())
    except ElementTree.ParseError as error:
        raise ValueError(f"Pacemaker answered with no XML: {error}") from None
    return [Service(each.get("id", "").partition("-")[2]) for each in found] or [INTERFACE]


def parse(monitor: str, cib: str, service: Service = INTERFACE, own_name: str = "") -> Cluster:
    """From `crm_mon --output-as=xml` and `cibadmin --query`. Raises ValueError for what is no such text.

    own_name: of this host, for parameters that differ by host.
    """
    try:
        seen, wanted = ElementTree.fromstring(monitor), ElementTree.fromstring(cib)
    except ElementTree.ParseError as error:
        raise ValueError(f"Pacemaker answered with no XML: {error}") from None
    cluster = Cluster(_property(wanted, "cluster-name"), service)
    cluster.parameters = _parameters(wanted, service, own_name)
    own = _own_hosts(wanted, service)
    for node in seen.iterfind("./nodes/node"):
        if not own or node.get("name") in own:
            cluster.hosts[node.get("name", "")] = _host(node)
    _read_options(cluster, seen)
    _read_resources(cluster, seen)
    _read_failures(cluster, seen)
    for state in wanted.iterfind("./status/node_state"):
        if state.get("uname") in cluster.hosts:
            cluster.hosts[state.get("uname", "")].joined = _joined(state)
    _read_operations(cluster, wanted)
    # Those that hold now: the CIB has those that are over, too.
    ours = tuple(f"{service.resource}-{rule}" for rule in OUR_RULES)
    for ban in seen.iterfind(f"./bans/ban[@resource='{service.resource}']"):
        if not ban.get("id", "").startswith(ours):
            cluster.banned.setdefault(ban.get("node", ""), ban.get("id", ""))
    rules = {rule.get("id", ""): rule for rule in wanted.iterfind(f".//rsc_location[@rsc='{service.resource}']")}
    cluster.preferred = [rule.get("node", "") for name, rule in rules.items() if name.startswith(PREFERRED)]
    cluster.accepts_move_requests = f"{service.resource}-where-{WANTED}" in rules
    if f"{service.resource}-{AT_HOME}" in rules:
        cluster.home = rules[f"{service.resource}-{AT_HOME}"].get("node", "")
    return cluster


def lost_links(told: str) -> list[str]:
    """The numbers of members that some link of Corosync's does not reach, out of `corosync-cfgtool -n`.

    The detour over a third host says nothing: it is lost with that host.
    """
    members = [each.splitlines() for each in told.split("nodeid: ")[1:]]
    links = {
        lines[0].split()[0]: [line for line in lines if "LINK:" in line and DETOUR not in line] for lines in members
    }
    return [number for number, found in links.items() if any(" connected" not in link for link in found)]


def as_if_lost(cib: str, name: str, service: Service = INTERFACE) -> str:
    """The CIB as it would be if the other host had lost the interface: that one is out, and `name` is not barred.

    `crm_simulate` tells what Pacemaker would do then. It heeds all that may hinder it: rules, standby, failures.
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


def takes(answer: str, name: str, service: Service = INTERFACE) -> bool:
    """Whether the interface is started on `name`, in the XML of `crm_simulate --run`. Raises ValueError."""
    try:
        root = ElementTree.fromstring(answer)
    except ElementTree.ParseError as error:
        raise ValueError(f"Pacemaker answered with no XML: {error}") from None
    return any(
        action.get("resource") == service.resource and name in (action.get("dest"), action.get("node"))
        for action in root.iterfind("./actions/rsc_action")
        if action.get("action") in ("start", "move", "recover", "migrate")
    )


def _parameters(cib: Element, service: Service, own_name: str) -> dict[str, str]:
    """Those of all hosts, and those that a rule gives to this one."""
    found = {}
    for attributes in cib.iterfind(f".//primitive[@id='{service.resource}']/instance_attributes"):
        host = attributes.find(BY_HOST)
        if host is None or host.get("value") == own_name:
            found.update({pair.get("name", ""): pair.get("value", "") for pair in attributes.iterfind("nvpair")})
    return found


def _own_hosts(cib: Element, service: Service) -> list[str]:
    """Those that may serve it, by their parameters; none where it has the same ones on all hosts."""
    found = cib.iterfind(f".//primitive[@id='{service.resource}']/instance_attributes/{BY_HOST}")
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


def _read_options(cluster: Cluster, seen: Element) -> None:
    options = seen.find("./summary/cluster_options")
    needs_none = options is not None and options.get("no-quorum-policy") == "ignore"
    cluster.is_quorate = needs_none or _is(seen.find("./summary/current_dc"), "with_quorum")
    cluster.is_maintained = _is(options, "maintenance-mode")
    cluster.fencing = [
        event.get("target", "")
        for event in seen.iterfind("./fence_history/fence_event")
        if event.get("status") == "pending"
    ]
    for node in seen.iterfind("./node_attributes/node"):
        host = cluster.hosts.get(node.get("name", ""))
        if host is not None:
            found = {each.get("name", ""): each.get("value", "") for each in node.iterfind("attribute")}
            host.taken_back = number(found.get(TAKEN_BACK, ""))
            end = cluster.service.suffix
            host.attributes = {name[: len(name) - len(end)]: found[name] for name in found if name.endswith(end)}


def _read_resources(cluster: Cluster, seen: Element) -> None:
    for resource in seen.iterfind("./resources//resource"):
        name = resource.get("id", "")
        hosts = [cluster.hosts[host] for host in _serving(seen, resource) if host in cluster.hosts]
        if _is(resource, "failed"):
            hosts = [host for host in hosts if _is_well(seen, host.name, name)]
        serving = [host for host in hosts if host.online]
        if name == cluster.service.resource:
            cluster.is_disabled = resource.get("target_role") == "Stopped"
            cluster.is_maintained = cluster.is_maintained or not _is(resource, "managed")
            cluster.is_shared = len(resource.findall("node")) > 1 or resource.get("role") == "Migrating"
            if serving and resource.get("pending") in (None, "Monitoring"):
                cluster.holder = serving[0].name
        elif name == cluster.service.watcher:
            for host in serving:
                host.watches = True
        elif resource.get("resource_agent", "").startswith("stonith:") and not hosts:
            cluster.idle_fences.append(name)


def _serving(seen: Element, resource: Element) -> list[str]:
    """The hosts that have a resource. In the end of a planned move both have it, until the old one has stopped."""
    name = resource.get("id", "")
    hosts = [node.get("name", "") for node in resource.iterfind("node")]
    if resource.get("role") == "Stopping" and len(hosts) > 1:
        return [host for host in hosts if not _stops(seen, host, name)]
    if resource.get("role") not in SERVING:
        return []
    return [host for host in hosts if _has_begun(seen, host, name)] or _give_up(seen, name)


def _stops(seen: Element, host: str, resource: str) -> bool:
    path = f"./node_history/node[@name='{host}']/resource_history[@id='{resource}']/operation_history[@task='stop']"
    return any(stop.get("call") == UNDER_WAY for stop in seen.iterfind(path))


def _has_begun(seen: Element, host: str, resource: str) -> bool:
    """False for a host that Pacemaker names too early: the old host was told of a move, and this one was not yet."""
    last = _last_done(seen, host, resource)
    return last is None or not (last.get("task") == "stop" or last.get("rc") == str(OCF_NOT_RUNNING))


def _give_up(seen: Element, resource: str) -> list[str]:
    """The host that was told of a move, and serves until the other one does."""
    hosts = [node.get("name", "") for node in seen.iterfind("./node_history/node")]
    last = {host: _last_done(seen, host, resource) for host in hosts}
    return [host for host, done in last.items() if done is not None and done.get("task") == "migrate_to"]


def _is_well(seen: Element, host: str, resource: str) -> bool:
    """By its last monitor. After a planned move that failed, the old host serves on with a resource that "failed"."""
    last = _last_done(seen, host, resource)
    return last is not None and last.get("task") == "monitor" and last.get("rc") == "0"


def _last_done(seen: Element, host: str, resource: str) -> Element | None:
    path = f"./node_history/node[@name='{host}']/resource_history[@id='{resource}']/operation_history"
    return max(seen.iterfind(path), key=lambda done: number(done.get("call", "")) or 0, default=None)


def _read_failures(cluster: Cluster, seen: Element) -> None:
    """What failed and is not forgotten yet, and where Pacemaker has given up."""
    service, others = cluster.service, ("eip-", "watch-")
    for failure in seen.iterfind("./failures/failure"):
        host = cluster.hosts.get(failure.get("node", ""))
        failed = failure.get("op_key", "")
        if failed.startswith(others) and not failed.startswith((f"{service.resource}_", f"{service.watcher}_")):
            continue
        if host is not None and number(failure.get("exitcode", "")) != OCF_DEGRADED:
            reason = one_line(failure.get("exitreason") or failure.get("exitstatus", ""))
            host.failed = f"{failed.rsplit('_', 1)[0].replace('_', ' ')}: {reason}"
            if failed.startswith((f"{service.resource}_start_", f"{service.resource}_migrate_")):
                host.failed_starts[failure.get("call", ""), failure.get("last-rc-change", "")] = reason
    for node in seen.iterfind("./node_history/node"):
        history = node.find(f"./resource_history[@id='{service.resource}']")
        host = cluster.hosts.get(node.get("name", ""))
        if history is not None and host is not None:
            failures, most = history.get("fail-count", "0"), history.get("migration-threshold", "")
            host.is_given_up = failures == "INFINITY" or (number(failures) or 0) >= (number(most) or 1)


def _read_operations(cluster: Cluster, cib: Element) -> None:
    """What is under way, what the monitors say, and since when the holder serves."""
    for host, name, operation in _last_operations(cluster, cib):
        task, is_of_service = operation.get("operation"), name == cluster.service.resource
        if operation.get("op-status") == PENDING:
            if is_of_service and task in (*TAKING, "stop") and host.online:
                began = number(operation.get("last-rc-change", ""))
                cluster.step = Step("stop" if task == "stop" else "start", host.name, began)
        elif task == "monitor" and number(operation.get("rc-code", "")) == OCF_DEGRADED:
            host.monitor_message = one_line(operation.get("exit-reason", "")) or "no reason was given"
        elif is_of_service and task in TAKING and host.name == cluster.holder:
            cluster.since = max(filter(None, (cluster.since, _ended(operation))), default=None)


def _last_operations(cluster: Cluster, cib: Element) -> Iterator[tuple[Host, str, Element]]:
    """The last of each kind, of the watchers and the interface.

    Pacemaker keeps a failure beside them, also long after it. To it, a monitor that complains has failed too. So the
    failure is what the host says now if nothing came after it.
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
    """Pacemaker before 2.1.7 does not say when. But it forgets a lost host's operations, and begins with new ones."""
    at = number(state.get("crmd", ""))
    if at is not None and at > 1:
        return at
    began = (number(operation.get("last-rc-change", "")) for operation in state.iter("lrm_rsc_op"))
    return min((each for each in began if each), default=None)


def _ended(operation: Element) -> float | None:
    began, took = number(operation.get("last-rc-change", "")), number(operation.get("exec-time", ""))
    return None if began is None else began + (took or 0) / 1000
