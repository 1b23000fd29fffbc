# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Paste the runbook's AWS CLI commands for a bypass and its cleanup into bash, with the bypass's IAM policy."""

from __future__ import annotations

import json
import re
import shutil
import subprocess
from collections.abc import Iterator
from pathlib import Path

import pytest
from botocore.loaders import Loader

from lab import ROOT
from lab.account import make_account, make_subnet
from lab.aws import Aws, AwsSettings, access
from lab.aws.faults import Fault
from tests.support.docs import manual
from tests.support.docs.shell import Result, paste
from tests.support.snapshots.pairs import KEY
from tests.support.snapshots.uplinks import set_connectivity
from tests.support.terraform.tofu import install_aws_cli

POLICY = ROOT / "playbooks/bypass-policy.json"
SUCCESS = re.compile(r"Bypass (\w+) uses (nat-\w+), with the address ([\d.]+)\n")
DESTINATIONS = ("DestinationCidrBlock", "DestinationIpv6CidrBlock", "DestinationPrefixListId")
DEFAULT = {"DestinationCidrBlock": "0.0.0.0/0"}


class Account:
    """The cluster `nat` with an ENI and an egress IP in each of two AZs, and a user with a shell."""

    def __init__(self, aws: Aws, home: Path) -> None:
        self.aws, self.home = aws, home
        endpoint, region = "http://{}:{}".format(*aws.listen("127.0.0.1", 0)), aws.settings.region
        self.ec2, self.iam, sts = (access.client(each, endpoint, region) for each in ("ec2", "iam", "sts"))
        self.vpc = make_account(self.ec2, aws.settings.zone, KEY, [f"{region}b"])
        self.public = [zone.public_subnet_id for zone in self.vpc.zones]
        self.tables = [zone.private_route_table_id for zone in self.vpc.zones]
        self.enis = [self.add_eni(subnet, "nat") for subnet in self.public]
        self.egress_ips = [self.ec2.allocate_address()["AllocationId"] for _ in self.enis]
        for eni, address, table in zip(self.enis, self.egress_ips, self.tables):
            self.ec2.associate_address(AllocationId=address, NetworkInterfaceId=eni)
            self.ec2.create_route(RouteTableId=table, NetworkInterfaceId=eni, **DEFAULT)

        role = self.iam.create_role(RoleName="user", AssumeRolePolicyDocument=json.dumps({"Statement": []}))["Role"]
        self.iam.put_role_policy(RoleName="user", PolicyName="bypass", PolicyDocument=POLICY.read_text())
        keys = sts.assume_role(RoleArn=role["Arn"], RoleSessionName="user")["Credentials"]
        self.variables = {
            "PATH": f"{install_aws_cli().parent}:/usr/bin:/bin",
            "AWS_ENDPOINT_URL": endpoint,
            "AWS_DEFAULT_REGION": region,
            "AWS_ACCESS_KEY_ID": keys["AccessKeyId"],
            "AWS_SECRET_ACCESS_KEY": keys["SecretAccessKey"],
            "AWS_SESSION_TOKEN": keys["SessionToken"],
            "AWS_EC2_METADATA_DISABLED": "true",
        }
        self.writes: list[str] = []  # of the latest block

    def add_eni(self, subnet: str, cluster: str, owner: str = "") -> str:
        tags = [{"Key": "evernat:pair", "Value": cluster}]
        if owner:
            tags.append({"Key": "evernat:owner", "Value": owner})
        specification = {"ResourceType": "network-interface", "Tags": tags}
        created = self.ec2.create_network_interface(SubnetId=subnet, TagSpecifications=[specification])
        return created["NetworkInterface"]["NetworkInterfaceId"]

    def paste(self, marker: str, inputs: str) -> Result:
        """Paste a block with other values in its first line."""
        mark = self.aws.calls.mark()
        result = paste(f"{inputs}\n" + manual.script(marker).partition("\n")[2], self.home, self.variables)
        print(result.output)
        self.writes = [call.action for call in self.aws.calls.mutating(mark)]
        return result

    def bypass(self, subnet: str, cluster: str = "nat") -> Result:
        return self.paste("cli", f"CLUSTER={cluster} SUBNET={subnet}")

    def finish(self, cluster: str = "nat") -> Result:
        return self.paste("cli-finish", f"CLUSTER={cluster} VPC={self.vpc.vpc_id}")

    def assert_refused(self, result: Result, reason: str) -> None:
        assert result.status != 0
        assert reason in result.output
        assert not SUCCESS.search(result.output)
        assert self.writes == []

    def assert_bypassed(self, result: Result, subnet: str, routes: list[tuple[str, str]]) -> str:
        """Check the block's report against AWS, and return the gateway."""
        assert result.status == 0
        bypass_id, gateway, address = SUCCESS.search(result.output).groups()
        [found] = self.ec2.describe_nat_gateways(NatGatewayIds=[gateway])["NatGateways"]
        assert (found["SubnetId"], found["State"]) == (subnet, "available")
        assert found["NatGatewayAddresses"][0]["PublicIp"] == address
        assert {route for route, target in self.routes().items() if target == gateway} == {*routes}
        assert all(f"{table} {destination} {gateway} active\n" in result.output for table, destination in routes)
        assert self.bypass_tags() == {(each, "evernat:bypass", bypass_id) for each in self.enis + self.egress_ips}
        return gateway

    def routes(self) -> dict[tuple[str, str], str]:
        """Return the target of each route to an ENI or a NAT gateway, by table and destination."""
        return {
            (table["RouteTableId"], next(route[key] for key in DESTINATIONS if route.get(key))): target
            for table in self.ec2.describe_route_tables()["RouteTables"]
            for route in table["Routes"]
            if (target := route.get("NatGatewayId") or route.get("NetworkInterfaceId"))
        }

    def bypass_tags(self) -> set[tuple[str, str, str]]:
        tags = [(each["ResourceId"], each["Key"], each["Value"]) for each in self.ec2.describe_tags()["Tags"]]
        return {each for each in tags if each[1].startswith("evernat:bypass")}

    def addresses(self) -> set[str]:
        return {each["AllocationId"] for each in self.ec2.describe_addresses()["Addresses"]}

    def add_firewall(self) -> dict[str, str]:
        place = {"VpcId": self.vpc.vpc_id, "SubnetIds": self.public[:1]}
        created = self.ec2.create_vpc_endpoint(VpcEndpointType="GatewayLoadBalancer", ServiceName="firewall", **place)
        return {"VpcEndpointId": created["VpcEndpoint"]["VpcEndpointId"]}

    def set_uplink(self, subnet: str, target: dict[str, str]) -> None:
        table = self.aws.snapshot().subnets[subnet].route_table_id
        self.ec2.delete_route(RouteTableId=table, **DEFAULT)
        self.ec2.create_route(RouteTableId=table, **DEFAULT, **target)

    def update_cli(self) -> None:
        """Give the CLI the EC2 model of the tests' botocore, which describes the Automated Internet Firewall."""
        model = Loader().load_service_model("ec2", "service-2")
        folder = self.home / ".aws/models/ec2" / model["metadata"]["apiVersion"]
        folder.mkdir(parents=True)
        (folder / "service-2.json").write_text(json.dumps(model))
        self.variables["AWS_DATA_PATH"] = str(self.home / ".aws/models")

    def accept(self, refused: Result) -> Result:
        """Repeat a bypass as its refusal advises."""
        return self.paste("cli", re.search("with this line of variables: (CLUSTER=.*)", refused.output)[1])

    def add_gateway(self) -> str:
        """Create a gateway of the user's own."""
        address = self.ec2.allocate_address()["AllocationId"]
        return self.ec2.create_nat_gateway(SubnetId=self.public[0], AllocationId=address)["NatGateway"]["NatGatewayId"]


