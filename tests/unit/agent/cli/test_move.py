# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""`evernat move`: planning, refusals, and withdrawal of the request however the command ends."""

from __future__ import annotations

import json
import os
import signal
import subprocess
import sys
import time
from pathlib import Path
from types import SimpleNamespace
from typing import Any
from unittest.mock import Mock

import pytest

from evernat.cli import move, move_downtime, move_plan, move_report, move_steps
from evernat.cli.move_plan import Refused
from evernat.health import collector, troubles
from evernat.health.snapshot import Snapshot
from evernat.pacemaker import cluster, commands
from evernat.state import moves
from evernat.util.deadline import Deadline
from tests.support.node.recorded import CIB, MONITOR, seen, seen_in_zones

BANNED = '<ban id="cli-ban-eni-on-nat-b" resource="eni" node="nat-b" weight="-1000000" promoted-only="false"/>'


SERVES = '<resource id="eni" role="Started" managed="true"><node name="{}"/></resource>'


def served_by(name: str, service: str = "eni", barred: str = "0", failure: str = "") -> str:
    """What crm_mon says once the other host has it."""
    hosts = "".join(f'<node name="{each}" online="true"/>' for each in ("nat-a", "nat-b"))
    attribute = f'<attribute name="barred" value="{barred}"/>'
    has = SERVES.format(name).replace('"eni"', f'"{service}"') if name else ""
    return (
        f"<r><nodes>{hosts}</nodes><resources>{has}</resources><failures>{failure}</failures>"
        f'<node_attributes><node name="nat-b">{attribute}</node></node_attributes></r>'
    )


def planned(snapshots: list[Snapshot], *arguments: str) -> list[tuple[str, str, str]]:
    options = move._options(arguments)
    assert options
    return [(each.seen.service.name, each.old, each.new) for each in move_plan.plan(snapshots, options)]


@pytest.mark.parametrize(
    "arguments", [(), ("nat-b",), ("--from", "nat-a"), ("--from=nat-a", "--service="), ("--from=",)]
)
@pytest.mark.parametrize("here", ["nat-a", "nat-b"])
def test_the_interface_goes_to_the_other_host(here: str, arguments: tuple[str, ...]) -> None:
    assert planned([seen(here)], *arguments) == [("", "nat-a", "nat-b")]


@pytest.mark.parametrize("arguments", [("nat-a",), ("--from", "nat-b")])
def test_a_move_to_the_active_node_is_no_move(arguments: tuple[str, ...]) -> None:
    """So a command that is typed twice does not bring it back."""
    assert planned([seen()], *arguments) == []
    assert planned(seen_in_zones()) == []


def test_an_egress_ip_moves_to_its_preferred_node_or_to_the_named_one() -> None:
    assert planned(seen_in_zones(), "--from", "nat-a") == [("nat-a", "nat-a", "nat-b")]
    assert planned(seen_in_zones(), "nat-b") == [("nat-a", "nat-a", "nat-b")]
    assert planned(seen_in_zones(), "--service", "nat-b") == [("nat-b", "nat-b", "nat-a")]
    away = seen_in_zones()
    assert away[1].cluster
    away[1].cluster.holder = "nat-a"
    assert planned(away) == [("nat-b", "nat-a", "nat-b")]
    assert len(planned(away, "nat-b")) == len(planned(away, "--from", "nat-a")) == 2


@pytest.mark.parametrize(
    ("arguments", "told"),
    [
        (["nat-c"], "nat-c is not one of the nodes nat-a and nat-b."),
        (["--from", "nat-c"], "nat-c is not one of the nodes nat-a and nat-b."),
        (["--service", "nat-a"], "there is no service nat-a: this cluster handles the floating ENI."),
    ],
)
def test_an_unknown_name_is_reported(arguments: list[str], told: str) -> None:
    with pytest.raises(Refused, match=told):
        planned([seen()], *arguments)


def test_of_three_nodes_each_gets_only_egress_ips_that_it_is_the_standby_for() -> None:
    snapshots = seen_in_zones()
    snapshots[1].cluster.hosts["nat-c"] = snapshots[1].cluster.hosts.pop("nat-a")
    for arguments in (["nat-c"], ["nat-c", "--service", "nat-b"]):
        assert planned(snapshots, *arguments) == [("nat-b", "nat-b", "nat-c")]
    with pytest.raises(Refused, match="nat-c is not the standby for nat-a"):
        planned(snapshots, "nat-c", "--service", "nat-a")


