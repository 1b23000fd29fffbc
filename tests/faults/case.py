# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Load the cases in faults.yml, which define faults and expected outcomes. README.md describes the format.

The only I/O is reading the file. A case name starts with its row in the fault table. `vary` expands one case into
several.
"""

from __future__ import annotations

import fnmatch
import itertools
import math
import re
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Any

import yaml

from tests.faults.conditions import CONDITIONS
from tests.faults.injectors import REGISTRY, fits

FOLDER = Path(__file__).parent
GROUPS = {"H": 13, "C": 8, "N": 9, "A": 10, "I": 3, "E": 12, "K": 7, "S": 2, "L": 2, "Z": 8}
ROWS = tuple(f"{group}{number}" for group, count in GROUPS.items() for number in range(1, count + 1))
ELASTIC_IP, ENI, MULTI_AZ = TOPOLOGIES = ("elastic_ip", "eni", "multi_az")
OTHER_SIZE = {
    2: "The case needs three nodes: use --topology multi_az --hosts 3.",
    3: "The case needs exactly two nodes, because a third one changes the outcome.",
}
AT = ("holder", "standby", "both", "third", "all")
HOSTS = (2, 3)  # the cluster sizes that the lab supports
HOLDERS = ("same", "peer", "any")
FLOWS = ("all", "any", "moved")
# The terms of a downtime limit: the fault's duration, failure detection, AWS's delays for a failover, the monitor
# interval, Pacemaker's failure timeout, a boot, fencing with its delays, and eight EC2 calls at the injected
# latency.
SPANS = ("fault", "detection", "move", "monitor", "retry", "boot", "fence", "slow_calls")
FENCED = ("nobody", "holder", "standby", "one")  # one: at most one node
WITHIN = 60.0  # seconds
CALLS = 60  # EC2 calls of both nodes in the first 30 s of a history; a failover takes about 10
STRETCHES = ("nothing", "for", "times")


class CaseError(Exception):
    """The catalogue or a selection of cases is invalid."""


@dataclass(frozen=True)
class Step:
    """One fault. It lasts `seconds`, and then until the condition `until` holds, with the timeout `within`.

    It starts after a pause of `after` seconds.
    """

    do: str
    at: str | None = None
    options: Mapping[str, Any] = field(default_factory=dict)
    after: float = 0.0
    seconds: float = 0.0
    until: str | None = None
    within: float = WITHIN
    and_next: bool = False  # the remaining steps run during this one
    stretch: str = "nothing"  # what the long form increases: the duration or the repetitions


@dataclass(frozen=True)
class Expect:
    """The expected outcome. `outage` lists the terms (SPANS, or seconds) of the downtime limit; empty means none."""

    least_moves: int = 0
    most_moves: int = 0
    holder: str = "same"
    outage: tuple[str | float, ...] = ()
    lost: int = 0  # packets that may be lost if no downtime is allowed
    outages: int | None = None  # the limit for separate outages; None: no limit
    flows: str = "all"
    log: tuple[str, ...] = ()
    codes: tuple[int, ...] = ()  # allowed hard or fatal OCF exit codes
    writes: tuple[str, ...] = ()  # EC2 writes that are allowed without a failover
    calls: int = CALLS
    longest: float | None = None  # the limit for each operation, in seconds; None: its timeout
    fenced: str = "nobody"
    # Only for Elastic IP failover:
    others: tuple[str | float, ...] = ()  # as `outage`, for the clients of the standby
    third: tuple[str | float, ...] = ()  # as `outage`, for the clients of a third node
    flows_of_others: str = "all"  # as `flows`, for the clients of both
    taken: bool = False  # whether an unreachable node may lose its Elastic IP while it still forwards


@dataclass(frozen=True)
class Case:
    id: str
    title: str
    row: str
    steps: tuple[Step, ...]
    expect: Mapping[str, Expect]  # by fencing variant: off or on
    traffic: bool = True
    hosts: tuple[int, ...] = HOSTS  # the cluster sizes that it applies to

    def is_called(self, name: str) -> bool:
        """Return whether `name` is this case's row, its name with or without the variant, or a matching pattern."""
        return name in (self.row, self.id, self.id.partition("[")[0]) or fnmatch.fnmatchcase(self.id, name)

    @property
    def seconds(self) -> float:
        """The duration of the steps, without their waits for conditions."""
        return sum(step.after + step.seconds for step in self.steps)

    @property
    def has_long_form(self) -> bool:
        return any(step.stretch != "nothing" for step in self.steps)