@pytest.fixture
def account(tmp_path: Path) -> Iterator[Account]:
    with Aws(AwsSettings()) as aws:
        yield Account(aws, tmp_path)


def test_a_wrong_name_changes_nothing_and_the_right_one_moves_the_clients(account: Account) -> None:
    routes, subnet = [*account.routes()], account.public[0]
    account.assert_refused(account.bypass(subnet, "egress"), "has 0 clusters named egress")
    result = account.bypass(subnet)
    account.assert_bypassed(result, subnet, routes)
    assert f"Account 123456789012, Region eu-west-1, VPC {account.vpc.vpc_id}\n" in result.output


def test_the_gateway_and_its_address_get_the_tags_that_an_organization_requires(account: Account) -> None:
    ec2, routes, subnet, kept = account.ec2, [*account.routes()], account.public[0], account.addresses()
    shared = {
        "CostCenter": "7",
        "Empty": "",
        "Names": "a,b=c {d} [e] 'f' \"g\" \\n",
        "shell": "$(touch ran) `touch ran` $HOME !! !x * %s; # None",
        "two\twords 'ü'": " file://x\n\t猫 🐈 ",
        "owner:evernat:aws:": "true",
    }
    for eni, own in zip(account.enis, ("first", "second")):
        tags = {**shared, "Name": own, "evernat:owner": "terraform-1", own: "only here", "differs": own}
        ec2.create_tags(Resources=[eni], Tags=[{"Key": key, "Value": value} for key, value in tags.items()])
    ec2.create_tags(Resources=[account.add_eni(subnet, "nat-2")], Tags=[{"Key": "foreign", "Value": "x"}])
    lacks_tag = {"Null": {"aws:RequestTag/CostCenter": "true"}}
    denials = [
        {"Effect": "Deny", "Action": action, "Resource": f"arn:aws:ec2:*:*:{kind}/*", "Condition": lacks_tag}
        for action, kind in (("ec2:AllocateAddress", "elastic-ip"), ("ec2:CreateNatGateway", "natgateway"))
    ]
    policy = {"Version": "2012-10-17", "Statement": denials}
    account.iam.put_role_policy(RoleName="user", PolicyName="tags", PolicyDocument=json.dumps(policy))

    account.assert_bypassed(account.bypass(subnet), subnet, routes)
    [gateway] = ec2.describe_nat_gateways()["NatGateways"]
    [address] = ec2.describe_addresses(AllocationIds=[*account.addresses() - kept])["Addresses"]
    own = {"evernat:gateway-for": f"nat in {account.vpc.vpc_id}", "Name": f"nat bypass in {subnet}"}
    for resource in (gateway, address):
        tags = {each["Key"]: each["Value"] for each in resource["Tags"]}
        assert tags.pop("differs") in ("first", "second")
        assert tags == {**shared, **own, "first": "only here", "second": "only here"}
    assert not account.home.joinpath("ran").exists()

    for table, eni in zip(account.tables, account.enis):
        ec2.replace_route(RouteTableId=table, NetworkInterfaceId=eni, **DEFAULT)
    assert account.finish().status == 0
    assert (ec2.describe_nat_gateways()["NatGateways"][0]["State"], account.addresses()) == ("deleted", kept)


