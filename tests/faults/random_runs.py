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

from case import Case, Expect, Step
from injectors import DAEMONS

ROW = "L2"
ALONE = 0.5  # how many of the faults come without a second one
OF_TWO_HOSTS = 0.33  # how many hit two hosts of a ring
CALLS = 300  # of EC2: a start that fails is tried again, and reads on


@dataclass(frozen=True)
class Kind:
    """A fault of some length, and what it may do at most. An empty outage: the holder keeps serving."""

    do: str
    at: tuple[str | None, ...]
    shortest: float
    longest: float
    options: dict[str, tuple[Any, ...]] = field(default_factory=dict)
    until: str | None = None
    moves: int = 0
    outage: tuple[str | float, ...] = ()
    flows: str = "all"
    never_during: str = ""  # a second fault that it makes worse


HOLDER, STANDBY, BOTH, NOBODY = ("holder",), ("standby",), ("both",), (None,)
LOST = ("detection", "move")  # a dead host's interface is taken
RESTARTED = ("monitor", "move")  # what Pacemaker has found gone is started again

FAULTS = (
    Kind("power_cut", HOLDER, 1, 8, until="flowing", moves=1, outage=LOST, flows="moved"),
    Kind("power_cut", STANDBY, 1, 8),
    Kind("reboot", HOLDER, 3, 6, until="flowing", moves=1, outage=(*LOST, "boot"), flows="moved"),
    Kind("freeze", (*HOLDER, *STANDBY), 0.2, 10),
    Kind("pause", HOLDER, 0.2, 0.5, outage=("fault",)),  # half of what is tolerated: a busy machine makes it longer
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
    """What is drawn from: faults, and those that come with a second one. neighbours: faults of two hosts at once."""

    row: str
    faults: tuple[Kind, ...]
    background: tuple[Kind, ...]
    neighbours: tuple[Kind, ...] = ()


OF_ONE_INTERFACE = Deck(ROW, FAULTS, BACKGROUND)
# Each host has a service, and they take turns in being the holder.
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
        Kind("route_moved", NOBODY, 2, 8, never_during="partition"),  # then the clients' way leads through both zones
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
        # Not the holder from its stand-in: it would take over from a holder that stands still, as nobody hears that.
        Kind("partition", NOBODY, 1, 3, {"between": ("holder, third", "standby, third")}),
    ),
    tuple(kind for kind in OF_SERVICES.faults if kind.at == HOLDER and kind.outage != ("fault",)),
)


def plan(seed: int, count: int, deck: Deck = OF_ONE_INTERFACE) -> list[Case]:
    """The faults of a seed: a longer plan begins with the shorter ones."""
    return [_draw(random.Random(f"{seed}/{number}"), f"random-{seed}-{number}", deck) for number in range(1, count + 1)]


def _draw(dice: random.Random, name: str, deck: Deck) -> Case:
    if deck.neighbours and dice.random() < OF_TWO_HOSTS:
        return _draw_neighbours(dice, name, deck)
    main = dice.choice(deck.faults)
    if dice.random() < ALONE:
        steps, outage = [_step(dice, main, main.until)], main.outage
    else:
        # Nothing is waited for within a fault that may keep it from coming.
        second = dice.choice([kind for kind in deck.background if kind.do != main.never_during])
        steps = [_step(dice, second, None, and_next=True), _step(dice, main, None)]
        outage = (*main.outage, "fault", "retry", "move") if main.outage else ()
    expect = Expect(
        most_moves=main.moves, holder="any" if main.moves else "same", outage=outage, flows=main.flows, calls=CALLS
    )
    return _case(name, deck, steps, expect)


def _draw_neighbours(dice: random.Random, name: str, deck: Deck) -> Case:
    """Two hosts at once. The clients of the first have nobody if both are lost; the third host serves the second's."""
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
    """A host that is lost, if only for a moment, may be fenced, and what it held moves."""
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
    """How to find out how few of the last faults are enough, when the check after fault number `length` failed.

    Yields how many of the last ones to play again, on a sound pair; is sent whether the check failed again; returns
    the smallest number that is known to fail. All of them together did fail: that is not tried.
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
