# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test where Pacemaker starts and stops the ENI resource, using Debian's scheduler and the role's constraints."""

from __future__ import annotations

import re
import subprocess
from pathlib import Path

import jinja2
import pytest
from ansible_collections.evernat.aws.plugins.plugin_utils._settings.rules.ranges import MAX_STICKINESS

from tests.support.debian_pacemaker import RECORDED, as_old

RULES = Path(__file__).parents[2] / "roles" / "cluster" / "templates" / "constraints.xml.j2"
SETTINGS = {"migration_threshold": 3, "monitor_interval": 5, "stickiness": 1000}
INTERFACE = {"resource": "eni", "suffix": "", "home": ""}
WANTED = '<nvpair id="status-2-wanted" name="wanted" value="1"/>'
GONE = ('uname="nat-a" in_ccm="1797547314" crmd="1797547314"', 'uname="nat-a" in_ccm="0" crmd="0"')
NOT_BARRED = ('id="status-2-barred" name="barred" value="1"', 'id="status-2-barred" name="barred" value="0"')
BOTH_FAIL = ("--op-fail=eni_start_0@nat-a=1", "--op-fail=eni_start_0@nat-b=1")


class Scheduler:
    """Carries out in a file what Pacemaker would do. nat-a serves, and nat-b is not barred."""

    def __init__(self, environment: dict[str, str], file: Path, home: str = "") -> None:
        self.environment = {**environment, "CIB_file": str(file)}
        self.file = file
        wanted = jinja2.Environment(trim_blocks=True, autoescape=False).from_string(RULES.read_text())
        plan = {"kept": [{**INTERFACE, "home": home}]}
        rules = wanted.render(__cluster_wanted=SETTINGS, __cluster_start_steps=3, __cluster_plan=plan)
        cib = re.sub(r"(?s)<constraints>.*</constraints>", lambda found: rules, RECORDED.read_text())
        cib = re.sub(r"<nvpair id=.eni-meta-migration-threshold.[^>]*>", "", cib)
        self.file.write_text(cib)
        self.change(*NOT_BARRED)

    def change(self, old: str, new: str) -> None:
        text = self.file.read_text()
        assert old in text
        self.file.write_text(text.replace(old, new, 1))

    def want(self) -> None:
        """The other host by plan, as `evernat move` does. It is barred while nat-a serves."""
        self.change(*reversed(NOT_BARRED))
        self.change('<nvpair id="status-2-replica"', f'{WANTED}<nvpair id="status-2-replica"')

    def next(self, *options: str) -> str:
        """The host on which the interface is started; empty if it is left alone. `options`: what goes wrong."""
        return "".join(self.hosts("start", *options)[:1])

    def hosts(self, task: str, *options: str) -> list[str]:
        """The hosts on which the interface is started, or stopped."""
        version = self._run("crm_simulate", "--version")
        if version.startswith("Pacemaker 2"):
            # It writes to no CIB of a later feature set than its own.
            self.file.write_text(as_old(self.file.read_text()).replace("3.16.2", "3.15.0"))
        files = ("--xml-file", str(self.file), "--save-output", str(self.file))
        told = self._run("crm_simulate", "--simulate", *files, *options)
        return re.findall(rf"Resource action: eni +{task} on (\S+)", told)

    def _run(self, *argv: str) -> str:
        done = subprocess.run(argv, env=self.environment, capture_output=True, text=True, timeout=60, check=False)
        assert done.returncode == 0, done.stdout + done.stderr
        return done.stdout


@pytest.fixture
def scheduler(host: tuple[Path, dict[str, str]], tmp_path: Path) -> Scheduler:
    return Scheduler(host[1], tmp_path / "cib.xml")


def test_the_active_node_is_left_alone(scheduler: Scheduler) -> None:
    assert scheduler.next() == ""


