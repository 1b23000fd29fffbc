# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test when nat_agents uploads the agents, and how it reports failures."""

from __future__ import annotations

import pytest
from ansible.errors import AnsibleActionFail
from ansible_collections.evernat.aws.plugins.action.nat_agents import ActionModule

from tests.support.plugins.fake_host import action, said

WARNING = "/bin/bash: warning: setlocale: LC_ALL: cannot change locale (en_US.UTF-8)"
OPTIONS = {"library": "/lib", "packed": "{}", "program": "install"}


def test_a_host_that_has_them_is_not_changed() -> None:
    assert action(ActionModule, [said(f"sudo: a lecture\n{WARNING}\nevernat-output\n")], **OPTIONS).run() == {
        "changed": False,
        "files": [],
    }


def test_a_missing_library_is_sent_without_logging_and_then_installed() -> None:
    sending = action(ActionModule, [said("library.json\n"), {}, said("/bin/evernat\n/bin/eni\n")], **OPTIONS)
    result = sending.run(task_vars={"a": 1})
    assert result == {"changed": True, "files": ["/lib/library.json", "/bin/evernat", "/bin/eni"]}
    first, sent, second = sending.host.call_args_list
    assert first.args == second.args == ("echo evernat-output; python3 -I -c install /lib write",)
    assert sent.kwargs == {"task_vars": {"a": 1}}
    assert sending.host.call_args_list[1].args[1] == {"files": [{"path": "/lib/library.json", "secret": "{}"}]}


def test_check_mode_only_reads() -> None:
    looking = action(ActionModule, [said("library.json\n")], True, **OPTIONS)
    assert looking.run()["changed"]
    looking.host.assert_called_once_with("echo evernat-output; python3 -I -c install /lib look")


def test_nothing_is_installed_of_what_did_not_arrive() -> None:
    full = {"failed": True, "msg": "the disk is full"}
    assert action(ActionModule, [said("library.json\n"), full], **OPTIONS).run() == full


def test_a_program_that_fails_ends_the_task() -> None:
    with pytest.raises(AnsibleActionFail, match="not installed: read-only"):
        action(ActionModule, [said(rc=1, stderr="read-only")], **OPTIONS).run()
