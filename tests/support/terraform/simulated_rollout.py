# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run the real rollout loop of the node nat-a on a virtual clock, with AWS and the machine simulated in memory.

The peer, nat-b, has a zone of its own or is a standby. It is always up to date, and Terraform reacts to each signal at
once.
"""

from __future__ import annotations

import contextlib
import json
import shutil
import threading
import time
from collections.abc import Callable
from datetime import UTC, datetime
from pathlib import Path
from types import SimpleNamespace
from typing import Any
from unittest.mock import Mock
from xml.etree import ElementTree

import pytest
from bucket import Answer
from rollout import (
    bans,
    clients,
    cloud,
    launch,
    loop,
    membership,
    migrations,
    model,
    node,
    reporter,
    rounds,
    route_repair,
    steps,
    vpc_cache,
    waits,
)

from _evernat_core import api
from evernat.state import change_marker, cutover

HOSTS = ("nat-a", "nat-b")
WAIT_SECONDS, HOOK_SECONDS, TIMER_SECONDS = 300, 900, 30
PRIVATE_IPS = {"eni-a": "a.1", "eni-b": "b.2", "eni-other": "other.1", "": ""}  # those that have an Elastic IP
SERVICE_NAMES = {"autoscaling": "Auto Scaling", "cloudformation": "CloudFormation"}


class TimeIsUp(BaseException):
    """Ends the loop."""


def xml(tag: str, value: Any, item: str) -> str:
    if isinstance(value, dict):
        value = "".join(xml(name, each, item) for name, each in value.items())
    elif isinstance(value, list):
        value = "".join(xml(item, each, item) for each in value)
    return f"<{tag}>{value}</{tag}>"


class World:
    """The state of AWS and of the machine.

    fails: gets the number and the name of each call, such as "EC2: ReplaceRoute", and returns whether it fails.
    """

    def __init__(self, folder: Path, patch: pytest.MonkeyPatch) -> None:
        self.now = self._end = self._hook_at = time.time()
        self.calls: list[str] = []
        self.fails: Callable[[int, str], bool] = lambda _number, _name: False
        self.error_code = "Throttling"
        self.writes: list[str] = []  # the addresses and route tables that have changed
        self.objects: dict[str, list[bytes]] = {}
        self.holders = {"eipalloc-a": "eni-a", "eipalloc-b": "eni-b"}
        self.routes = {"rtb-a": "eni-a", "rtb-b": "eni-b"}
        self.has_nat64, self.ipv6_cidrs = False, ["2001:db8:1::/56"]
        self.nat64_routes: dict[str, str] = {}  # Terraform creates none here
        self.ipv6_clients: list[str] = []  # of nat-a, in the last run of the playbook
        self.homes, self.cidrs = HOSTS, ["10.0.0.0/16"]
        self.subnets: dict[str, str] = {}  # the route table of each CIDR block, or "" for the main table
        self.main_table = ""
        self.problems: list[str] = []  # their kinds, as `evernat status` reports them
        self.bans: list[bans.Ban] = []
        self.maintained: list[str] = []  # the resources in maintenance mode
        self.clients: list[str] = []  # of nat-a, in the last run of the playbook
        self.stacks: dict[str, tuple[str, float]] = {}  # by name, which is also the ID
        self._prefix = self._first_stack = ""
        self.outcome = ""  # of `apply`: "ready", or the reason for its failure
        self.lifecycle, self.is_peer_ready = model.PENDING_WAIT, True
        self.instance_id = "i-1"
        self.locations = {"i-1": ("vpc", "a.0")}  # the VPC and address of an instance. Others have a new address
        self.group = "group"  # the one that Auto Scaling lists the instance in, or ""
        self.pending_at_configure: list[list[str]] = []  # one entry for each run of the playbook
        self._lock, self._run_folder = threading.Lock(), folder / "run"
        clock = SimpleNamespace(**vars(time))
        clock.time = clock.monotonic = lambda: self.now
        clock.sleep = self._sleep
        for module in (loop, membership, reporter, steps, waits, cloud, api, route_repair, vpc_cache):
            patch.setattr(module, "time", clock)
        session = SimpleNamespace(
            ec2_client=lambda *_, **__: self._client("EC2"),
            service_client=lambda name, *_: self._client(SERVICE_NAMES[name]),
        )
        for module, values in {
            loop: {"Bucket": lambda *_: self, "Node": lambda _host, store: Machine(self, store), "Packages": Mock(),
                   "STATE_DIR": folder, "SETTLED_REVISION_FILE": folder / "settled",
                   "ROLLOUT_STATUS_FILE": folder / "status"},
            membership: {"READ_FILE": self._run_folder / "lifecycle"},
            cloud: {"session": session, "Metadata": Mock()},
            cloud.HttpClient: {"request": self._signal},
            node: {"STATE_DIR": folder, "APPLIED_INVENTORY_FILE": folder / "applied",
                   "ROLLOUT_STATUS_FILE": folder / "status", "DROP_INS": {}, "LAUNCH_VALUES_FILE": folder / "launch"},
            migrations: {"BOOTSTRAP_FILE": folder / "bucket.py"},
            route_repair.maintenance: {"is_on": lambda resource="": resource in self.maintained},
            vpc_cache: {"CACHE_FILE": self._run_folder / "vpc"},
            change_marker: {"MARKER_FILE": str(folder / "changing")},
            cutover: {"PENDING_FILE": str(folder / "cutover")},
        }.items():  # fmt: skip
            for name, value in values.items():
                patch.setattr(module, name, value)

    def begin_apply(
        self, address: str = "eipalloc-a", image: str = "ami-1", token: int = 1000, **options: bool
    ) -> None:
        nodes = [
            {
                "name": f"nat-{key}", "address": f"{key}.0", "interface_id": f"eni-{key}",
                "private_ips": [f"{key}.1", f"{key}.2"],
                "public_ip": own, "allocation_id": own, "route_table_ids": [f"rtb-{key}"], "client_cidrs": [],
            }
            for key, own in (("a", address), ("b", "eipalloc-b"))
        ]  # fmt: skip
        for each in nodes:
            each["subnet_cidr"] = "10.0.0.0/17"
            if each["name"] not in self.homes:
                del each["public_ip"], each["allocation_id"], each["route_table_ids"], each["client_cidrs"]
        rollout = {
            "collection_version": "1", "vpc_id": "vpc", "groups": dict.fromkeys(HOSTS, "group"), "hook": "hook",
            "launch": {"image_id": image}, "instance_types": ["t4g.small"], "image_is_pinned": True,
            "timeout": 0 if options.get("hand_over") else WAIT_SECONDS,
        }  # fmt: skip
        variables = {"cluster_nodes": nodes, "cluster_token": token, "cluster_nat64": self.has_nat64}
        document = {"evernat_hosts": {"vars": variables}, "rollout": rollout, "options": options}
        self.objects.setdefault("pair.json", []).append(json.dumps(document).encode())
        self.stacks, self.calls, self.writes = {}, [], []
        self.begin_attempt()

    def begin_attempt(self, wait: str = "instances", is_announced: bool = True) -> None:
        """Begin to wait, and leave the stacks of earlier attempts in place."""
        self._prefix = f"bucket-{model.short_hash(self.objects['pair.json'][-1])}"
        attempts = self.objects.setdefault("attempt.json", [])
        if is_announced:
            self._prefix += f"-{len(attempts)}"
            attempts.append(model.dump(model.Attempt(self._prefix, "receipt")))
        else:
            attempts.clear()
        self.objects["receipt"], self.outcome = [], ""
        self.stacks[f"{self._prefix}-{wait}"] = "CREATE_IN_PROGRESS", self.now

    def exit_standby(self, has_rebooted: bool) -> None:
        """Return from the Standby state, which starts the launch lifecycle hook again."""
        self.lifecycle, self._hook_at = model.PENDING_WAIT, self.now
        if has_rebooted:
            shutil.rmtree(self._run_folder)

    def run(self, seconds: float = WAIT_SECONDS, until_outcome: bool = True) -> None:
        """Start the service again and again, as its timer does."""
        self._end = self.now + seconds
        with contextlib.suppress(TimeIsUp):
            while not (until_outcome and self.outcome):
                loop.main("https://s3.invalid/bucket", "eu-west-1", HOSTS[0])
                self._sleep(TIMER_SECONDS)

    def _sleep(self, seconds: float) -> None:
        self.now += seconds
        if self.lifecycle == model.PENDING_WAIT and self.now - self._hook_at > HOOK_SECONDS:
            self.lifecycle = "abandoned"
        if self.now > self._end or self.lifecycle == model.TERMINATING:
            raise TimeIsUp

    def _count(self, name: str, error: Exception) -> None:
        with self._lock:
            self.calls.append(name)
            if self.fails(len(self.calls) - 1, name):
                raise error

    # -- S3

    def get(self, key: str, version: str = "") -> Answer | None:
        self._count(f"S3: GET {key}", OSError("503"))
        versions = [self._peer_report()] if key == "hosts/nat-b.json" else self.objects.get(key, [])
        number = int(version or len(versions))
        return Answer(200, versions[number - 1], str(number), str(number)) if versions else None

    def put(self, key: str, body: bytes) -> None:
        self._count(f"S3: PUT {key}", OSError("503"))
        self.objects.setdefault(key, []).append(body)

    def put_first(self, key: str, body: bytes, etag: str = "") -> bool:
        is_unchanged = int(etag or 0) == len(self.objects.get(key, []))
        if is_unchanged:
            self.put(key, body)
        return is_unchanged

    def _peer_report(self) -> bytes:
        config = model.parse_config(self.objects["pair.json"][-1], "")
        last_good = model.load(model.LastGood, self.objects.get("hosts/last-good.json", [b""])[-1])
        tables = [
            {"RouteTableId": table, "Routes": [{"DestinationCidrBlock": "0.0.0.0/0", "NetworkInterfaceId": eni}]}
            for table, eni in self.routes.items()
        ]
        tables[0]["Routes"] += [{"DestinationCidrBlock": cidr, "GatewayId": "local"} for cidr in self.cidrs]
        tables[0]["Routes"] += [{"DestinationIpv6CidrBlock": cidr, "GatewayId": "local"} for cidr in self.ipv6_cidrs]
        target = rounds.build_target(config, last_good, clients.Vpc(tables, []))
        report = {
            "applied": config.revision, "digest": target.digest, "layout": target.layout, "role": model.ACTIVE,
            "lifecycle": model.IN_SERVICE, "could_take_over": self.is_peer_ready, "expires": self.now + 60,
        }  # fmt: skip
        return json.dumps(report).encode()

    # -- the other services

    def _client(self, service: str) -> SimpleNamespace:
        def dry_run(request: dict[str, str], _timeout: float) -> None:
            self._count(f"{service}: {request['Action']}", api.ApiError(self.error_code))

        def ask(request: dict[str, str], timeout: float) -> ElementTree.Element:
            dry_run(request, timeout)
            if service == "EC2":
                return ElementTree.fromstring(xml("Response", self._ec2(request), "item"))
            return ElementTree.fromstring(xml("Response", {"Result": self._query(request)}, "member"))

        return SimpleNamespace(ask=ask, dry_run=dry_run)

    def _ec2(self, request: dict[str, str]) -> dict[str, Any]:
        action, target = request["Action"], request.get("NetworkInterfaceId", "")
        if action == "AssociateAddress":
            self.holders = {address: "" if eni == target else eni for address, eni in self.holders.items()}
        if "DestinationIpv6CidrBlock" in request:
            self.nat64_routes[request["RouteTableId"]] = target
        elif not action.startswith("Describe"):
            changed = request.get("RouteTableId") or request.get("AllocationId") or request["AssociationId"]
            (self.routes if action == "ReplaceRoute" else self.holders)[changed] = target
            self.writes.append(changed)
        return {
            "routeTableSet": [
                {
                    "routeTableId": table,
                    "routeSet": [
                        {"destinationCidrBlock": "0.0.0.0/0", "networkInterfaceId": eni},
                        *({"destinationCidrBlock": cidr, "gatewayId": "local"} for cidr in self.cidrs),
                        *self._ipv6_routes(table),
                    ],
                    "associationSet": [
                        *({"subnetId": cidr, "main": "false"} for cidr, own in self.subnets.items() if own == table),
                        *([{"main": "true"}] if table == self.main_table else []),
                    ],
                }
                for table, eni in self.routes.items()
            ],
            "subnetSet": [{"subnetId": cidr, "cidrBlock": cidr} for cidr in self.subnets],
            "addressesSet": [
                {"allocationId": each, "associationId": each, "privateIpAddress": PRIVATE_IPS[eni]}
                for each, eni in self.holders.items()
                if {each, eni} & {*request.values()}
            ],
        }

    def _ipv6_routes(self, table: str) -> list[dict[str, str]]:
        routes = [{"destinationIpv6CidrBlock": cidr, "gatewayId": "local"} for cidr in self.ipv6_cidrs]
        if table in self.nat64_routes:
            routes.append({"destinationIpv6CidrBlock": "64:ff9b::/96", "networkInterfaceId": self.nat64_routes[table]})
        return routes

    def _query(self, request: dict[str, str]) -> dict[str, Any]:
        action = request["Action"]
        if action == "DescribeStackResources":
            return {"StackResources": self._stack(request["StackName"])}
        if action == "DeleteStack":
            self.stacks.pop(request["StackName"], None)
        if "Lifecycle" in action:
            if self.lifecycle != model.PENDING_WAIT:
                raise api.ApiError("ValidationError")
            self._hook_at = self.now
        states = {"CompleteLifecycleAction": model.IN_SERVICE, "TerminateInstanceInAutoScalingGroup": model.TERMINATING}
        self.lifecycle = states.get(action, self.lifecycle)
        member = {"AutoScalingGroupName": self.group, "LifecycleState": self.lifecycle}
        return {
            "AutoScalingInstances": [member] if self.group else [],
            "AutoScalingGroups": [{"LaunchTemplate": {"Version": "2"}, "Instances": [{"InstanceId": "i-1"}]}],
        }

    def _stack(self, name: str) -> list[dict[str, str]]:
        if name not in self.stacks:
            raise api.ApiError("ValidationError")
        status, since = self.stacks[name]
        timestamp = datetime.fromtimestamp(since, UTC).isoformat()
        return [
            {"ResourceType": "WaitConditionHandle", "PhysicalResourceId": f"https://s3.invalid/{name}"},
            {"ResourceType": "WaitCondition", "ResourceStatus": status, "Timestamp": timestamp, "StackId": name},
        ]

    def _signal(self, _method: str, path: str, _headers: object, body: bytes, _timeout: float) -> Mock:
        self._count("CloudFormation: signal", OSError("503"))
        name, signal = path.strip("/?"), json.loads(body)
        has_failed = signal["Status"] == "FAILURE"
        self.stacks[name] = "CREATE_FAILED" if has_failed else "CREATE_COMPLETE", self.stacks[name][1]
        if has_failed:
            self.outcome = signal["Reason"]
        elif name.endswith("routes"):
            self.outcome, self.objects["receipt"] = "ready", [model.dump(model.Receipt([self._first_stack, name]))]
        else:
            self._first_stack = name
            self.routes = {"rtb-a": "eni-a", "rtb-b": "eni-b"}
            self.stacks[f"{self._prefix}-routes"] = "CREATE_IN_PROGRESS", self.now
        return Mock(status=200)


class Machine(node.Node):
    """A node with real state files that runs no program. It is active once the playbook has run."""

    def __init__(self, world: World, store: Any) -> None:
        self._world, self._host, self._store = world, HOSTS[0], store
        self.instance = launch.Instance(world.instance_id, "t4g.small", "ami-1", None)
        node.LAUNCH_VALUES_FILE.write_text(json.dumps({"image_id": "ami-1"}))  # as the user data does

    def target_lifecycle_state(self) -> str:
        return self._world.lifecycle.replace(model.PENDING_WAIT, model.IN_SERVICE)

    def location(self) -> tuple[str, str]:
        return self._world.locations.get(self.instance.id, ("vpc", "new.0"))

    def vpc_cidrs(self, family: str = "ipv4") -> list[str]:
        return self._world.cidrs if family == "ipv4" else self._world.ipv6_cidrs

    def configure(self, target: model.Target, *options: str) -> None:
        self._store.authkey()
        if "__cluster_is_replacement=true" in options:
            self._world.bans = [ban for ban in self._world.bans if ban.host != self._host]
        self._world.clients = target.variables["cluster_nodes"][0]["client_cidrs"]
        self._world.ipv6_clients = target.variables["cluster_nodes"][0].get("client_ipv6_cidrs", [])
        self._world.pending_at_configure.append(cutover.pending())

    def read_bans(self) -> list[bans.Ban]:
        return self._world.bans

    def status(self) -> model.Json:
        banned = [ban.host for ban in self._world.bans if any(home in ban.resource for home in HOSTS)]
        hosts = [{"name": name, "online": True, "ready": name not in banned, "serves": True} for name in HOSTS]
        services = [{"name": name, "holder": name} for name in self._world.homes]
        problems = [dict.fromkeys(("kind", "level", "text", "remedy", "host"), each) for each in self._world.problems]
        status = {"served": True, "hosts": hosts, "services": services, "troubles": problems}
        return status if self._world.pending_at_configure else {}

    def _succeed(self, *_arguments: Any) -> list[str]:
        return []

    attach_interface = allow_serving_alone = blocked_traffic = hand_over = stop_services = suspend_services = _succeed
    require_drained = _succeed