def test_a_host_that_is_alone_is_never_given_up(scheduler: Scheduler) -> None:
    """After three failures nobody served for a minute."""
    scheduler.change(*GONE)
    assert [scheduler.next(*BOTH_FAIL) for _unused in range(6)] == ["nat-b"] * 6


@pytest.mark.parametrize("home", ["", "nat-a"])
def test_a_planned_move_is_one_transition(host: tuple[Path, dict[str, str]], tmp_path: Path, home: str) -> None:
    """By a constraint that kept nat-a off, Pacemaker first stopped it there, and found nobody who might start it."""
    scheduler = Scheduler(host[1], tmp_path / "cib.xml", home)
    scheduler.want()
    assert scheduler.hosts("(?:stop|start)") == ["nat-a", "nat-b"]
    scheduler.change(WANTED, "")
    scheduler.change(*NOT_BARRED)
    assert scheduler.hosts("(?:stop|start)") == []  # nothing pulls it back


@pytest.mark.parametrize(("stickiness", "target"), [(MAX_STICKINESS, "nat-b"), (MAX_STICKINESS + 1, "")])
def test_the_highest_accepted_stickiness_is_the_last_that_allows_a_switchover(
    host: tuple[Path, dict[str, str]], tmp_path: Path, monkeypatch: pytest.MonkeyPatch, stickiness: int, target: str
) -> None:
    monkeypatch.setitem(SETTINGS, "stickiness", stickiness)
    scheduler = Scheduler(host[1], tmp_path / "cib.xml", "nat-a")
    holder = '<nvpair id="eni-meta-holder" name="holder" value="nat-a"/>'
    scheduler.change('"resource-stickiness" value="1000"/>', f'"resource-stickiness" value="{stickiness}"/>{holder}')
    scheduler.want()
    assert scheduler.next() == target


def test_the_old_host_takes_it_back_when_the_other_one_has_failed(scheduler: Scheduler) -> None:
    """At once, whether or not anybody has seen the failure yet."""
    scheduler.want()
    assert scheduler.next(*BOTH_FAIL) == "nat-b"
    assert scheduler.next() == "nat-a"
    scheduler.change(WANTED, "")
    assert scheduler.next() == ""


def test_where_both_fail_each_has_its_turn(scheduler: Scheduler) -> None:
    scheduler.want()
    scheduler.next(*BOTH_FAIL)
    scheduler.change(WANTED, "")
    scheduler.change(*NOT_BARRED)
    made = [scheduler.next(*BOTH_FAIL) for _unused in range(5)]
    assert min(made.count("nat-a"), made.count("nat-b")) >= 2, made


def test_a_monitor_that_fails_too_often_moves_it(scheduler: Scheduler) -> None:
    assert [scheduler.next("--op-inject=eni_monitor_5000@nat-a=1") for _unused in range(3)] == [
        "nat-a",
        "nat-a",
        "nat-b",
    ]


@pytest.mark.parametrize("barred", ["0", None])
@pytest.mark.parametrize("home", ["", "nat-a", "nat-b"])
@pytest.mark.parametrize("holder", ["nat-a", "nat-b"])
def test_of_two_that_serve_the_one_that_took_it_last_goes_on(
    host: tuple[Path, dict[str, str]], tmp_path: Path, holder: str, home: str, barred: str | None
) -> None:
    """The other one stood still. What the hosts have said of themselves is old then, or Pacemaker has deleted it."""
    scheduler = Scheduler(host[1], tmp_path / "cib.xml", home)
    for number in (1, 2) if barred is None else ():
        scheduler.change(f'<nvpair id="status-{number}-barred" name="barred" value="0"/>', "")
    default = f'<nvpair id="rsc-options-holder" name="holder" value="{holder}"/>'
    defaults = f'<rsc_defaults><meta_attributes id="rsc-options">{default}</meta_attributes></rsc_defaults>'
    scheduler.change("</constraints>", f"</constraints>{defaults}")
    (stopped,) = scheduler.hosts("stop", "--op-inject=eni_start_0@nat-b=0")
    assert stopped != holder
