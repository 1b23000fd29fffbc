# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""`evernat measure`: measure how long EC2 takes to move the floating ENI or an Elastic IP. AWS does not publish this.

By default, the command only checks the IAM permissions with DryRun calls. With --interrupt, it puts Pacemaker into
maintenance mode, removes the ENI (eni.py) or Elastic IP (eip.py) from this node, and restores it. Clients have no NAT
meanwhile, but their connections survive.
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
from collections.abc import Callable
from typing import TYPE_CHECKING, Any

from _evernat_core import parsers, problems
from _evernat_core.api import ApiError
from evernat import __version__
from evernat.cli import usage
from evernat.cli.measure.base import Refused
from evernat.health import collector, troubles
from evernat.kernel import netconfig
from evernat.util.log import one_line
from evernat.util.process import run

if TYPE_CHECKING:
    from collections.abc import Mapping, Sequence

    from evernat.cli.measure import eip, eni
    from evernat.health.snapshot import Snapshot

    Measurement = eip.Measurement | eni.Measurement  # one implementation per topology


USAGE = """usage: evernat measure [--service NAME] [--runs N] [--interrupt] [--out FILE]
  Run the command on the active node. Without --interrupt it only checks whether EC2 would allow the move.
  With Elastic IP failover, it measures each egress IP that is active on this node, or only the named one.
"""
DEFAULT_RUNS, MAX_RUNS = 10, 100  # for the option --runs
PAUSE_SECONDS = 2.0  # seconds of working NAT between two runs
STOP_SIGNALS = (signal.SIGINT, signal.SIGTERM, signal.SIGHUP)  # SIGHUP: the SSH connection was lost
MAINTENANCE_COMMAND = ["crm_attribute", "--type", "crm_config", "--name", "maintenance-mode"]


def main(arguments: Sequence[str]) -> int:
    if "--help" in arguments or "-h" in arguments:
        return usage.help_or_problem(arguments, USAGE)
    try:
        options = _options(arguments)
        measurements = _build_measurements(options["service"])
        for measurement in measurements:
            measurement.dry_run()
        if not options["interrupt"]:
            for measurement in measurements:
                print(f"EC2 would allow this node to {measurement.what}.")
            print(f"With --interrupt, the clients lose NAT {options['runs']} times, for a few seconds each.")
            print("Established connections survive.")
            return 0
        runs = _measure(measurements, int(options["runs"]))
    except (Refused, ApiError, netconfig.HostError) as error:
        sys.stderr.write(f"evernat measure: {error}\n")
        return 1
    for measurement, measured in zip(measurements, runs):
        result = summary(measured, measurement.instance_type, measurement.settings.region, measurement.steps)
        print("\n".join(table(result, measurement.steps, measurement.name)))
    if options["out"]:
        first = measurements[0]
        result = summary(
            [run for measurement in runs for run in measurement],
            first.instance_type,
            first.settings.region,
            first.steps,
        )
        return _save(result, options["out"])
    return 0


def _save(result: Mapping[str, Any], path: str) -> int:
    """Write the result as JSON, and return the command's exit code."""
    try:
        with open(path, "w", encoding="utf-8") as file:
            file.write(f"{json.dumps(result, indent=2)}\n")
    except OSError as error:
        sys.stderr.write(f"evernat measure: {path} could not be written: {error.strerror}\n")
        return 1
    return 0


def _options(arguments: Sequence[str]) -> dict[str, Any]:
    options: dict[str, Any] = {"runs": DEFAULT_RUNS, "interrupt": False, "out": "", "service": ""}
    left = parsers.words(arguments)
    while left:
        name = left.pop(0)
        if name == "--interrupt":
            options["interrupt"] = True
        elif name in ("--out", "--service") and left:
            options[name[2:]] = left.pop(0)
        elif name == "--runs" and left:
            runs = parsers.number(left.pop(0))
            if runs is None or not 1 <= runs <= MAX_RUNS:
                raise Refused(f"--runs takes a number from 1 to {MAX_RUNS}")
            options["runs"] = runs
        else:
            raise Refused(f"unknown option {name!r}\n{USAGE}")
    out = options["out"]
    if out and (os.path.isdir(out) or not os.path.isdir(os.path.dirname(out) or ".")):
        raise Refused(f"--out is {out}: name a file in an existing directory")
    return options