def test_the_filter_and_a_firewall_need_consent_once(account: Account) -> None:
    routes, (inspected, direct), endpoint = [*account.routes()], account.public, account.add_firewall()
    account.ec2.create_tags(Resources=account.enis, Tags=[{"Key": "evernat:egress", "Value": "enforce"}])
    account.set_uplink(inspected, endpoint)
    refused = account.bypass(direct)
    account.assert_refused(refused, f"go around the egress filter of nat and {endpoint['VpcEndpointId']},")
    account.assert_bypassed(account.accept(refused), direct, routes)
    account.assert_bypassed(account.bypass(direct), direct, routes)
    assert account.writes == []


@pytest.mark.slow
@pytest.mark.parametrize("kind", ["exclude", "az-unsupported"])
def test_a_subnet_that_the_internet_firewall_omits_needs_consent_once(account: Account, kind: str) -> None:
    routes = [*account.routes()]
    inspected, omitted = account.public
    account.update_cli()
    set_connectivity(account.aws.settings.region, {inspected: "flexible", omitted: kind})
    account.assert_bypassed(account.bypass(inspected), inspected, routes)
    refused = account.bypass(omitted)
    account.assert_refused(refused, "go around the VPC's Automated Internet Firewall,")
    account.assert_bypassed(account.accept(refused), omitted, routes)
    account.assert_bypassed(account.bypass(omitted), omitted, routes)


