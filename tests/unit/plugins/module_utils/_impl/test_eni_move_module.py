# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Test the validation, API calls and results of the eni_move module."""

from __future__ import annotations

import random
from typing import Any

import pytest
from ansible_collections.evernat.aws.plugins.module_utils._aws.client import Ec2, Failure
from ansible_collections.evernat.aws.plugins.module_utils._evernat_core.eni_plan import Wanted
from ansible_collections.evernat.aws.plugins.module_utils._impl.eni_move import run, to_wanted
from ansible_collections.evernat.aws.plugins.modules import eni_move

from tests.support.plugins.fake_boto import (
    ENI,
    A,
    B,
    FakeBoto,
    attachment,
    interface,
    refusal,
)
from tests.support.plugins.fake_module import AwsModule
from tests.support.virtual_time import VirtualClock

MOVE = ["detach_network_interface", "attach_network_interface"]


class Module:
    def __init__(self, check_mode: bool, **params: Any) -> None:
        self.check_mode = check_mode
        self.warnings: list[str] = []
        self.params = {
            "eni_id": ENI,
            "filters": None,
            "state": "attached",
            "instance_id": B,
            "device_index": None,
            "from_instance_id": None,
            "force": "on_timeout",
            "detach_timeout": 30.0,
            "wait": True,
            "wait_timeout": 120.0,
            "delete_on_termination": False,
            **params,
        }

    def warn(self, warning: str) -> None:
        self.warnings.append(warning)


def task(boto: FakeBoto, check_mode: bool = False, module: Module | None = None, **params: Any) -> dict[str, Any]:
    clock = VirtualClock()
    module = module or Module(check_mode, **params)
    ec2 = Ec2(lambda cap: boto, clock, clock.now() + 120, random.Random(1))
    return run(module, ec2, clock, clock.now() + 120)


@pytest.mark.parametrize("check_mode", [False, True])
def test_a_move(check_mode: bool) -> None:
    boto = FakeBoto()
    result = task(boto, check_mode)
    assert boto.writes() == ([] if check_mode else MOVE)
    assert result["changed"] is True
    assert result["instance_id"] == B
    assert result["previous_instance_id"] == A
    assert result["forced"] is False
    assert [action["action"] for action in result["actions"]] == ["DetachNetworkInterface", "AttachNetworkInterface"]
    assert {action["result"] for action in result["actions"]} == ({"predicted"} if check_mode else {"ok"})
    detach, attach = result["actions"]
    assert (detach["attachment_id"], detach["device_index"], attach["device_index"]) == ("eni-attach-1", 1, 1)
    assert result["duration"] == 0
    assert result["interface"]["attachment"]["instance_id"] == B
    assert result["interface"]["attachment"]["device_index"] == 1
    assert result["interface"]["association"]["public_ip"] == "198.51.100.7"
    assert result["diff"] == {
        "before": {"instance_id": A, "device_index": 1, "status": "in-use"},
        "after": {"instance_id": B, "device_index": 1, "status": "in-use"},
    }


def test_a_move_that_does_not_wait_reports_what_ec2_accepted() -> None:
    """EC2 is throttled as soon as the interface is attached. Its last answer is of the time before."""
    boto = FakeBoto()
    free = {"NetworkInterfaces": [interface(ENI)]}
    throttled = [refusal("RequestLimitExceeded", status=503)] * 99
    boto.prepared["describe_network_interfaces"] = [None, None, free, *throttled]
    result = task(boto, wait=False, delete_on_termination=None)
    assert result["interface"]["status"] == "in-use"
    assert result["interface"]["attachment"]["instance_id"] == result["instance_id"] == B
    assert result["changed"] is True


