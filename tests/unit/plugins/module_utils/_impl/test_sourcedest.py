# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Test the validation, API calls and results of the nat_sourcedest module."""

from __future__ import annotations

import random
from typing import Any

import pytest
from ansible_collections.evernat.aws.plugins.module_utils._aws.client import Ec2, Failure
from ansible_collections.evernat.aws.plugins.module_utils._impl.sourcedest import run
from ansible_collections.evernat.aws.plugins.modules import nat_sourcedest

from tests.support.plugins.fake_boto import (
    ENI,
    A,
    B,
    FakeBoto,
    interface,
    refusal,
)
from tests.support.plugins.fake_module import AwsModule
from tests.support.virtual_time import VirtualClock

MODIFY = "modify_network_interface_attribute"


def task(boto: FakeBoto, check_mode: bool = False, **params: Any) -> dict[str, Any]:
    clock = VirtualClock()
    ec2 = Ec2(lambda cap: boto, clock, clock.now() + 60, random.Random(1))
    defaults = {"instance_ids": None, "eni_ids": None, "source_dest_check": False, "interfaces": "all"}
    return run({**defaults, **params}, check_mode, ec2)


@pytest.mark.parametrize("check_mode", [False, True])
def test_each_interface_by_itself(check_mode: bool) -> None:
    boto = FakeBoto()
    result = task(boto, check_mode, instance_ids=[A, B])
    assert boto.writes() == ([] if check_mode else [MODIFY] * 3)
    assert result["changed"] is True
    assert result["diff"] == {
        "before": {ENI: True, "eni-i-a": True, "eni-i-b": True},
        "after": {ENI: False, "eni-i-a": False, "eni-i-b": False},
    }
    assert result["interfaces"][0] == {
        "eni_id": ENI,
        "instance_id": A,
        "device_index": 1,
        "before": True,
        "after": False,
    }


def test_the_same_again_changes_nothing() -> None:
    boto = FakeBoto()
    task(boto, instance_ids=[A], eni_ids=[ENI])
    boto.calls.clear()
    result = task(boto, instance_ids=[A], eni_ids=[ENI])
    assert result["changed"] is False
    assert not boto.writes()
    assert len(boto.calls) == 2, "nothing is read back"


def test_only_what_is_wrong_is_written() -> None:
    boto = FakeBoto(interface(ENI, SourceDestCheck=False))
    task(boto, instance_ids=[A], eni_ids=[ENI])
    assert [parameters["NetworkInterfaceId"] for name, parameters in boto.calls if name == MODIFY] == ["eni-i-a"]


def test_primary_interfaces_only() -> None:
    boto = FakeBoto()
    result = task(boto, instance_ids=[A], interfaces="primary")
    assert [each["eni_id"] for each in result["interfaces"]] == ["eni-i-a"]


def test_on_again() -> None:
    boto = FakeBoto(interface(ENI, SourceDestCheck=False))
    result = task(boto, eni_ids=[ENI], source_dest_check=True)
    assert result["diff"]["after"] == {ENI: True}
    assert result["interfaces"][0]["instance_id"] is None


@pytest.mark.parametrize(
    ("params", "text"),
    [
        ({"eni_ids": [ENI, "eni-8", "eni-9"]}, "there is no network interface eni-8, eni-9"),
        ({"instance_ids": [A, "i-9"]}, "i-9 has no network interface: there is no such instance"),
    ],
)
def test_unknown_ids_are_refused_before_the_first_write(params: dict[str, Any], text: str) -> None:
    boto = FakeBoto()
    with pytest.raises(Failure, match=text):
        task(boto, **params)
    assert not boto.writes()


def test_a_denied_write_reports_the_earlier_changes() -> None:
    boto = FakeBoto()
    boto.prepared[MODIFY] = [{}, refusal("UnauthorizedOperation")]
    with pytest.raises(Failure, match="the source/dest check of eni-i-a could not be set to False") as caught:
        task(boto, instance_ids=[A])
    assert caught.value.details["changed"] is True
    assert caught.value.details["code"] == "UnauthorizedOperation"
    assert caught.value.details["diff"]["after"] == {ENI: False, "eni-i-a": True}


def test_a_denied_read_is_a_failure() -> None:
    boto = FakeBoto()
    boto.prepared["describe_network_interfaces"] = [refusal("UnauthorizedOperation")]
    with pytest.raises(Failure, match="could not be read: UnauthorizedOperation") as caught:
        task(boto, eni_ids=[ENI])
    assert caught.value.details == {"code": "UnauthorizedOperation"}


def test_a_denied_read_after_the_write_fails_the_module_and_reports_the_change() -> None:
    eni = "eni-00000001"
    boto = FakeBoto(interface(eni))
    boto.prepared["describe_network_interfaces"] = [None, refusal("AuthFailure")]
    result = AwsModule(boto).run(nat_sourcedest, eni_ids=[eni])
    assert result["msg"] == "the source/dest check was set, but could not be read back: AuthFailure: no"
    assert (result["code"], result["diff"]) == ("AuthFailure", {"before": {eni: True}, "after": {eni: False}})


def test_the_module_wants_instances_or_interfaces() -> None:
    assert "is required: instance_ids, eni_ids" in AwsModule(FakeBoto()).run(nat_sourcedest)["msg"]


def test_trouble_is_outlived() -> None:
    boto = FakeBoto()
    boto.prepared[MODIFY] = [refusal("RequestLimitExceeded", status=503)]
    assert task(boto, eni_ids=[ENI])["changed"] is True
    assert boto.writes() == [MODIFY] * 2


def test_it_is_read_back_until_it_shows() -> None:
    boto = FakeBoto()
    old = {"NetworkInterfaces": [interface(ENI)]}
    boto.prepared["describe_network_interfaces"] = [old, old, old]
    task(boto, eni_ids=[ENI])
    assert len([name for name, _parameters in boto.calls if name.startswith("describe")]) == 4


def test_a_change_that_is_not_visible_in_time_is_a_failure() -> None:
    boto = FakeBoto()
    boto.prepared[MODIFY] = [{}]  # the first one is accepted, without effect
    with pytest.raises(Failure, match="accepted source/dest check False for eni-1, but does not show it in time"):
        task(boto, instance_ids=[A])


def test_all_that_do_not_show_in_time_are_named() -> None:
    boto = FakeBoto()
    boto.prepared[MODIFY] = [{}, {}]
    with pytest.raises(Failure, match="False for eni-1, eni-i-a, but") as caught:
        task(boto, instance_ids=[A])
    assert caught.value.details["changed"] is True


def test_interfaces_and_instances_may_be_named_together() -> None:
    assert [*task(FakeBoto(), eni_ids=[ENI], instance_ids=[B])["diff"]["after"]] == [ENI, "eni-i-b"]
