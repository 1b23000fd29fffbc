# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the validation of the settings of the roles router, monitoring and cluster."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.evernat.aws.plugins.plugin_utils._settings.problem import texts
from ansible_collections.evernat.aws.plugins.plugin_utils._settings.rules import cluster, monitoring, nodes, router


def check_router(settings: dict[str, Any], facts: dict[str, Any]) -> list[str]:
    return texts(router.node_problems(settings, facts))


def check_monitoring(settings: dict[str, Any], facts: dict[str, Any]) -> list[str]:
    return texts(monitoring.node_problems(settings, facts))


def check_cluster(settings: dict[str, Any], facts: dict[str, Any]) -> list[str]:
    return texts(cluster.node_problems(settings, "nat-a", facts))


def check_nodes(settings: dict[str, Any], own_addresses: list[str]) -> list[str]:
    return texts(nodes.problems(settings, "nat-a", own_addresses))


ROUTER = {
    "eni_ip": "10.0.1.100",
    "eni_last_ip": "10.0.1.100",
    "eni_mac": "06:00:00:00:00:01",
    "client_cidrs": ["10.0.2.0/24"],
    "mark": 69,
    "replication": True,
    "sync_address": "10.0.1.11",
    "sync_peer": "10.0.1.12",
}
MONITORING = {"cloudwatch_namespace": "", "region": "eu-west-1", "webhook": "", "topic_arn": "", "interval": 15}
FACTS = {"processor_count": 2, "ens5": {"device": "ens5", "ipv4": {"address": "10.0.1.11"}}}


@pytest.mark.parametrize(
    ("changed", "said"),
    [
        ({}, []),
        (
            {"eni_ip": "10.0.1", "eni_last_ip": "10.0.1"},
            [f"router_{name}: 10.0.1 is not an IPv4 address." for name in ("eni_ip", "eni_last_ip")],
        ),
        ({"eni_mac": "06:00"}, ["router_eni_mac: 06:00 is not a MAC address."]),
        ({"client_cidrs": []}, ["router_client_cidrs is empty: no client could use the NAT."]),
        ({"eni_mac": "06-00-00-00-00-01"}, ["router_eni_mac: 06-00-00-00-00-01 is not a MAC address."]),
        *(
            ({"table": table}, [f"router_table is {table}: it must be above 0, and Linux uses 253 to 255 itself."])
            for table in (0, 254)
        ),
        (
            {"sync_address": "10.0.1.13"},
            ["router_sync_address: no interface of this node has the address 10.0.1.13."],
        ),
        ({"sync_address": "", "replication": False}, []),
        ({"sync_peer": "10.0.1"}, ["router_sync_peer: 10.0.1 is not an IPv4 address."]),
        ({"hosts": ["10.0.1.11"]}, ["router_hosts has 10.0.1.11, and not router_sync_peer (10.0.1.12)."]),
        ({"hosts": ["10.0.1.12", "10.0.1.11"]}, []),
        ({"hosts": ["10.0.1.12", "10.0.1.11"], "node_ids": [32, 1]}, []),
        *(
            (
                {"hosts": ["10.0.1.12", "10.0.1.11"], "node_ids": ids},
                [
                    f"router_node_ids has the node IDs {ids} for 2 nodes. Give each node a different ID from 1 to 32,"
                    " or set none."
                ],
            )
            for ids in ([2], [2, 2], [0, 1], [1, 33], [1, 2, 2])
        ),
        (
            {"hosts": ["10.0.1.12", "10.0.1.13"]},
            ["router_hosts has 10.0.1.12, 10.0.1.13, and not router_sync_address (10.0.1.11)."],
        ),
    ],
)
def test_a_router(changed: dict[str, Any], said: list[str]) -> None:
    assert check_router({**ROUTER, **changed}, FACTS) == said


