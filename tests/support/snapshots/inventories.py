# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""User-supplied variables and inventories for the scenes in scenes.py."""

from __future__ import annotations

import yaml
from ansible_collections.evernat.aws.plugins.plugin_utils._settings.rules import existing

from lab import ROOT

HOSTS = ["nat-a", "nat-b"]
PAIR = {
    "provision_name": "nat",
    "provision_region": "eu-west-1",
    "provision_subnet_id": "subnet-public",
    "provision_route_table_ids": ["rtb-c11e0001"],
    "provision_client_cidrs": ["10.0.2.0/24", "10.0.9.0/24"],
    "provision_eni_ip": "10.0.1.100",
    "provision_admin_cidrs": ["192.0.2.50/32"],
    "provision_instance_type": "t3.small",
    "provision_key_name": "me",
    "verify_egress_url": "https://checkip.example.com",
}
EXISTING, ZONES = (
    yaml.safe_load((ROOT / "playbooks" / "inventory" / f"{name}.yml").read_text())
    for name in ("existing", "existing-zones")
)
# A third host comes to the two of the example, so each has two neighbours.
OF_ZONES = ZONES["evernat_hosts"]
OF_ZONES["hosts"]["nat-c"] = {"ansible_host": "203.0.113.10"}
OF_ZONES["vars"]["cluster_nodes"].append(
    {
        "name": "nat-c",
        "address": "10.0.5.11",
        "interface_id": "eni-0123456789abcdef2",
        "mac_address": "06:00:00:00:00:03",
        "private_ips": ["10.0.5.100", "10.0.5.101"],
        "subnet_cidr": "10.0.5.0/24",
        "public_ip": "203.0.113.5",
        "allocation_id": "eipalloc-0123456789abcdef2",
        "route_table_ids": ["rtb-0123456789abcdef2"],
        "client_cidrs": ["10.0.6.0/24"],
    }
)
# A list of one item would hide a template that forgets the others.
EXISTING["evernat_hosts"]["vars"]["router_client_cidrs"].append("172.16.0.0/24")
for number, node in enumerate(OF_ZONES["vars"]["cluster_nodes"]):
    node["client_cidrs"].append(f"172.16.{number}.0/24")
    node["route_table_ids"].append(f"rtb-aaaaaaaaaaaaaaaa{number}")
