# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test a bypass whose first attempt did not help, and what a failed move says about its clients."""

from __future__ import annotations

import re

import pytest
from ansible_collections.evernat.aws.plugins.module_utils._evernat_core.api import ApiError

from lab.aws import Fault
from tests.support.snapshots.gateways import NAT64, Gateways, account, aws

__all__ = ["account", "aws"]
BY_NAME = {"provision_name": "nat"}


def hang_gateways(account: Gateways, monkeypatch: pytest.MonkeyPatch, zone: int) -> dict[str, float]:
    """Keep the new gateways of an AZ pending. Return the time of each operation's first call, as it is made."""
    answer, first = account._answer, {}

    def with_stuck_gateway(api, operation, timeout, parameters):
        is_stuck = operation == "create_nat_gateway" and parameters["SubnetId"] == account.subnets[zone]
        monkeypatch.setattr(account.aws.settings, "nat_gateway_delay", 3600.0 if is_stuck else 0.0)
        if not parameters.get("DryRun"):
            first.setdefault(operation, account._clock.now())
        return answer(api, operation, timeout, parameters)

    monkeypatch.setattr("tests.support.snapshots.calls.MOST_PAUSES", 2000)
    monkeypatch.setattr("tests.support.snapshots.calls.PAUSE", 0.0)
    monkeypatch.setattr(account, "_answer", with_stuck_gateway)
    return first


def follow(account: Gateways, message: str) -> None:
    """Run the bypass that an error's first line gives, without the settings file."""
    options = re.search(r"run: ansible-playbook evernat.aws.bypass (.*)", message.splitlines()[0])[1]
    account.variables = dict(each.split("=") for each in options.split()[1::2])
    account.moved()


def test_the_name_alone_redirects_a_bypass_and_replaces_its_deleted_gateway(account: Gateways) -> None:
    account.build("elastic_ip")
    users = account.gateway(0)  # EC2 shows a gateway in a failed AZ as available
    others = account.add_table(NatGatewayId=users)
    account.variables = BY_NAME
    hint = f"repeat the command with -e bypass_subnet_ids={account.subnets[1]}"
    assert hint in " ".join(account.moved()["summary"])

    account.moved(bypass_subnet_ids=account.subnets[1])
    assert account.zones_in_use() == [1, 1, 1, 0]
    assert account.targets(NAT64)[:3] == account.targets()[:3]
    assert not account.moved(bypass_subnet_ids=account.subnets[1])["changed"]
    repeated = account.moved()
    assert (repeated["changed"], others in str(repeated["summary"])) == (False, False)

    account.delete_gateway(account.targets()[0])
    assert account.refused_move("finish_bypass").startswith(f"The clients of {account.table}, ")
    account.moved()
    assert account.targets() == [users] * 4


def test_the_last_free_address_serves_each_further_az(account: Gateways) -> None:
    account.build("elastic_ip")
    account.aws.settings.elastic_ip_quota = len(account.elastic_ips()) + 1  # as two AZs have with the default quota
    account.aws.faults.add(Fault("error", "CreateNatGateway", count=1, code="NotAvailableInZone"))
    [advised] = re.findall(r"-e bypass_subnet_ids=(\S+)", account.move()["msg"])
    account.moved(bypass_subnet_ids=advised)
    addresses = account.public_addresses()
    assert account.zones_in_use() == [1] * 3
    account.moved(bypass_subnet_ids=account.subnets[2])
    assert (account.zones_in_use(), account.public_addresses()) == ([2] * 3, addresses)


def test_a_gateway_that_others_use_keeps_its_address(account: Gateways) -> None:
    account.build("elastic_ip")
    account.moved()
    account.add_table(NatGatewayId=account.targets()[0])
    account.aws.settings.elastic_ip_quota = len(account.elastic_ips())
    assert "Elastic IP quota" in account.refused_move(bypass_subnet_ids=account.subnets[1])


def test_an_address_that_ec2_does_not_know_yet_is_awaited(account: Gateways) -> None:
    account.build("elastic_ip")
    account.aws.faults.add(Fault("error", "CreateNatGateway", count=1, code="InvalidElasticIpID.NotFound"))
    assert account.moved()["warnings"] == []


def test_new_resources_have_the_users_tags_even_without_the_settings(account: Gateways) -> None:
    account.set(tags={"cost-center": "7"})
    account.build("elastic_ip")
    allocated, account.variables = account.elastic_ips(), BY_NAME
    account.moved(provision_tags={"ticket": "12"})
    [gateway] = account.gateways().values()
    [address] = (each for each in account.ec2.describe_addresses()["Addresses"] if each["PublicIp"] not in allocated)
    for resource in (gateway, address):
        tags = {each["Key"]: each["Value"] for each in resource["Tags"]}
        assert (tags["cost-center"], tags["ticket"], "evernat:pair" in tags) == ("7", "12", False)


def deny_the_record(account: Gateways, monkeypatch: pytest.MonkeyPatch) -> None:
    answer = account._answer

    def with_the_released_policy(api, operation, timeout, parameters):
        if operation == "create_tags" and parameters["Tags"][0]["Key"] != "evernat:bypass":
            raise ApiError("UnauthorizedOperation", "denied")
        return answer(api, operation, timeout, parameters)

    monkeypatch.setattr(account, "_answer", with_the_released_policy)


