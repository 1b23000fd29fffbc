# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""A model of the EC2 API. Reads can be stale, and a request takes effect even if its sender has given up or died."""

from __future__ import annotations

import itertools
import queue
from xml.etree.ElementTree import fromstring

from tests.simulation.scheduler import SimpleQueue

CLUSTER = "cluster"
FOREIGN = "foreign"  # an ENI outside the cluster
DELETED = "deleted"  # the target of a blackhole route
IN_GAP = "in the gap"
DEFAULT_ROUTE, NAT64_PREFIX = "0.0.0.0/0", "64:ff9b::/96"
ERROR_CODES = {"throttled": "RequestLimitExceeded", "unavailable": "Unavailable", "refused": "UnauthorizedOperation"}
# What can happen to a call. With "no ...", the caller waits until it gives up.
FAILURES = (*ERROR_CODES, "request lost", "response lost", "no request", "no response", "unreachable")


class Rejected(Exception):
    """An error response. The arguments are its code and message."""


class Service:
    """An Elastic IP and its route tables, with the history of their states. `members` are its two nodes."""

    def __init__(self, world, name, tables):
        self.world, self.name, self.members = world, name, []
        self.tables = [f"{name}/{number}" for number in range(tables)]
        self.state = {
            "eni": name,
            "association": f"eipassoc-{name}/0",
            "tags": {},
            "routes": dict.fromkeys(self.tables, name),
        }
        targets = zip(self.tables, itertools.cycle(world.scenario.nat64))
        self.state["nat64"] = {table: name if target == CLUSTER else target for table, target in targets if target}
        self.history = [(-1e6, self.state)]
        self.moved_at = -1e6  # the last change of the association or a route
        self._targets = None, None
        self.holder = name  # the node that the CIB records

    @property
    def owner(self):
        return self.member(self.state["eni"])

    @property
    def targets(self):
        return self.targets_in(self.state)

    @property
    def moves(self):
        """How often the Elastic IP has gone from one node to the other."""
        owners = (state["eni"] for _at, state in self.history if self.member(state["eni"]))
        return sum(1 for _owner in itertools.groupby(owners)) - 1

    def member(self, eni):
        return next((each for each in self.members if each.node.name == eni), None)

    def targets_in(self, state):
        """Return the targets of the routes that must follow the Elastic IP. Without NAT64, only default routes do."""
        if self._targets[0] is not state:
            nat64 = state["nat64"].values() if all(member.node.has_nat64 for member in self.members) else ()
            self._targets = state, {*state["routes"].values(), *nat64} - {FOREIGN}
        return self._targets[1]

    def state_before(self, seconds):
        then = self.world.clock.now - seconds
        return next(state for at, state in reversed(self.history) if at <= then)

    def states_since(self, then):
        for at, state in reversed(self.history):
            yield state
            if at <= then:
                return

    def carrier(self, flow):
        """Return the ENI at which a flow has the Elastic IP, or IN_GAP. Flow 0 moves first, and flow 1 last."""
        profile = self.world.profile
        delay = self.world.scenario.propagation + flow * profile.flow_spread_seconds
        if self.world.clock.now - self.moved_at >= delay + profile.move_gap_seconds:
            return self.state["eni"]
        eni = self.state_before(delay)["eni"]
        return eni if not eni or eni == self.state_before(delay + profile.move_gap_seconds)["eni"] else IN_GAP

    def change(self, **changes):
        self.state = {**self.state, **changes}
        self.moved_at = self.moved_at if "tags" in changes else self.world.clock.now
        self.history.append((self.world.clock.now, self.state))

    def associate(self, eni):
        self.change(eni=eni, association=eni and f"eipassoc-{self.name}/{len(self.history)}")

    def route(self, table, eni, kind="routes"):
        self.change(**{kind: {**self.state[kind], table: eni}})

    def read(self):
        return self.state_before(self.world.dice.uniform(*self.world.scenario.stale))