@pytest.mark.parametrize("check_mode", [False, True])
def test_the_same_again_changes_nothing(check_mode: bool) -> None:
    boto = FakeBoto()
    task(boto)
    boto.calls.clear()
    result = task(boto, check_mode, device_index=1)
    assert not boto.writes()
    assert result["changed"] is False
    assert result["actions"] == []
    assert result["forced"] is False
    assert result["diff"]["before"] == result["diff"]["after"]


@pytest.mark.parametrize("check_mode", [False, True])
def test_detach(check_mode: bool) -> None:
    boto = FakeBoto()
    result = task(boto, check_mode, state="detached", instance_id=None)
    assert boto.writes() == ([] if check_mode else MOVE[:1])
    assert result["changed"] is True
    assert result["instance_id"] is None
    assert result["previous_instance_id"] == A
    assert result["interface"].get("attachment") is None
    assert result["interface"]["status"] == "available"


@pytest.mark.parametrize("check_mode", [False, True])
def test_detach_from_one_that_does_not_hold_it(check_mode: bool) -> None:
    boto = FakeBoto(interface(ENI, attachment(A, 1, DeleteOnTermination=True)))
    result = task(boto, check_mode, state="detached", instance_id=None, from_instance_id=B, device_index=2)
    assert result["changed"] is False
    assert not boto.writes()


@pytest.mark.parametrize("check_mode", [False, True])
def test_the_first_free_index_is_taken(check_mode: bool) -> None:
    boto = FakeBoto(interface(ENI, attachment(A, 1)), interface("eni-2", attachment(B, 1, "9")))
    boto.limit = 3
    result = task(boto, check_mode)
    assert result["interface"]["attachment"]["device_index"] == 2


@pytest.mark.parametrize("check_mode", [False, True])
def test_delete_on_termination_is_put_right(check_mode: bool) -> None:
    boto = FakeBoto(interface(ENI, attachment(B, 1, DeleteOnTermination=True)))
    result = task(boto, check_mode)
    assert boto.writes() == ([] if check_mode else ["modify_network_interface_attribute"])
    assert result["changed"] is True
    assert [action["action"] for action in result["actions"]] == ["ModifyNetworkInterfaceAttribute"]
    (action,) = result["actions"]
    assert (action["instance_id"], action["attachment_id"]) == (B, "eni-attach-1")
    assert result["interface"]["attachment"]["delete_on_termination"] is False


def test_all_attributes_of_an_attachment_are_returned() -> None:
    boto = FakeBoto(interface(ENI, attachment(B, 1, NetworkCardIndex=0)))
    assert task(boto)["interface"]["attachment"]["network_card_index"] == 0


def test_a_failure_to_set_delete_on_termination_reports_that_the_move_is_done() -> None:
    boto = FakeBoto()
    boto.prepared["modify_network_interface_attribute"] = [refusal("UnauthorizedOperation")]
    with pytest.raises(Failure, match=r"eni-1 is attached to i-b .*, but delete_on_termination") as caught:
        task(boto, delete_on_termination=True)
    assert caught.value.details["changed"] is True
    assert (caught.value.details["code"], len(caught.value.details["actions"])) == ("UnauthorizedOperation", 2)


def test_filters_find_the_interface() -> None:
    boto = FakeBoto(interface(ENI, attachment(A, 1), TagSet=[{"Key": "Name", "Value": "the-one"}]))
    assert task(boto, eni_id=None, filters={"tag:Name": "the-one"})["instance_id"] == B


