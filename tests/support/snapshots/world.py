# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Simulate the responses of the nodes and of AWS to the playbook of a scene."""

from __future__ import annotations

import base64
import json
import re
import sys
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field
from types import SimpleNamespace
from typing import Any

from ansible_collections.evernat.aws.plugins.module_utils._aws.executor import walk
from ansible_collections.evernat.aws.plugins.plugin_utils import _aws_action
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.model import role_input
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.model.factory import build_cluster
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.model.identity import Identity

from tests.support.plugins.sample_pair import PLACE
from tests.support.snapshots.answers import MADE, Answers
from tests.support.snapshots.inventories import (
    DESCRIBED,
    HOSTS,
    OF_ZONES,
    PAIR,
    TERRAFORM_ZONES,
    VERIFIED,
    ZONES,
)

FACTS = {
    "ansible_distribution": "Debian",
    "ansible_distribution_release": "trixie",
    "ansible_distribution_major_version": "13",
    "ansible_os_family": "Debian",
    "ansible_memtotal_mb": 1910,
    # All hosts have the links of all.
    **{
        f"ansible_ens{at}": {"device": f"ens{at}", "ipv4": {"address": address}}
        for at, address in enumerate(("10.0.1.10", "10.0.1.11", "10.0.1.12", "10.0.3.11", "10.0.5.11"), 5)
    },
    **{f"ansible_link{at}": {"device": f"link{at}", "ipv4": {"address": f"10.0.7.{at}"}} for at in (11, 12)},
    **{f"ansible_zone{at}": {"device": f"zone{at}", "macaddress": f"06:00:00:00:00:0{at}"} for at in (1, 2, 3)},
}
MAC = "02:00:00:00:00:64"
KEY = "0123456789abcdef" * 16
# What roles/cluster/tasks/configure/read_state.yml finds on a host that has no cluster, and on one of a pair at work.
NO_CLUSTER = f"new {KEY}\n"
# The cluster of one host that Debian's packages start, on a host that the user has set up.
DEBIANS_OWN = f"new {KEY}\nhas its own policy-rc.d\ninstalled\n"
AT_WORK = f"""new {KEY}
cluster_name: nat
installed
key 1234
running
nodelist.node.0.ring0_addr (str) = 10.0.1.10
nodelist.node.1.ring0_addr (str) = 10.0.1.11
members nat-a nat-b
known nat-a nat-b
started
"""


MOVE = re.compile(r"--from=(\S*) --service=\S*$")  # the end of a planned move that is not a mere question
MOVES = [{"phases": {"detach": 9.0, "attach": 9.0}}, {"phases": {"detach": 2.5, "attach": 2.0}}]  # the latest one last
CLIENT = {
    "settled": True,
    "moment": 100.0,
    "outage_ms": 2500,
    "probes": 1000,
    "probes_lost": 250,
    "connections": 21,
    "connections_alive": 21,
    "died": [],
    "longest_pause_ms": 3100,
    "icmp_errors": True,
    "addresses": ["198.51.100.7"],
    "answers": [[0.0, 2.0, True], [2.0, 4.5, False], [4.5, 10.0, True]],
}
# The sample account has names for IDs. The role cluster accepts only what its agents can parse.
AGENTS_IDS = {
    "eni-nat": "eni-0000a001",
    "eipalloc-7": "eipalloc-00000007",
    "sg-nat": "sg-0000a002",
    "rtb-clients": PAIR["provision_route_table_ids"][0],
}
TABLES = [AGENTS_IDS["rtb-clients"], *(f"rtb-0123456789abcdef{at}" for at in range(3))]  # then those of ZONES
AGE = {"what": "a changed route", "n": 5, "not_shown": 0, "longest_until_shown_s": 0.3, "longest_old_after_new_s": 0}
UP_TO_DATE = {"packages": [], "unfinished": [], "restarts": [], "reboot_reasons": [], "shortfall": ""}
# Module results that are the same in every scene.
TOLD: dict[str, dict[str, Any]] = {
    "setup": {"ansible_facts": FACTS},
    "nat_host_revision": {"revision": "3f0c9a1be27d"},
    "trial_traffic": CLIENT,
    "trial_questions": {"answers": [{"question": "Is it so?", "seen": "yes"}], "ages": [AGE]},
    "pause": {"user_input": "yes"},
    "ec2_vpc_route_table_info": {
        "route_tables": [
            {"id": TABLES[0], "associations": [{"subnet_id": "subnet-clients"}]},
            *({"id": each, "associations": [{"subnet_id": each.replace("rtb", "subnet")}]} for each in TABLES[1:]),
            {"id": TABLES[-1], "associations": [{"subnet_id": "subnet-chosen"}]},
        ]
    },
    "ec2_vpc_subnet_info": {"subnets": [{"subnet_id": "subnet-public"}, {"subnet_id": "subnet-clients"}]},
    "ec2_instance_type_info": {"instance_types": [{"processor_info": {"supported_architectures": ["x86_64"]}}]},
    "ec2_ami_info": {
        "images": [
            {"image_id": f"ami-of-{month}", "creation_date": f"2026-{number}-01", "tags": {}}
            for month, number in (("october", 10), ("december", 12), ("november", 11))
        ]
    },
    "ec2_security_group": {"group_id": "sg-trial"},
}
# The results of the role provision and the module nat_pair_info for a multi-AZ cluster.
SHOWN = [
    {"name": name, "ansible_host": f"203.0.113.{at}", "ssh_port": 22, "variables": own}
    for at, (name, own) in enumerate(VERIFIED["evernat_hosts"]["hosts"].items(), 8)
]
IN_ZONES_TOLD = {
    "name": "nat",
    "availability_zone": None,
    "hosts": [
        {"name": node["name"], "instance_id": f"i-{node['name'][-1]}", "private_ip": node["address"]}
        for node in reversed(DESCRIBED["nodes"])
    ],
    "routes": [],
    "addresses": [{"public_ip": node["public_ip"]} for node in DESCRIBED["nodes"]],
    "troubles": [{"text": "AWS tracks the flows"}, {"text": "A rule is missing"}],
}