@pytest.mark.slow
def test_a_cluster_that_the_internet_firewall_omits_is_asked_nothing(account: Account) -> None:
    routes = [*account.routes()]
    account.update_cli()
    kinds = {**dict.fromkeys(account.public, "exclude"), account.vpc.private_subnet_id: "outbound-only"}
    set_connectivity(account.aws.settings.region, kinds)
    account.assert_bypassed(account.bypass(account.public[0]), account.public[0], routes)


@pytest.mark.slow
def test_consent_lasts_for_one_bypass_and_not_for_the_shell(account: Account) -> None:
    routes, (first, second) = [*account.routes()], account.public
    account.ec2.create_tags(Resources=account.enis, Tags=[{"Key": "evernat:egress", "Value": "enforce"}])
    account.assert_bypassed(account.bypass(f"{first} UNFILTERED=yes"), first, routes)
    account.assert_bypassed(account.bypass(second), second, routes)

    account.ec2.replace_route(RouteTableId=account.tables[0], NetworkInterfaceId=account.enis[0], **DEFAULT)
    shipped = manual.script("cli").partition("\n")[0].replace("subnet-0123456789abcdef0", first)
    account.assert_refused(account.paste("cli", f"UNFILTERED=yes\n{shipped}"), "go around the egress filter of nat,")


@pytest.mark.slow
@pytest.mark.parametrize("layout", ["deleted endpoint", "transit gateway", "two halves", "main table"])
def test_each_kind_of_firewall_needs_consent(account: Account, layout: str) -> None:
    ec2, (inspected, direct), target = account.ec2, account.public, account.add_firewall()
    [table] = ec2.describe_route_tables(Filters=[{"Name": "association.subnet-id", "Values": [inspected]}])[
        "RouteTables"
    ]
    if layout == "transit gateway":
        target = {"TransitGatewayId": ec2.create_transit_gateway()["TransitGateway"]["TransitGatewayId"]}
    if layout == "two halves":
        for half in ("0.0.0.0/1", "128.0.0.0/1"):
            ec2.create_route(RouteTableId=table["RouteTableId"], DestinationCidrBlock=half, **target)
    elif layout == "main table":
        ec2.disassociate_route_table(AssociationId=table["Associations"][0]["RouteTableAssociationId"])
        ec2.create_route(RouteTableId=account.aws.snapshot().subnets[inspected].route_table_id, **DEFAULT, **target)
    else:
        account.set_uplink(inspected, target)
    if layout == "deleted endpoint":
        ec2.delete_vpc_endpoints(VpcEndpointIds=[*target.values()])
    account.assert_refused(account.bypass(direct), f"go around {''.join(target.values())},")


@pytest.mark.slow
def test_a_bypass_behind_the_firewall_is_no_consent_to_leave_it(account: Account) -> None:
    endpoint, gateway = account.add_firewall(), account.add_gateway()
    account.set_uplink(account.public[0], endpoint)
    label = {"Key": "evernat:gateway-for", "Value": f"nat in {account.vpc.vpc_id}"}
    account.ec2.create_tags(Resources=[gateway], Tags=[label])
    for table in account.tables:
        account.ec2.replace_route(RouteTableId=table, NatGatewayId=gateway, **DEFAULT)
    account.assert_refused(account.bypass(account.public[1]), f"go around {endpoint['VpcEndpointId']},")