@pytest.mark.parametrize(
    "typed", ["a b", "a --from b", "--from", "--service", "--timeout", "--now", "--now 5", "--timeout x", "--timeout=0"]
)
def test_wrong_arguments_change_nothing(typed: str, capsys: pytest.CaptureFixture[str]) -> None:
    assert move._options(typed.split()) is None
    assert move.main(typed.split()) == 3
    assert capsys.readouterr().err.endswith(move.USAGE)
    assert move.main(["--help"]) == 0


def test_an_egress_ip_without_an_active_node_is_not_moved() -> None:
    stopped = seen(monitor=MONITOR.replace('role="Started"', 'role="Stopped"'))
    with pytest.raises(
        Refused, match=r"no node is active for the floating ENI, because no watcher runs on nat-a\. Fix: run"
    ):
        planned([stopped])


def against(found: Snapshot, to: str = "nat-b") -> list[str]:
    return move_plan.find_blockers(move_plan.Move(found, "nat-a", to))


def test_an_obstacle_to_a_move_is_reported_with_its_fix() -> None:
    assert against(seen()) == []
    banned = seen(monitor=MONITOR.replace("</bans>", f"{BANNED}</bans>"))
    (text,) = against(banned)
    assert "nat-b is banned from the floating ENI, by crm_resource. Fix: run crm_resource" in text
    lost = seen()
    assert lost.cluster
    lost.cluster.takers["nat-b"] = False
    assert "nat-b could not take over" in against(lost)[0]
    lost.cluster.takers["nat-b"], lost.cluster.holder, lost.barred_code = False, "", "peer-active"
    assert against(lost) == ["nat-b could not take over the floating ENI: see evernat status there"]


def test_a_start_that_has_failed_costs_the_clients_of_an_interface_alone() -> None:
    interface, service = seen(), seen_in_zones()[0]
    for found in (interface, service):
        assert found.cluster
        found.cluster.hosts["nat-b"].failed = "start: no link came"
    assert "an operation failed on nat-b: start: no link came" in against(interface)[0]
    assert against(service) == []


def test_after_an_incomplete_site_run_the_advice_is_to_repeat_it() -> None:
    """Its hosts have the command, and Pacemaker not yet the rule: it would wait in vain."""
    (text,) = against(seen(cib=CIB.replace("eni-where-wanted", "eni-where")))
    assert "run ansible-playbook evernat.aws.site" in text


def test_a_trouble_of_the_old_host_is_a_reason_to_move() -> None:
    ill = seen()
    ill.faults, ill.drift = ["a rule is missing"], ["the source/dest check is on"]
    ill.cluster.hosts["nat-a"].failed = "monitor: a rule is missing"
    assert against(ill) == []


def test_a_preferred_old_host_would_get_it_back_and_maintenance_keeps_it_there() -> None:
    preferred, maintained = seen(), seen()
    preferred.cluster.preferred = ["nat-a"]
    maintained.cluster.is_maintained, maintained.cluster.takers = True, {"nat-b": False}
    assert against(preferred)[0].startswith("nat-a is preferred")
    assert against(maintained)[0].startswith("Pacemaker is in maintenance mode")
    preferred.cluster.preferred = ["nat-c"]  # of three hosts
    assert against(preferred) == []
    [problem] = troubles.find(preferred)
    assert problem.message.startswith("nat-c is preferred by crm_resource, which has no effect")


def failed(reason: str, call: int) -> str:
    return f'<failure op_key="eni_start_0" node="nat-b" exitreason="{reason}" exitcode="1" call="{call}"/>'


