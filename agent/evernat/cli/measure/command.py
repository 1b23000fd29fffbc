# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""`evernat measure`: how long AWS itself takes to move what the hosts serve, which it publishes nowhere.

It takes the interface or the Elastic IP off this host and puts it back, while Pacemaker looks away: the clients are
without NAT meanwhile, and their connections live on. So it does that only when told to. Else it asks EC2 by DryRun
whether it might. How each is taken off: measure_eni.py, measure_eip.py.
"""

from __future__ import annotations

import contextlib
import json
import os
import platform
import signal
import statistics
import sys
import time
from typing import TYPE_CHECKING, Any, Callable, Union

from _evernat_core.api import ApiError
from evernat import __version__
from evernat.cli import usage
from evernat.cli.measure.base import Refused
from evernat.health import snapshot, troubles
from evernat.kernel import netconfig
from evernat.util import parsers
from evernat.util.log import one_line
from evernat.util.process import run

if TYPE_CHECKING:
    from collections.abc import Mapping, Sequence

    from evernat.cli.measure import eip, eni
    from evernat.health.snapshot import Snapshot

    Measurement = Union[eip.Measurement, eni.Measurement]  # what can be taken off this host and put back


USAGE = """usage: evernat measure [--service NAME] [--runs N] [--interrupt] [--out FILE]
  Run it on the active host. Without --interrupt it only checks whether EC2 would allow the move.
  With a host per zone it measures each service that this host serves, or the one that is named.
"""
RUNS, RUNS_MAX = 10, 100
PAUSE = 2.0  # with NAT, between two runs
ENDINGS = (signal.SIGINT, signal.SIGTERM, signal.SIGHUP)  # the last one comes when the ssh connection is lost
MAINTENANCE = ["crm_attribute", "--type", "crm_config", "--name", "maintenance-mode"]


def main(arguments: Sequence[str]) -> int:
    if "--help" in arguments or "-h" in arguments:
        return usage.help_or_problem(arguments, USAGE)
    try:
        options = _options(arguments)
        found = _open(options["service"])
        for each in found:
            each.dry_run()
        if not options["interrupt"]:
            for each in found:
                print(f"EC2 would allow this host to {each.what}.")
            print(f"With --interrupt, the clients lose NAT {options['runs']} times, for some seconds each.")
            print("Established connections survive.")
            return 0
        runs = _measure(found, int(options["runs"]))
    except (Refused, ApiError, netconfig.HostError) as error:
        sys.stderr.write(f"evernat measure: {error}\n")
        return 1
    for each, measured in zip(found, runs):
        result = summary(measured, each.instance_type, each.settings.region, each.steps)
        print("\n".join(table(result, each.steps, each.name)))
    if options["out"]:
        first = found[0]
        result = summary(
            [run for each in runs for run in each], first.instance_type, first.settings.region, first.steps
        )
        return _save(result, options["out"])
    return 0


def _save(result: Mapping[str, Any], path: str) -> int:
    """Returns the command's exit code."""
    try:
        with open(path, "w", encoding="utf-8") as file:
            file.write(f"{json.dumps(result, indent=2)}\n")
    except OSError as error:
        sys.stderr.write(f"evernat measure: {path} could not be written: {error.strerror}\n")
        return 1
    return 0


def _options(arguments: Sequence[str]) -> dict[str, Any]:
    options: dict[str, Any] = {"runs": RUNS, "interrupt": False, "out": "", "service": ""}
    left = parsers.words(arguments)
    while left:
        name = left.pop(0)
        if name == "--interrupt":
            options["interrupt"] = True
        elif name in ("--out", "--service") and left:
            options[name[2:]] = left.pop(0)
        elif name == "--runs" and left:
            runs = parsers.number(left.pop(0))
            if runs is None or not 1 <= runs <= RUNS_MAX:
                raise Refused(f"--runs takes a number from 1 to {RUNS_MAX}")
            options["runs"] = runs
        else:
            raise Refused(f"unknown option {name!r}\n{USAGE}")
    out = options["out"]
    if out and (os.path.isdir(out) or not os.path.isdir(os.path.dirname(out) or ".")):
        raise Refused(f"--out is {out}: name a file in a folder that exists")
    return options


def _open(service: str) -> list[Measurement]:
    """What this host serves of a sound pair: the interface, or its services, or the one that is named, or Refused."""
    if os.geteuid() != 0:
        raise Refused("this needs root")
    surveys = snapshot.take(is_root=True)
    served = choose(surveys, service)
    found = [trouble.text for trouble in troubles.find_all(surveys)]
    if found:
        raise Refused(f"the pair has troubles: {'; '.join(found)}")
    return [_subject(seen) for seen in served]