@pytest.mark.slow
def test_wrong_inputs_change_nothing(account: Account) -> None:
    subnet = account.public[0]
    account.assert_refused(account.bypass(account.vpc.private_subnet_id), "is not public")
    account.assert_refused(account.bypass("subnet-0123456789abcdef0"), "InvalidSubnetID.NotFound")
    account.assert_refused(account.bypass(subnet, "'n*'"), "has 0 clusters")
    other_vpc = account.ec2.create_vpc(CidrBlock="10.9.0.0/16")["Vpc"]["VpcId"]
    elsewhere, _table = make_subnet(account.ec2, other_vpc, "10.9.0.0/24", account.aws.settings.zone)
    account.assert_refused(account.bypass(elsewhere), f"{other_vpc} has 0 clusters")
    account.add_eni(subnet, "idle")
    account.assert_refused(account.bypass(subnet, "idle"), "No route leads to idle")
    account.assert_refused(account.finish("egress"), "has no cluster or bypass named egress")
    account.add_eni(subnet, "nat", owner="terraform-1")
    account.assert_refused(account.bypass(subnet), "has 2 clusters named nat")
    account.assert_refused(account.finish(), "has 2 clusters named nat")


@pytest.mark.slow
def test_a_repeat_converges_on_the_latest_subnet(account: Account) -> None:
    ec2, (first, second) = account.ec2, account.public
    prefixes = ec2.create_managed_prefix_list(PrefixListName="partners", MaxEntries=1, AddressFamily="IPv4")
    destinations = ("198.51.100.0/24", "64:ff9b::/96", prefixes["PrefixList"]["PrefixListId"])
    own_gateway = account.add_gateway()
    for key, destination in zip(DESTINATIONS, destinations):
        # moto drops the prefix list of a route that is created with an ENI.
        ec2.create_route(RouteTableId=account.tables[1], NatGatewayId=own_gateway, **{key: destination})
        ec2.replace_route(RouteTableId=account.tables[1], NetworkInterfaceId=account.enis[0], **{key: destination})
    routes = [*account.routes()]
    assert len(routes) == 5
    others = {"NetworkInterfaceId": account.add_eni(first, "nat-2"), "NatGatewayId": own_gateway}
    for number, (key, target) in enumerate(others.items()):
        ec2.create_route(RouteTableId=account.tables[0], DestinationCidrBlock=f"192.0.2.{number}/32", **{key: target})

    gateway = account.assert_bypassed(account.bypass(first), first, routes)
    assert account.assert_bypassed(account.bypass(first), first, routes) == gateway
    assert account.writes == []
    gateway = account.assert_bypassed(account.bypass(second), second, routes)

    print("The gateway is deleted. Its replacement gets the free address.")
    ec2.delete_nat_gateway(NatGatewayId=gateway)
    account.assert_bypassed(account.bypass(second), second, routes)
    assert "AllocateAddress" not in account.writes
    assert {target for route, target in account.routes().items() if route not in routes} == {*others.values()}


