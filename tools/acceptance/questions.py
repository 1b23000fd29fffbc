# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Ask AWS about the behaviors in the table "Unconfirmed AWS behavior" of docs/development/design.md.

Each function returns what it saw. The product works with either answer, so a different one does not fail the run.
"""

from __future__ import annotations

from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor, as_completed
from functools import partial
from typing import NamedTuple

from botocore.exceptions import ClientError

from tools.acceptance import cleanup
from tools.acceptance.account import Account, Failure, Json, code_of, explain, filters, tags_of
from tools.acceptance.network import DEBIAN_OWNER, DEFAULT_ROUTE, Network
from tools.acceptance.probe import ACCOUNT_CODE, SUCCESS, Address, Group, Probe, outcome
from tools.acceptance.report import Answer

AT_ONCE = 4  # questions. Each needs at most one Elastic IP
VCPUS = 4  # for each question: two instances
ROUNDS = 5  # of a race
IN_USE = "Resource.AlreadyAssociated"
Ask = Callable[[Probe], str]


class Question(NamedTuple):
    assumption: str
    expected: str
    ask: Ask


QUESTIONS: list[Question] = []


def question(assumption: str, expected: str = SUCCESS) -> Callable[[Ask], Ask]:
    def register(ask: Ask) -> Ask:
        QUESTIONS.append(Question(assumption, expected, ask))
        return ask

    return register


def ask_all(
    account: Account, network: Network, name: str, show: Callable[[str], None], at_once: int = AT_ONCE
) -> list[Answer]:
    def ask(number: int, each: Question) -> Answer:
        probe = Probe(account, network, f"{name}-q{number:02}")
        try:
            seen = each.ask(probe)
            return Answer(each.assumption, seen == each.expected, seen)
        except Exception as error:  # a response that this program does not expect must not cost the other answers
            return Answer(each.assumption, None, explain(error))
        finally:
            if not account.stopping.is_set():  # free the quota. The run's last stage reports what remains
                cleanup.remove_all(account, probe.name, services=probe.services)

    pool = ThreadPoolExecutor(at_once)
    try:
        asked = [pool.submit(ask, number, each) for number, each in enumerate(QUESTIONS, 1)]
        for count, done in enumerate(as_completed(asked), 1):
            show(f"{count} of {len(asked)}: {done.result().assumption}")
        return [each.result() for each in asked]
    except BaseException:
        account.stopping.set()
        raise
    finally:
        pool.shutdown(cancel_futures=True)


# --- Elastic IPs and routes


@question("An association can be repeated with `AllowReassociation=false`")
def repeated_association(probe: Probe) -> str:
    """The API reference calls the operation idempotent, but not specifically with AllowReassociation=false."""
    address = Address(probe)
    associations = {address.associate(0)}
    seen = outcome(lambda: associations.add(address.associate(0)))
    return seen if len(associations) == 1 else "a new association ID"


@question("The refusal names the current association", "named")
def refusal(probe: Probe) -> str:
    """One recording shows it, but the API reference does not specify the message."""
    address = Address(probe)
    address.associate(0)
    current = address.associate(1, force=True)
    try:
        address.associate(0)
    except ClientError as error:
        if code_of(error) != IN_USE:
            raise
        return "named" if current in error.response["Error"]["Message"] else str(error)
    return "no refusal"


@question("Of two simultaneous associations, one fails", f"{IN_USE}, {SUCCESS}")
def simultaneous_associations(probe: Probe) -> str:
    """Each round also shows that an address is free as soon as DisassociateAddress has returned."""
    address, won = Address(probe), []

    def associate(eni: int) -> str:
        return outcome(lambda: won.append(address.associate(eni)))

    for _round in range(ROUNDS):
        with ThreadPoolExecutor(2) as pool:
            seen = ", ".join(sorted(pool.map(associate, (0, 1))))
        if len(won) != 1:
            break
        probe.ec2.disassociate_address(AssociationId=won.pop())
    return seen


@question("Disassociating an old association ID fails", "InvalidAssociationID.NotFound")
def old_association(probe: Probe) -> str:
    """The API reference says that the call succeeds. Other projects report this error."""
    address = Address(probe)
    old = address.associate(0)
    address.associate(1, force=True)
    seen = outcome(lambda: probe.ec2.disassociate_address(AssociationId=old))
    return seen if outcome(lambda: address.associate(0)) == IN_USE else f"{seen}, and the address was free"


@question("A read that shows a tag shows all earlier writes", f"{ROUNDS} of {ROUNDS} reads did")
def read_order(probe: Probe) -> str:
    """A pass cannot prove the order, but a failure disproves it."""
    address, ordered = Address(probe), 0

    def read_with(marker: str) -> Json:
        seen = address.describe()
        return seen if tags_of(seen).get("marker") == marker else {}

    for number in map(str, range(ROUNDS)):
        association = address.associate(int(number) % 2, force=True)
        for key in ("lease", "marker"):
            probe.ec2.create_tags(Resources=[address.id], Tags=[{"Key": key, "Value": number}])
        seen = probe.wait(partial(read_with, number), "a new tag")
        ordered += (seen.get("AssociationId"), tags_of(seen).get("lease")) == (association, number)
    return f"{ordered} of {ROUNDS} reads did"


@question("A dry run checks permissions before the state", "UnauthorizedOperation")
def dry_run(probe: Probe) -> str:
    """The API reference does not say which error a dry run returns if both apply."""
    address = Address(probe)
    address.associate(0)
    reader = probe.role_client("ec2", {"Action": "ec2:DescribeAddresses", "Resource": "*"})
    probe.wait_until_allowed(reader.describe_addresses)
    call = {"AllocationId": address.id, "NetworkInterfaceId": address.enis[1], "AllowReassociation": False}
    return outcome(lambda: reader.associate_address(**call, DryRun=True), may_be_denied=True)


@question("A route to a stopped instance is a blackhole", "blackhole")
def stopped_target(probe: Probe) -> str:
    """The API reference names only a terminated instance."""

    def state() -> str:
        tables = probe.ec2.describe_route_tables(Filters=filters(route_table_id=table))["RouteTables"]
        routes = [route for each in tables for route in each["Routes"] if route.get("NetworkInterfaceId") == eni]
        return str(routes[0]["State"]) if routes else ""

    eni = probe.new_eni()
    instance = probe.launch(eni)
    created = probe.ec2.create_route_table(VpcId=probe.network.vpc, **probe.tagged("route-table"))
    table = created["RouteTable"]["RouteTableId"]
    route = {"RouteTableId": table, "DestinationCidrBlock": DEFAULT_ROUTE, "NetworkInterfaceId": eni}
    probe.once_visible(probe.ec2.create_route, **route)
    probe.wait(lambda: state() == "active", "an active route")
    probe.ec2.stop_instances(InstanceIds=[instance])
    probe.wait(lambda: probe.state(instance) == "stopped", "an instance to stop")
    return "blackhole" if probe.happens(lambda: state() == "blackhole") else state()


@question("A new NAT gateway can take an Elastic IP that EC2 shows as free")
def gateway_address(probe: Probe) -> str:
    def result() -> str | None:
        gateways = probe.ec2.describe_nat_gateways(Filters=[{"Name": "tag:Name", "Values": [probe.name]}])
        ended = [each for each in gateways["NatGateways"] if each["State"] != "pending"]
        return str(ended[0].get("FailureCode") or SUCCESS) if ended else None

    address = Address(probe)
    probe.ec2.disassociate_address(AssociationId=address.associate(0))
    probe.wait(lambda: "AssociationId" not in address.describe(), "a free address")
    call = {"SubnetId": probe.network.public_subnet, "AllocationId": address.id, **probe.tagged("natgateway")}
    seen = outcome(lambda: probe.ec2.create_nat_gateway(**call))
    if seen == SUCCESS:
        seen = probe.wait(result, "a NAT gateway")
    if ACCOUNT_CODE.fullmatch(seen):
        raise Failure(f"The NAT gateway has failed with {seen}.")
    return seen


# --- Auto Scaling


@question("Auto Scaling launches with an existing ENI, also with several instance types")
def existing_eni(probe: Probe) -> str:
    """The user guide allows an existing ENI, but does not mention it for mixed instances policies."""
    plain, mixed = Group(probe), Group(probe, "mixed")
    plain.create_template()
    mixed.create_template()
    one, several = plain.first_launch(), mixed.first_launch(MixedInstancesPolicy=mixed.mixed_policy())
    return one if one == several else f"one type: {one}; several: {several}"


@question("It also does so with a placement group, CPU credits and Spot")
def launch_options(probe: Probe) -> str:
    group = Group(probe)
    group.create_template(
        Placement=probe.new_placement_group(),
        CreditSpecification={"CpuCredits": "unlimited"},
        InstanceMarketOptions={"MarketType": "spot"},
    )
    return group.first_launch()


@question("A group without subnets accepts a running instance, and launches once its ENI is free")
def adoption(probe: Probe) -> str:
    """As `site` does it: the template's ENI is in use, and the instance is in a placement group."""
    group, placement = Group(probe), probe.new_placement_group()
    instance = probe.launch(group.eni, Placement=placement)
    group.create_template(Placement=placement)

    def adopt() -> None:
        group.create(DesiredCapacity=0)
        group.call("attach_instances", InstanceIds=[instance])

    if (seen := outcome(adopt)) != SUCCESS:
        return seen
    group.wait_for("InService")
    probe.ec2.terminate_instances(InstanceIds=[instance])
    return SUCCESS if group.is_replaced(instance, "InService") else "no replacement"


