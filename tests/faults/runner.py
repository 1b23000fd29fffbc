# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run the cases of the fault table on a cluster and check each history. Exits with 1 on any violation.

Runs all cases unless you name some. Writes faults.json, faults.html, and each history (JSON Lines) to the adjacent
directory faults. With --random, generates faults from a seed, and after a violation finds how few of the last faults
reproduce it.
"""

from __future__ import annotations

import argparse
import fnmatch
import functools
import json
import multiprocessing
import os
import signal
import sys
import time
from collections.abc import Callable, Iterator, Sequence
from multiprocessing.connection import Connection
from multiprocessing.process import BaseProcess
from pathlib import Path

import case as cases
import random_runs
import report
import results
import services.stage
from case import Case, CaseError, Table
from results import Result
from stage import CONNECTIONS, Stage, StageError, build

from lab.hosts.errors import HostError
from lab.lab import OUT, LabError
from lab.operator import PlaybookFailed
from lab.vpc.fabric import FabricError
from lab.vpc.traffic import TrafficError

INTERRUPTED = 130  # as a shell says it of Ctrl-C


class OutOfTime(Exception):
    """--minutes were over before each case was played: `left` has not begun."""

    def __init__(self, left: Sequence[Case], of: int) -> None:
        self.names = list(dict.fromkeys(case.id for case in left))
        super().__init__(f"left out, as the time was over: {len(left)} of {of} ({', '.join(self.names)})")


def main(arguments: Sequence[str] | None = None) -> int:
    options = _options(arguments)
    try:
        table = cases.load(cases.SERVICES, cases.SERVICES_ROWS) if options.services else cases.load()
        chosen = [] if options.random else choose(table, options.case, options.subset, options.variant, options.hosts)
        if options.long:
            chosen = long_forms(chosen, options.long)
        if options.sweep:
            chosen = [form for case in chosen for form in cases.sweep(case, *options.sweep)]
    except CaseError as error:
        sys.exit(f"tests/faults/run: {error}")
    if options.list:
        print(listing(table, chosen))
        return 0
    if os.geteuid() != 0:
        sys.exit("tests/faults/run: the lab makes namespaces and hosts: run it as root (sudo ./tests/faults/run).")
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # who is ended cleans up, as who is interrupted
    played: list[Result] = []
    if options.labs == 1:
        play = _random if options.random else functools.partial(_play_all, chosen=chosen)
        ended = _play_on_a_pair(play, played, options)
    else:
        ended = _side_by_side(chosen, played, options)
    verdict = finish(played, table, options)
    return ended or verdict


def _play_on_a_pair(play: Callable[..., None], played: list[Result], options: argparse.Namespace) -> int:
    """Build a pair and play on it; returns the exit code for how that ended."""
    try:
        make = functools.partial(services.stage.build, hosts=options.hosts) if options.services else build
        with make(options.name, options.variant, options.release, options.extra_vars) as stage:
            stage.answer_late(options.old_answers)
            stage.connections = options.connections
            play(stage, played=played, options=options)
    except OutOfTime as over:
        print(f"tests/faults/run: {over}", file=sys.stderr)
        if "TESTS_LEFT_OUT" in os.environ:  # for the report of tests/run
            with open(os.environ["TESTS_LEFT_OUT"], "a", encoding="utf-8") as names:
                names.writelines(f"fault {name}\n" for name in over.names)
        return 1
    except (FabricError, HostError, LabError, TrafficError, OSError, StageError, PlaybookFailed) as error:
        print(f"tests/faults/run: the pair could not be built, or not be made sound again: {error}", file=sys.stderr)
        return 1
    except KeyboardInterrupt:
        return INTERRUPTED
    return 0


def _side_by_side(chosen: Sequence[Case], played: list[Result], options: argparse.Namespace) -> int:
    """The cases on several pairs at once, with a process for each; returns the exit code for how that ended."""
    fork = multiprocessing.get_context("fork")
    parts = []
    for number in range(options.labs):
        answer, tell = fork.Pipe(duplex=False)
        own = argparse.Namespace(**{**vars(options), "name": f"{options.name}{number + 1}"})
        process = fork.Process(target=_play_part, args=(chosen[number :: options.labs], own, tell))
        process.start()
        tell.close()  # here, so that the end of a process is the end of its answer
        parts.append((process, answer))
    codes = []
    for process, answer in parts:
        try:
            code, share = _wait_for(answer, [each for each, _ in parts])
        except EOFError:  # it was killed
            code, share = 1, []
        process.join()
        codes.append(code)
        played.extend(share)
    return max(codes)


def _wait_for(answer: Connection, processes: Sequence[BaseProcess]) -> tuple[int, list[Result]]:
    """What a process says at its end. Who ends this one ends them all, and gets what they have played."""
    while True:
        try:
            return answer.recv()
        except KeyboardInterrupt:
            for process in processes:
                process.terminate()


def _play_part(chosen: Sequence[Case], options: argparse.Namespace, tell: Connection) -> None:
    os.setpgrp()  # a Ctrl-C is for the parent alone, which then ends this process once
    played: list[Result] = []
    tell.send((_play_on_a_pair(functools.partial(_play_all, chosen=chosen), played, options), played))


def finish(played: Sequence[Result], table: Table, options: argparse.Namespace) -> int:
    """Write the results down and say the counts."""
    about = {
        "fencing": options.variant,
        "release": options.release,
        "seed": options.seed if options.random else None,
        "old_answers": options.old_answers or None,
        "connections": None if options.connections == CONNECTIONS else options.connections,
        "hosts": options.hosts if options.services else None,
        "extra_vars": " ".join(options.extra_vars) or None,
    }
    path = options.out / "faults.json"
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(json.dumps(results.as_json(played, table.todo, **about), indent=2) + "\n")
    words = ", ".join(f"{name}: {value}" for name, value in about.items() if value is not None)
    path.with_suffix(".html").write_text(report.page(played, table.excluded, table.todo, words))
    print(f"\n{results.summary(played, table.todo)}\nwritten: {path} and .html")
    return 0 if played and all(result.passed for result in played) else 1


def choose(table: Table, names: Sequence[str], subset: str | None, variant: str, hosts: int = 2) -> list[Case]:
    """The cases that a command line means; a name may be a row ("C1"), or a pattern ("C1-*"). CaseError for nothing."""
    found = [case for case in table.cases if variant in case.expect and (subset is None or case.ci)]
    found = [case for case in found if hosts in case.hosts]
    for name in names:
        if not any(_is_called(case, name) for case in found):
            raise CaseError(f"there is no case {name!r} with fencing {variant} on {hosts} hosts: --list shows them")
    found = [case for case in found if not names or any(_is_called(case, name) for name in names)]
    if not found:
        raise CaseError(f"no case is chosen: of {len(table.cases)} none is what was asked for")
    return found


def long_forms(chosen: Sequence[Case], seconds: float) -> list[Case]:
    """Those that have a long form, in it. CaseError if none has."""
    found = [cases.long_form(case, seconds) for case in chosen if case.has_long_form]
    if not found:
        raise CaseError("none of the chosen cases has a long form: --long 600 --list shows those that have")
    return found


def _is_called(case: Case, name: str) -> bool:
    return case.row == name or fnmatch.fnmatchcase(case.id, name) or case.id == name


def listing(table: Table, chosen: Sequence[Case]) -> str:
    lines = [f"{case.id:50} {'ci' if case.ci else '  '}  {','.join(case.expect):6}  {case.title}" for case in chosen]
    lines += [f"{row:50} left out: {reason}" for row, reason in table.excluded.items()]
    if table.todo:
        lines.append(f"rows of the table still to do: {len(table.todo)} ({', '.join(table.todo)})")
    return "\n".join(lines)


def in_time(chosen: Sequence[Case], end: float, now: Callable[[], float] = time.monotonic) -> Iterator[Case]:
    """The first one, and the others while there is time. Raises OutOfTime with what is left."""
    for number, each in enumerate(chosen):
        if number and now() >= end:
            raise OutOfTime(chosen[number:], len(chosen))
        yield each


def _play_all(stage: Stage, chosen: Sequence[Case], played: list[Result], options: argparse.Namespace) -> None:
    """Every case in turn; up to the first violation, unless --keep-going."""
    often = [case for case in chosen for _ in range(options.times)]
    for number, case in enumerate(in_time(often, options.end)):
        played.append(_play(stage, case, options.out, options.forget, number % options.times + 1))
        print(results.line(played[-1]), flush=True)
        if not played[-1].passed:
            if not options.keep_going:
                break
            stage.restore()


def _play(stage: Stage, case: Case, out: Path, forget: bool = False, number: int = 1) -> Result:
    path = out / "faults" / f"{case.id}-fencing-{stage.fencing}-{number}.jsonl"
    began = time.monotonic()
    try:
        events = stage.play(case, path, forget)
    except Exception as error:  # whatever it was, it is no reason to leave out the others
        seconds, told = time.monotonic() - began, f"the case could not be played: {type(error).__name__}: {error}"
        return Result(case.id, case.title, case.row, stage.fencing, str(path), seconds, error=told)
    result = results.of(events, str(path), time.monotonic() - began)
    if not result.passed:
        stage.save_diagnostics(path.with_suffix(""), began)
    return result


def _random(stage: Stage, played: list[Result], options: argparse.Namespace) -> None:
    """Faults by a seed, and after the first violation the search for the shortest row of faults that fails."""
    faults = random_runs.plan(options.seed, options.random, _deck(options))[options.after :]
    print(f"seed {options.seed}: faults {options.after + 1} to {options.random}", flush=True)
    for case in in_time(faults, options.end):
        played.append(_play(stage, case, options.out, forget=True))
        print(f"{results.line(played[-1])}\n    {case.title}", flush=True)
        if not played[-1].passed:
            stage.restore()
            if not options.keep_going:
                _shrink(stage, faults[: len(played)], options)
                break


def _deck(options: argparse.Namespace) -> random_runs.Deck:
    if not options.services:
        return random_runs.OF_ONE_INTERFACE
    return random_runs.OF_SERVICES if options.hosts == 2 else random_runs.OF_A_RING


def _shrink(stage: Stage, faults: Sequence[Case], options: argparse.Namespace) -> None:
    """Say how few of the last faults fail again."""

    def fails(size: int) -> bool:
        print(f"again, on a sound pair: the last {size} of {len(faults)} faults", flush=True)
        verdicts = []
        for case in faults[-size:]:
            verdicts.append(_play(stage, case, options.out / "again", forget=True).passed)
            if not verdicts[-1]:
                stage.restore()
        return not verdicts[-1]

    size = shrink(len(faults), fails)
    last = options.after + len(faults)
    print(f"seed {options.seed}: the check failed after fault {last}. The last {size} of the {len(faults)} are enough:")
    kind = f"--services --hosts {options.hosts} " if options.services else ""
    print(f"    tests/faults/run {kind}--seed {options.seed} --random {last} --after {last - size}")
    for case in faults[-size:]:
        print(f"    {case.id}: {case.title}")


def shrink(length: int, fails: Callable[[int], bool]) -> int:
    """The smallest number of last faults that is known to fail again."""
    search = random_runs.trials(length)
    try:
        size = next(search)
        while True:
            size = search.send(fails(size))
    except StopIteration as found:
        return int(found.value)


def _options(arguments: Sequence[str] | None) -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="tests/faults/run", description=__doc__)
    parser.add_argument("case", nargs="*", help="names of cases, rows of the table, or patterns; all by default")
    parser.add_argument("--subset", choices=("ci",), help="only the cases that are part of CI")
    parser.add_argument("--list", action="store_true", help="show the cases, and what is left out, and play none")
    parser.add_argument(
        "--services", action="store_true", help="on hosts in several availability zones, each with clients: other cases"
    )
    parser.add_argument(
        "--hosts", type=int, choices=cases.HOSTS, default=2,
        help="of --services: how many; three have cases of their own, too; default: %(default)s",
    )  # fmt: skip
    parser.add_argument("--fencing", action="store_true", help="with fencing; without it by default")
    parser.add_argument(
        "--times", type=int, default=1, metavar="N", help="play each case so often; default: %(default)s"
    )
    parser.add_argument(
        "--long", type=float, default=0.0, metavar="SECONDS", help="only the cases that can last, each for so long"
    )
    parser.add_argument(
        "--old-answers", type=float, default=0.0, metavar="SECONDS", help="EC2 tells how things were so long ago"
    )
    parser.add_argument(
        "--sweep", type=float, nargs=3, metavar=("FIRST", "LAST", "STEP"),
        help="each case once for each length of its first step that lasts, in seconds: 2 8 0.1",
    )  # fmt: skip
    parser.add_argument("--keep-going", action="store_true", help="go on after a violation")
    parser.add_argument(
        "--forget", action="store_true", help="clean up failed actions at once, instead of waiting for their end (60 s)"
    )
    parser.add_argument(
        "--connections", type=int, default=CONNECTIONS, metavar="N",
        help="the client's long ones, through a shared interface; default: %(default)s",
    )  # fmt: skip
    parser.add_argument(
        "--minutes", type=float, default=600.0, help="begin no other case after so long, and fail; default: %(default)s"
    )
    parser.add_argument("--out", type=Path, default=OUT, help="where results go; default: %(default)s")
    parser.add_argument("--release", choices=("trixie", "bookworm"), default="trixie", help="the hosts' Debian")
    parser.add_argument(
        "-e", dest="extra_vars", action="append", default=[], metavar="NAME=VALUE",
        help="a variable of the collection's for the pair, as for ansible-playbook",
    )  # fmt: skip
    parser.add_argument("--name", default="faults", help="the lab's, for runs side by side; default: %(default)s")
    parser.add_argument(
        "--labs", type=int, default=1, metavar="N", help="N pairs side by side, each with its share of the cases"
    )
    parser.add_argument("--random", type=int, default=0, metavar="N", help="N faults drawn by a seed, instead of cases")
    parser.add_argument("--after", type=int, default=0, metavar="N", help="of them, leave out the first N")
    parser.add_argument("--seed", type=int, default=1, help="of --random; default: %(default)s")
    options = parser.parse_args(arguments)
    if options.random < 0 or not 0 <= options.after <= max(0, options.random - 1):
        parser.error(f"--random {options.random} --after {options.after} leaves no fault")
    if options.random and (options.case or options.subset or options.long):
        parser.error("--random draws its own faults: it takes no cases")
    if options.long < 0:
        parser.error(f"--long is {options.long:g}: a number of seconds, such as 600")
    if options.sweep and not (0 < options.sweep[0] <= options.sweep[1] and options.sweep[2] > 0):
        parser.error(f"--sweep is {options.sweep}: the first and the last length, and the step from one to the next")
    if options.hosts != 2 and not options.services:
        parser.error(f"--hosts {options.hosts} goes with --services")
    if options.services and options.fencing:
        parser.error("--services is played without --fencing")
    if options.connections < 2 or (options.services and options.connections != CONNECTIONS):
        parser.error(f"--connections is {options.connections}: 2 or more, and not with --services")
    if options.old_answers < 0:
        parser.error(f"--old-answers is {options.old_answers:g}: a number of seconds, such as 2")
    if options.labs < 1 or (options.labs > 1 and options.random):
        parser.error(f"--labs is {options.labs}: one at least, and exactly one with --random")
    if options.times < 1:
        parser.error(f"--times is {options.times}: each case is played once at least")
    options.end = time.monotonic() + options.minutes * 60
    options.variant = "on" if options.fencing else "off"
    return options


if __name__ == "__main__":
    sys.exit(main())