def choose(surveys: Sequence[Snapshot], service: str) -> list[Snapshot]:
    """Those that this host serves, or the one that is named. Raises Refused."""
    if service not in ("", *(seen.service.name for seen in surveys)):
        raise Refused(f"there is no service {service}: the hosts serve {' and '.join(s.service.whom for s in surveys)}")
    wanted = [seen for seen in surveys if service in ("", seen.service.name)]
    served = [seen for seen in wanted if seen.here and seen.cluster and seen.settings]
    if not served:
        whom = " or ".join(seen.service.whom for seen in wanted)
        raise Refused(f"this is not the active host: run it on the one that serves {whom} (evernat status)")
    return served


def _subject(seen: Snapshot) -> Measurement:
    """Return the measurement for the service's resource agent."""
    settings: Any = seen.settings  # of that agent's own Settings class
    if seen.service.agent == "eip":
        from evernat.cli.measure import eip

        return eip.Measurement(seen.service.name, settings)
    from evernat.cli.measure import eni

    return eni.Measurement(seen.service.name, settings)


def _measure(found: Sequence[Measurement], runs: int) -> list[list[dict[str, float]]]:
    """The runs of each. Pacemaker looks away meanwhile. Its end puts all back, also after an error or a signal."""
    measured: list[list[dict[str, float]]] = [[] for _unused in found]
    _on_endings(_interrupt)
    try:
        _tell_pacemaker("--update", "true")
        for number in range(1, runs + 1):
            for each, done in zip(found, measured):
                done.append(each.move_off_and_on())
                each.bring_back()
                name = f" of {each.name}" if each.name else ""
                sys.stderr.write(f"run {number} of {runs}{name}: {_line(done[-1])}\n")
                time.sleep(PAUSE)
    except KeyboardInterrupt:
        raise Refused(f"interrupted after {len(measured[-1])} runs; all is back as it was") from None
    finally:
        _on_endings(signal.SIG_IGN)
        _put_back(found)
    return measured


def _put_back(found: Sequence[Measurement]) -> None:
    """Each in turn, and then Pacemaker looks again. An error ends only its own step."""
    with contextlib.ExitStack() as steps:
        steps.callback(_tell_pacemaker, "--delete")
        for each in reversed(found):
            steps.callback(each.bring_back)


def _on_endings(handler: Any) -> None:
    """What is ignored stays so, as under nohup."""
    for number in ENDINGS:
        if signal.getsignal(number) != signal.SIG_IGN:
            signal.signal(number, handler)


def _interrupt(number: int, frame: Any) -> None:
    """Only once: a hangup comes twice, from the shell and from the kernel."""
    _on_endings(signal.SIG_IGN)
    raise KeyboardInterrupt


def _tell_pacemaker(*change: str) -> None:
    done = run([*MAINTENANCE, *change], 30.0)
    if done.returncode != 0:
        raise Refused(f"Pacemaker's maintenance mode could not be changed: {one_line(done.stderr)}")


def _line(took: Mapping[str, float]) -> str:
    return ", ".join(f"{name} {seconds:.2f} s" for name, seconds in took.items())


def summary(
    runs: Sequence[Mapping[str, float]],
    instance_type: str,
    region: str,
    steps: Mapping[str, str],
    now: Callable[[], float] = time.time,
) -> dict[str, Any]:
    """What can be sent in: no ids, names or addresses are in it."""
    return {
        "measured": time.strftime("%Y-%m-%d", time.gmtime(now())),
        "region": region,
        "instance_type": instance_type,
        "kernel": platform.release(),
        "version": __version__,
        "runs": [{name: round(run[name], 3) for name in steps} for run in runs],
    }


def table(result: Mapping[str, Any], steps: Mapping[str, str], name: str = "") -> list[str]:
    """Median, p95 and worst of each step, in seconds. name: of the service, if it is one."""
    where = f"{result['instance_type']} in {result['region']}"
    lines = [f"{', '.join(filter(None, [name, where]))}, {len(result['runs'])} runs, seconds:"]
    lines.append(f"{'':8}{'median':>8}{'p95':>8}{'worst':>8}")
    for step, meaning in steps.items():
        took = sorted(run[step] for run in result["runs"])
        p95 = took[min(len(took) - 1, round(0.95 * (len(took) - 1)))]
        lines.append(f"{step:8}{statistics.median(took):8.2f}{p95:8.2f}{took[-1]:8.2f}  {meaning}")
    return lines