@pytest.mark.slow
def test_a_repeat_completes_a_failed_run_in_a_subnet_of_the_main_table(account: Account) -> None:
    ec2, vpc_id, routes = account.ec2, account.vpc.vpc_id, [*account.routes()]
    subnet = ec2.create_subnet(VpcId=vpc_id, CidrBlock="10.0.9.0/24")["Subnet"]["SubnetId"]
    account.assert_refused(account.bypass(subnet), "is not public")
    filters = [{"Name": "vpc-id", "Values": [vpc_id]}, {"Name": "association.main", "Values": ["true"]}]
    [main] = ec2.describe_route_tables(Filters=filters)["RouteTables"]
    [uplink] = ec2.describe_internet_gateways()["InternetGateways"]
    ec2.create_route(RouteTableId=main["RouteTableId"], GatewayId=uplink["InternetGatewayId"], **DEFAULT)

    account.aws.faults.add(Fault("error", "ReplaceRoute", count=1, code="UnauthorizedOperation"))
    failed = account.bypass(subnet)
    assert failed.status != 0
    assert not SUCCESS.search(failed.output)
    account.assert_bypassed(account.bypass(subnet), subnet, routes)
    assert account.writes == ["CreateTags", "ReplaceRoute", "ReplaceRoute"]


@pytest.mark.slow
def test_routes_that_aws_does_not_show_as_moved_are_no_success(account: Account) -> None:
    account.aws.settings.reassign_delay = 3600.0
    result = account.bypass(account.public[0])
    assert result.status != 0
    assert f"{account.tables[0]} 0.0.0.0/0 {account.enis[0]} blackhole\n" in result.output
    assert "Not all routes lead to nat-" in result.output
    assert not SUCCESS.search(result.output)


@pytest.mark.slow
def test_the_cleanup_waits_for_the_last_route_and_removes_only_the_bypass(account: Account) -> None:
    ec2, own_gateway = account.ec2, account.add_gateway()
    kept = account.addresses()
    for subnet in account.public:
        assert account.bypass(subnet).status == 0
    records = [{"Key": f"evernat:bypass-routes-{number}", "Value": "routes"} for number in range(1, 11)]
    ec2.create_tags(Resources=account.enis, Tags=records)

    ec2.replace_route(RouteTableId=account.tables[0], NetworkInterfaceId=account.enis[0], **DEFAULT)
    account.assert_refused(account.finish(), f"still use a gateway of the bypass: {account.tables[1]}.")
    for table in account.tables:
        ec2.replace_route(RouteTableId=table, NatGatewayId=own_gateway, **DEFAULT)
    account.assert_refused(account.finish(), "No route leads to nat")

    for table, eni in zip(account.tables, account.enis):
        ec2.replace_route(RouteTableId=table, NetworkInterfaceId=eni, **DEFAULT)
    for _repeat in range(2):
        assert account.finish().status == 0
        gateways = ec2.describe_nat_gateways()["NatGateways"]
        assert [each["NatGatewayId"] for each in gateways if each["State"] != "deleted"] == [own_gateway]
        assert account.addresses() == kept
        assert account.bypass_tags() == set()


@pytest.mark.parametrize("script", ["bypass.sh", "finish_bypass.sh"])
def test_another_shell_is_named_as_the_problem(script: str, tmp_path: Path) -> None:
    command = ["/bin/dash", ROOT / "tools" / script]
    done = subprocess.run(command, env={"PATH": str(tmp_path)}, capture_output=True, text=True, timeout=60)
    assert (done.returncode, done.stderr) == (1, "These commands need bash. Run bash, and repeat them there.\n")


@pytest.mark.skipif(not shutil.which("zsh"), reason="needs zsh")
@pytest.mark.parametrize("script", ["bypass.sh", "finish_bypass.sh"])
def test_a_script_that_is_pasted_into_zsh_stops_at_its_guard(script: str, tmp_path: Path) -> None:
    """An interactive zsh runs comments as commands, so an apostrophe in one would begin a string."""
    with (ROOT / "tools" / script).open() as keyboard:
        done = subprocess.run(
            [str(shutil.which("zsh")), "--no-rcs", "--no-zle", "--interactive"],
            stdin=keyboard, capture_output=True, text=True, cwd=tmp_path, timeout=60, start_new_session=True,
            env={"PATH": str(tmp_path), "HOME": str(tmp_path)},
        )  # fmt: skip
    assert (done.returncode, done.stdout) == (1, "")
    assert "These commands need bash." in done.stderr
