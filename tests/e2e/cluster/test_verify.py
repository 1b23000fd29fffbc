# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that the `verify` playbook reports each problem in one line, even when several occur together."""

from __future__ import annotations

import json
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager
from typing import Any

import pytest

from lab.lab import CHECK_IP_ADDRESS
from lab.topologies import ELASTIC_IP, ENI
from lab.vpc.fabric import API_NETWORK
from tests.support.e2e.pair_under_test import PairUnderTest
from tests.support.e2e.problems import (
    DEAF,
    Trouble,
    failures,
    missing_route,
    on_holder,
    on_standby,
    option,
    target_role,
)
from tests.support.e2e.topologies import BOTH, ENI_ONLY

# The nodes' inline policy, and one action in it that a failover needs.
PERMISSIONS = {
    ENI: ("move-the-interface", "ec2:AttachNetworkInterface"),
    ELASTIC_IP: ("move-the-services", "ec2:ReplaceRoute"),
}


@contextmanager
def stopped_host(pair: PairUnderTest) -> Iterator[None]:
    """Wait until the instance has stopped, because it calls EnterStandby while it shuts down."""
    pair.lab.stop_instance(pair.standby)
    yield  # it is started again when the pair is given back


def source_dest_check(interface_of: Callable[[PairUnderTest], str]) -> Trouble:
    @contextmanager
    def checked(pair: PairUnderTest) -> Iterator[None]:
        change, interface_id = pair.lab.ec2.modify_network_interface_attribute, interface_of(pair)
        change(NetworkInterfaceId=interface_id, SourceDestCheck={"Value": True})
        try:
            yield
        finally:
            change(NetworkInterfaceId=interface_id, SourceDestCheck={"Value": False})

    return checked


def primary_interface(pair: PairUnderTest) -> str:
    return str(pair.lab.aws.snapshot().instances[pair.holder].interfaces[0].id)


@contextmanager
def no_elastic_ip(pair: PairUnderTest) -> Iterator[None]:
    (address,) = pair.lab.ec2.describe_addresses(PublicIps=[pair.elastic_ip()])["Addresses"]
    pair.lab.ec2.disassociate_address(AssociationId=address["AssociationId"])
    try:
        yield
    finally:
        pair.lab.ec2.associate_address(
            **{key: address[key] for key in ("AllocationId", "NetworkInterfaceId", "PrivateIpAddress")}
        )


@contextmanager
def tracked_flows(pair: PairUnderTest) -> Iterator[None]:
    (group,) = pair.lab.ec2.describe_security_groups(Filters=[{"Name": "group-name", "Values": ["nat-nat"]}])[
        "SecurityGroups"
    ]
    everyone = [{"CidrIp": "0.0.0.0/0"}]
    rule = [{"IpProtocol": "tcp", "FromPort": 0, "ToPort": 65535, "IpRanges": everyone}]
    pair.lab.ec2.revoke_security_group_ingress(GroupId=group["GroupId"], IpPermissions=rule)
    try:
        yield
    finally:
        everyone[0]["Description"] = "untracked flows"
        pair.lab.ec2.authorize_security_group_ingress(GroupId=group["GroupId"], IpPermissions=rule)


@contextmanager
def missing_permission(pair: PairUnderTest, action: str = "") -> Iterator[None]:
    iam = pair.lab.client("iam")
    policy, failover_action = PERMISSIONS[pair.topology]
    role = {"RoleName": f"nat-{pair.lab.aws.settings.region}", "PolicyName": policy}
    before = json.dumps(iam.get_role_policy(**role)["PolicyDocument"])
    iam.put_role_policy(**role, PolicyDocument=before.replace(action or failover_action, "ec2:AttachVolume"))
    try:
        yield
    finally:
        iam.put_role_policy(**role, PolicyDocument=before)