def _build_measurements(service: str) -> list[Measurement]:
    """Return a measurement for each selected service. Raises Refused unless the cluster is healthy."""
    if os.geteuid() != 0:
        raise Refused("this needs root")
    snapshots = collector.take(is_root=True)
    served = choose(snapshots, service)
    found = [trouble.text for trouble in troubles.find_all(snapshots) if trouble.blocks(problems.MEASURE)]
    if found:
        raise Refused(f"the cluster has problems: {'; '.join(found)}")
    return [_measurement_for(seen) for seen in served]


def choose(snapshots: Sequence[Snapshot], service: str) -> list[Snapshot]:
    """Return the snapshots of the services that are active here, or only of the named one. Raises Refused."""
    if service not in ("", *(seen.service.name for seen in snapshots)):
        raise Refused(
            f"there is no service {service}: this cluster handles {' and '.join(s.service.whom for s in snapshots)}"
        )
    wanted = [seen for seen in snapshots if service in ("", seen.service.name)]
    served = [seen for seen in wanted if seen.here and seen.cluster and seen.settings]
    if not served:
        whom = " or ".join(seen.service.whom for seen in wanted)
        raise Refused(f"this is not the active node: run it on the one that is active for {whom} (evernat status)")
    return served


def _measurement_for(seen: Snapshot) -> Measurement:
    """Return the measurement for the service's resource agent."""
    settings: Any = seen.settings  # an instance of that agent's Settings class
    if seen.service.agent == "eip":
        from evernat.cli.measure import eip

        return eip.Measurement(seen.service.name, settings)
    from evernat.cli.measure import eni

    return eni.Measurement(seen.service.name, settings)


def _measure(found: Sequence[Measurement], runs: int) -> list[list[dict[str, float]]]:
    """Run each measurement `runs` times in maintenance mode. Restore everything, even after an error or a signal."""
    measured: list[list[dict[str, float]]] = [[] for _unused in found]
    _set_signal_handler(_interrupt)
    try:
        _set_maintenance("--update", "true")
        for number in range(1, runs + 1):
            for each, done in zip(found, measured):
                done.append(each.move_off_and_on())
                each.bring_back()
                name = f" of {each.name}" if each.name else ""
                sys.stderr.write(f"run {number} of {runs}{name}: {_line(done[-1])}\n")
                time.sleep(PAUSE_SECONDS)
    except KeyboardInterrupt:
        raise Refused(f"interrupted after {len(measured[-1])} runs; everything was restored") from None
    finally:
        _set_signal_handler(signal.SIG_IGN)
        _restore(found)
    return measured


def _restore(found: Sequence[Measurement]) -> None:
    """Restore each service, then end maintenance mode. An error in one step does not skip the others."""
    with contextlib.ExitStack() as steps:
        steps.callback(_set_maintenance, "--delete")
        for each in reversed(found):
            steps.callback(each.bring_back)


def _set_signal_handler(handler: Any) -> None:
    """Install a handler for STOP_SIGNALS. Ignored signals stay ignored, as under nohup."""
    for number in STOP_SIGNALS:
        if signal.getsignal(number) != signal.SIG_IGN:
            signal.signal(number, handler)


def _interrupt(number: int, frame: Any) -> None:
    """Raise KeyboardInterrupt only once: SIGHUP arrives twice, from the shell and from the kernel."""
    _set_signal_handler(signal.SIG_IGN)
    raise KeyboardInterrupt


def _set_maintenance(*change: str) -> None:
    done = run([*MAINTENANCE_COMMAND, *change], 30.0)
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
    """Return a result that is safe to share: it contains no IDs, names or addresses."""
    return {
        "measured": time.strftime("%Y-%m-%d", time.gmtime(now())),
        "region": region,
        "instance_type": instance_type,
        "kernel": platform.release(),
        "version": __version__,
        "runs": [{name: round(run[name], 3) for name in steps} for run in runs],
    }


def table(result: Mapping[str, Any], steps: Mapping[str, str], name: str = "") -> list[str]:
    """Format the median, p95 and maximum of each step in seconds. `name` is the service's, empty for a floating ENI."""
    where = f"{result['instance_type']} in {result['region']}"
    lines = [f"{', '.join(filter(None, [name, where]))}, {len(result['runs'])} runs, seconds:"]
    lines.append(f"{'':8}{'median':>8}{'p95':>8}{'worst':>8}")
    for step, meaning in steps.items():
        took = sorted(run[step] for run in result["runs"])
        p95 = took[min(len(took) - 1, round(0.95 * (len(took) - 1)))]
        lines.append(f"{step:8}{statistics.median(took):8.2f}{p95:8.2f}{took[-1]:8.2f}  {meaning}")
    return lines