@pytest.fixture
def pacemaker(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """Its commands: crm_mon tells the files 0 to 9, each once and the last one for ever. `asked`: the others' calls."""
    (tmp_path / "crm_mon").write_text(f"#!/bin/sh\ncd {tmp_path}; set -- [0-9]; cat $1; [ $# = 1 ] || rm $1\n")
    for name in ("attrd_updater", "crm_resource"):
        (tmp_path / name).write_text(f'#!/bin/sh\necho {name} "$@" >>{tmp_path}/asked\n')
    for name in ("crm_mon", "attrd_updater", "crm_resource"):
        (tmp_path / name).chmod(0o755)
    monkeypatch.setenv("PATH", f"{tmp_path}:{os.environ['PATH']}")
    monkeypatch.setattr(move_steps, "POLL_INTERVAL", 0.01)
    monkeypatch.setattr(move_downtime.DowntimeMeter, "_is_here", lambda self: True)
    return tmp_path


def answers(folder: Path, *told: str) -> None:
    for place, each in enumerate(told):
        (folder / str(place)).write_text(each)


WISH = [
    "attrd_updater --name wanted --node nat-b --update 1",
    "attrd_updater --name wanted --node nat-b --delete",
]


@pytest.mark.parametrize(("state", "waits"), [("S_IDLE", False), ("S_TRANSITION_ENGINE", True)])
def test_an_idle_pacemaker_is_not_waited_for(pacemaker: Path, state: str, waits: bool) -> None:
    """The host that decides is asked. The command that waits takes two seconds at least."""
    told = f'[ "$1" = -D ] && echo "Designated Controller is: nat-b" || echo "Controller on $2 in state {state}: ok"'
    (pacemaker / "crmadmin").write_text(f"#!/bin/sh\n{told}\n")
    (pacemaker / "crmadmin").chmod(0o755)
    assert move_steps.wait_until_idle()
    assert (pacemaker / "asked").exists() == waits
    assert not waits or (pacemaker / "asked").read_text() == "crm_resource --wait --timeout 30s\n"


def test_the_other_host_is_wanted_until_it_serves_and_may(pacemaker: Path) -> None:
    """Without the request, a host that its watcher still bars would lose it again."""
    answers(pacemaker, served_by("nat-a"), served_by(""), served_by("nat-b", barred="1"), served_by("nat-b"))
    made = move_plan.Move(seen(), "nat-a", "nat-b")
    move_steps.switch_over(made, Deadline(60.0))
    assert (made.holder, made.failed) == ("nat-b", "")
    assert (pacemaker / "asked").read_text().splitlines() == WISH
    assert [each.name for each in pacemaker.iterdir() if each.name.isdigit()] == ["3"]
    assert move.exit_code([made], checks=False) == 0


def test_a_failed_start_ends_the_request_and_is_reported(pacemaker: Path) -> None:
    """A failure of before does not count."""
    old, new = failed("of yesterday", 7), failed("no link came", 9)
    answers(pacemaker, served_by("", failure=old), *[served_by("", failure=old + new)] * 2, served_by("nat-a"))
    found = seen()
    assert found.cluster
    found.cluster.hosts["nat-b"].failed_starts = {("7", ""): "of yesterday"}
    made = move_plan.Move(found, "nat-a", "nat-b")
    move_steps.switch_over(made, Deadline(60.0))
    assert (made.holder, made.failed) == ("nat-a", "no link came")
    assert (pacemaker / "asked").read_text().splitlines() == WISH
    assert move.exit_code([made], checks=False) == 1
    assert (
        "nat-b did not take over the floating ENI: no link came. nat-a is now active for the floating ENI."
        in move_report._describe_result(made)
    )


def test_it_is_over_when_the_new_host_is_lost(pacemaker: Path) -> None:
    """It waited for a dead host until its time was over: four minutes."""
    alone = served_by("").replace('"nat-b" online="true"', '"nat-b" online="false"')
    answers(pacemaker, served_by("nat-a"), alone, alone.replace("<resources>", f"<resources>{SERVES.format('nat-a')}"))
    made = move_plan.Move(seen(), "nat-a", "nat-b")
    began = time.monotonic()
    move_steps.switch_over(made, Deadline(60.0))
    assert time.monotonic() - began < 30
    assert (made.holder, made.failed) == ("nat-a", "nat-b was lost")
    told = "nat-b was lost, and did not take over the floating ENI. nat-a is now active for the floating ENI."
    assert move_report._describe_result(made).startswith(told)


def test_the_request_lasts_until_the_new_host_alone_has_it_and_no_longer(monkeypatch: pytest.MonkeyPatch) -> None:
    """Then it is told what the clients have noticed, and how long each step of this move took."""
    joining, shared, barred, there = told = [seen_in_zones()[0].cluster for _unused in range(4)]
    joining.hosts["nat-b"].online, joining.hosts["nat-b"].joins = False, True
    for pair in (shared, barred, there):
        pair.holder, pair.is_shared = "nat-b", pair is shared
        pair.hosts["nat-b"].attributes["barred"] = str(int(pair is barred))
    made, steps = move_plan.Move(seen_in_zones()[0], "nat-a", "nat-b"), Mock()
    steps.parse.side_effect, steps.Request.return_value.problem = told, ""
    steps.DowntimeMeter.return_value.without_nat = 1.26
    for owner, name in (
        (cluster, "parse"),
        (move_steps, "Request"),
        (move_steps, "DowntimeMeter"),
        (commands, "begin"),
        (time, "sleep"),
    ):
        monkeypatch.setattr(owner, name, getattr(steps, name))
    monkeypatch.setattr(commands, "end", lambda child, deadline: (0, ""))
    moves.record({"at": time.time() + 600, "phases": {"routes": 0.5}})
    moves.record({"at": 1.0, "phases": {"routes": 9.0}})
    move_steps.switch_over(made, Deadline(600.0))
    done = [each[0] for each in steps.mock_calls]
    assert done[-6:] == ["begin", "parse", "Request().end", "DowntimeMeter().join", "begin", "begin"]
    assert (done.count("parse"), done.count("sleep"), made.is_lost) == (4, 3, False)
    data = made.as_data()
    assert (data["holder"], data["without_nat"], data["phases"]) == ("nat-b", 1.3, {"routes": 0.5})
    assert (data["service"], data["to"], data["failed"]) == ("nat-a", "nat-b", "")
    assert "Downtime was 1.3 s" in move_report._describe_result(made)


def test_a_request_that_pacemaker_does_not_take_ends_the_move(pacemaker: Path) -> None:
    (pacemaker / "attrd_updater").write_text('#!/bin/sh\necho refused; [ "$5" = --delete ]\n')
    answers(pacemaker, served_by("nat-a"))
    made = move_plan.Move(seen(), "nat-a", "nat-b")
    move_steps.switch_over(made, Deadline(0.0))
    assert made.failed == "Pacemaker did not accept the request: refused"
    assert move_report._describe_result(made).startswith(f"nat-b did not take over the floating ENI: {made.failed}.")


def test_pacemakers_output_at_the_end_of_a_request_is_hidden(pacemaker: Path, capfd: Any) -> None:
    """It would stand before the JSON."""
    (pacemaker / "attrd_updater").write_text("#!/bin/sh\necho done; echo a warning >&2\n")
    move_steps.Request(seen().service, "nat-b").end()
    assert capfd.readouterr() == ("", "")


def test_ctrl_c_does_not_reach_the_shell_that_ends_the_request(pacemaker: Path) -> None:
    request = move_steps.Request(seen().service, "nat-b")
    group = os.getpgid(request._child.pid)
    request.end()
    assert group != os.getpgrp()
    assert request._child.stdin  # it waits for this program's end, not for that of the terminal's input


def test_a_switchover_that_is_still_in_progress_is_not_reported_as_done(monkeypatch: pytest.MonkeyPatch) -> None:
    shared = seen_in_zones()[0].cluster
    shared.holder, shared.is_shared = "nat-b", True
    monkeypatch.setattr(move_steps, "_wait", lambda service, is_over, deadline: shared)
    monkeypatch.setattr(move_steps, "Request", Mock())
    monkeypatch.setattr(move_steps, "DowntimeMeter", lambda settings: Mock(without_nat=0.0))
    made = move_plan.Move(seen_in_zones()[0], "nat-a", "nat-b")
    move_steps.switch_over(made, Deadline(0.0))
    assert (made.holder, move.exit_code([made], checks=False)) == ("nat-a", move.NOT_MOVED)
    assert "still in progress" in move_report._describe_result(made)


def test_a_failed_switchover_is_reported_with_the_targets_reason(pacemaker: Path, monkeypatch: Any) -> None:
    (pacemaker / "attrd_updater").write_text("""#!/bin/sh\necho 'name="refusal" host="nat-b" value="Unavailable"'\n""")
    after = seen_in_zones()[0].cluster
    after.hosts["nat-b"].failed_starts = {("9", ""): "Error occurred"}
    monkeypatch.setattr(move_steps, "_wait", lambda service, is_over, deadline: is_over(after) and after)
    monkeypatch.setattr(move_steps, "DowntimeMeter", lambda settings: Mock(without_nat=0.0))
    made = move_plan.Move(seen_in_zones()[0], "nat-a", "nat-b")
    move_steps.switch_over(made, Deadline(60.0))
    assert (made.holder, made.failed) == ("nat-a", "Unavailable")


@pytest.mark.parametrize(
    ("holder", "report", "code", "text"),
    [
        ("nat-b", {}, 0, "to nat-b. A node was active throughout."),
        ("nat-b", {"remark": "nothing was verified"}, 0, "to nat-b, but nothing was verified."),
        ("nat-b", {"refusal": "a route did not move"}, 1, "but a route did not move. The rollback failed."),
        ("nat-a", {"outage": "21"}, 1, "Downtime was 21.0 s."),
    ],
)
def test_the_result_includes_the_targets_report(monkeypatch, holder, report, code, text):
    after = seen_in_zones()[0].cluster
    after.holder = holder
    monkeypatch.setattr(move_steps, "_wait", lambda service, is_over, deadline: after)
    monkeypatch.setattr(move_steps, "_attribute", lambda made, name, option="": report.get(name, ""))
    monkeypatch.setattr(move_steps, "Request", Mock())
    monkeypatch.setattr(move_steps, "DowntimeMeter", lambda settings: Mock(without_nat=0.0))
    made = move_plan.Move(seen_in_zones()[0], "nat-a", "nat-b")
    move_steps.switch_over(made, Deadline(60.0))
    assert move.exit_code([made], checks=False) == code
    assert text in move_report._describe_result(made)


def test_a_recent_switchover_from_the_target_is_forgotten_before_the_request(pacemaker):
    (pacemaker / "cibadmin").write_text("#!/bin/sh\n")
    (pacemaker / "cibadmin").chmod(0o755)
    answers(pacemaker, served_by("nat-b", "eip-nat-a"))
    move_steps.switch_over(move_plan.Move(seen_in_zones()[0], "nat-a", "nat-b"), Deadline(60.0))
    before = (pacemaker / "asked").read_text().partition("wanted-nat-a")[0]
    assert "crm_resource --refresh --resource eip-nat-a --node nat-b\ncrm_resource --wait" in before


def test_it_ends_in_time(pacemaker: Path) -> None:
    answers(pacemaker, served_by("nat-a"))
    made = move_plan.Move(seen(), "nat-a", "nat-b")
    move_steps.switch_over(made, Deadline(0.1))
    assert (made.holder, made.failed) == ("nat-a", "")
    assert (pacemaker / "asked").read_text().splitlines() == WISH


@pytest.mark.parametrize("number", [signal.SIGTERM, signal.SIGKILL])
def test_whatever_ends_it_ends_the_request(pacemaker: Path, number: signal.Signals) -> None:
    requests = "from evernat.cli import move_steps; from evernat.pacemaker.names import FLOATING_ENI; import time; "
    requests += "request = move_steps.Request(FLOATING_ENI, 'nat-b'); print(flush=True); time.sleep(60)"
    library = Path(move.__file__).parents[2]
    paths = os.pathsep.join([str(library), str(library.parent / "plugins" / "module_utils")])
    with subprocess.Popen(
        [sys.executable, "-c", requests], env={**os.environ, "PYTHONPATH": paths}, stdout=subprocess.PIPE
    ) as child:
        assert child.stdout
        child.stdout.readline()
        assert (pacemaker / "asked").read_text().splitlines() == WISH[:1]
        child.send_signal(number)
    end = time.monotonic() + 60
    while (pacemaker / "asked").read_text().splitlines() != WISH and time.monotonic() < end:
        time.sleep(0.02)
    assert (pacemaker / "asked").read_text().splitlines() == WISH


def test_the_json_output_has_the_same_facts(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    monkeypatch.setattr(move.os, "geteuid", lambda: 0)
    monkeypatch.setattr(commands, "begin", lambda argv, takes_input=False: None)
    monkeypatch.setattr(collector, "take", lambda is_root: [seen()])
    for step in ("send_connections", "switch_over"):
        monkeypatch.setattr(move_steps, step, Mock(side_effect=AssertionError("a check moves nothing")))
    assert move.main(["--check"]) == 0
    assert capsys.readouterr().out == "The floating ENI would move from nat-a to nat-b.\n"
    assert move.main(["--check", "--json"]) == 0
    told = json.loads(capsys.readouterr().out)
    assert told["text"] == "The floating ENI would move from nat-a to nat-b."
    assert (told["refused"], told["moves"][0]["from"], told["moves"][0]["holder"]) == ("", "nat-a", "nat-a")
    assert move.main(["nat-c"]) == 1
    assert capsys.readouterr().err == "Nothing was changed: nat-c is not one of the nodes nat-a and nat-b.\n"


@pytest.mark.parametrize(("looks", "seconds"), [("h..o", 0), ("h..h....o", 5), ("o?...h", 5), ("h..", 0), ("h...", 4)])
def test_how_long_the_clients_were_without_nat(monkeypatch: pytest.MonkeyPatch, looks: str, seconds: int) -> None:
    """A look a second: it is here, the other host answers, nobody does, or the kernel can't be read.

    A probe or two that were lost are no outage.
    """
    clients, clock = move_downtime.DowntimeMeter(seen().settings), [1000.0]

    def now() -> str:
        return looks[int(clock[0]) - 1000]

    def look(config: Any) -> str:
        if now() == "?":
            raise move_downtime.netconfig.HostError
        return now()

    def pause(until: float) -> None:
        clock[0] += 1
        clients.is_over = clock[0] - 1000 == len(looks)

    monkeypatch.setattr(move_downtime, "time", Mock(monotonic=lambda: clock[0]))
    monkeypatch.setattr(move_downtime, "pause", pause)
    monkeypatch.setattr(move_downtime.netconfig, "read_view", look)
    monkeypatch.setattr(move_downtime.netconfig, "is_stopped", lambda view, config: view != "h")
    monkeypatch.setattr(clients, "_probes", Mock(ask=lambda until: (now() == "o" and until > clock[0], False)))
    clients.run()
    assert clients.without_nat == seconds
    assert clients.daemon


@pytest.fixture
def steps(monkeypatch: pytest.MonkeyPatch) -> Mock:
    """Of a move that root asks for: `send` the connections, and `carry_out`."""
    made = Mock(**{"carry_out.side_effect": lambda each, deadline: setattr(each, "holder", each.new)})
    monkeypatch.setattr(move.os, "geteuid", lambda: 0)
    monkeypatch.setattr(move_steps, "wait_until_idle", lambda: True)
    monkeypatch.setattr(collector, "take", lambda is_root: [seen() if is_root else Snapshot()])
    monkeypatch.setattr(move_steps, "send_connections", made.send)
    monkeypatch.setattr(move_steps, "switch_over", made.carry_out)
    return made


def test_the_connections_are_sent_before_the_move(steps: Mock, capsys: pytest.CaptureFixture[str]) -> None:
    assert move.main(["--timeout", "50"]) == move.DONE
    assert [each[0] for each in steps.mock_calls] == ["send", "carry_out"]
    assert 0 < steps.carry_out.call_args.args[1].left() <= 50
    assert capsys.readouterr().out == "The floating ENI moved from nat-a to nat-b. There was no downtime.\n"


def test_each_service_is_moved_with_time_for_a_stop_and_a_start(steps: Mock, monkeypatch: pytest.MonkeyPatch) -> None:
    away = seen_in_zones()
    away[1].cluster.holder, away[1].cluster.takers = "nat-a", {"nat-b": True}
    monkeypatch.setattr(collector, "take", lambda is_root: away)
    monkeypatch.setattr(move, "Deadline", lambda seconds: seconds)
    assert move.main(["nat-b"]) == move.DONE
    assert [each.args[1] for each in steps.carry_out.call_args_list] == [240, 240]


@pytest.mark.parametrize(("holder", "code"), [("nat-a", move.NOT_MOVED), ("", move.NO_ACTIVE_NODE)])
def test_the_exit_code_shows_whether_a_node_is_active(steps: Mock, holder: str, code: int) -> None:
    steps.carry_out.side_effect = lambda each, deadline: setattr(each, "holder", holder)
    assert move.main([]) == code
    done, other = move_plan.Move(seen(), "nat-b", "nat-b"), move_plan.Move(seen(), holder, "nat-b")
    assert move.exit_code([done, other], checks=False) == code  # of two services


def test_an_interrupted_move_is_not_done(steps: Mock, capsys: pytest.CaptureFixture[str]) -> None:
    steps.carry_out.side_effect = KeyboardInterrupt
    assert move.main([]) == move.NOT_MOVED
    assert signal.getsignal(signal.SIGTERM) is signal.default_int_handler  # as by Ctrl-C
    assert capsys.readouterr().err.startswith("Interrupted")


@pytest.mark.parametrize(
    ("owner", "name", "stand_in", "told"),
    [
        (os, "geteuid", lambda: 1000, "Only root may start a switchover"),
        (move_steps, "wait_until_idle", lambda: False, "Pacemaker was still busy"),
        (
            move_plan,
            "find_blockers",
            lambda each, is_drain: ["nat-b is banned"],
            "Nothing was changed: nat-b is banned.",
        ),
        (collector, "take", lambda is_root: [Snapshot()], "Pacemaker does not respond on this node"),
        (collector, "take", lambda is_root: [Snapshot()], "Try another node."),
    ],
)
def test_a_refused_move_changes_nothing(
    steps: Mock,
    monkeypatch: pytest.MonkeyPatch,
    capsys: pytest.CaptureFixture[str],
    owner: Any,
    name: str,
    stand_in: Any,
    told: str,
) -> None:
    monkeypatch.setattr(owner, name, stand_in)
    assert move.main([]) != move.DONE
    assert (told in capsys.readouterr().err, steps.mock_calls) == (True, [])


def test_pacemaker_forgets_a_failed_move_of_a_service(pacemaker: Path) -> None:
    """Else it restarts the service on the old host, which has served all the time."""
    failure = failed("EC2 refused", 9).replace("eni_start", "eip-nat-a_migrate_from")
    answers(pacemaker, served_by("nat-a", "eip-nat-a", failure=failure))
    made = move_plan.Move(seen_in_zones()[0], "nat-a", "nat-b")
    move_steps.switch_over(made, Deadline(60.0))
    assert (made.holder, made.failed) == ("nat-a", "EC2 refused")
    assert (pacemaker / "asked").read_text().splitlines()[-2] == "crm_resource --refresh --resource eip-nat-a"


@pytest.mark.parametrize(
    ("typed", "active", "ending"),
    [
        ("", ["nat-a"], "run: sudo evernat move --from nat-a"),
        ("", ["nat-a", "nat-b"], "run: sudo evernat move --from nat-b"),
        *((typed, ["nat-a"], "There is nothing to move.") for typed in ("nat-a", "--from nat-b", "--service nat-a")),
    ],
)
def test_a_switchover_that_moves_nothing_reports_that(
    monkeypatch: pytest.MonkeyPatch, capsys: Any, typed: str, active: list[str], ending: str
) -> None:
    snapshots = [SimpleNamespace(name="nat-b", cluster=SimpleNamespace(holder=name)) for name in active]
    monkeypatch.setattr(move.os, "geteuid", lambda: 0)
    monkeypatch.setattr(move.signal, "signal", lambda number, handler: None)
    monkeypatch.setattr(move, "_read_when_idle", lambda: snapshots)
    monkeypatch.setattr(move_plan, "plan", lambda snapshots, options: [])
    assert move.main(typed.split()) == move.DONE
    assert capsys.readouterr().out.endswith(f"{ending}\n")


def test_a_third_node_performs_the_move_and_reports_no_downtime_figure(pacemaker: Path) -> None:
    answers(pacemaker, served_by("nat-b"))
    made = move_plan.Move(seen(), "nat-a", "nat-b")
    made.seen.settings = None
    move_steps.send_connections([made])
    move_steps.switch_over(made, Deadline(600.0))
    assert (move_report._describe_result(made), made.as_data()["without_nat"]) == (
        "The floating ENI moved from nat-a to nat-b.",
        None,
    )


def test_a_pacemaker_that_has_fallen_silent_names_no_holder(pacemaker: Path) -> None:
    (pacemaker / "crm_mon").write_text("#!/bin/sh\nexit 102\n")
    made = move_plan.Move(seen(), "nat-a", "nat-b")
    move_steps.switch_over(made, Deadline(0.0))
    assert move.exit_code([made], checks=False) == move.NO_ACTIVE_NODE


def test_only_a_drain_may_switch_over_to_an_outdated_node() -> None:
    found = seen()
    found.outdated_nodes = ["nat-b"]
    (blocker,) = against(found)
    assert "outdated" in blocker
    assert move_plan.find_blockers(move_plan.Move(found, "nat-a", "nat-b"), is_drain=True) == []
