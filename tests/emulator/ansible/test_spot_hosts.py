# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test a cluster in which every second node is a Spot Instance, starting at its first deployment.

The tests share one account and run in order.
"""

from __future__ import annotations

from typing import Any

import pytest

from tests.support.emulator.emulated_site import Site
from tests.support.emulator.replacement import REPLACEMENT, eventually, hosts

pytestmark = pytest.mark.slow

WANTED: dict[str, Any] = {"provision_spot": True, "provision_replace_hosts": True}


def kinds(site: Site) -> dict[str, str]:
    return {name: host.get("InstanceLifecycle", "on-demand") for name, host in hosts(site).items()}


def replace_hosts(site: Site, is_spot: bool = True) -> int:
    return site.play(str(REPLACEMENT), revision="0a1b", **{**WANTED, "provision_spot": is_spot}).changed


def test_the_second_host_is_one_and_so_is_its_successor(site: Site) -> None:
    site.provision(**WANTED)
    assert kinds(site) == {"nat-a": "on-demand", "nat-b": "spot"}
    replace_hosts(site)
    lost = hosts(site)["nat-b"]["InstanceId"]
    site.aws.settings.spot_notice = 0.1
    site.aws.interrupt(lost)
    eventually(lambda: hosts(site).get("nat-b", {"InstanceId": lost})["InstanceId"] != lost)
    assert kinds(site) == {"nat-a": "on-demand", "nat-b": "spot"}
    assert replace_hosts(site) == 0


def test_a_running_host_stays_until_it_is_replaced(site: Site) -> None:
    replace_hosts(site, is_spot=False)
    assert kinds(site)["nat-b"] == "spot"
    lost = hosts(site)["nat-b"]["InstanceId"]
    site.ec2.terminate_instances(InstanceIds=[lost])
    eventually(lambda: hosts(site).get("nat-b", {"InstanceId": lost})["InstanceId"] != lost)
    assert kinds(site)["nat-b"] == "on-demand"