@dataclass
class Scene:
    """A playbook, by name or path, and its environment.

    cluster: a node's existing cluster state. upgrades: its pending upgrades.
    """

    playbook: str
    options: Sequence[str] = ()
    variables: Mapping[str, Any] = field(default_factory=lambda: PAIR)
    inventory: Mapping[str, Any] = field(default_factory=dict)
    ssh_config: str = "proxyjump bastion"  # the output of `ssh -G`
    is_new: bool = False  # nothing of it is in AWS yet
    is_made: bool = False  # by now
    cluster: str = AT_WORK
    upgrades: Mapping[str, Any] = field(default_factory=dict)
    paths: Sequence[str] = ()  # files that an earlier run left on the nodes
    shown: Sequence[Any] = ()  # the hosts that AWS has, with a host per zone
    applied: Mapping[str, Any] = field(default_factory=dict)  # the variables on the instances of a Terraform cluster
    migrates: bool = False  # another NAT instance has the Elastic IP and the route
    is_spot: bool = False
    blocks_clients: bool = False  # the user's rules in FORWARD do
    enforces: bool = False  # the nodes' egress filter does
    fails: str = ""  # a module
    exit_code: int = 0
    leaving: list[str] = field(default_factory=list)  # the host to drain at the first call, and at the next

    def answer(self, name: str, arguments: Mapping[str, Any], past: Sequence[Mapping[str, Any]]) -> Any:
        """name: of a module, or empty for a command. past: the notes until now, the last of this task."""
        holder, is_first = _holder(past), not past[-1]["asked"]
        has_zones = self.inventory in (ZONES, VERIFIED, TERRAFORM_ZONES) or bool(self.shown)
        status = _status_in_zones(past) if has_zones else _status(holder, len(past))
        if name and name == self.fails:
            return {"failed": True, "msg": "EC2 does not answer."}
        if name == "ec2_ami_info" and arguments.get("image_ids"):
            return {"images": []}  # the hosts have outlived theirs
        if name == "slurp" and self.applied:
            inventory = json.dumps({"evernat_hosts": {"hosts": {}, "vars": self.applied}})
            return {"content": base64.b64encode(inventory.encode()).decode()}
        if name in TOLD:
            return TOLD[name]
        if name == "nat_host_packages":
            return {**UP_TO_DATE, **({} if arguments["step"] == "list" else self.upgrades)}
        if name == "host_state":
            if self.is_new and is_first and arguments.get("packages"):
                return {"missing": arguments["packages"]}
            files = [each["path"] for each in arguments.get("files", ()) if each.get("when", True)]
            return {"files": files, "found": [path for path in arguments.get("find", ()) if path in self.paths]}
        if name == "nat_pair_info":
            return {"pairs": [IN_ZONES_TOLD if has_zones else _as_module_tells(holder)]}
        if name in ("ec2_instance", "ec2_instance_info"):
            asked = [each["ec2_instance"]["state"] for note in past for each in note["asked"] if "ec2_instance" in each]
            state = "stopped" if asked[-1:] == ["stopped"] else "running"
            found = [_machine(each, state) for each in arguments.get("instance_ids") or [arguments["name"]]]
            found[-1].update({"instance_lifecycle": "spot"} if self.is_spot else {})
            return {"instances": found}
        if name == "nat_host_verify":
            questions = arguments["questions"]
            answers = dict.fromkeys(questions["commands"], _said(""))
            if "status" in questions:
                answers.update(status=_said(status))
            if questions.get("egress"):
                answers.update(egress=_said(questions["egress"]["address"]))
            return {"answers": answers}
        text = str(arguments.get("command") or arguments.get("_raw_params") or arguments.get("cmd") or "")
        if text.startswith("ls -d"):
            return _said("\n".join(self.paths))
        if text.startswith("grep") and "egress.json" in text:
            return {**_said(""), "rc": 0 if self.enforces else 2}
        if self.blocks_clients and "FORWARD" in arguments.get("stdin", ""):
            return {**_said("The upgrade is refused."), "rc": 2}
        if text.endswith(" write") and self.is_new and is_first:
            return _said("library.json\n")
        if "cloud-init status" in text:
            return {"rc": 2}
        if "evernat move" in text:
            moves = [{}] * any(f"--from={old} " in text for old in ("", holder))
            return _said(json.dumps({"moves": moves, "refused": "", "text": "It is said what moved."}))
        if "evernat measure" in text:
            return _said(json.dumps({"runs": [{"call": 0.1, "detach": 2.5, "attach": 2.0, "link": 0.5}]}))
        known = {"corosync/authkey": self.cluster, "status --json": status}
        return _said(next((said for part, said in known.items() if part in text), ""))

    def reach(self, handler: Any, note: Callable[[dict[str, Any]], None]) -> None:
        """AWS, for an action that asks it from this process."""
        action = type(handler).__module__
        name = action.rpartition(".")[2]
        answers = Answers()
        cluster = Identity("123456789012", "eu-west-1", "vpc-1", "nat")

        def ask(region: str, question: Callable[[Any], Any], seconds: float = 0.0) -> Any:
            of_task = handler._access["region"]  # it is there once the action has read its task's options
            return question({"region": region or of_task, "seconds": seconds})

        def carry_out(plan: Any, apis: Any, say: Callable[[str], None] = lambda text: None) -> Any:
            return walk(plan, lambda steps: [answers.to(step) for step in steps], say)

        def look(wanted: Mapping[str, Any], looks: int, executed: Any = None) -> Any:
            handler._target = cluster
            self.is_made = self.is_made or not self.is_new or executed is not None
            if self.migrates:
                return build_cluster(wanted, before_cutover())
            return build_cluster(
                wanted, in_aws(has_routes=not self.is_new) if self.is_made else _with_agents_ids(PLACE)
            )

        def remove(options: Mapping[str, Any], apis: Any, is_check: bool, _report: Any) -> dict[str, Any]:
            place = {key: value for key, value in options.get("place", {}).items() if value}
            note({name: {**options, "place": place, **apis, "is_check": is_check}})
            return {"changed": True, "cluster": str(cluster), "goes": ["nat-a", "nat-b", "the interface"]}

        def keep(wanted: Any, disks: Any, apis: Any, is_check: bool, say: Callable[[str], None]) -> Any:
            revisions = {host: disk.get("revision", "") for host, disk in disks.items()}
            note({name: {"revisions": revisions, **apis, "is_check": is_check}})
            say(f"{'would' if is_check else '1/1'} make an image of nat-a")
            return {"changed": True, "steps": ["make an image of nat-a"], "warnings": []}

        def verify(wanted: Any, disks: Any, apis: Any) -> list[str]:
            note({"verifies replacement": {host: disk.get("revision", "") for host, disk in disks.items()}})
            return []

        stand_ins: dict[str, dict[str, Any]] = {
            "nat_pair": {"execute": carry_out, "controller_public_ip": lambda url: "192.0.2.50"},
            "nat_pair_removal": {"run": remove},
            "nat_pair_verify": {
                "describe_pair": lambda pair, apis: note({name: {"pair": pair, **apis}}) or in_aws(name=pair),
                "replacement": SimpleNamespace(verify=verify),
            },
            "nat_replacement": {"replacement": SimpleNamespace(run=keep, verify=verify)},
        }
        _aws_action.execute = carry_out
        if self.shown:
            role_input.hosts = lambda pair: self.shown
        if name == "nat_pair":
            provision = handler._provision

            def with_leaving(wanted: Any, options: Any, variables: Any, outcome: Any) -> None:
                provision(wanted, options, variables, outcome)
                is_repeated = "__provision_result" in variables  # each task runs in a process of its own
                outcome.leaving = self.leaving[1:] if is_repeated else self.leaving[:1]

            handler._provision = with_leaving
        assert stand_ins.get(name, {}).keys() <= vars(sys.modules[action]).keys()  # or the real function would run
        vars(sys.modules[action]).update(stand_ins.get(name, {}))
        handler.request, handler._discover = ask, look
        handler._display = SimpleNamespace(display=lambda text, **_stream: note({"says": text}))


