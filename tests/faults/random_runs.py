# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Generate random fault sequences from a seed, and shrink a sequence that fails. No I/O.

Half of the faults occur alone. The rest occur during a second fault that is harmless by itself (an API outage, Corosync
packet loss). The first fault's expectations then apply, allowing for a Pacemaker retry if EC2 was needed.

In a three-node ring, a third of the faults hit two nodes. Any two nodes are neighbors and the holder changes each time,
so the second fault hits the standby for the first node.
"""

from __future__ import annotations

import random
from collections.abc import Generator
from dataclasses import dataclass, field, replace
from typing import Any

from tests.faults.case import Case, Expect, Step
from tests.faults.injectors import DAEMONS

ROW = "L2"
ALONE = 0.5  # the share of faults without a second fault
OF_TWO_HOSTS = 0.33  # the share of faults that hit two nodes of three
CALLS = 300  # the EC2 call limit; a failed start is retried, with more reads


@dataclass(frozen=True)
class Kind:
    """A fault, its range of durations and its worst allowed effect. An empty `outage` allows no downtime."""

    do: str
    at: tuple[str | None, ...]
    shortest: float
    longest: float
    options: dict[str, tuple[Any, ...]] = field(default_factory=dict)
    until: str | None = None
    moves: int = 0
    outage: tuple[str | float, ...] = ()
    flows: str = "all"
    never_during: str = ""  # a second fault that it would aggravate
    writes: tuple[str, ...] = ()  # EC2 writes that are allowed without a move


HOLDER, STANDBY, BOTH, NOBODY = ("holder",), ("standby",), ("both",), (None,)
LOST = ("detection", "move")  # failover from a dead node
RESTARTED = ("monitor", "move")  # Pacemaker restarts a failed resource

FAULTS = (
    Kind("power_cut", HOLDER, 1, 8, until="flowing", moves=1, outage=LOST, flows="moved"),
    Kind("power_cut", STANDBY, 1, 8),
    Kind("reboot", HOLDER, 3, 6, until="flowing", moves=1, outage=(*LOST, "boot"), flows="moved"),
    Kind("freeze", (*HOLDER, *STANDBY), 0.2, 10),
    Kind("pause", HOLDER, 0.2, 0.5, outage=("fault",)),  # half the tolerance, because load prolongs it
    Kind("pause", HOLDER, 3, 8, moves=1, outage=("fault", *LOST)),
    Kind("pause", STANDBY, 0.2, 5),
    Kind("stop_process", (*HOLDER, *STANDBY), 1, 8, {"daemon": ("corosync", "pacemaker-controld", "watcher")}),
    Kind("kill", (*HOLDER, *STANDBY), 4, 8, {"daemon": DAEMONS, "by": ("KILL", "SEGV")}),
    Kind("cut_ring", NOBODY, 0.5, 10, {"way": ("both", "from holder", "from standby")}),
    Kind("isolate", HOLDER, 4, 10, moves=1, outage=("fault", *LOST)),
    Kind("standby_mode", HOLDER, 2, 4, until="moved", moves=1, outage=("move",)),
    Kind("eni_detached", NOBODY, 2, 4, until="flowing", moves=1, outage=RESTARTED),
    Kind("address_removed", HOLDER, 7, 9, outage=("monitor",)),
    Kind("link_down", HOLDER, 7, 9, until="flowing", moves=1, outage=RESTARTED),
    Kind("sysctl", HOLDER, 7, 9, {"values": ({"ipv4/ip_forward": 0},)}, outage=("monitor",)),
    Kind("rules_flushed", HOLDER, 7, 9, outage=("monitor",), flows="any"),
)
BACKGROUND = (
    Kind("api", BOTH, 1, 3, {"what": ("throttle",), "probability": (0.5, 1.0)}),
    Kind("api", BOTH, 1, 3, {"what": ("unavailable", "internal", "drop-before", "drop-after", "garbage")}),
    Kind("api", BOTH, 1, 3, {"what": ("latency",), "seconds": (1.0, 3.0)}),
    Kind("api", BOTH, 1, 3, {"what": ("error",), "code": ("UnauthorizedOperation", "RequestExpired")}),
    Kind("imds", BOTH, 1, 3, {"what": ("unavailable",)}),
    Kind("isolate", BOTH, 1, 3, {"partners": (["api"], ["imds"])}),
    Kind("cut_ring", NOBODY, 1, 3, {"percent": (5.0,)}),
)


@dataclass(frozen=True)
class Deck:
    """The faults to draw from, and the second faults. `neighbours` are faults of two nodes at once."""

    row: str
    faults: tuple[Kind, ...]
    background: tuple[Kind, ...]
    neighbours: tuple[Kind, ...] = ()


OF_ONE_INTERFACE = Deck(ROW, FAULTS, BACKGROUND)
# Multi-AZ: every node is active, and they take turns as the target.
OF_SERVICES = Deck(
    ROW,
    (
        Kind("power_cut", HOLDER, 1, 8, until="flowing", moves=1, outage=LOST, flows="moved"),
        Kind("reboot", HOLDER, 3, 6, until="flowing", moves=1, outage=(*LOST, "boot"), flows="moved"),
        Kind("freeze", HOLDER, 0.2, 10),
        Kind("pause", HOLDER, 0.2, 0.5, outage=("fault",)),
        Kind("pause", HOLDER, 3, 8, moves=1, outage=("fault", *LOST)),
        Kind("stop_process", HOLDER, 1, 8, {"daemon": ("corosync", "pacemaker-controld", "watcher")}),
        Kind("kill", HOLDER, 4, 8, {"daemon": DAEMONS, "by": ("KILL", "SEGV")}),
        Kind("partition", NOBODY, 0.5, 10, {"way": ("both", "from holder", "from standby")}),
        Kind("isolate", HOLDER, 4, 10, moves=1, outage=("fault", *LOST)),
        Kind("planned_move", NOBODY, 1, 3, moves=1, outage=("move",)),
        # The traffic then crosses AZs. The active node may restore the route, as after an interrupted failover.
        Kind("route_moved", NOBODY, 2, 8, never_during="partition", writes=("ReplaceRoute",)),
        Kind("sysctl", HOLDER, 7, 9, {"values": ({"ipv4/ip_forward": 0},)}, outage=("monitor",)),
        Kind("rules_flushed", HOLDER, 7, 9, outage=("monitor",), flows="any"),
    ),
    (
        *(kind for kind in BACKGROUND if kind.do != "cut_ring"),
        Kind("partition", NOBODY, 1, 3, {"percent": (5.0,)}),
    ),
)
# Single-AZ with Elastic IP failover, which also has an idle standby.
OF_ONE_ADDRESS = replace(OF_SERVICES, faults=(*OF_SERVICES.faults, *(kind for kind in FAULTS if kind.at == STANDBY)))

OF_A_RING = Deck(
    OF_SERVICES.row,
    OF_SERVICES.faults,
    (
        *(replace(kind, at=("all",)) if kind.at == BOTH else kind for kind in OF_SERVICES.background),
        # Never separate the holder from its standby, which would take over from a frozen holder that it cannot reach.
        Kind("partition", NOBODY, 1, 3, {"between": ("holder, third", "standby, third")}),
    ),
    tuple(kind for kind in OF_SERVICES.faults if kind.at == HOLDER and kind.outage != ("fault",)),
)


def plan(seed: int, count: int, deck: Deck = OF_ONE_INTERFACE) -> list[Case]:
    """Return the faults of a seed. A shorter plan is a prefix of a longer one."""
    return [_draw(random.Random(f"{seed}/{number}"), f"random-{seed}-{number}", deck) for number in range(1, count + 1)]


def _draw(dice: random.Random, name: str, deck: Deck) -> Case:
    if deck.neighbours and dice.random() < OF_TWO_HOSTS:
        return _draw_neighbours(dice, name, deck)
    main = dice.choice(deck.faults)
    moves = main.moves
    if dice.random() < ALONE:
        steps, outage = [_step(dice, main, main.until)], main.outage
    else:
        # Do not wait for a condition that the enclosing fault may prevent.
        second = dice.choice([kind for kind in deck.background if kind.do != main.never_during])
        steps = [_step(dice, second, None, and_next=True), _step(dice, main, None)]
        outage = (*main.outage, "fault", "retry", "move") if main.outage else ()
        if main.do == "planned_move" and second.do in ("api", "isolate"):
            moves += 1  # the rollback, if a route or the test connections do not arrive
    expect = Expect(
        most_moves=moves,
        holder="any" if main.moves else "same",
        outage=outage,
        flows=main.flows,
        writes=main.writes,
        calls=CALLS,
    )
    return _case(name, deck, steps, expect)


def _draw_neighbours(dice: random.Random, name: str, deck: Deck) -> Case:
    """Draw a fault of two nodes. If both fail, the first one's clients have no NAT; the third node takes the others."""
    first, second = dice.choice(deck.neighbours), dice.choice(deck.neighbours)
    earlier = round(dice.uniform(0, 3), 1)
    steps = [replace(_step(dice, second, None, and_next=True), at="standby", seconds=earlier), _step(dice, first, None)]
    expect = Expect(
        most_moves=first.moves + second.moves,
        holder="any" if first.moves or second.moves else "same",
        outage=(*first.outage, "fault", "boot", *LOST) if first.outage else (),
        others=second.outage,
        flows="any",
        flows_of_others=second.flows,
        calls=CALLS,
    )
    return _case(name, deck, steps, expect)