def test_missing_router_settings_are_named() -> None:
    given = {name: value for name, value in ROUTER.items() if name not in ("eni_mac", "client_cidrs")}
    assert check_router(given, {}) == ["router_eni_mac is missing.", "router_client_cidrs is missing."]
    assert check_router({}, {})[0] == "router_eni_ip is missing."


def test_without_link_facts_only_the_format_of_the_own_address_is_validated() -> None:
    said = check_router({**ROUTER, "sync_address": "10.0.1"}, {"python": {"version": 3}})
    assert said == ["router_sync_address: 10.0.1 is not an IPv4 address."]


@pytest.mark.parametrize(
    ("changed", "said"),
    [
        ({}, []),
        ({"webhook": "https://hooks.example/nat", "topic_arn": "arn:aws:sns:eu-west-1:123456789012:nat"}, []),
        ({"webhook": "hooks.example/T0/SECRET"}, ["monitoring_webhook is not a URL: it must begin with https://."]),
        ({"topic_arn": "nat"}, ["monitoring_topic_arn: nat is not the ARN of an SNS topic."]),
        ({"cloudwatch_namespace": "Company/NAT"}, []),
        ({"region": ""}, []),
        (
            {"cloudwatch_namespace": "NAT", "region": ""},
            ["monitoring_region is missing: CloudWatch endpoints are regional."],
        ),
        (
            {"cloudwatch_namespace": "AWS/NATGateway"},
            [
                "monitoring_cloudwatch_namespace: AWS/NATGateway is not valid. It must have up to 255 letters,"
                " digits and ._/#-, and must not begin with AWS/."
            ],
        ),
    ],
)
def test_monitoring(changed: dict[str, Any], said: list[str]) -> None:
    assert check_monitoring({**MONITORING, **changed}, {"distribution": "Debian"}) == said


def test_monitoring_needs_no_region_before_there_is_a_host() -> None:
    assert texts(monitoring.problems({**MONITORING, "cloudwatch_namespace": "NAT", "region": ""})) == []


@pytest.mark.parametrize(
    ("webhook", "is_warned"),
    [
        *(
            (f"http://{host}/nat", True)
            for host in ("hooks.internal", "10.0.0.9", "203.0.113.9", "localhost.example.com")
        ),
        *((f"http://{host}/nat", False) for host in ("127.0.0.1:9000", "[::1]:9000", "localhost")),
        ("https://hooks.example/nat", False),
    ],
)
def test_a_token_in_clear_text_is_warned_of(webhook: str, is_warned: bool) -> None:
    warnings = monitoring.warnings({"webhook": webhook, "webhook_token": "SECRET"})
    assert bool(warnings) is is_warned
    assert "SECRET" not in "".join(warnings)
    assert monitoring.warnings({"webhook": webhook}) == []


PARTLY = {"token": 1000, "consensus": 500, "knet_ping": {}, "check_interval": 300, "path_targets": [], "authkey": ""}
CLUSTER_ALONE = {**PARTLY, "path_holddown": 600, "stickiness": 1000, "fencing": "none"}


@pytest.mark.parametrize(
    "name", ["nat", "Prod NAT", "nat_1.eu (west)", "R&D <NAT>", "O'Brien NAT", 'a"b', "a$(id)", "a\nb", ""]
)
def test_a_clusters_name_is_free_text_that_no_shell_reads(name: str) -> None:
    problems = texts(cluster.problems({**CLUSTER_ALONE, "name": name}))
    assert bool(problems) == any(sign in name for sign in "'\"$\n") or (not name and problems)
    assert all(each.startswith(f"cluster_name is {name}") for each in problems)


def test_missing_cluster_settings_are_named() -> None:
    needed = ("name", "region", "eni_id", "eni_mac", "eni_ip", "subnet_cidr")
    said = check_cluster({**CLUSTER_ALONE, "nodes": []}, {})
    assert said == [f"cluster_{name} is missing." for name in needed]


