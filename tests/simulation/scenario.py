# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Describe a cluster and its faults, and derive both from a seed."""

from __future__ import annotations

import random
from typing import NamedTuple

from tests.simulation.ec2 import CLUSTER, ERROR_CODES, FAILURES, FOREIGN, NAT64_PREFIX
from tests.simulation.sandbox import CURRENT, FULLY_MODELED

FOREVER = 1e6
LAGGING_SECONDS = 10.0
CALL_SECONDS = 30.0  # the nodes' longest timeout
WRITES = ("CreateTags", "DisassociateAddress", "AssociateAddress", "ReplaceRoute")
READS = ("DescribeAddresses", "DescribeRouteTables")
ACTIONS = (*WRITES, *READS)
OPENING_KINDS = ("crash", "reboot", "pause", "pause", "partition", "corosync partition", "switchover", "switchover")
KINDS = (*OPENING_KINDS, "kill agent", "kill agent", "kill watcher", "link cut", "api", "api", "api", "api", "slow api")


class Fault(NamedTuple):
    """One fault. `kind` names a method of injector.Injector, and `nodes` has one letter for each affected node.

    after: the seconds since the previous fault began, or the next call of this EC2 action.
    failure, share, action, once, latency, spares_dry_runs: for an API fault, what happens to which calls. `action` may
        also be a tag key or the destination of a route.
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
    spares_dry_runs: bool = False

    @property
    def awaited_latency(self):
        """The latency, or 0 for a late write, whose response no node waits for or acts on."""
        return self.latency if self.latency <= CALL_SECONDS else 0.0

    def __str__(self):
        changed = (f"{name}={value}" for name, value in self._asdict().items() if value != getattr(Fault(""), name))
        return " ".join([self.kind, self.nodes, *(each for each in changed if not each.startswith(("kind", "nodes")))])


NO_MARKS = Fault("api", "b", 30, failure="refused", action="evernat:asked")  # no read of this node is proven fresh


class Scenario(NamedTuple):
    """A cluster and its faults. Each service is named after its preferred node; the next node is its standby.

    versions: the code that the nodes run, repeated as needed.
    stale: the range of the age of EC2's reads, in seconds.
    effect_at: the share of a call's latency that passes before the call takes effect.
    parameters: OCF parameters to override, as pairs.
    duration: the minimum length of the run, in seconds.
    nat64: the first target of each table's NAT64 route (CLUSTER, FOREIGN or ""), repeated as needed. Empty: no NAT64.
    profile: how EC2 behaves where that is undocumented (lab/profiles.py).
    propagation: the seconds until a changed association or route takes effect.
    home_after: the waiting period of a failback, in seconds. The default is that of the role `cluster`.
    durations: pairs of an EC2 action and the seconds that it always takes, if that exceeds `latency`.
    path_holddown: the setting of a cluster with path targets, in seconds. None: it has no targets.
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
    profile: str = "default"
    propagation: float = 0.0
    home_after: float = 300.0
    durations: tuple[tuple[str, float], ...] = ()
    path_holddown: float | None = None

    @property
    def has_lasting_fault(self):
        """Whether a node has to wait for a gray failure's diagnosis, or to do without a part of EC2."""
        is_gray = any(fault.kind == "path failure" for fault in self.faults)
        return is_gray or self.stale[1] >= LAGGING_SECONDS or any(map(self.fails_for_good, ACTIONS))

    def fails_for_good(self, action):
        return any(fault.action == action and fault.seconds >= FOREVER for fault in self.faults)


def draw(seed, versions=(CURRENT,), profile="default"):
    """Return a seed's scenario. A third of them have one of the incidents, which earlier releases cannot handle."""
    scenario, dice = _draw_with_nat64(seed, versions), random.Random(f"incident {seed}")
    scenario = scenario._replace(
        profile=profile,
        propagation=dice.choice([0, 0.5, 2]),
        home_after=dice.choice([10, 300, 300, 300]),
        tables=dice.choices([scenario.tables, 7, 30], [18, 1, 1])[0],
    )
    if not {*versions} <= {*FULLY_MODELED}:
        return scenario
    if dice.random() < 1 / 3:
        return dice.choice(INCIDENTS)(dice, scenario)
    return _with_durations(dice, scenario) if dice.random() < 1 / 3 else scenario


def _with_durations(dice, scenario):
    """Give each action its own duration. With fewer faults, the limit on the moves is tighter."""
    reads = [(action, dice.choice([0, 0, 0, 1])) for action in READS]
    writes = [(action, dice.choice([0, round(dice.uniform(0.5, 8), 1)])) for action in WRITES]
    return _before(scenario, kept=dice.choice([1, 1, 2, 4]))._replace(durations=(*reads, *writes))


def _before(scenario, *faults, kept=2):
    """Return the scenario with these faults, followed by the first of its own."""
    return scenario._replace(faults=(*faults, *scenario.faults[:kept]))