@dataclass(frozen=True)
class Table:
    """The catalogue for one topology.

    excluded, todo: the rows that have no case in any topology.
    skipped: the reason for each case that does not apply here.
    subsets: the names and patterns in each subset.
    """

    cases: tuple[Case, ...]
    excluded: Mapping[str, str]
    todo: tuple[str, ...]
    skipped: Mapping[str, str] = field(default_factory=dict)
    subsets: Mapping[str, list[str]] = field(default_factory=dict)


def load(topology: str = ELASTIC_IP, hosts: int = 2, folder: Path = FOLDER) -> Table:
    """Return the catalogue for a topology and a number of nodes. Raise CaseError if the file is invalid."""
    found = read(folder / "faults.yml")
    excluded, todo = found.pop("excluded", {}), found.pop("todo", [])
    subsets = {name: lists[topology] for name, lists in found.pop("subsets", {}).items() if topology in lists}
    cases, skipped = [], {}
    for name, data in found.items():
        variants = parse(data, name, topology)
        cases += variants
        if not variants:
            skipped[name] = data["skip"][topology]
        elif hosts not in variants[0].hosts:
            skipped[name] = OTHER_SIZE[hosts]
    for name in itertools.chain.from_iterable(subsets.values()):
        if not any(case.is_called(name) for case in cases):
            raise CaseError(f"faults.yml: a subset lists {name!r}, which matches no case for {topology}")
    cases = sorted((case for case in cases if hosts in case.hosts), key=lambda case: ROWS.index(case.row))
    table = Table(tuple(cases), excluded, tuple(todo), skipped, subsets)
    check(table)
    return table


def read(path: Path) -> dict[str, Any]:
    """Return the file's top-level entries by name. Raise CaseError if it is invalid."""
    try:
        text = path.read_text()
        found = yaml.safe_load(text)
    except OSError as error:
        raise CaseError(f"{path.name} cannot be read: {error.strerror}") from error
    except yaml.YAMLError as error:
        raise CaseError(f"{path.name} is not YAML: {error}") from error
    names = re.findall(r"^([\w-]+):", text, re.MULTILINE)
    twice = [name for place, name in enumerate(names) if name in names[:place]]  # YAML would take the last one
    if twice or not isinstance(found, dict):
        raise CaseError(f"{path.name}: {twice[0]} is there twice" if twice else f"{path.name} has no cases")
    return found


def long_form(case: Case, seconds: float) -> Case:
    """Return the case with each stretchable step extended or repeated for this duration."""
    steps: list[Step] = []
    for step, alike in itertools.groupby(case.steps):
        if step.stretch == "for":
            steps += [replace(one, seconds=seconds) for one in alike]
        elif step.stretch == "times":
            steps += [step] * math.ceil(seconds / (step.after + step.seconds))
        else:
            steps += alike
    return replace(case, id=f"{case.id}-long", steps=tuple(steps))


def sweep(case: Case, first: float, last: float, step: float) -> list[Case]:
    """Return one case for each duration of the first timed step, from `first` to `last`."""
    place = next((number for number, one in enumerate(case.steps) if one.seconds), None)
    if place is None:
        raise CaseError(f"{case.id}: no step lasts, so there is nothing to vary")
    found = []
    for number in range(math.floor((last - first) / step + 1.001)):
        seconds = round(first + number * step, 3)
        steps = (*case.steps[:place], replace(case.steps[place], seconds=seconds), *case.steps[place + 1 :])
        found.append(replace(case, id=f"{case.id}[for {seconds:g}]", steps=steps))
    return found


def check(table: Table) -> None:
    """Check that each row of the fault table has a case, is excluded with a reason, or is listed as to do."""
    covered = {case.row for case in table.cases} | {name.partition("-")[0] for name in table.skipped}
    for row in (*table.excluded, *table.todo):
        if row not in ROWS:
            raise CaseError(f"faults.yml: the fault table has no row {row!r}")
    for row, reason in table.excluded.items():
        if not _is_reason(reason):
            raise CaseError(f"faults.yml: {row} is left out without a reason")
    for row in ROWS:
        if row not in covered and row not in table.excluded and row not in table.todo:
            raise CaseError(f"row {row} of the fault table has no case, and faults.yml does not say why")
        if row in table.todo and (row in covered or row in table.excluded):
            raise CaseError(f"faults.yml: row {row} is said to be still to do, but there is a case or a reason")