class Connection:
    """A node's EC2 client."""

    region, clock_error = "region", 0.0

    def __init__(self, node):
        self.node, self.world, self.server = node, node.world, self

    def retire(self):
        """Do nothing: in the worst case, a canceled request has already been sent."""

    def dry_run(self, parameters, timeout):
        self.ask({**parameters, "DryRun": "true"}, timeout)

    def ask(self, parameters, timeout):
        world, responses = self.world, SimpleQueue()
        error = self.node.library["_evernat_core.api"].ApiError
        failure, latency = self.node.fate_of(parameters)
        latency *= world.dice.uniform(0.98, 1.02)
        sent_at, on_the_way = world.clock.now, latency * world.scenario.effect_at
        action = f"{parameters['Action']} (dry run)" if "DryRun" in parameters else parameters["Action"]
        world.calls.append((sent_at, self.node.name, action))
        world.rules.check_request(self.node, action)
        is_takeover = world.rules.record_request(self.node, parameters)

        def serve():
            try:
                if failure in ERROR_CODES:
                    raise Rejected(ERROR_CODES[failure])
                response = None if failure == "request lost" else self._execute(parameters, sent_at, is_takeover)
            except Rejected as rejection:
                response = error(*rejection.args)
            world.trigger(action)
            if is_takeover:  # it also ends the peer's association
                world.trigger("DisassociateAddress")
            world.clock.sleep(latency - on_the_way)
            if failure != "no response":
                responses.put(error("ConnectionError") if failure.endswith("lost") else response)

        if failure not in ("no request", "unreachable"):
            world.clock.spawn(serve, delay=on_the_way)
        try:
            response = responses.get(timeout)
        except queue.Empty:
            raise error("Timeout") from None
        if isinstance(response, Exception):
            raise response
        return fromstring(f"<response>{response}</response>")

    def _execute(self, parameters, sent_at, is_takeover):
        action, name = parameters["Action"], parameters.get("NetworkInterfaceId")
        keys = ("AllocationId", "AssociationId", "ResourceId.1", "RouteTableId", "Filter.1.Value.1")
        resource = next(parameters[key] for key in keys if key in parameters)
        if parameters.get("Filter.1.Name") == "network-interface-id":
            return ""  # no other Elastic IP is ever associated with the same private address
        service = self.world.services[resource.removeprefix("eipassoc-").partition("/")[0]]
        before, profile = service.state, self.world.profile
        if action.endswith("Route") and resource not in before["routes"]:
            raise Rejected("InvalidRouteTableID.NotFound")
        if "DryRun" in parameters:
            return ""
        if action == "DescribeAddresses":
            return _address_xml(service.name, service.read())
        if action == "DescribeRouteTables":
            return _tables_xml(service.read(), parameters.values())
        if action == "CreateTags":
            service.change(tags={**before["tags"], parameters["Tag.1.Key"]: parameters["Tag.1.Value"]})
        elif action.endswith("Route"):
            self._put_route(service, resource, parameters, sent_at)
        elif action == "DisassociateAddress":
            if resource != before["association"]:
                if profile.ignores_stale_disassociation:
                    return ""
                raise Rejected("InvalidAssociationID.NotFound")
            self.world.rules.check_takeover(service.owner, self.node, sent_at)
            service.associate("")
        else:
            is_in_use = before["eni"] and (before["eni"] != name or profile.refuses_repeated_association)
            if is_in_use and parameters["AllowReassociation"] == "false":
                raise Rejected("Resource.AlreadyAssociated", f"associated with associate-id {before['association']}")
            if before["eni"] != name:
                if is_takeover and service.owner:
                    self.world.rules.check_takeover(service.owner, self.node, sent_at)
                service.associate(name)
        if service.state != before:
            recipient = () if name in (None, self.node.name) else ("for", name)
            self.node.members[service.name].trace(action, subject(parameters), *recipient)
        return _xml(associationId=service.state["association"])

    def _put_route(self, service, table, parameters, sent_at):
        kind = "nat64" if subject(parameters) == NAT64_PREFIX else "routes"
        if parameters["Action"] == "ReplaceRoute" and table not in service.state[kind]:
            raise Rejected("InvalidParameterValue", "There is no route defined for this destination")
        self.world.rules.check_route_write(service, kind, table, parameters["NetworkInterfaceId"], self.node, sent_at)
        service.route(table, parameters["NetworkInterfaceId"], kind)


def subject(parameters):
    """Return the tag or the route that a call writes, or ""."""
    keys = ("Tag.1.Key", "DestinationCidrBlock", "DestinationIpv6CidrBlock")
    return next((parameters[key] for key in keys if key in parameters), "")


def _xml(**elements):
    return "".join(f"<{name}>{text}</{name}>" for name, text in elements.items())


def _address_xml(name, state):
    eni = state["eni"]
    item = _xml(
        allocationId=name,
        associationId=state["association"],
        networkInterfaceId=eni,
        instanceId=eni,
        privateIpAddress=eni and f"{name}@{eni}",
        tagSet="".join(_xml(item=_xml(key=key, value=value)) for key, value in state["tags"].items()),
    )
    return _xml(addressesSet=_xml(item=item))


def _tables_xml(state, wanted):
    def routes(table):
        eni = state["routes"][table]
        status = "blackhole" if eni == DELETED else "active"
        yield _xml(item=_xml(destinationCidrBlock=DEFAULT_ROUTE, networkInterfaceId=eni, state=status))
        if table in state["nat64"]:
            yield _xml(item=_xml(destinationIpv6CidrBlock=NAT64_PREFIX, networkInterfaceId=state["nat64"][table]))

    tables = (_xml(routeTableId=table, routeSet="".join(routes(table))) for table in state["routes"] if table in wanted)
    return _xml(routeTableSet="".join(_xml(item=table) for table in tables))