def _machine(name: str, state: str) -> dict[str, Any]:
    """Return an instance by its name or ID. The last letter distinguishes the instances."""
    zone, number = name[-1], ord(name[-1])
    return {
        "instance_id": name,
        "instance_type": "t3.small",
        "image_id": f"ami-of-{name}",
        "vpc_id": "vpc-1",
        "subnet_id": f"subnet-of-{name}",
        "private_ip_address": f"10.0.2.{number}",
        "public_ip_address": f"198.51.100.{number}",
        "placement": {"availability_zone": f"eu-west-1{zone}"},
        "state": {"name": state},
    }


def _holder(past: Sequence[Mapping[str, Any]]) -> str:
    """Return the active node, after the switchovers and faults so far."""
    holder = "nat-a"
    for note in past:
        is_fault = note["task"] in (
            "Reset the active node",
            "Hang the active node",
            "Reboot the active node",
            "Stop the active instance",
        )
        if is_fault or any(old in ("", holder) for old in _moved_from(note)):
            holder = next(name for name in HOSTS if name != holder)
    return holder


def _moved_from(note: Mapping[str, Any]) -> list[str]:
    """The old host of each planned move of a task; empty where it names none."""
    commands = [each[""] for each in note["asked"] if "" in each]
    return [found[1] for found in map(MOVE.search, commands) if found]