def _case(name: str, deck: Deck, steps: list[Step], expect: Expect) -> Case:
    title = " during ".join(f"{step.do} {_told(step)}" for step in reversed(steps))
    return Case(name, title, deck.row, tuple(steps), {"off": expect, "on": _with_fencing(expect)})


def _with_fencing(expect: Expect) -> Expect:
    """Allow even a briefly unreachable node to be fenced, with a failover."""
    outage = (*expect.outage, "fault", "detection", "fence", "move")
    return replace(expect, most_moves=1, holder="any", outage=outage, fenced="one")


def _told(step: Step) -> str:
    options = ", ".join(f"{key}={value}" for key, value in step.options.items())
    return f"at {step.at or 'nobody'} for {step.seconds:g} s" + (f" ({options})" if options else "")


def _step(dice: random.Random, kind: Kind, until: str | None, and_next: bool = False) -> Step:
    at = dice.choice(kind.at)
    options = {name: dice.choice(values) for name, values in kind.options.items()}
    seconds = round(dice.uniform(kind.shortest, kind.longest), 1)
    return Step(kind.do, at, options, seconds=seconds, until=until, and_next=and_next)


def trials(length: int) -> Generator[int, bool, int]:
    """Search for the shortest suffix of the faults that reproduces a failure after fault number `length`.

    Yield the number of faults to repeat, receive whether the check failed again, and return the smallest number that is
    known to fail. The full sequence has already failed, and is not repeated.
    """
    passed, size = 0, 1
    while size < length and not (yield size):
        passed, size = size, size * 2
    failed = min(size, length)
    while failed - passed > 1:
        middle = (passed + failed) // 2
        if (yield middle):
            failed = middle
        else:
            passed = middle
    return failed
