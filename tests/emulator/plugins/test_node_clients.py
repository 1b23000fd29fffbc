# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the nodes' AWS client against the emulator's listener: idle connections, large VPCs and pages."""

from __future__ import annotations

import base64
import select
import ssl
import time
from types import SimpleNamespace
from unittest.mock import Mock
from urllib.parse import quote

import pytest
from rollout import cloud

from _evernat_core.api import ApiError
from evernat.aws import http_client, own_interface, resolver, vpc
from evernat.aws.ec2 import Ec2
from evernat.aws.signature import Credentials
from evernat.resources.eip import client as eip_client
from evernat.resources.eip import routes
from evernat.state import api_errors
from evernat.watcher.checks import standby_path
from lab.aws import Aws, AwsSettings, access, tls
from lab.aws.listener import Listener, bound_socket
from tests.support.emulator import large_vpc
from tests.support.node.standby_vpc import ENI, MAC, OWN_IP, PEER_IP


@pytest.fixture(autouse=True)
def _no_state_files(monkeypatch):
    monkeypatch.setattr(api_errors, "count", Mock())
    monkeypatch.setattr(resolver, "cache_address", Mock())
    monkeypatch.setattr(eip_client, "LastKnown", Mock())


@pytest.fixture(params=["http", "https"])
def link(request, tmp_path, monkeypatch):
    """A client and its server's settings. `ports` has the source port of each request, and /drop gets no response."""
    ports = []

    def app(environ, start_response):
        ports.append(environ["REMOTE_PORT"])
        if environ["PATH_INFO"] == "/drop":
            raise ConnectionResetError
        start_response("200 OK", [])
        return [b"ok"]

    authority = tls.make_ca(tmp_path)
    context = tls.server_context(tls.make_cert(authority, ["localhost"]))
    monkeypatch.setattr(http_client, "tls_context", lambda: ssl.create_default_context(cafile=authority.certificate))
    server = Listener(bound_socket("127.0.0.1", 0), app, context if request.param == "https" else None, AwsSettings())
    client = http_client.HttpClient(f"{request.param}://localhost:{server.port}", "the server")
    yield SimpleNamespace(
        client=client,
        settings=server.settings,
        ports=ports,
        post=lambda path="/": client.request("POST", path, {}, b"x", 60.0).body,
    )
    client.close()
    server.stop()


@pytest.fixture
def frozen_clock(monkeypatch):
    """Keep each connection young, so that only its state decides."""
    monkeypatch.setattr(http_client, "time", SimpleNamespace(monotonic=lambda: 0.0, strptime=time.strptime))


def test_a_connection_that_has_vanished_is_no_error(link):
    link.settings.vanish_every = 1
    link.post()
    time.sleep(link.settings.idle_seconds + 0.5)
    assert (link.post(), len(link.ports)) == (b"ok", 2)


def test_a_connection_that_the_server_closes_early_is_no_error(link, frozen_clock):
    link.settings.idle_seconds = 1.5
    link.post()
    assert select.select([link.client._connection.sock], [], [], 60)[0]
    assert (link.post(), len(link.ports)) == (b"ok", 2)


def test_a_live_connection_is_reused_and_a_lost_request_is_not_repeated(link, frozen_clock):
    link.settings.idle_seconds = None
    link.client.open_early(60.0)
    link.client._opening.join(60.0)
    port = link.client._connection.sock.getsockname()[1]
    time.sleep(0.1)  # for the session tickets of TLS
    link.post()
    with pytest.raises(ApiError, match="ConnectionError"):
        link.post("/drop")
    assert link.ports == [port, port]


def test_a_signal_reaches_a_url_with_a_long_session_token_unchanged(monkeypatch):
    token = quote(base64.b64encode(bytes(range(256)) * 4), safe="")
    path, query = "/arn%3Aaws%3Acloudformation/Handle", f"X-Amz-Security-Token={token}&X-Amz-Expires=43199"
    seen = []

    def app(environ, start_response):
        seen.append(environ["QUERY_STRING"])
        start_response("200 OK", [])
        return [b""]

    monkeypatch.setattr(cloud, "session", Mock())
    server = Listener(bound_socket("127.0.0.1", 0), app, None)
    try:
        cloud.Cloud("eu-west-1", "i-1").signal(Mock(url=f"http://127.0.0.1:{server.port}{path}?{query}"), "nat-a")
    finally:
        server.stop()
    assert (seen, len(query) > 1400) == ([query], True)