def parse(data: Mapping[str, Any], name: str, topology: str = ELASTIC_IP) -> list[Case]:
    """Return an entry's cases for a topology, or none if it skips that topology. Raise CaseError if it is invalid."""
    if not isinstance(data, dict):
        raise CaseError(f"{name}: there are no words, so nothing is done to the pair")
    _known(data, {"title", "fencing", "skip", "traffic", "hosts", "vary", "steps", "expect", *TOPOLOGIES}, name)
    row = name.partition("-")[0]
    if row not in ROWS:
        raise CaseError(f"{name}: its name begins with {row}, which is no row of the fault table")
    if topology in _skips(data, name):
        return []
    data = _for_topology(data, topology, name)
    expect = _expectations(data, topology, name)
    hosts = _list(data, "hosts", int, list(HOSTS), name)
    if not hosts or not set(hosts) <= set(HOSTS):
        raise CaseError(f"{name}: hosts is {hosts}, not a list of {' and '.join(map(str, HOSTS))}")
    traffic = _flag(data, "traffic", True, name)
    base = Case(
        id=name,
        title=_text(data, "title", name),
        row=row,
        steps=(),
        expect=expect,
        traffic=traffic,
        hosts=tuple(hosts),
    )
    return [_with_steps(base, steps, suffix) for suffix, steps in _varied(data, name)]


def _skips(data: Mapping[str, Any], name: str) -> Mapping[str, str]:
    reasons = _mapping(data, "skip", name)
    _known(reasons, set(TOPOLOGIES), f"{name}: skip")
    for topology, reason in reasons.items():
        if not _is_reason(reason):
            raise CaseError(f"{name}: {topology} is skipped without a reason")
    return reasons


def _is_reason(text: Any) -> bool:
    return isinstance(text, str) and len(text.split()) >= 3


def _for_topology(data: Mapping[str, Any], topology: str, name: str) -> dict[str, Any]:
    """Apply a topology's overrides: `vary` and `steps` are replaced, and `expect` is merged by key."""
    own = _mapping(data, topology, name)
    _known(own, {"vary", "steps", "expect"}, f"{name}: {topology}")
    return {**data, **own, "expect": {**_mapping(data, "expect", name), **_mapping(own, "expect", name)}}


def _with_steps(base: Case, data: list[Any], suffix: str) -> Case:
    case_id = base.id + suffix
    steps = tuple(one for number, step in enumerate(data, 1) for one in _steps(step, f"{case_id}: step {number}"))
    if steps[-1].and_next:
        raise CaseError(f"{case_id}: the last step has and_next, but nothing comes after it")
    if not base.traffic and any(step.until == "flowing" for step in steps):
        raise CaseError(f'{case_id}: a step lasts until traffic is "flowing", but the case has no traffic')
    if 2 in base.hosts and any("third" in f"{step.at} {step.options}" for step in steps):
        raise CaseError(f"{case_id}: a step is about the third host: say hosts: [3]")
    return replace(base, id=case_id, steps=steps)


def _varied(data: Mapping[str, Any], name: str) -> Iterator[tuple[str, list[Any]]]:
    """Return the steps and the name suffix for each combination of the values in `vary`.

    An option in `vary` applies to each step that accepts it and does not set it.
    """
    if not isinstance(data.get("steps"), list) or not data["steps"]:
        raise CaseError(f"{name}: there are no steps, so nothing is done to the pair")
    steps = [_worded(step, name) for step in data["steps"]]
    vary = data.get("vary", {})
    for key, values in vary.items():
        if not isinstance(values, list) or not values:
            raise CaseError(f"{name}: vary: {key} is {values!r}, not a list of values")
        if not any(_takes(step, key) for step in steps):
            raise CaseError(f"{name}: vary: no step takes {key!r}")
    for values in itertools.product(*vary.values()):
        chosen = dict(zip(vary, values))
        suffix = f"[{','.join(map(str, values))}]" if values else ""
        yield suffix, [{**step, **{key: chosen[key] for key in chosen if _takes(step, key)}} for step in steps]


