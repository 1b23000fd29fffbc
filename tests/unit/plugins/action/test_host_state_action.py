# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Packages are installed before the files are written."""

from __future__ import annotations

from ansible_collections.evernat.aws.plugins.action.host_state import ActionModule
from on_a_host import action


def test_a_package_alone_is_a_change() -> None:
    installing = action(ActionModule, [{"missing": ["corosync"]}, {}, {"changed": False}], packages=["corosync", "sed"])
    assert installing.run() == {"changed": True, "missing": ["corosync"]}
    _look, apt, again = (each.args[1] for each in installing.host.call_args_list)
    assert (apt["name"], again) == (["corosync"], {"packages": []})
    assert apt["policy_rc_d"] == 101  # or Debian starts Corosync as a cluster of one
    assert (apt["install_recommends"], apt["update_cache"], apt["lock_timeout"] > 60) == (False, True, True)


def test_no_file_is_written_if_apt_fails() -> None:
    failed = {"failed": True, "msg": "no such package"}
    assert action(ActionModule, [{"missing": ["corosync"]}, failed], packages=["corosync"]).run() == failed


def test_apt_is_not_asked_for_what_is_there() -> None:
    assert action(ActionModule, [{"changed": False}], packages=["corosync"]).run() == {"changed": False}
