# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test how a node addresses its two conntrackd daemons. test_follower.py covers output parsing."""

from __future__ import annotations

import subprocess
from unittest.mock import Mock

import pytest

from evernat.replication import conntrackd
from evernat.util import process

SECOND = f"conntrackd -C {conntrackd.CONFIG_FILE.format(2)}"


@pytest.mark.parametrize(("number", "command"), [(1, "conntrackd"), (2, SECOND)])
def test_it_is_asked_for_one_thing_after_the_other(monkeypatch: pytest.MonkeyPatch, number: int, command: str) -> None:
    """In a session of its own, because Pacemaker ends what an agent leaves in its group."""
    started = Mock()
    monkeypatch.setattr(subprocess, "Popen", started)
    conntrackd.run_in_background(["-R", "-B"], number)
    assert started.call_args.args == (["sh", "-c", f"{command} -R; {command} -B"],)
    assert started.call_args.kwargs["start_new_session"]
    # Pacemaker would wait for the end of the agent's output.
    assert {started.call_args.kwargs[name] for name in ("stdin", "stdout", "stderr")} == {subprocess.DEVNULL}
    started.side_effect = OSError("no memory")
    with pytest.raises(conntrackd.ReplicaError, match="sh: no memory"):
        conntrackd.run_in_background(["-R"], number)


def test_other_programs_are_run_as_they_are(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(process, "run", lambda argv, seconds: Mock(returncode=0, stdout=" ".join(argv)))
    run = conntrackd.runner(2)
    assert (run(["conntrackd", "-c"], 1.0), run(["conntrack", "-L"], 1.0)) == (f"{SECOND} -c", "conntrack -L")


def test_each_is_known_by_its_own_socket() -> None:
    sockets = {
        "/run/conntrackd.ctl": Mock(st_ino=1, st_ctime_ns=10),
        "/run/conntrackd-2.ctl": Mock(st_ino=2, st_ctime_ns=20),
    }
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(conntrackd, "os", Mock(stat=sockets.get))
        assert (conntrackd.socket_identity(1), conntrackd.socket_identity(2)) == ((1, 10), (2, 20))