REFUSED: list[tuple[str, dict[str, Any], dict[str, Any], str]] = [
    ("unknown", {}, {"eni_id": "eni-9"}, "there is no network interface eni-9"),
    ("no match", {}, {"eni_id": None, "filters": {"tag:Name": "x"}}, "no network interface that matches"),
    ("ambiguous", {}, {"eni_id": None, "filters": {"tag:Name": "nat"}}, "3 network interfaces match .*eni-1, eni-i-a"),
    ("no filters", {}, {"eni_id": None, "filters": {}}, "filters is empty"),
    ("primary", {}, {"eni_id": "eni-i-a"}, "eni-i-a is the primary interface of i-a"),
    ("no instance", {}, {"instance_id": "i-9"}, "there is no instance i-9"),
    ("terminated", {"i_b": {"zone": "eu-west-1a", "state": "terminated"}}, {}, "i-b is terminated"),
    ("ending", {"i_b": {"zone": "eu-west-1a", "state": "shutting-down"}}, {}, "i-b is shutting-down"),
    ("other zone", {"i_b": {"zone": "eu-west-1b", "state": "running"}}, {}, "in eu-west-1a and i-b in eu-west-1b"),
    ("index 0", {}, {"device_index": 0}, "0 is the instance's primary interface"),
    ("not from there", {}, {"from_instance_id": "i-c"}, "eni-1 is attached to i-a .*, not held by i-c"),
    ("where to detach", {}, {"state": "detached"}, "instance_id .* is not for state=detached"),
]


@pytest.mark.parametrize("check_mode", [False, True])
@pytest.mark.parametrize(("instances", "params", "text"), [case[1:] for case in REFUSED], ids=[c[0] for c in REFUSED])
def test_refused_before_the_first_write(
    instances: dict[str, Any], params: dict[str, Any], text: str, check_mode: bool
) -> None:
    boto = FakeBoto(**instances)
    with pytest.raises(Failure, match=text):
        task(boto, check_mode, **params)
    assert not boto.writes()


@pytest.mark.parametrize(
    ("more", "text"),
    [
        ({"RequesterManaged": True, "RequesterId": "amazon-elb"}, "managed by amazon-elb"),
        ({"RequesterManaged": True}, "managed by an AWS service"),
        ({"Operator": {"Managed": True, "Principal": "eks.amazonaws.com"}}, "managed by eks.amazonaws.com"),
    ],
)
def test_a_services_interface_is_refused(more: dict[str, Any], text: str) -> None:
    boto = FakeBoto(interface(ENI, attachment(A, 1), **more))
    with pytest.raises(Failure, match=text):
        task(boto)
    assert not boto.writes()


def test_a_taken_index_is_refused() -> None:
    boto = FakeBoto(interface(ENI, attachment(A, 1)), interface("eni-2", attachment(B, 1, "9")))
    boto.limit = 3
    with pytest.raises(Failure, match="device index 1 of i-b is taken by eni-2"):
        task(boto, device_index=1)
    assert not boto.writes()


def test_a_full_instance_is_refused() -> None:
    boto = FakeBoto(interface(ENI, attachment(A, 1)), interface("eni-2", attachment(B, 1, "9")))
    with pytest.raises(
        Failure, match=r"i-b is full: .* t3.micro takes 2 network interfaces, and it has eni-2, eni-i-b"
    ):
        task(boto)
    assert not boto.writes()


def test_another_index_of_the_same_instance_is_refused() -> None:
    boto = FakeBoto(interface(ENI, attachment(B, 1)))
    with pytest.raises(Failure, match="on i-b already, at device index 1 and not 2"):
        task(boto, device_index=2)


def test_a_denied_read_of_the_types_limit_is_a_warning() -> None:
    boto = FakeBoto()
    boto.prepared["describe_instance_types"] = [refusal("UnauthorizedOperation")]
    module = Module(False)
    assert task(boto, module=module)["changed"] is True
    assert "DescribeInstanceTypes is denied" in module.warnings[0]


def test_another_error_about_the_types_limit_is_a_failure_of_the_module() -> None:
    boto = FakeBoto(interface("eni-00000001"), i_0000000b={"zone": "eu-west-1a", "state": "running"})
    boto.prepared["describe_instance_types"] = [refusal("AuthFailure")]
    result = AwsModule(boto).run(eni_move, eni_id="eni-00000001", instance_id="i-0000000b")
    assert (result["msg"], result["code"]) == ("an EC2 query before the move failed: AuthFailure: no", "AuthFailure")


