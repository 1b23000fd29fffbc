# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test which tags the playbook `site` refuses."""

from __future__ import annotations

import pytest
from ansible_collections.evernat.aws.plugins.plugin_utils._tags import site_problem


@pytest.mark.parametrize(
    ("run", "skip", "start"),
    [
        (["router", "cluster"], [], "--tags cluster,router would run no task."),
        (["web"], [], "--tags web would run no task."),
        (["tagged"], [], "--tags tagged would run no task."),
        (["always"], [], "--tags always would run no task."),
        (["all"], ["untagged"], "--skip-tags untagged would run no task."),
        (["all"], ["all"], "--skip-tags all would run no task."),
        (["all"], ["verify", "debug"], "--skip-tags debug,verify would skip no task."),
    ],
)
def test_tags_that_cannot_work_are_refused(run, skip, start):
    assert site_problem(run, skip).startswith(start)


@pytest.mark.parametrize(("run", "skip"), [(["all"], []), (["untagged", "web"], []), (["all"], ["debug", "tagged"])])
def test_tags_that_leave_the_run_complete_are_accepted(run, skip):
    assert site_problem(run, skip) == ""
