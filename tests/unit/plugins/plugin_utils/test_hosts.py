# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""What keeps a pair's hosts from being started. tests/expected has the calls that start them."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.evernat.aws.plugins.plugin_utils._pair import hosts
from pair_in_aws import FOUND, PLACE
from test_plan import account

(TYPE,) = PLACE["types"]


def with_network(**limits: Any) -> dict[str, Any]:
    return {"types": [{**TYPE, "NetworkInfo": {**TYPE["NetworkInfo"], **limits}}]}


@pytest.mark.parametrize(
    ("place", "wanted", "said"),
    [
        ({"types": []}, {}, "There is no instance type t3.small"),
        ({"images": []}, {}, "has a name like"),
        ({"images": []}, {"image_id": "ami-1"}, "There is no AMI ami-1 (provision_image_id)"),
        ({"images": PLACE["images"][2:]}, {"image_id": "ami-1"}, "is for arm64, and t3.small runs x86_64"),
        (with_network(MaximumNetworkInterfaces=1), {}, "a NAT host needs 2"),
        (with_network(Ipv4AddressesPerInterface=1), {"eni_ip_count": 2}, "has 1 private addresses at most"),
        ({"instances": FOUND["instances"]}, {"hosts": [{"name": "a"}, {"name": "c"}]}, "not to provision_hosts: nat-b"),
    ],
)
def test_each_obstacle_is_one_sentence(place: dict[str, Any], wanted: dict[str, Any], said: str) -> None:
    (problem,) = hosts.problems(account(place=place, **wanted))
    assert said in problem


def test_a_type_at_its_limits_will_do() -> None:
    place = with_network(MaximumNetworkInterfaces=2, Ipv4AddressesPerInterface=2)
    assert list(hosts.problems(account(place=place, eni_ip_count=2))) == []
