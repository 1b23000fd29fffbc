# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that main takes over the cluster and the bypass of an earlier release, with exactly the intended changes."""

from __future__ import annotations

import re
import shutil
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from lab.account import OF_ONE_INTERFACE, make_account
from lab.aws import Aws, AwsSettings
from lab.operator import BUNDLE, install_collection
from lab.released import RELEASES, unpack
from tests.support.emulator.emulated_site import Site

pytestmark = pytest.mark.slow

MEANT = ["PutRolePolicy"]  # the policy has new statement IDs, and more read permissions than in early releases
# Each host gets an Elastic IP of its own, because AWS replaces lost hosts. With a host per zone it has one.
WITH_SHARED_INTERFACE = ["AllocateAddress", "AllocateAddress", "AssociateAddress", "AssociateAddress", *MEANT]


@pytest.fixture(scope="module", params=RELEASES[2:])
def release(request: pytest.FixtureRequest) -> str:
    return request.param


@pytest.fixture(scope="module")
def earlier(tmp_path_factory: pytest.TempPathFactory, installed: Path, release: str) -> Path:
    """Like `installed`, with an earlier release."""
    work, source = tmp_path_factory.mktemp("earlier"), tmp_path_factory.mktemp("source")
    unpack(release, source)
    install_collection(work / "collections", BUNDLE, source)
    (work / "logs").mkdir()
    for key in ("key", "key.pub"):
        shutil.copy(installed / key, work / key)
    return work


@pytest.fixture
def sites(earlier: Path, installed: Path) -> Iterator[tuple[Site, Site]]:
    """One account, and a user of each release."""
    with Aws(AwsSettings(iam_delay=3.0)) as aws:
        found = tuple(Site(aws, work, (installed / "key.pub").read_text()) for work in (earlier, installed))
        account = make_account(found[0].ec2, "eu-west-1a", found[0].public_key, ["eu-west-1b"])
        for site in found:
            site.account = account
        yield found


@pytest.mark.parametrize("has_services", [False, True], ids=["shared interface", "host per zone"])
def test_only_what_is_meant_is_changed(sites: tuple[Site, Site], release: str, has_services: bool) -> None:
    old, new = sites
    hosts = [
        {"name": name, "subnet_id": zone.public_subnet_id, "route_table_ids": [zone.private_route_table_id]}
        for name, zone in zip("ab", old.account.zones)
    ]
    wanted: dict[str, Any] = {**dict.fromkeys(OF_ONE_INTERFACE), "provision_hosts": hosts} if has_services else {}
    waits_for_ssh = RELEASES.index(release) >= RELEASES.index("9af6290c")  # in its entry point main
    old.provision(entry_point="resources" if waits_for_ssh else "main", **wanted)
    mark = new.aws.calls.mark()
    new.provision(**wanted)
    meant = {
        "3215b85": MEANT if has_services else WITH_SHARED_INTERFACE,
        "3a49e224": MEANT,
        "4feba8cc": MEANT,
        "62b59f99": [],
        "660631d7": [],
        "0a3eb19e": [],
        "231d6ad4": [],
        "b7f770dd": [],
        "04dfcc98": [],
        "9af6290c": [],
    }
    assert sorted(new.writes(mark)) == meant[release]
    mark = new.aws.calls.mark()
    new.provision(**wanted)
    assert new.writes(mark) == []


@pytest.mark.parametrize("release", ["660631d7"], indirect=True)
@pytest.mark.parametrize("has_gateway", [False, True], ids=["new gateway", "user's gateway"])
def test_its_bypass_can_be_redirected_and_ended(sites: tuple[Site, Site], has_gateway: bool) -> None:
    """That release recorded no routes. The second table is not in the cluster's settings."""
    old, new = sites
    ec2, (first, second) = old.ec2, old.account.zones
    tables = [first.private_route_table_id, second.private_route_table_id]

    def targets() -> list[str]:
        found = old.aws.snapshot().route_tables
        return [route.target_id for table in tables for route in found[table].routes if route.cidr == "0.0.0.0/0"]

    def bypass_by_name(*options: str, check: bool = True) -> str:
        options = ("provision_name=nat", f"bypass_subnet_ids={second.public_subnet_id}", *options)
        return new.operator.playbook("evernat.aws.bypass", "-e", " ".join(options), check=check).output

    old.provision(entry_point="main", provision_replace_hosts=False)
    [eni] = targets()
    ec2.attach_network_interface(NetworkInterfaceId=eni, InstanceId=min(old.aws.snapshot().instances), DeviceIndex=1)
    ec2.create_route(RouteTableId=tables[1], DestinationCidrBlock="0.0.0.0/0", NetworkInterfaceId=eni)
    if has_gateway:
        ec2.create_nat_gateway(SubnetId=first.public_subnet_id, AllocationId=ec2.allocate_address()["AllocationId"])
    addresses = len(ec2.describe_addresses()["Addresses"])
    old.play("evernat.aws.bypass")

    output = bypass_by_name(check=not has_gateway)
    if has_gateway:
        bypass_by_name(re.search(r"-e (bypass_route_table_ids=[\w,-]+)", output)[1])
    [gateway] = ec2.describe_nat_gateways(NatGatewayIds=[*{*targets()}])["NatGateways"]
    assert gateway["SubnetId"] == second.public_subnet_id

    new.provision(provision_replace_hosts=False, provision_end_bypass=True)
    assert targets() == [eni] * 2
    new.play("evernat.aws.finish_bypass")
    assert len(ec2.describe_addresses()["Addresses"]) == addresses
    assert "evernat:bypass" not in str(ec2.describe_tags()["Tags"])
