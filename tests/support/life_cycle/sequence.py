# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Draw the commands, faults and outside events of one seed, and check these rules after each command:

kept     No kept address is released, and nothing of another cluster or owner changes.
works    After a success, every route that had NAT has a working target, unless the command was `teardown`.
obeys    After a success, the routes lead where the command's options say. Plain `site` keeps a bypass.
says     A failure while clients have no NAT begins with that.
advice   After a failure, once its cause has ended, the printed advice restores NAT.
repeats  Repeating a successful command writes nothing.
"""

from __future__ import annotations

import random
import re
from dataclasses import replace
from typing import Any

from lab.aws.snapshot import Snapshot
from tests.support.life_cycle import account as faults
from tests.support.life_cycle.account import GATEWAY_SECONDS, Fault, FaultyAccount
from tests.support.life_cycle.world import (
    AMPLE_QUOTA,
    DEFAULT,
    FOREIGN_SETTINGS,
    PARTNER,
    SPOKES,
    Command,
    Layout,
    RouteKey,
    World,
)

COMMANDS = 4  # in a sequence, after the way in, and without those that follow advice or repeat
MAX_ADVICE = 3  # rounds, because a fault can hide a refusal
# The weights of the commands.
PLAYBOOKS = {
    "bypass": 8, "end": 3, "finish_bypass": 3, "to_nat_gateways": 3, "site": 3, "way in": 1, "teardown": 2,
    "other VPC": 2, "other account": 2,
}  # fmt: skip


class Violation(AssertionError):
    """A broken rule. The message has the steps that led to it."""

    def __init__(self, rule: str, text: str, steps: list[str]) -> None:
        super().__init__("\n".join([f"{rule}: {text}", *steps]))
        self.rule = rule


class Sequence:
    """`clients` are the routes that have had NAT through the cluster, so that its commands are responsible for them."""

    def __init__(self, account: FaultyAccount, seed: int) -> None:
        self.random = draw = random.Random(seed)
        layout = Layout(
            topology=draw.choice(["elastic_ip", "elastic_ip", "floating_eni", "two_zones"]),
            has_nat64=draw.random() < 0.25,
            has_spokes=draw.random() < 0.2,
            old_nat=draw.choice(["", "", "stays", "gives its address"]),
            selects_by_tags=draw.random() < 0.4,
        )
        self.account = account
        self.world = World(account, layout)
        self.steps = [f"seed {seed}: {layout}"]
        self.clients: set[RouteKey] = set()
        account.delete_some_gateway = self._delete_gateway
        account.delete_last_target = self._delete_last_target

    def run(self) -> None:
        """Raise Violation at the first broken rule."""
        self._attempt(self._way_in(), self._draw_fault(0.3))
        for _number in range(COMMANDS):
            while self.random.random() < 0.55:
                self._draw_event()
            self._attempt(self._draw_command(), self._draw_fault(0.45))

    # --- drawing

    def _way_in(self) -> Command:
        extra = {"provision_replace_default_routes": True}
        if "provision_elastic_ips" in self.world.settings:
            extra["provision_delete_nat_gateway"] = True
        return Command("site", extra)

    def _draw_command(self) -> Command:
        draw, world = self.random, self.world
        now = world.snapshot()
        exists = bool(world.cluster_interfaces(now))
        [name] = draw.choices([*PLAYBOOKS], [*PLAYBOOKS.values()])
        if name == "way in" or not (exists or draw.random() < 0.3):
            return self._way_in()
        if name == "end":
            return Command("site", {"provision_end_bypass": True})
        if name in FOREIGN_SETTINGS:
            if not exists:  # the name is free, so these settings would create a cluster of their own
                return self._way_in()
            if name == "other VPC" and not world.other_settings:
                self._add_other_vpc()
            return Command(draw.choice(["site", "teardown", "bypass", "to_nat_gateways"]), settings=name)
        extra = self._draw_bypass_options(now) if name == "bypass" else {}
        if name in ("bypass", "finish_bypass") and exists and draw.random() < 0.5:
            return Command(name, {"provision_name": "nat", **extra}, settings="")
        return Command(name, extra)

    def _draw_bypass_options(self, now: Snapshot) -> dict[str, Any]:
        gateways = self.world.available_gateways(now)
        choice = self.random.random()
        if choice < 0.3:
            return {"bypass_subnet_ids": self.random.choice(self.world.subnets)}
        if choice < 0.45 and gateways:
            return {"bypass_gateway_ids": self.random.choice(gateways)}
        return {}

    def _draw_fault(self, probability: float) -> Fault:
        draw = self.random
        if draw.random() >= probability:
            return Fault()
        kind = draw.choice([*faults.FAULTS, faults.EXPIRED, faults.EXPIRED])
        subnet_id = draw.choice([*self.world.subnets, self.world.subnets[0]]) if kind in faults.AZ_FAULTS else ""
        return Fault(kind, draw.randrange(draw.choice([3, 7, 7, 25])), subnet_id)

    def _draw_event(self) -> None:
        draw, world = self.random, self.world
        now = world.snapshot()
        active = [each.id for each in world.cluster_interfaces(now) if each.public_ips and each.attachment]
        event = draw.choice(
            ["gateway", "deletion", "deletion", "table", "table", "quota", "quota", "stop", "other VPC", "list", "list"]
        )
        if event == "gateway":
            gateway_id, _address = world.add_gateway(draw.choice(world.subnets))
            has_clients = draw.random() < 0.5
            if has_clients:
                world.add_foreign_table(gateway_id)
            self.steps.append(f"the user creates {gateway_id}{' for other clients' * has_clients}")
        elif event == "deletion" and self._delete_gateway():
            self.account.wait(draw.choice([0.0, GATEWAY_SECONDS]))
        elif event == "table" and active:
            destination = draw.choice([DEFAULT, DEFAULT, PARTNER])
            world.add_unlisted_table(draw.choice(active), destination)
            self.steps.append(f"an unlisted table sends {destination} to the cluster")
        elif event == "quota":
            room = draw.choice([0, 1, 1])
            world.limit_quota(room)
            self.steps.append(f"the quota leaves {room} addresses")
        elif event == "stop" and any(each.state == "running" for each in now.instances.values()):
            self._learn_clients(now)
            world.stop_nodes()
            self.steps.append("the instances stop")
        elif event == "list" and (listed := world.list_egress_ips()):
            self.steps.append(f"the user lists {listed}")
        elif event == "other VPC" and active and not world.other_settings:
            self._add_other_vpc()

    def _add_other_vpc(self) -> None:
        has_cluster = self.random.random() < 0.5
        self.world.add_other_vpc(has_cluster)
        self.steps.append(f"another VPC{' has a Terraform cluster of the same name' if has_cluster else ' appears'}")

    def _delete_gateway(self) -> bool:
        """Delete a gateway that carries the cluster's clients, or that nobody uses yet."""
        now = self.world.snapshot()
        others = {route.target_id for key, route in self.world.routes(now).items() if key not in self.clients}
        gateways = [each for each in self.world.available_gateways(now) if each not in others]
        if gateways:
            gateway_id = self.random.choice(gateways)
            self.world.delete_gateway(gateway_id)
            self.steps.append(f"somebody deletes {gateway_id}")
        return bool(gateways)

    def _delete_last_target(self, gateway_id: str) -> bool:
        """Delete a gateway once no client route is left to move, so that only a read-back can notice."""
        routes = self.world.routes(self.world.snapshot())
        if any(route.target_kind != "nat-gateway" for route in routes.values()) or routes.keys() - self.clients:
            return False
        self.world.delete_gateway(gateway_id)
        self.steps.append(f"somebody deletes {gateway_id}")
        return True

    # --- the rules

    def _attempt(self, command: Command, fault: Fault) -> None:
        result, owed = self._execute(command, fault)
        if result.get("failed"):
            self._follow_advice(command, fault, result["msg"], owed)
        elif not fault.has_struck and self.random.random() < 0.4:
            repeated, _owed = self._execute(command, Fault())
            self._require("repeats", not repeated.get("failed"), "the repeated command fails")
            self._require("repeats", not self.account.writes, "the repeated command writes")
        self.account.start_command(Fault())

    def _execute(self, command: Command, fault: Fault) -> tuple[dict[str, Any], set[RouteKey]]:
        """Run a command and check its result. Return that, and the routes that must have NAT in the end."""
        world = self.world
        self.account.start_command(fault)
        before = world.snapshot()
        self._learn_clients(before)
        had_nat = world.working(before)
        foreign = world.foreign_state(before)
        self.steps.append(f"$ {command}{f'   [{fault}]' if fault.kind else ''}")
        result = world.run(command)
        self.steps.append(f"    {result.get('msg') or result.get('summary') or 'ok'}")

        after = world.snapshot()
        changed = [key for key, state in world.foreign_state(after).items() if state != foreign[key]]
        self._require("kept", not changed, f"{changed} of another owner has changed")
        released = world.kept_addresses - {each["PublicIp"] for each in world.addresses()}
        self._require("kept", not released, f"{released} was released")
        if command.settings in FOREIGN_SETTINGS:
            self._require("kept", not self.account.writes, "the settings of another place have changed the cluster")
            return result, set()
        if command.playbook == "teardown":
            if self.account.writes:
                self.clients.clear()
            return result, set()

        if command == Command("site"):
            self._check_bypass_stays(before, after)
        owed = self.clients | had_nat
        lost = owed - world.working(after)
        if result.get("failed"):
            self._check_failure(result, fault, lost, had_nat)
        else:
            self._require("works", not lost, f"{sorted(lost)} have no NAT")
            self._learn_clients(after)
            self._check_options(command, after)
        return result, owed

    def _learn_clients(self, now: Snapshot) -> None:
        interface_ids = [each.id for each in self.world.cluster_interfaces(now)]
        working = self.world.working(now)
        self.clients |= {
            key for key, route in self.world.routes(now).items() if route.target_id in interface_ids
        } & working
        if (self.world.tables[0], DEFAULT) in self.clients:
            self.clients |= {(self.world.tables[0], SPOKES)} & working

    def _check_failure(self, result: dict[str, Any], fault: Fault, lost: set[RouteKey], had_nat: set[RouteKey]) -> None:
        """A command cannot know of an outage before it has read the cluster, or of a deletion after its last read."""
        has_read = self.account.writes or not (fault.has_struck or self._selector(result["msg"]))
        is_known = has_read and not (fault.kind == faults.DELETED and fault.has_struck and lost <= had_nat)
        if lost and is_known:
            first_line = result["msg"].splitlines()[0]
            self._require("says", "no NAT" in first_line, f"{sorted(lost)} have no NAT, and the error does not say so")

    def _check_bypass_stays(self, before: Snapshot, after: Snapshot) -> None:
        world = self.world
        current = {key: route.target_id for key, route in world.routes(after).items()}
        for key, route in world.routes(before).items():
            if route.target_id in world.available_gateways(after):
                self._require("obeys", current.get(key) == route.target_id, f"{key} has left {route.target_id}")

    def _check_options(self, command: Command, now: Snapshot) -> None:
        world = self.world
        targets = {route.target_id for key, route in world.routes(now).items() if key in self.clients}
        gateways = {each for each in targets if each in now.nat_gateways}
        if command.playbook in ("bypass", "to_nat_gateways"):
            self._require("obeys", targets == gateways, f"{targets - gateways} still carries clients")
        if command.extra.get("provision_end_bypass"):
            self._require("obeys", not gateways, f"{gateways} still carries clients")
        if gateway_id := command.extra.get("bypass_gateway_ids"):
            self._require("obeys", gateways <= {gateway_id}, f"the clients use {gateways}")
        if subnet_id := command.extra.get("bypass_subnet_ids"):
            used = {world.subnet_of(now, each) for each in gateways}
            self._require("obeys", used <= {subnet_id}, f"the clients use gateways in {used}")

    def _follow_advice(self, command: Command, fault: Fault, message: str, owed: set[RouteKey]) -> None:
        for _round in range(MAX_ADVICE):
            advised = self._advised(
                command, fault, message, is_down=bool(owed - self.world.working(self.world.snapshot()))
            )
            if not advised:
                break
            is_other_az = advised.extra.get("bypass_subnet_ids") not in (None, fault.subnet_id)
            command = advised
            fault = fault if is_other_az and fault.kind in faults.AZ_FAULTS else Fault()  # the AZ may stay down
            fault.has_struck = False
            result, _owed = self._execute(command, fault)
            if not result.get("failed"):
                break
            message = result["msg"]
        lost = owed - self.world.working(self.world.snapshot())
        self._require("advice", not lost, f"{sorted(lost)} have no NAT after the advice")

    def _advised(self, command: Command, fault: Fault, message: str, is_down: bool) -> Command | None:
        """Return what a user runs after this error, or None if the user accepts a refusal."""
        world = self.world
        if command.playbook == "bypass" and "reached its Elastic IP quota" in message:
            self._require("advice", not world.has_bypass_address(), "the quota stops a bypass that has an address")
            world.limit_quota(AMPLE_QUOTA)
            return command
        if command.playbook == "bypass" and fault.has_struck and "set bypass_subnet_ids" in message:
            printed = re.search(r"-e bypass_subnet_ids=(\S+)", message)
            subnet_id = printed[1] if printed else next(each for each in world.subnets if each != fault.subnet_id)
            return replace(command, extra={**_without_options(command), "bypass_subnet_ids": subnet_id})
        if selector := self._selector(message):
            return replace(command, extra={**command.extra, **selector})
        if "provision_shared_client_cidrs" in message:
            world.settings["provision_shared_client_cidrs"] = [SPOKES]
            return command
        printed = re.search(r"run: ansible-playbook evernat\.aws\.(\w+)((?: -e \S+)*)", message)
        if printed and (not fault.has_struck or self.random.random() < 0.5):
            return Command(printed[1], dict(each.split("=") for each in printed[2].split(" -e ")[1:]), settings="")
        if fault.has_struck:
            return command
        if is_down and command.playbook == "bypass":
            return replace(command, extra=_without_options(command))  # the error is about an option
        return None

    def _selector(self, message: str) -> dict[str, str]:
        """Return the variable with which an error about an ambiguous name lets the user choose the cluster."""
        vpc_id = self.world.vpc.vpc_id
        return {"provision_vpc_id": vpc_id} if f"-e provision_vpc_id={vpc_id}" in message else {}

    def _require(self, rule: str, holds: bool, text: str) -> None:
        if not holds:
            raise Violation(rule, text, self.steps)


def _without_options(command: Command) -> dict[str, Any]:
    return {
        name: value for name, value in command.extra.items() if name not in ("bypass_subnet_ids", "bypass_gateway_ids")
    }
