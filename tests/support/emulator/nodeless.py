# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Stand in for `ssh` and `ansible-playbook` where the acceptance command runs on the emulator, without nodes.

All AWS resources come from the real roles. Only the work on the nodes, and the clients' measurements, are left out.
Usage: python -m tests.support.emulator.nodeless PROGRAM ARGUMENTS
"""

from __future__ import annotations

import json
import os
import subprocess
import sys
import time
from pathlib import Path

HERE = Path(__file__).resolve().parent
TRIAL_MACHINES = HERE.parents[1] / "emulator/ansible/trial_machines.yml"
FAULT = {"worst_ms": 0, "connections": 1, "connections_alive": 1, "longest_pause_ms": 0, "addresses": []}
RECORD = {
    "faults": dict.fromkeys(("terminate", "planned move", "crash"), FAULT),
    "runs": [{"fault": "crash", "phases": {"associate": 0.1}, "traffic": {"settled": True}}],
    "ec2": {"runs": [dict.fromkeys(("tag", "call", "release", "route", "off", "on"), 0.1)]},
    "harm": [],
    "causes": [],
}


def cluster():
    """Return the run's name, its public subnet and its client route table."""
    if Path("pair.json").exists():
        pair = json.loads(Path("pair.json").read_text())
        return pair["provision_name"], pair["provision_subnet_id"], pair["provision_route_table_ids"][0]
    module = json.loads(Path("main.tf.json").read_text())["module"]["nat"]
    return module["name"], module["zones"]["a"]["subnet_id"], module["zones"]["a"]["route_tables"]["private"]


def ec2():
    import boto3

    return boto3.client("ec2")


def ssh():
    """Print the log of a client that has the address of its route's target, and that has run for a while."""
    [table] = ec2().describe_route_tables(RouteTableIds=[cluster()[2]])["RouteTables"]
    [route] = [each for each in table["Routes"] if each["DestinationCidrBlock"] == "0.0.0.0/0"]
    if "NatGatewayId" in route:
        [gateway] = ec2().describe_nat_gateways(NatGatewayIds=[route["NatGatewayId"]])["NatGateways"]
        address = gateway["NatGatewayAddresses"][0]["PublicIp"]
    else:
        [eni] = ec2().describe_network_interfaces(NetworkInterfaceIds=[route["NetworkInterfaceId"]])[
            "NetworkInterfaces"
        ]
        address = eni["Association"]["PublicIp"]
    for second in range(10 * int(time.time() - Path("key").stat().st_mtime)):
        print(second, address)


def activate():
    """Give the first node the egress IP and the route, as Pacemaker does."""
    (run, _subnet, table), client = cluster(), ec2()
    [node] = client.describe_instances(Filters=[{"Name": "tag:Name", "Values": [f"{run}-a"]}])["Reservations"]
    [eni] = [each for each in node["Instances"][0]["NetworkInterfaces"] if each["Attachment"]["DeviceIndex"] == 1]
    target = {"NetworkInterfaceId": eni["NetworkInterfaceId"]}
    route = {"RouteTableId": table, "DestinationCidrBlock": "0.0.0.0/0", **target}
    for address in client.describe_addresses(Filters=[{"Name": "tag:evernat:pair", "Values": [run]}])["Addresses"]:
        if "AssociationId" not in address:
            client.associate_address(AllocationId=address["AllocationId"], **target)
            client.create_route(**route)
    client.replace_route(**route)


def playbook(name, *arguments):
    def play(*words, **variables):
        program = Path(sys.executable).with_name("ansible-playbook")
        subprocess.run([program, *words, *arguments, "-e", json.dumps(variables)], check=True)

    if name == "evernat.aws.site":
        if "provision_end_bypass" not in arguments[-1]:
            play(
                HERE / "provision.yml",
                HERE / "replacement.yml",
                revision="1",
                verify_egress_url=os.environ["EGRESS_URL"],
            )
        if Path("pair.json").exists():
            activate()
    elif name == "evernat.aws.trial":
        run, subnet, _table = cluster()
        if os.environ.get("TRIAL_IMAGE"):  # otherwise skipped, because it leaves nothing
            vpc = ec2().describe_subnets(SubnetIds=[subnet])["Subnets"][0]["VpcId"]
            play(TRIAL_MACHINES, image=os.environ["TRIAL_IMAGE"], provision_vpc_id=vpc)
        Path(f"trial-{run}.json").write_text(json.dumps(RECORD))
    else:
        play(name)


if __name__ == "__main__":
    if "-G" in sys.argv:  # prints the configuration, and connects to nothing
        os.execv("/usr/bin/ssh", sys.argv[1:])
    ssh() if sys.argv[1] == "ssh" else playbook(*sys.argv[2:])
