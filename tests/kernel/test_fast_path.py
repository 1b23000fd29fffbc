# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the fast path, where established connections bypass the rules. The lab machines' kernel lacks it."""

from __future__ import annotations

from collections.abc import Iterator

import pytest

from lab.pc import disk
from lab.pc.nat_host import ELASTIC_IP, SERVICE_MARK, NatHost
from tests.support.kernel.client_and_server import SERVER
from tests.support.kernel.fast_path import (
    GIVEN_UP,
    PLUG,
    PROGRAM,
    ROUTER,
    SERVICES,
    SHARED,
    Fast,
    connected,
)

# A fault of the fast path alone: its packets have no mark.
BREAK = """
in_host 'nft -f -' <<END
table netdev fault {
    chain leaving {
        type filter hook egress device eni priority 0; policy accept;
        ip protocol tcp meta mark & 0xff == 0 counter drop
    }
}
END
"""
# Of a service that the pair no longer has.
FORMER_FILTER = (
    "tc filter add dev eni egress protocol ip prio 2 u32 match ip src 203.0.113.9/32"
    " action nat egress 203.0.113.9/32 10.0.1.99"
)
COUNT_WRONG_ADDRESS = f"""
ip netns exec vpc nft -f - <<END
table ip watch {{
    counter wrong {{ }}
    chain arriving {{
        type filter hook prerouting priority raw; policy accept;
        ip saddr {ELASTIC_IP} counter name wrong
    }}
}}
END
"""

# Prints when it broke, and when the host did without it.
BREAK_AND_WAIT = f"""
sleep 5
{BREAK}
date +%s.%N
for _ in $(seq 300); do [ ! -e {GIVEN_UP} ] || break; sleep 0.1; done
date +%s.%N
"""


@pytest.fixture(params=[SHARED, SERVICES])
def fast(host: NatHost, request: pytest.FixtureRequest) -> Iterator[Fast]:
    yield from connected(host, Fast(host, request.param, f"{disk.OTHER}/{request.param}"))


def seen_by_rules(fast: Fast) -> float:
    """The share of a connection's packets that came the slow way. Each exchange has two at least."""
    before, exchanges, _longest, after = fast.run("slow; in_client talk 10; slow").split()
    assert int(exchanges) > 20
    return (int(after) - int(before)) / int(exchanges) / 2


def test_known_connections_skip_the_rules(fast: Fast) -> None:
    assert seen_by_rules(fast) < 0.3


def test_its_packets_count_for_their_connections(fast: Fast) -> None:
    """`evernat top` and CloudWatch would miss them."""
    exchanges = int(fast.run("in_client talk 10").split()[0])
    table = fast.run("in_host cat /proc/net/nf_conntrack")
    (connection,) = [line for line in table.splitlines() if f"dst={SERVER} " in line and "dport=7 " in line]
    packets = [int(each.partition("=")[2]) for each in connection.split() if each.startswith("packets=")]
    assert min(packets) >= exchanges


def test_without_it_the_rules_see_all_and_it_comes_back(fast: Fast) -> None:
    fast.run(f"in_host {ROUTER} fast-path off")
    assert seen_by_rules(fast) >= 1
    fast.run(f"in_host {ROUTER} fast-path on")
    assert seen_by_rules(fast) < 0.3


@pytest.mark.parametrize("fast", [SHARED], indirect=True)
def test_a_link_that_was_lost_is_named_again(fast: Fast) -> None:
    fast.run(f"ip -n host link delete eni; in_host {ROUTER} check")
    fast.run(PLUG)
    assert seen_by_rules(fast) < 0.3


@pytest.mark.parametrize("fast", [SERVICES], indirect=True)
def test_the_rules_see_all_while_a_service_moves_by_plan(fast: Fast) -> None:
    """They copy it to the other host, also for a connection that was known before."""
    move = f"in_host python3 {PROGRAM} move"
    counts = fast.run(f"""
in_client talk 40 >/dev/null &
sleep 8; slow; sleep 5; slow
{move} share {SERVICE_MARK}; slow; sleep 5; slow
{move} keep {SERVICE_MARK}; sleep 2; slow; sleep 5; slow
wait
""")
    before, meanwhile, after = (int(end) - int(begin) for begin, end in zip(*[iter(counts.split())] * 2))
    assert before < 5 < 20 < meanwhile
    assert after < 5


@pytest.mark.parametrize("fast", [SERVICES], indirect=True)
def test_filters_that_another_tool_has_removed_come_back(fast: Fast) -> None:
    """Without them, packets of the fast path leave with a wrong address."""
    remove = "sleep 8; ip netns exec host tc qdisc delete dev eni clsact"
    done = fast.run(f"in_host python3 {PROGRAM} watch 40 & ({remove}) & in_client talk 25; wait")
    exchanges, pause = map(float, done.split())
    assert exchanges > 50
    assert 0.2 < pause < 10
    assert seen_by_rules(fast) < 0.3


@pytest.mark.parametrize("fast", [SERVICES], indirect=True)
def test_no_packet_leaves_with_a_wrong_address_while_the_filters_change(fast: Fast) -> None:
    """They change when a service comes or goes, and EC2 drops such a packet."""
    done = fast.run(f"""
{COUNT_WRONG_ADDRESS}
in_client talk 40 &
sleep 8
for _ in 1 2 3; do in_host '{FORMER_FILTER}; {ROUTER} fast-path'; sleep 2; done >/dev/null
wait
ip netns exec vpc nft list counter ip watch wrong
""")
    assert int(done.split()[0]) > 50
    assert "packets 0 " in done
    assert seen_by_rules(fast) < 0.3


def test_one_that_swallows_packets_is_given_up(fast: Fast) -> None:
    """Within 10 s. The client's own pauses between its tries come on top, and each is twice the last."""
    done = fast.run(
        f"in_host python3 {PROGRAM} watch 40 & ({BREAK_AND_WAIT}) >/tmp/times & in_client talk 25; wait; cat /tmp/times"
    )
    _, pause, broken, given_up = map(float, done.split())
    assert 1 < given_up - broken < 10
    assert 2 < pause < 15
    assert "so the fast path is off" in fast.run(f"cat {GIVEN_UP}")