@pytest.mark.parametrize(
    ("key", "said"),
    [
        ("", ""),
        ("Key7" * 64, ""),
        ("Key7" * 32, "cluster_authkey has 128 characters, 0 of them not printable ASCII"),
        ("Key7" * 63 + "Key\n", "cluster_authkey has 256 characters, 1 of them not printable ASCII"),
        ("Key7" * 63 + "äöüß", "cluster_authkey has 256 characters, 4 of them not printable ASCII"),
    ],
)
def test_an_authkey_is_not_shown(key: str, said: str) -> None:
    found = " ".join(texts(cluster.problems({**CLUSTER_ALONE, "authkey": key})))
    assert found.startswith(said)
    assert bool(found) == bool(said)
    assert "Key7" not in found


NODES = [{"name": f"nat-{name}", "address": f"10.0.{place}.4"} for place, name in enumerate("abc", 1)]
CLUSTER = {"nodes": NODES, "services": [{}], "fencing": "none", "subnet_cidr": "10.0.1.0/24", "eni_ip": "10.0.1.5"}


@pytest.mark.parametrize(
    ("changed", "said"),
    [
        ({}, ""),
        ({"eni_ip": "10.0.2.5"}, "10.0.2.5"),
        ({"subnet_cidr": "10.0.1.0"}, "10.0.1.0 is not a CIDR"),
        ({"services": []}, "must name exactly two nodes (more only with cluster_services)"),
        ({"fencing": "aws"}, "there are 3 nodes: only two can fence each other. Set it to none."),
        ({"nodes": [{**NODES[0], "second_address": "10.0.9.4"}, *NODES[1:]]}, "all nodes need a second_address"),
    ],
)
def test_a_cluster_of_three(changed: dict[str, Any], said: str) -> None:
    found = " ".join(check_nodes({**CLUSTER, **changed}, []))
    assert said in found
    assert bool(said) == bool(found)
    assert "instance_id" not in found


FENCED = {"fencing": "aws", "fencing_delay": 5, "fencing_timeout": 120, "endpoint": "", "wait_for_all": True}


@pytest.mark.parametrize(
    ("name", "good", "bad", "more"),
    [
        ("token", [1000], [999], {}),
        ("token", [1000], [999], {"knet_ping": {"interval": 200}}),
        ("token", [1000], [999], {"knet_ping": {"timeout": 400}}),
        ("knet_ping", [{"interval": 200, "timeout": 400}], [{"interval": 200, "timeout": 399}], {}),
        ("wait_for_all", [True], [False], FENCED),
        ("endpoint", [""], ["https://ec2.example.com"], FENCED),
    ],
)
def test_a_clusters_setting_at_its_limits(name: str, good: list[Any], bad: list[Any], more: dict[str, Any]) -> None:
    def said(value: Any) -> list[str]:
        return check_cluster({**CLUSTER_ALONE, **more, name: value}, {})

    assert [said(value) for value in good] == [[]] * len(good)
    for value in bad:
        (problem,) = said(value)
        assert problem.startswith(f"cluster_{name}")


def test_one_mistake_hides_no_other() -> None:
    timers = {"knet_ping": {"interval": 200, "timeout": 200}}
    given = {**CLUSTER_ALONE, **FENCED, **timers, "endpoint": "x", "wait_for_all": False, "name": "$"}
    assert len(check_cluster(given, {})) == 4
    wrong = {"webhook": "x", "topic_arn": "x", "cloudwatch_namespace": "AWS/x", "region": "", "interval": 1}
    assert len(check_monitoring(wrong, FACTS)) == 4
    assert len(check_router({**ROUTER, "eni_mac": "06:00", "client_cidrs": []}, FACTS)) == 2
    nodes = [{**NODES[0], "second_address": "10.0.9.4"}, NODES[1]]
    assert len(check_nodes({**CLUSTER, **FENCED, "nodes": nodes}, ["10.0.1.4"])) == 3


