# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Serve a large VPC through the emulator's listener, and make the nodes' reads of it with their own client.

The responses are prepared once, because moto would take much longer to write them than a node takes to read them.
"""

from __future__ import annotations

import functools
from contextlib import contextmanager
from unittest.mock import Mock, patch
from urllib.parse import parse_qsl

from rollout import clients, cloud, vpc_cache

from _evernat_core.drift import Expected
from evernat.aws.ec2 import Ec2
from evernat.aws.http_client import HttpClient
from evernat.aws.signature import Credentials
from evernat.aws.vpc import RESULT_ELEMENTS
from evernat.watcher.checks.drift_scan import DriftScanner
from evernat.watcher.checks.vpc_path import VpcPath
from tests.support.node.standby_vpc import ENI, GROUPS, INSTANCE, INTERFACE, MAC, OWN_IP, matches_table, xml

ROUTES = 100  # in each table
TAGS = [{"key": f"example.com/tag-{number}", "value": "a value of a typical length"} for number in range(50)]
SERVED = ["rtb-1", "rtb-2"]  # rtb-0 is that of the NAT subnet
NAMESPACE = "http://ec2.amazonaws.com/doc/2016-11-15/"


def _table(number):
    target = {"networkInterfaceId": ENI} if f"rtb-{number}" in SERVED else {"gatewayId": "igw-1"}
    propagated = {"gatewayId": "vgw-0123456789abcdef0", "state": "active", "origin": "EnableVgwRoutePropagation"}
    return {
        "routeTableId": f"rtb-{number}",
        "associationSet": [{"subnetId": f"subnet-{number}", "main": "false"}],
        "routeSet": [
            {"destinationCidrBlock": "10.0.0.0/16", "gatewayId": "local", "state": "active"},
            {"destinationCidrBlock": "0.0.0.0/0", **target, "state": "active"},
            *({"destinationCidrBlock": f"172.16.{each}.0/24", **propagated} for each in range(ROUTES - 2)),
        ],
    }


def _resources(call, count):
    if call["Action"] == "DescribeRouteTables":
        return [table for table in map(_table, range(count)) if matches_table(call, table)]
    if call["Action"] == "DescribeSubnets":
        subnets = [
            {"subnetId": f"subnet-{each}", "cidrBlock": f"10.0.{each}.0/24", "tagSet": TAGS}
            for each in range(min(count, 200))  # AWS's default quota
        ]
        return [each for each in subnets if {"vpc-id", each["subnetId"]} & {*call.values()}]
    if call["Action"] == "DescribeNetworkInterfaces" and ENI in call.values():
        return [{**INTERFACE, "subnetId": "subnet-0"}]
    return GROUPS if call["Action"] == "DescribeSecurityGroups" else []


@contextmanager
def serving(count):
    """Yield the URL of a VPC with this many route tables, and a list that gets the size of each response."""
    # Imported here, so that moto does not count towards the memory of a process that only reads.
    from lab.aws import listener, wire

    @functools.cache
    def respond(request):
        call = dict(parse_qsl(request.decode()))
        content = xml({RESULT_ELEMENTS[call["Action"]]: _resources(call, count)})
        return wire.indented(f'<Response xmlns="{NAMESPACE}">{content}</Response>'.encode(), wire.INDENTS["ec2"])

    def app(environ, start_response):
        body = respond(environ["wsgi.input"].read())
        sizes.append(len(body))
        start_response("200 OK", [])
        return [body]

    sizes = []
    server = listener.Listener(listener.bound_socket("127.0.0.1", 0), app, None)
    try:
        yield f"http://127.0.0.1:{server.port}", sizes
    finally:
        server.stop()


def connect(url):
    return Ec2("eu-west-1", HttpClient(url, "the EC2 endpoint"), lambda *_: Credentials("a", "b", "c"))


def drift_scanner(url):
    """Return the active node's scanner. The subnet of rtb-2 is missing from its clients."""
    expected = Expected(ENI, OWN_IP, tables=SERVED)
    path = VpcPath(lambda: ["10.0.1.0/24"])
    return DriftScanner(expected, (), lambda: (connect(url), lambda _timeout: INSTANCE), Mock(), MAC, path)


def rollout_read(url, folder):
    """Read and cache the VPC as a settled multi-AZ rollout does. Return the client networks of each node."""
    nodes = [{"name": each, "interface_id": ENI, "route_table_ids": [each], "client_cidrs": []} for each in SERVED]
    config = Mock(revision="1", vpc_id="vpc-1", hand_over=False, variables={"cluster_nodes": nodes})
    with (
        patch.object(cloud, "session", Mock(**{"ec2_client.return_value": connect(url)})),
        patch.object(vpc_cache, "CACHE_FILE", folder / "vpc.json"),
    ):
        vpc = vpc_cache.read(cloud.Cloud("eu-west-1", INSTANCE), Mock(), config, {}, is_settled=True)
    return [node["client_cidrs"] for node in clients.resolve(config.variables, vpc, ())["cluster_nodes"]]