@question("An instance that is terminated during its launch hook is replaced at once", "replaced")
def terminated_during_hook(probe: Probe) -> str:
    """Auto Scaling may wait for the heartbeat timeout, which is longer than this question waits."""
    group = Group(probe)
    hook = {"LifecycleHookName": "ready", "LifecycleTransition": "autoscaling:EC2_INSTANCE_LAUNCHING"}
    group.start(LifecycleHookSpecificationList=[{**hook, "HeartbeatTimeout": 3600}])
    instance = group.wait_for("Pending:Wait")
    probe.ec2.terminate_instances(InstanceIds=[instance])
    return "replaced" if group.is_replaced(instance, "Pending:Wait") else "no replacement"


@question("An instance that was terminated in Standby can be detached")
def terminated_in_standby(probe: Probe) -> str:
    """The user guide says only that such an instance counts as healthy until it leaves Standby."""
    group = Group(probe)
    group.start()
    instances = [group.wait_for("InService")]
    group.call("enter_standby", InstanceIds=instances, ShouldDecrementDesiredCapacity=True)
    group.wait_for("Standby")
    probe.ec2.terminate_instances(InstanceIds=instances)
    probe.wait(lambda: probe.state(instances[0]) == "terminated", "an instance to terminate")
    seen = outcome(lambda: group.call("detach_instances", InstanceIds=instances, ShouldDecrementDesiredCapacity=False))
    return "still a member" if seen == SUCCESS and not probe.happens(lambda: not group.member("Standby")) else seen