def test_the_rollout_and_the_drift_scan_read_200_route_tables_and_subnets(tmp_path):
    with large_vpc.serving(200) as (url, _sizes):
        assert large_vpc.rollout_read(url, tmp_path) == [["10.0.1.0/24"], ["10.0.2.0/24"]]
        outcome = large_vpc.drift_scanner(url).scan()
    assert (outcome.trouble, [each.subnet_id for each in outcome.unserved]) == ("", ["subnet-2"])


def test_the_error_above_the_limit_names_the_limit_and_the_call():
    message = "the response of DescribeRouteTables exceeds this node's limit of 16 MiB"
    with large_vpc.serving(650) as (url, _sizes):
        reader = vpc.Reader(large_vpc.connect(url), lambda: 300.0)
        with pytest.raises(ApiError, match=message):
            reader.read("DescribeRouteTables", {"vpc-id": ["vpc-1"]})
        assert len(reader.read("DescribeRouteTables", {"route-table-id": large_vpc.SERVED})) == 2


def test_the_reads_of_a_failover_do_not_grow_with_other_route_tables():
    def response_sizes(tables):
        with large_vpc.serving(tables) as (url, sizes):
            ec2 = large_vpc.connect(url)
            reader = vpc.Reader(ec2, lambda: 60.0)
            [own] = reader.read("DescribeNetworkInterfaces", {"network-interface-id": [ENI]})
            settings = Mock(interface_id=ENI, route_tables=large_vpc.SERVED)
            assert standby_path._in_vpc(settings, reader, own, is_traced=False) == ""
            assert own_interface.why_unfit(ec2, ENI, OWN_IP, MAC, 60.0, peer_ip=PEER_IP, data_path=None) == ""
            assert len(eip_client.Client(ec2, "eipalloc-1").read_routes(large_vpc.SERVED)) == 2
        return sizes

    assert response_sizes(20) == response_sizes(200)


@pytest.mark.parametrize("needs_page_size", [False, True])
def test_each_reader_gets_all_route_tables_and_pages_only_if_it_must(monkeypatch, needs_page_size):
    with Aws(AwsSettings(needs_page_size=needs_page_size)) as aws:
        url = "http://{}:{}".format(*aws.listen("127.0.0.1", 0))
        operator = access.client("ec2", url, aws.settings.region)
        vpc_id = operator.create_vpc(CidrBlock="10.0.0.0/16")["Vpc"]["VpcId"]
        gateway = operator.create_internet_gateway()["InternetGateway"]["InternetGatewayId"]
        operator.attach_internet_gateway(InternetGatewayId=gateway, VpcId=vpc_id)
        tables = [operator.create_route_table(VpcId=vpc_id)["RouteTable"]["RouteTableId"] for _ in range(101)]
        operator.create_route(RouteTableId=tables[-1], DestinationCidrBlock="0.0.0.0/0", GatewayId=gateway)
        server = http_client.HttpClient(url, "the EC2 endpoint")
        ec2 = Ec2(aws.settings.region, server, lambda *_: Credentials("AKIAEXAMPLE", "secret", ""))
        monkeypatch.setattr(cloud, "session", Mock(**{"ec2_client.return_value": ec2}))
        mark = aws.calls.mark()

        assert len(vpc.Reader(ec2, lambda: 60.0).read("DescribeRouteTables", {"vpc-id": [vpc_id]})) == 102
        assert len(cloud.Cloud(aws.settings.region, "i-1").route_tables(vpc_id)) == 102
        targets = eip_client.Client(ec2, "eipalloc-1").read_routes([*tables, "rtb-deleted"])
        assert {route.table: target.state for route, target in targets.items()} == {
            tables[-1]: routes.ACTIVE,
            "rtb-deleted": routes.NO_TABLE,
        }
        sizes = [call.params.get("MaxResults") for call in aws.calls.since(mark)]
        assert sizes == ([None, "100", "100"] if needs_page_size else [None]) * 3