def _worded(step: Any, name: str) -> dict[str, Any]:
    """Return a step with its injector's name under the key `do`."""
    if isinstance(step, str):
        return {"do": step}
    if not isinstance(step, dict) or len(step) != 1 or not isinstance(next(iter(step.values())), dict):
        raise CaseError(f"{name}: a step is {step!r}, not an injector with its options")
    ((do, options),) = step.items()
    return {"do": do, **options}


def _takes(step: Mapping[str, Any], key: str) -> bool:
    injector = REGISTRY.get(step.get("do", ""))
    if injector is None or key in step:
        return False
    return key == "for" or key in injector.options or (key == "at" and injector.on_host)


def _steps(data: Mapping[str, Any], name: str) -> list[Step]:
    """Parse a step and expand its repetitions."""
    times = _whole(data, "times", 1, name)
    if times < 1:
        raise CaseError(f"{name}: times is {times}, so nothing is done")
    return [_step(data, name)] * times


def _step(data: Mapping[str, Any], name: str) -> Step:
    do = _text(data, "do", name)
    injector = REGISTRY.get(do)
    if injector is None:
        raise CaseError(f"{name}: there is no injector {do!r}; there are {', '.join(sorted(REGISTRY))}")
    words = {"do", "at", "after", "for", "until", "within", "times", "and_next", "stretch"}
    _known(data, words | set(injector.options), name)
    for missing in sorted(injector.required - set(data)):
        raise CaseError(f"{name}: {do} needs {missing!r}")
    for option, hint in injector.options.items():
        if option in data and not fits(data[option], hint):
            wanted = getattr(hint, "__name__", "") if isinstance(hint, type) else str(hint).replace("typing.", "")
            raise CaseError(f"{name}: {do}: {option} is {data[option]!r}, not {wanted}")
    at = data.get("at")
    if injector.on_host and at not in AT:
        raise CaseError(f"{name}: {do} is done to a host: at is {at!r}, not one of {', '.join(AT)}")
    if not injector.on_host and at is not None:
        raise CaseError(f"{name}: {do} is done to no single host, so it cannot have at: {at}")
    until = data.get("until")
    if until is not None and until not in CONDITIONS:
        raise CaseError(f"{name}: until is {until!r}, not one of {', '.join(CONDITIONS)}")
    if "within" in data and until is None:
        raise CaseError(f"{name}: within says how long to wait at most, but there is no until")
    after, seconds = _number(data, "after", 0.0, name), _number(data, "for", 0.0, name)
    stretch = _one_of(data, "stretch", STRETCHES, name)
    if stretch == "times" and not after + seconds:
        raise CaseError(f"{name}: stretch makes it come more often, but it takes no time: give after or for")
    return Step(
        do=do,
        at=at,
        options={key: data[key] for key in sorted(injector.options) if key in data},
        after=after,
        seconds=seconds,
        until=until,
        within=_number(data, "within", WITHIN, name),
        and_next=_flag(data, "and_next", False, name),
        stretch=stretch,
    )


def _expectations(data: Mapping[str, Any], topology: str, name: str) -> dict[str, Expect]:
    """Return the expectations without fencing ("off") and with it ("on"), for the variants that the case has."""
    found = {"off": _expect(data["expect"], name)} if data["expect"] else {}
    if topology == ENI and "fencing" in data:
        found["on"] = _expect({**data["expect"], **_mapping(data, "fencing", name)}, f"{name}: with fencing")
    if not found:
        raise CaseError(f"{name}: there is no expect, so nothing could be wrong")
    return found