@question("A group rejects a pending AMI", "ValidationError")
def pending_image(probe: Probe) -> str:
    """The user guide ("AMI issues") documents only the failed launch."""

    def state() -> str:
        images = probe.ec2.describe_images(Filters=filters(image_id=image))["Images"]
        return str(images[0]["State"]) if images else ""

    instance, group = probe.launch(probe.new_eni()), Group(probe)
    tags = probe.tagged("image", "snapshot")
    for specification in tags["TagSpecifications"]:
        specification["Tags"].append({"Key": cleanup.REVISION_TAG, "Value": "probe"})
    image = probe.ec2.create_image(InstanceId=instance, Name=probe.name, NoReboot=True, **tags)["ImageId"]
    probe.wait(state, "a new AMI")
    group.create_template(ImageId=image)
    seen = outcome(lambda: group.create(DesiredCapacity=0))
    if seen == SUCCESS and state() != "pending":
        raise Failure("The AMI was complete too soon.")
    return seen


@question("A force-deleted group outlasts its instance", "terminated")
def forced_deletion(probe: Probe) -> str:
    """Return the instance's state when the group has vanished. The API reference allows either order."""
    group = Group(probe)
    group.start()
    instance = group.wait_for("InService")
    group.call("delete_auto_scaling_group", ForceDelete=True)
    probe.wait(lambda: not group.describe(), "a group to be deleted")
    return probe.state(instance)


