# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Describe a cluster and its faults, and derive both from a seed."""

from __future__ import annotations

import random
from typing import NamedTuple

from .ec2 import CLUSTER, FAILURES, FOREIGN, NAT64_PREFIX
from .sandbox import CURRENT

FOREVER = 1e6
WRITES = ("CreateTags", "DisassociateAddress", "AssociateAddress", "ReplaceRoute")
ACTIONS = (*WRITES, "DescribeAddresses", "DescribeRouteTables")
OPENING_KINDS = ("crash", "reboot", "pause", "pause", "partition", "corosync partition", "switchover", "switchover")
KINDS = (*OPENING_KINDS, "kill agent", "kill agent", "kill watcher", "link cut", "api", "api", "api", "api", "slow api")


class Fault(NamedTuple):
    """One fault. `kind` names a method of world.Injector, and `nodes` has one letter for each affected node.

    after: the seconds since the previous fault began, or the next call of this EC2 action.
    failure, share, action, once, latency: for an API fault, what happens to which calls. `action` may also be a tag
        key or the destination of a route.
    """

    kind: str
    nodes: str = "a"
    seconds: float = 0.0
    after: float | str = 0.0
    failure: str = ""
    share: float = 1.0
    action: str = ""
    once: bool = False
    latency: float = 0.0

    def __str__(self):
        changed = (f"{name}={value}" for name, value in self._asdict().items() if value != getattr(Fault(""), name))
        return " ".join([self.kind, self.nodes, *(each for each in changed if not each.startswith(("kind", "nodes")))])


class Scenario(NamedTuple):
    """A cluster and its faults. Each service is named after its preferred node; the next node is its standby.

    versions: the code that the nodes run, repeated as needed.
    stale: the range of the age of EC2's reads, in seconds.
    effect_at: the share of a call's latency that passes before the call takes effect.
    parameters: OCF parameters to override, as pairs.
    duration: the minimum length of the run, in seconds.
    nat64: the first target of each table's NAT64 route (CLUSTER, FOREIGN or ""), repeated as needed. Empty: no NAT64.
    """

    faults: tuple[Fault, ...]
    seed: int = 0
    nodes: str = "ab"
    services: str = "a"
    versions: tuple[str, ...] = (CURRENT,)
    tables: int = 1
    latency: float = 0.1
    stale: tuple[float, float] = (0.0, 0.0)
    effect_at: float = 0.5
    parameters: tuple = ()
    duration: float = 0.0
    nat64: tuple[str, ...] = ()


def draw(seed, versions=(CURRENT,)):
    """Return a seed's scenario. Half of the clusters have NAT64, and some of those a fault of its route."""
    scenario, dice = draw_without_nat64(seed, versions), random.Random(f"nat64 {seed}")
    if dice.random() < 0.5:
        return scenario
    fault = _draw_fault(dice, "api", "b", scenario.nodes)._replace(after=0.0)
    if dice.random() < 0.5 and fault.failure != "unreachable":
        fault = fault._replace(action=dice.choice([NAT64_PREFIX, "DescribeRouteTables"]))
        scenario = scenario._replace(faults=(fault, *scenario.faults))
    return scenario._replace(nat64=(CLUSTER, dice.choice([CLUSTER, FOREIGN, ""])))


def draw_without_nat64(seed, versions=(CURRENT,)):
    """Return a scenario with two to four overlapping faults on a single-AZ, two-AZ or three-AZ cluster."""
    dice = random.Random(seed)
    nodes, services = dice.choices([("ab", "a"), ("ab", "ab"), ("abc", "abc")], [8, 1, 1])[0]
    faults = [_draw_fault(dice, dice.choice(OPENING_KINDS), "a", nodes)._replace(after=dice.randrange(20) / 10)]
    for _unused in range(dice.randint(1, 3)):
        fault = _draw_fault(dice, dice.choice(KINDS), dice.choice(nodes), nodes)
        if fault.kind == "api" and dice.random() < 0.5:
            faults.insert(0, fault._replace(after=0.0))
        else:
            faults.append(fault)
    return Scenario(
        tuple(faults),
        seed,
        nodes,
        services,
        tuple(dice.sample(versions, len(versions))),
        tables=dice.choice([1, 1, 2]),
        latency=dice.choice([0.03, 0.1, 0.1, 0.3]),
        stale=dice.choice([(0, 0), (0, 0), (0, 2), (2, 2)]),
        effect_at=dice.choice([0.1, 0.5, 0.9]),
    )


def _draw_fault(dice, kind, node, nodes):
    seconds = round(dice.uniform(1, dice.choice([5, 10, 10, 30])), 1)
    after = dice.choice(ACTIONS[:5]) if dice.random() < 0.5 else round(dice.uniform(0, dice.choice([2, 5, 15])), 2)
    fault = Fault(kind, node, 0.0 if kind in ("crash", "switchover", "kill agent", "kill watcher") else seconds, after)
    if not kind.endswith("api"):
        return fault
    fault = fault._replace(kind="api", nodes=dice.choice([node, nodes]), seconds=round(seconds + 4, 1))
    if kind == "slow api":
        return fault._replace(latency=dice.choice([1, 2, 5, 10]))
    fault = fault._replace(failure=dice.choice(FAILURES))
    if fault.failure == "unreachable":
        return fault
    return fault._replace(
        action=dice.choice(["", dice.choice(ACTIONS)]), share=dice.choice([1.0, 1.0, 0.5]), once=dice.random() < 0.3
    )