def _lasting(dice, scenario, action):
    return Fault("api", scenario.nodes, FOREVER, failure=dice.choice([*ERROR_CODES, "no request"]), action=action)


def _lagging_reads(dice, scenario):
    lag = dice.uniform(LAGGING_SECONDS, 25)
    return _before(scenario)._replace(stale=(dice.choice([0, lag]), lag))


def _failing_action(dice, scenario):
    """A node that has never read the routes moves no NAT64 route, so test_nat64_route.py covers that combination."""
    if dice.random() < 1 / 3:
        return _before(scenario, _lasting(dice, scenario, "DescribeRouteTables"))._replace(nat64=())
    return _before(scenario, _lasting(dice, scenario, "CreateTags"))


def _unmovable_routes(dice, scenario):
    """No failover could work, so there is only a switchover."""
    after = dice.choice([0.0, "AssociateAddress", "ReplaceRoute (dry run)", "ReplaceRoute"])
    return _before(
        scenario, Fault("switchover"), _lasting(dice, scenario, "ReplaceRoute")._replace(after=after), kept=0
    )


def _late_route_read(dice, scenario):
    """A pass of the reconciler is still waiting for the routes when the Elastic IP moves."""
    hang = Fault("api", "a", dice.uniform(10, 28), failure="no request", action="DescribeRouteTables")
    move = Fault("switchover", after=dice.uniform(2, 6))
    return _before(scenario, hang, Fault("kill watcher"), move, kept=dice.randint(0, 1))


def _interrupted_failover(dice, scenario):
    """The standby fails between two writes, and the active node returns."""
    second = Fault(dice.choice(["crash", "reboot"]), "b", dice.uniform(1, 30), dice.choice(WRITES[1:]))
    return _before(scenario, Fault("pause", seconds=dice.uniform(4, 10)), second, kept=0)


def _interrupted_swap(dice, scenario):
    """The same with a compare-and-swap, which frees the address. The watcher waits 6 s instead of its mark."""
    pause = Fault("pause", seconds=dice.uniform(12, 18))
    waiting = Fault("nothing", after=6.0)  # because a fault waits only 8 s for its call
    second = Fault(dice.choice(["crash", "reboot"]), "b", dice.uniform(1, 30), "DisassociateAddress")
    return _before(scenario, NO_MARKS, pause, waiting, second, kept=0)


def _late_write(dice, scenario):
    """The standby's first write arrives minutes late. The active node returns before or after the second one."""
    late = Fault("api", "b", 4, latency=dice.uniform(60, 360), action="AssociateAddress")
    return _before(scenario, late, Fault("pause", seconds=dice.uniform(3, 17)), kept=0)


def _failing_check(dice, scenario):
    """A check fails on whichever node is active, although clients have NAT."""
    fault = Fault(dice.choice(["blocked targets", "blocked trace"]), seconds=dice.uniform(30, 200), after=30)
    has_targets = fault.kind == "blocked targets" or dice.random() < 0.5
    return _before(scenario, fault, kept=0)._replace(path_holddown=dice.choice([0, 30, 60]) if has_targets else None)


def _gray_failure(dice, scenario):
    failure = Fault("path failure", dice.choice("aab"), dice.choice([FOREVER, dice.uniform(5, 60)]))
    later = scenario.faults[0]._replace(after=dice.uniform(0, 50))
    return _before(scenario, failure, later, kept=0)._replace(home_after=10)


def _second_gray_failure(dice, scenario):
    """The first node recovers unnoticed, and then the second one fails."""
    first = Fault("path failure", "a", dice.uniform(40, 60))
    second = Fault("path failure", "b", FOREVER, after=dice.uniform(60, 130))
    return _before(scenario, first, second, kept=0)


def _remote_failure(dice, scenario):
    return _before(
        scenario, Fault(dice.choice(["internet outage", "dead servers"]), seconds=dice.uniform(20, 70)), kept=1
    )


def _operators_change(dice, scenario):
    change = Fault(dice.choice(["operator moves route", "operator moves route", "operator deletes table"]))
    first, *rest = scenario.faults
    return scenario._replace(
        faults=(change, first._replace(after=dice.uniform(0, 25)), *rest), tables=max(2, scenario.tables)
    )


def _maintenance(dice, scenario):
    loss = Fault(dice.choice(["crash", "partition", "kill watcher"]), dice.choice("ab"), 20)
    change = Fault("operator borrows address", seconds=15, after=dice.uniform(0, 10))
    return _before(scenario, Fault("maintenance", seconds=30), loss, change, kept=0)


INCIDENTS = (
    _lagging_reads,
    _failing_action,
    _unmovable_routes,
    _late_route_read,
    _interrupted_failover,
    _interrupted_swap,
    _late_write,
    _failing_check,
    _gray_failure,
    _second_gray_failure,
    _remote_failure,
    _operators_change,
    _maintenance,
)


def _draw_with_nat64(seed, versions):
    """Give half of the clusters NAT64, and some of those a fault of its route."""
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