# None is the default, and only those that must agree are alike. So a file shows which of them it was given.
NUMBERS = {
    "router_table": 301,
    "router_rule_priority": 311,
    "router_mark": 0x51,
    "router_sync_port": 3790,
    "cluster_route_table": 301,
    "cluster_rule_priority": 311,
    "cluster_token": 1100,
    "cluster_consensus": 600,
    "cluster_detach_grace": 6,
    "cluster_holddown": 11,
    "cluster_start_timeout": 181,
    "cluster_stop_timeout": 61,
    "cluster_monitor_interval": 7,
    "cluster_check_interval": 302,
    "cluster_path_failover": False,
    "cluster_path_holddown": 601,
    "cluster_stickiness": 1001,
    "cluster_migration_threshold": 4,
    "cluster_failure_timeout": 62,
    "cluster_timeout": 244,
    "cluster_home_after": 303,
    "cluster_fencing_delay": 8,
    "cluster_fencing_timeout": 304,
    "monitoring_interval": 16,
}
# Every setting that makes another file of a host, or other lines in one.
SETTINGS = {
    **{name: str(number) for name, number in NUMBERS.items()},  # as -e gives them
    "router_firewall": "nftables",
    "router_fast_path": "false",
    "router_conntrack": {"nf_conntrack_tcp_timeout_time_wait": 30},
    "cluster_path_targets": ["192.0.2.1:443", "192.0.2.2:443"],
    "cluster_repair_drift": ["route", "elastic_ip"],
    "cluster_hosts_replaced": "yes",
    "cluster_managed_by": "terraform",
    "cluster_data_path": "/usr/local/sbin/own-data-path",
    "monitoring_pair": "nat-of-events",
    "monitoring_region": "eu-west-2",
    "monitoring_cloudwatch_gateways": {"nat-of-events": "nat-0123456789abcdef0"},
    "monitoring_exporters": ["node", "hacluster"],
    "monitoring_webhook": "https://example.com/hook",
    "monitoring_topic_arn": "arn:aws:sns:eu-west-1:123456789012:nat",
    "monitoring_cloudwatch_namespace": "NAT",
    "monitoring_alarm_topic_arn": "arn:aws:sns:eu-west-2:123456789012:pages",
    "monitoring_alarm_cluster": "nat-of-alarms",
    "cluster_maintenance_window": "Sun 03:00",
    "cluster_session_manager": True,
}
# Another value for each setting of the hosts, as molecule has it; several addresses, and events without metrics.
ALTERNATIVE = {
    **yaml.safe_load((ROOT / "extensions" / "molecule" / "alternative" / "settings.yml").read_text()),
    "router_eni_last_ip": "10.0.1.102",
    **dict.fromkeys(("router_replication", "cluster_hosts_replaced", "cluster_wait_for_all"), "false"),
    "monitoring_webhook": "https://example.com/hook",
    "monitoring_webhook_token": "a-word",
    "verify_egress_url": "https://checkip.example.com",
}
IN_ZONES = {**NUMBERS, "verify_egress_url": "", "cluster_hosts_replaced": True, "router_fast_path": True}
# As the Terraform module's program passes them, for egress IPs that have no clients yet.
WITHOUT_CLIENTS = {
    "__cluster_waits": "false",
    "cluster_managed_by": "terraform",
    "cluster_nodes": [
        {key: value for key, value in {**node, "client_cidrs": []}.items() if key != "route_table_ids"}
        for node in OF_ZONES["vars"]["cluster_nodes"]
    ],
}
NAT64 = {"router_nat64": "yes", "router_client_ipv6_cidrs": ["2001:DB8:0:2::/64", "2001:db8:8::/48"]}
EGRESS = {
    "mode": "enforce",
    "verify": "dns",
    "allow": ["API.example.com.", "https://b\u00fccher.example:8443/", "192.0.2.0/24 udp/123", "198.51.100.7"],
    "groups": {
        "ci": {"clients": ["10.0.2.0/25", "172.16.0.8"], "allow": [".debian.org", "192.0.2.9:22"]},
        "web": {"clients": ["10.0.2.128/25"], "allow": ["*.example.org", "git.example tcp/22", "ntp.example udp/123"]},
    },
}
FENCED = {
    "cluster_fencing": "aws",
    "cluster_nodes": [
        {"name": name, "address": f"10.0.1.{at}", "instance_id": f"i-000000000000000{at}"}
        for at, name in enumerate(HOSTS, 11)
    ],
}
TRIAL = {
    **PAIR,
    "trial_region": "eu-west-2",
    "trial_runs": 1,
    "trial_folder": ".",
    "trial_timeout": "290",
    "provision_spot": "false",
}
# The same hosts, each with the variables that `verify` would have set.
DESCRIBED = {name.removeprefix("cluster_"): value for name, value in OF_ZONES["vars"].items()}
VERIFIED = {
    "evernat_hosts": {**OF_ZONES, "hosts": {name: existing.variables(DESCRIBED, name) for name in OF_ZONES["hosts"]}}
}
# Pairs that are hosts of an inventory, and so have their names.
NAMELESS = {name: value for name, value in PAIR.items() if name not in ("provision_name", "verify_egress_url")}
# As in the README: `site` finds out from where its user comes.
FROM_HERE = {name: value for name, value in NAMELESS.items() if name != "provision_admin_cidrs"}
NO_PAIR, ONE_PAIR, TWO_PAIRS = (
    {"evernat_pairs": {"hosts": dict.fromkeys(names)}} for names in ([], ["nat"], ["east", "west"])
)
TRIAL_IN_ZONES = {
    **NAMELESS,
    "provision_region": "",
    "trial_faults": ["planned_move"],
    "trial_runs": "2",
    "trial_pair": "tried",
    "trial_tags": {"Team": "network"},
    "trial_confirm": "false",
    "trial_subnet_id": "subnet-chosen",
    "trial_instance_type": "t3.nano",
    "trial_folder": ".",
    "trial_despite_troubles": True,
}
SECOND_LINKS = {
    **PAIR,
    "provision_ssh_user": "ops",
    "provision_ssh_port": 2222,
    "verify_egress_url": "",
    "provision_hosts": [{"name": name, "second_address": f"10.0.7.{at}"} for at, name in enumerate("ab", 11)],
}
# The output `inventory` of the Terraform module, for each topology.
TERRAFORM, TERRAFORM_ZONES = (
    {
        "evernat_hosts": {
            "hosts": example["evernat_hosts"]["hosts"],
            "vars": {
                "ansible_user": "admin",
                "ansible_python_interpreter": "/usr/bin/python3",
                "cluster_name": "nat",
                "cluster_region": "eu-west-1",
                "evernat_owner": "nat-20261201",
            },
        }
    }
    for example in (EXISTING, ZONES)
)
# What its instances have applied. In the second one, nat-b has an egress IP but no clients.
APPLIED = {
    **EXISTING["evernat_hosts"]["vars"],
    "ansible_connection": "local",
    "cluster_hosts_replaced": True,
    "cluster_holddown": 11,
    "verify_egress_url": "https://checkip.example.com",
}
APPLIED_IN_ZONES = {
    **OF_ZONES["vars"],
    "cluster_nodes": [
        {**node, "route_table_ids": [], "client_cidrs": []} if node["name"] == "nat-b" else node
        for node in OF_ZONES["vars"]["cluster_nodes"]
    ],
}
CONTROLLER = {"all": {"hosts": {"localhost": {"ansible_connection": "local"}}}}