def _status_in_zones(past: Sequence[Mapping[str, Any]]) -> str:
    """All hosts serve, but for the one that has given its clients up last."""
    idle = [old for note in past for old in _moved_from(note)][-1:]
    names = [*OF_ZONES["hosts"]]
    hosts = [{"name": name, "online": True, "ready": True, "serves": name not in idle} for name in names]
    services = [
        {
            "name": name,
            "home": name,
            "holder": stand_in if name in idle else name,
            "since": len(past),
            "hosts": [{"name": name}, {"name": stand_in}],
            "elastic_ip": f"203.0.113.{at}",
            "moves": MOVES,
        }
        for at, (name, stand_in) in enumerate(zip(names, [*names[1:], names[0]]), 1)
    ]
    return json.dumps({"holder": None, "served": True, "hosts": hosts, "services": services, "troubles": []})


def _status(holder: str, since: int) -> str:
    hosts = [{"name": name, "online": True, "ready": True, "serves": name == holder} for name in HOSTS]
    told = {"holder": holder, "served": True, "hosts": hosts, "troubles": [], "replicated": 7, "moves": MOVES}
    return json.dumps({**told, "since": since})


def _as_module_tells(holder: str) -> dict[str, Any]:
    hosts = [
        {"name": name, "instance_id": f"i-{name[-1]}", "private_ip": f"10.0.1.{place}", "is_holder": name == holder}
        for place, name in enumerate(HOSTS, 10)
    ]
    return {
        "name": "nat",
        "availability_zone": "eu-west-1a",
        "hosts": hosts,
        "routes": [{"destination_cidr_block": "0.0.0.0/0", "route_table_id": each} for each in ("rtb-idle", TABLES[0])],
        "addresses": [{"public_ip": each} for each in ("198.51.100.7", None, "198.51.100.8")],
        "troubles": [],
    }


def _with_agents_ids(account: Mapping[str, Any]) -> dict[str, Any]:
    text = json.dumps(account)
    for name, valid_id in AGENTS_IDS.items():
        text = text.replace(f'"{name}"', f'"{valid_id}"')
    return json.loads(text)


def in_aws(has_routes: bool = True, name: str = "nat") -> dict[str, Any]:
    """The whole pair, with the clients' routes or without."""
    found = json.loads(re.sub(r'(?<=["/])nat\b', name, json.dumps(_with_agents_ids({**PLACE, **MADE}))))
    found["interfaces"][0]["MacAddress"] = MAC
    found["tables"][1]["Routes"] *= has_routes
    for host in found["instances"]:
        host.update(InstanceType="t3.small", Architecture="x86_64", ImageId="ami-debian")
    found["groups"][0]["IpPermissions"][0]["IpRanges"] = [{"CidrIp": each} for each in PAIR["provision_client_cidrs"]]
    found["groups"][0]["IpPermissions"] += [
        {"IpProtocol": protocol, "FromPort": 0, "ToPort": 65535, "IpRanges": [{"CidrIp": "0.0.0.0/0"}]}
        for protocol in ("tcp", "udp")
    ]
    return found


def before_cutover() -> dict[str, Any]:
    found = in_aws()
    for each in (found["addresses"][0], *found["tables"][1]["Routes"]):
        each["NetworkInterfaceId"] = "eni-old"
    return found


def _said(text: str) -> dict[str, Any]:
    return {"rc": 0, "stdout": text, "stdout_lines": text.splitlines(), "stderr": "", "msg": ""}