def _expect(data: Mapping[str, Any], name: str) -> Expect:
    name = f"{name}: expect"
    _known(
        data,
        {
            "moves",
            "holder",
            "outage",
            "lost",
            "outages",
            "flows",
            "log",
            "codes",
            "writes",
            "calls",
            "longest",
            "fenced",
            "others",
            "third",
            "flows_of_others",
            "taken",
        },
        name,
    )
    least, most = _moves(data, name)
    outage, others, third = (_outage(data, key, name) for key in ("outage", "others", "third"))
    flows = _one_of(data, "flows", FLOWS, name)
    lost = _whole(data, "lost", 0, name)
    if lost and outage:
        raise CaseError(f"{name}: lost goes with outage: keep; of an outage only its length is bounded")
    log = _list(data, "log", str, [], name)
    for pattern in log:
        try:
            re.compile(pattern)
        except re.error as error:
            raise CaseError(f"{name}: log has {pattern!r}, which is no pattern: {error}") from error
    return Expect(
        least_moves=least,
        most_moves=most,
        holder=_one_of(data, "holder", HOLDERS, name),
        outage=outage,
        lost=lost,
        outages=_whole(data, "outages", 0, name) if data.get("outages") is not None else None,
        flows=flows,
        log=tuple(log),
        codes=tuple(_list(data, "codes", int, [], name)),
        writes=tuple(_list(data, "writes", str, [], name)),
        calls=_whole(data, "calls", CALLS, name),
        longest=_number(data, "longest", 0.0, name) if "longest" in data else None,
        fenced=_one_of(data, "fenced", FENCED, name),
        others=others,
        third=third,
        flows_of_others=_one_of({"flows_of_others": flows, **data}, "flows_of_others", FLOWS, name),
        taken=_flag(data, "taken", False, name),
    )


def _moves(data: Mapping[str, Any], name: str) -> tuple[int, int]:
    """Parse `moves`: N or "at most N"."""
    value = data.get("moves")
    if isinstance(value, int) and not isinstance(value, bool) and value >= 0:
        return value, value
    found = re.fullmatch(r"at most (\d+)", value) if isinstance(value, str) else None
    if found is None:
        raise CaseError(f'{name}: moves is {value!r}, not a number from 0 on, nor "at most" one')
    return 0, int(found[1])


def _outage(data: Mapping[str, Any], key: str, name: str) -> tuple[str | float, ...]:
    """Parse "keep", or a sum such as "fault + detection + 5"."""
    value = data.get(key, "keep")
    if value == "keep":
        return ()
    spans: list[str | float] = []
    for word in str(value).split("+"):
        span = word.strip()
        if span in SPANS:
            spans.append(span)
        elif re.fullmatch(r"\d+(\.\d+)?", span):
            spans.append(float(span))
        else:
            raise CaseError(
                f'{name}: {key} is {value!r}, not "keep", nor a sum of {", ".join(SPANS)}, and numbers of seconds'
            )
    return tuple(spans)


def _mapping(data: Mapping[str, Any], key: str, name: str) -> dict[str, Any]:
    value = data.get(key, {})
    if not isinstance(value, dict):
        raise CaseError(f"{name}: {key} is {value!r}, not a mapping")
    return value


def _text(data: Mapping[str, Any], key: str, name: str) -> str:
    value = data.get(key)
    if not isinstance(value, str) or not value.strip():
        raise CaseError(f"{name}: {key} is {value!r}, not a text")
    return value


def _flag(data: Mapping[str, Any], key: str, default: bool, name: str) -> bool:
    value = data.get(key, default)
    if not isinstance(value, bool):
        raise CaseError(f"{name}: {key} is {value!r}, not true or false")
    return value


def _number(data: Mapping[str, Any], key: str, default: float, name: str) -> float:
    value = data.get(key, default)
    if isinstance(value, bool) or not isinstance(value, (int, float)) or value < 0:
        raise CaseError(f"{name}: {key} is {value!r}, not a number from 0 on")
    return value


def _whole(data: Mapping[str, Any], key: str, default: int, name: str) -> int:
    value = _number(data, key, default, name)
    if not isinstance(value, int):
        raise CaseError(f"{name}: {key} is {value!r}, not a whole number")
    return value


def _one_of(data: Mapping[str, Any], key: str, choices: tuple[str, ...], name: str) -> str:
    value = data.get(key, choices[0])
    if value not in choices:
        raise CaseError(f"{name}: {key} is {value!r}, not one of {', '.join(choices)}")
    return str(value)


def _list(data: Mapping[str, Any], key: str, kind: type, default: list[Any], name: str) -> list[Any]:
    value = data.get(key, default)
    if not isinstance(value, list) or not all(isinstance(item, kind) and item != "" for item in value):
        raise CaseError(f"{name}: {key} is {value!r}, not a list of {'texts' if kind is str else 'whole numbers'}")
    return value


def _known(data: Mapping[str, Any], known: set[str] | frozenset[str], name: str) -> None:
    for key in sorted(set(data) - known):
        raise CaseError(f"{name}: {key!r} is not known; known are {', '.join(sorted(known))}")
