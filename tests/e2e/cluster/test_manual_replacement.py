# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that `site` replaces a lost instance that AWS does not replace, and that the new node can take over."""

from __future__ import annotations

from collections.abc import Iterator

import pytest

from lab.cluster import wait_settled
from lab.hosts.wait import wait_until
from tests.support.e2e.pair_under_test import PairUnderTest
from tests.support.e2e.topologies import BOTH

pytestmark = BOTH

LIMIT = 60.0  # seconds


@pytest.fixture
def pair_alone(pair: PairUnderTest) -> Iterator[PairUnderTest]:
    """The running pair loses its Auto Scaling groups, and gets them again."""
    pair.set_variables({"provision_replace_hosts": False})
    pair.playbook("site")
    assert not pair.lab.aws.groups()
    yield pair
    pair.set_variables({"provision_replace_hosts": True})
    pair.playbook("site")


def test_a_terminated_holder_is_replaced_while_the_other_serves(pair_alone: PairUnderTest) -> None:
    pair = pair_alone
    lab, gone, left = pair.lab, pair.holder, pair.standby
    with pair.moves() as moves:
        lab.client("ec2").terminate_instances(InstanceIds=[gone])
        pair.wait_serving(left, LIMIT)
        wait_until("the host is gone", lambda: lab.instance_state(gone) == "terminated", LIMIT, lambda: "not yet")
        wait_settled(lab.hosts[left], LIMIT)  # what the takeover itself loses is no concern of this test
        with pair.traffic() as traffic:
            pair.playbook("site")
            pair.wait_sound()
            record = traffic.stop()
    assert moves == [left]
    assert record.lost == 0, f"{record.lost} of {record.sent} packets were lost"
    new = pair.standby
    assert new != gone
    pair.wait_replicated()
    pair.switch_over(new)
    pair.wait_sound()
    assert pair.holder == new
