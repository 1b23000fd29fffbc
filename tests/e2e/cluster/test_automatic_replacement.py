# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that a terminated instance is replaced automatically, without running `site` or losing connections."""

from __future__ import annotations

import time

import pytest

from lab.benchmark.replacements import lose_a_host, terminate
from lab.services import Services
from tests.support.e2e.pair_under_test import PairUnderTest
from tests.support.e2e.topologies import BOTH

LOOKS_SECONDS = 10.0  # in which the group has looked at its instance several times
OUTDATED = "would be replaced with outdated settings"


@pytest.mark.ci
@BOTH
def test_a_terminated_host_comes_back_under_traffic(pair: PairUnderTest) -> None:
    seen = lose_a_host(Services(pair), 1)
    assert (seen.survived, seen.addresses_kept) == (seen.connections, True)
    again = pair.playbook("site")
    assert not again.changed_tasks()


@BOTH
def test_all_hosts_are_terminated_and_the_nat_comes_back(pair: PairUnderTest) -> None:
    address = pair.elastic_ip()
    terminate(Services(pair), pair.lab.pair())
    pair.wait_sound()
    assert pair.elastic_ip() == address
    with pair.traffic() as traffic:
        assert traffic.stop().egress_addresses() == [address]


def test_a_stopped_host_is_left_alone(pair: PairUnderTest) -> None:
    """A person stops a host for a while. Its group would terminate it, unless the host puts itself into Standby."""
    lab, stopped = pair.lab, pair.standby
    lab.stop_instance(stopped)
    time.sleep(LOOKS_SECONDS)
    assert lab.instance_state(stopped) == "stopped"
    lab.ec2.start_instances(InstanceIds=[stopped])
    pair.wait_sound()
    assert stopped in lab.pair()
    assert not pair.playbook("site").changed_tasks(), "a boot must not outdate the image"


def test_a_revoked_ssh_key_stays_revoked_after_a_replacement(pair: PairUnderTest) -> None:
    host, keys = pair.standby, "/home/admin/.ssh/authorized_keys"
    pair.run(host, "ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-C", "revoked", "-f", "/run/revoked")
    pair.run(host, "sh", "-c", f"cat /run/revoked.pub >>{keys}")
    pair.playbook("site")

    pair.run(host, "sed", "-i", "/ revoked$/d", keys)
    assert OUTDATED in " ".join(pair.playbook("verify").output.split())
    pair.playbook("site")

    terminate(Services(pair), [host])
    pair.wait_sound()
    assert "revoked" not in pair.run(pair.standby, "cat", keys)
    assert OUTDATED not in " ".join(pair.playbook("verify").output.split())