@pytest.mark.parametrize(
    ("first", "second", "said"),
    [
        ({}, {}, ""),
        ({"name": "nat-c"}, {}, "one of them must be nat-a"),
        ({}, None, "must name exactly two nodes"),
        ({"address": "10.0.1"}, {}, "10.0.1 is not an IPv4 address"),
        ({}, {"instance_id": "i-00000001"}, "need an instance_id (i-...) of their own"),
        ({}, {"instance_id": ""}, "they have i-00000001 and none."),
        ({}, {"address": "10.0.1.4"}, "all addresses must be different"),
        ({"second_address": "10.0.9.4"}, {"second_address": "10.0.9.5"}, ""),
        ({"second_address": "10.0.9.5"}, {"second_address": "10.0.9.4"}, "nat-a has no interface with"),
        ({"second_address": "10.0.9.4"}, {"second_address": "10.0.9.4"}, "all addresses must be different"),
    ],
)
def test_a_cluster_of_two(first: dict[str, str], second: dict[str, str] | None, said: str) -> None:
    changes = [each for each in (first, second) if each is not None]
    nodes = [{**NODES[at], "instance_id": f"i-0000000{at + 1}", **each} for at, each in enumerate(changes)]
    given = {
        **CLUSTER_ALONE,
        **CLUSTER,
        **FENCED,
        "nodes": nodes,
        "name": "nat",
    }
    given |= {"eni_id": "eni-00000001", "eni_mac": "06:00:00:00:00:01", "services": []}
    assert check_cluster(given, {}) == ["cluster_region is missing."]
    found = check_cluster({**given, "region": "eu-west-1"}, {"all_ipv4_addresses": ["10.0.1.4", "10.0.9.4"]})
    assert [said in each for each in found] == [True] * bool(said), found
    without_facts = check_cluster({**given, "region": "eu-west-1"}, {})
    assert without_facts == [each for each in found if "has no interface" not in each]


@pytest.mark.parametrize(
    ("url", "token", "text"),
    [
        ("https://hooks .example/SECRET", "", "no valid host name"),
        ("https://hooks..example/SECRET", "", "no valid host name"),
        ("https://stra\u00dfe.example/SECRET", "", "no valid host name"),
        ("https://hooks.example:99999/SECRET", "", "no valid host name"),
        ("https://hooks.example:0/SECRET", "", "no valid host name"),
        ("https://[::1/SECRET", "", "no valid host name"),
        ("https://SECRET@/", "", "no valid host name"),
        ("https://user:SECRET#1@hooks.example/", "", "percent-encode"),
        ("https://hooks.example/SECRET\tx", "", "invisible character"),
        ("https://hooks.example/", "SECRET\nSECRET", "monitoring_webhook_token contains"),
        ("https://hooks.example/", "SECRET\u20ac", "monitoring_webhook_token contains"),
    ],
)
def test_an_unusable_webhook_is_refused_without_quoting_it(url: str, token: str, text: str) -> None:
    (problem,) = check_monitoring({**MONITORING, "webhook": url, "webhook_token": token}, FACTS)
    assert text in problem
    assert "SECRET" not in problem


@pytest.mark.parametrize(("scheme", "token", "text"), [("http", "", "read its password"), ("https", "t", "not sent")])
def test_an_exposed_or_unused_password_is_a_warning(scheme: str, token: str, text: str) -> None:
    (warning,) = monitoring.warnings({"webhook": f"{scheme}://user:SECRET@hooks.local", "webhook_token": token})
    assert text in warning
    assert "SECRET" not in warning


@pytest.mark.parametrize(("names", "is_ignored"), [(["nat-a"], False), ([], False), (["nat-a", "nat-b"], True)])
def test_an_ignored_cloudwatch_key_causes_a_warning(names: list[str], is_ignored: bool) -> None:
    settings = {"pair": "nat", "cloudwatch_namespace": "NAT", "cloudwatch_gateways": {"nat": "nat-01"}}
    found = monitoring.gateway_warnings(settings, {"services": [{"name": name} for name in names]})
    assert [each.partition("ignored: ")[2] for each in found] == ["nat. Use nat-a or nat-b."] * is_ignored