@pytest.mark.parametrize(
    ("given", "text"),
    [
        ({"eni_id": ENI, "filters": {"tag:Name": "nat"}, "instance_id": B}, "mutually exclusive: eni_id|filters"),
        ({"instance_id": B}, "is required: eni_id, filters"),
        ({"eni_id": ENI}, "are missing: instance_id"),
    ],
)
def test_the_module_wants_to_know_which_interface_goes_where(given: dict[str, Any], text: str) -> None:
    assert text in AwsModule(FakeBoto()).run(eni_move, **given)["msg"]


@pytest.mark.parametrize("operation", ["describe_network_interfaces", "describe_instances"])
def test_a_denied_read_is_a_failure(operation: str) -> None:
    boto = FakeBoto()
    boto.prepared[operation] = [refusal("UnauthorizedOperation", "You are not authorized")]
    with pytest.raises(Failure, match="UnauthorizedOperation: You are not authorized") as caught:
        task(boto)
    assert caught.value.details["code"] == "UnauthorizedOperation"


def test_a_failed_move_reports_the_completed_steps() -> None:
    boto = FakeBoto()
    boto.prepared["attach_network_interface"] = [refusal("AttachmentLimitExceeded")]
    with pytest.raises(Failure, match=r"AttachNetworkInterface was refused: .*Last seen: eni-1 is available") as caught:
        task(boto)
    details = caught.value.details
    assert details["changed"] is True
    assert details["instance_id"] is None
    assert [(action["action"], action["result"]) for action in details["actions"]] == [
        ("DetachNetworkInterface", "ok"),
        ("AttachNetworkInterface", "AttachmentLimitExceeded"),
    ]


def test_a_holder_newer_than_the_checks_is_left_alone() -> None:
    boto = FakeBoto()
    newer = interface(ENI, attachment("i-c", 1, "5"))

    def somebody_else(InstanceTypes: list[str]) -> dict[str, Any]:
        boto.interfaces[ENI] = newer
        return {"InstanceTypes": [{"NetworkInfo": {"MaximumNetworkInterfaces": 2}}]}

    boto.do_describe_instance_types = somebody_else
    with pytest.raises(Failure, match=r"lost the race .* attached to i-c"):
        task(boto)
    assert not boto.writes()


@pytest.mark.parametrize(("params", "writes"), [({}, MOVE[1:]), ({"state": "detached", "instance_id": None}, [])])
def test_an_unattached_eni(params: dict[str, Any], writes: list[str]) -> None:
    boto = FakeBoto(interface(ENI))
    assert task(boto, **params)["changed"] is bool(writes)
    assert boto.writes() == writes


def test_an_interface_that_is_leaving_may_return_to_its_index() -> None:
    boto = FakeBoto(interface(ENI, attachment(B, 1, Status="detaching")))
    assert task(boto, device_index=1)["interface"]["attachment"]["status"] == "attached"


@pytest.mark.parametrize(("earlier", "changed"), [([], False), ([refusal("InternalError", status=500)], True)])
def test_a_failed_move_is_a_change_if_ec2_may_have_acted(earlier: list[Exception], changed: bool) -> None:
    boto = FakeBoto()
    boto.prepared["detach_network_interface"] = [*earlier, refusal("UnauthorizedOperation")]
    with pytest.raises(Failure, match="DetachNetworkInterface was refused") as caught:
        task(boto)
    assert caught.value.details["changed"] is changed
    details = caught.value.details
    assert (details["code"], details["instance_id"], details["duration"] > 0) == ("UnauthorizedOperation", A, changed)


def test_each_option_reaches_the_move() -> None:
    given = {"device_index": 3, "from_instance_id": A, "force": "never", "wait": False}
    assert to_wanted(Module(False, detach_timeout=7.0, **given).params) == Wanted(ENI, B, detach_grace=7.0, **given)