def test_a_policy_without_the_record_still_allows_a_bypass(account: Gateways, monkeypatch) -> None:
    account.build("elastic_ip")
    account.gateway(0)
    account.variables = BY_NAME
    deny_the_record(account, monkeypatch)
    [tables] = re.findall(r"add -e bypass_route_table_ids=(\S+)", account.moved()["warnings"][0])
    assert f"-e bypass_route_table_ids={tables}" in account.refused_move(bypass_subnet_ids=account.subnets[1])
    account.moved(bypass_subnet_ids=account.subnets[1], bypass_route_table_ids=tables)
    assert account.zones_in_use() == [1] * 3


def test_a_table_without_a_record_follows_once_the_user_names_it(account: Gateways, monkeypatch) -> None:
    account.build("floating_eni")
    unlisted = account.add_table(NetworkInterfaceId=account.eni("nat"))
    account.gateway(0)
    deny_the_record(account, monkeypatch)
    account.moved()
    warning = account.moved(bypass_subnet_ids=account.subnets[1])["warnings"][-1]
    assert re.fullmatch(f"{unlisted} also use NAT gateways.* with them in bypass_route_table_ids.", warning)
    assert account.zones_in_use() == [1, 1, 1, 0]
    account.moved(bypass_subnet_ids=account.subnets[1], bypass_route_table_ids=unlisted)
    assert account.zones_in_use() == [1] * 4


def test_a_bypass_that_could_not_tag_the_cluster_is_completed_as_it_advises(account: Gateways) -> None:
    account.build("elastic_ip")
    account.gateway(0)
    settings = account.variables
    account.variables = BY_NAME
    account.aws.faults.add(Fault("error", "CreateTags", count=2, code="UnauthorizedOperation"))
    [tables] = re.findall(r"repeat the command with -e bypass_route_table_ids=(\S+)", account.moved()["warnings"][0])
    assert account.moved(bypass_route_table_ids=tables)["warnings"] == []
    account.variables = settings
    addresses = account.public_addresses()
    account.site()
    account.switch(**account.homes)
    assert account.public_addresses() == addresses


def test_finish_bypass_fails_while_ec2_still_shows_an_address(account: Gateways, monkeypatch) -> None:
    account.build("floating_eni")
    addresses = account.elastic_ips()
    account.moved()
    account.end_bypass()
    answer = account._answer

    def without_release(api, operation, timeout, parameters):
        return {} if operation == "release_address" else answer(api, operation, timeout, parameters)

    with monkeypatch.context() as patch:
        patch.setattr("tests.support.snapshots.calls.MOST_PAUSES", 2000)
        patch.setattr(account, "_answer", without_release)
        assert account.move("finish_bypass")["msg"].endswith("are gone. Repeat the command")
    account.moved("finish_bypass")
    assert account.elastic_ips() == addresses


@pytest.mark.parametrize(
    ("operation", "start"), [("bypass", "create_tags"), ("to_nat_gateways", "disassociate_address")]
)
def test_a_stuck_gateway_delays_no_other_az(account: Gateways, monkeypatch, operation: str, start: str) -> None:
    account.build("three_zones")
    first = hang_gateways(account, monkeypatch, zone=2)
    result = account.move(operation)
    assert first["replace_route"] - first[start] < 10
    assert all(account.public_addresses()[:2])
    if operation == "to_nat_gateways":
        assert result["msg"].startswith(f"The clients of {account.tables[2]} have no NAT.")
        follow(account, result["msg"])
    assert all(account.public_addresses())


def expire_credentials(account: Gateways, monkeypatch: pytest.MonkeyPatch, after: str) -> None:
    answer, calls = account._answer, []

    def with_expiring_credentials(api, operation, timeout, parameters):
        if after in calls:
            raise ApiError("RequestExpired", "Request has expired.")
        calls.extend([] if parameters.get("DryRun") else [operation])
        return answer(api, operation, timeout, parameters)

    monkeypatch.setattr(account, "_answer", with_expiring_credentials)


def test_an_error_on_the_way_back_begins_with_the_outage(account: Gateways) -> None:
    account.build("elastic_ip")
    with pytest.MonkeyPatch.context() as patch:
        expire_credentials(account, patch, after="create_nat_gateway")
        message = account.move("to_nat_gateways")["msg"]
    assert re.match(
        f"The clients of {account.table}, .* have no NAT. .*repeat the command.*\n.*RequestExpired", message
    )
    account.wait_for_gateways()
    follow(account, message)
    assert all(account.public_addresses())


def test_an_error_on_the_way_in_begins_with_the_outage(account: Gateways) -> None:
    account.gateway(0, *account.tables)
    account.describe("elastic_ip")
    account.set(elastic_ips=account.public_addresses()[:1], replace_default_routes=True, delete_nat_gateway=True)
    account.site()
    with pytest.MonkeyPatch.context() as patch:
        expire_credentials(account, patch, after="delete_nat_gateway")
        message = account.switch(a="a")["msg"]
    assert re.match(
        f"The clients of {account.table}, .* have no NAT. .*repeat the command.*\n.*RequestExpired", message
    )
    account.wait_for_gateways()
    account.site()
    account.switch(a="a")
    assert account.public_addresses() == account.variables["provision_elastic_ips"] * 3


def test_site_returns_an_address_that_the_way_back_has_left_free(account: Gateways) -> None:
    account.build("elastic_ip")
    addresses = account.public_addresses()
    with pytest.MonkeyPatch.context() as patch:
        expire_credentials(account, patch, after="disassociate_address")
        account.move("to_nat_gateways")
    assert account.site()["cutover"]  # which makes the playbook ask for the active node
    account.switch(a="a")
    assert account.public_addresses() == addresses