# --- IAM and others


@question("`ec2:Attribute` does not cover attachments", "UnauthorizedOperation")
def attribute_key(probe: Probe) -> str:
    """See https://docs.aws.amazon.com/AWSEC2/latest/UserGuide/iam-policies-for-amazon-ec2.html#attribute-key."""
    eni = probe.new_eni()
    [instance] = probe.account.instances(instance_id=probe.launch(eni))
    action = "ec2:ModifyNetworkInterfaceAttribute"
    condition = {"StringEqualsIgnoreCase": {"ec2:Attribute": ["Attachment", "SourceDestCheck"]}}
    client = probe.role_client(
        "ec2",
        {"Action": action, "Resource": f"arn:*:ec2:*:*:network-interface/{eni}", "Condition": condition},
        {"Action": action, "Resource": f"arn:*:ec2:*:*:instance/{instance['InstanceId']}"},
    )
    modify = partial(client.modify_network_interface_attribute, NetworkInterfaceId=eni)
    probe.wait_until_allowed(lambda: modify(SourceDestCheck={"Value": False}))
    attachment = instance["NetworkInterfaces"][0]["Attachment"]["AttachmentId"]
    change = {"AttachmentId": attachment, "DeleteOnTermination": False}
    return outcome(lambda: modify(Attachment=change), may_be_denied=True)


@question("The template version's condition key covers a mixed instances policy", f"{SUCCESS}, AccessDenied")
def version_key(probe: Probe) -> str:
    """Return the outcomes with a numbered version and with the default version.

    The user guide does not say which parameters the key is taken from.
    """
    group = Group(probe)
    group.start(DesiredCapacity=0)
    arn = probe.wait(group.describe, "a new group")["AutoScalingGroupARN"]
    numbered = {"Bool": {"autoscaling:LaunchTemplateVersionSpecified": "true"}}
    client = probe.role_client(
        "autoscaling",
        {"Action": "autoscaling:UpdateAutoScalingGroup", "Resource": arn, "Condition": numbered},
        {"Action": "ec2:RunInstances", "Resource": "*"},
        {"Action": "ec2:CreateTags", "Resource": "*", "Condition": {"Null": {"ec2:CreateAction": "false"}}},
    )
    update = partial(client.update_auto_scaling_group, AutoScalingGroupName=group.name)
    probe.wait_until_allowed(lambda: update(LaunchTemplate=group.template()))
    calls = [partial(update, MixedInstancesPolicy=group.mixed_policy(version)) for version in ("1", "$Default")]
    return ", ".join(outcome(call, may_be_denied=True) for call in calls)


@question("Listing Block Public Access exclusions needs a page size", "MissingParameter")
def exclusions(probe: Probe) -> str:
    """Other projects report this requirement. The API reference calls the parameter optional."""
    if not hasattr(probe.ec2, "describe_vpc_block_public_access_exclusions"):
        raise Failure("This version of boto3 lacks the call. Upgrade it.")
    return outcome(probe.ec2.describe_vpc_block_public_access_exclusions)


@question("Debian keeps its old AMIs", "listed")
def old_images(probe: Probe) -> str:
    """terraform/image.tf uses one as a placeholder, so that a withdrawn AMI does not block `destroy`."""
    old = filters(name=["debian-12-amd64-2023*", "debian-12-amd64-2024*"])
    images = probe.ec2.describe_images(Owners=[DEBIAN_OWNER], Filters=old, IncludeDeprecated=True)["Images"]
    return "listed" if images else "none of 2023 or 2024"