CUT_OFF = f"route {{}} blackhole {API_NETWORK}"
ANSWERS = f"iptables --table raw {{}} PREROUTING --source {CHECK_IP_ADDRESS} --jump DROP"
TROUBLES: dict[str, tuple[Trouble, str]] = {
    "a host is stopped": (stopped_host, "no standby could take over"),
    "nobody holds the interface": (
        on_holder(target_role("--parameter-value Stopped --set-parameter"), target_role("--delete-parameter")),
        "is not attached",
    ),
    "the clients' route is gone": (missing_route, "is missing, and should point to the NAT ENI"),
    "the interface's source/dest check is on": (
        source_dest_check(lambda pair: pair.nat_interface().id),
        "the source/dest check is on: EC2 drops forwarded packets",
    ),
    "a host's own source/dest check is on": (
        source_dest_check(primary_interface),
        "the source/dest check is on: EC2 drops forwarded packets on eni-",
    ),
    "the Elastic IP is off": (no_elastic_ip, "the interface has no Elastic IP on {address},"),
    "AWS tracks the flows": (tracked_flows, "AWS leaves UDP untracked, and should leave TCP and UDP"),
    "a host may not attach": (missing_permission, "role is denied ec2:AttachNetworkInterface on arn:aws:ec2:"),
    "a host has no way to EC2": (
        on_standby(f"ip {CUT_OFF.format('add')}", f"ip {CUT_OFF.format('del')}"),
        "is not permitted or not able to attach and detach the ENI",
    ),
    "the cluster is in maintenance mode": (
        on_holder(option("--update true"), option("--delete")),
        "Pacemaker is in maintenance",
    ),
    "the other host is in standby mode": (
        on_standby("crm_standby --update on", "crm_standby --delete"),
        "is in Pacemaker's standby mode: it would not take over",
    ),
    "the standby does not hear the interface": (
        on_standby(f"iptables --append {DEAF}", f"iptables --delete {DEAF}"),
        "the node attribute barred of nat-",
    ),
    "nothing replicates the connections": (
        on_standby("systemctl stop conntrackd", "systemctl start conntrackd"),
        "connections are not replicated",
    ),
    "nothing looks after the data path": (
        on_holder("chmod 0 /usr/local/sbin/evernat-router", "chmod 755 /usr/local/sbin/evernat-router"),
        "the data path: /usr/local/sbin/evernat-router: Permission denied. Run the playbook site",
    ),
    "the internet does not answer": (
        on_holder(ANSWERS.format("--append"), ANSWERS.format("--delete")),
        "the internet should see",
    ),
}


# The messages that differ with Elastic IP failover.
WITH_ELASTIC_IP = {
    "nobody holds the interface": "no node is active for the Elastic IP of nat-a",
    "the clients' route is gone": "is missing, and should point to the NAT ENI of one of the nodes",
    "the Elastic IP is off": "it is not associated with any node",
    "a host may not attach": "role is denied ec2:ReplaceRoute on arn:aws:ec2:",
    "a host has no way to EC2": "is not permitted or not able to move the Elastic IP and its routes",
}
# Only the floating ENI's replies leave through the node's primary ENI.
OF_FLOATING_ENI = {"a host's own source/dest check is on"}

# The problems of a group are planted in this order. In maintenance mode, the cluster repairs none of the others.
MAINTENANCE = "the cluster is in maintenance mode"
TOGETHER: dict[str, tuple[str, ...]] = {
    "in the account": (
        "the interface's source/dest check is on",
        "a host's own source/dest check is on",
        "the clients' route is gone",
        "AWS tracks the flows",
        "a host is stopped",
    ),
    "without an active node": ("nobody holds the interface",),
    "without an Elastic IP": ("the Elastic IP is off",),
    "on a cluster that may not act": (
        MAINTENANCE,
        "a host may not attach",
        "nothing replicates the connections",
        "nothing looks after the data path",
        "the internet does not answer",
        "the standby does not hear the interface",
    ),
    "on the standby": (
        "a host has no way to EC2",
        "the other host is in standby mode",
    ),
}


def test_every_trouble_is_planted() -> None:
    assert sorted(name for names in TOGETHER.values() for name in names) == sorted(TROUBLES)


@BOTH
@pytest.mark.parametrize("where", TOGETHER)
def test_verify_names_each(pair: PairUnderTest, where: str) -> None:
    check_named(pair, [name for name in TOGETHER[where] if pair.topology == ENI or name not in OF_FLOATING_ENI])


@pytest.mark.on_request
@pytest.mark.parametrize(
    "name", [pytest.param(name, marks=ENI_ONLY if name in OF_FLOATING_ENI else BOTH) for name in TROUBLES]
)
def test_verify_names_one_alone(pair: PairUnderTest, name: str) -> None:
    check_named(pair, [name])


@BOTH
def test_a_permission_that_only_a_recovery_needs_is_a_warning_until_it_is_granted(pair: PairUnderTest) -> None:
    with missing_permission(pair, "ec2:DescribeInstanceStatus"):
        output = " ".join(pair.playbook("verify").output.split())
    assert output.count("lacks permissions that a recovery needs: ec2:DescribeInstanceStatus. Fix:") == 2
    assert "permissions" not in pair.playbook("verify").output


def check_named(pair: PairUnderTest, names: list[str]) -> None:
    expected = {name: TROUBLES[name][1].format(address=pair.nat_address()) for name in names}
    with ExitStack() as planted:
        if pair.topology == ELASTIC_IP:
            expected = {name: WITH_ELASTIC_IP.get(name, text) for name, text in expected.items()}
            if "the Elastic IP is off" in names:  # otherwise the active node associates it again
                planted.enter_context(TROUBLES[MAINTENANCE][0](pair))
        for name in names:
            planted.enter_context(TROUBLES[name][0](pair))
        mark = pair.lab.aws.calls.mark()
        run: Any = pair.playbook("verify", check=False)
        writes = pair.writes_since(mark)
        assert writes == [], "verify writes nothing"
    assert run.rc != 0
    lines = failures(run.output)
    assert [name for name, text in expected.items() if not any(text in line for line in lines)] == [], run.tail(100)
