# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the acceptance command with Terraform, on an AWS that gives the less convenient answers."""

from __future__ import annotations

from tests.support.e2e.acceptance_lab import assert_passed, user_on_lab


def test_a_run_passes_and_reports_the_answers_that_differ(installed, tmp_path):
    with user_on_lab("terraform", tmp_path, "adverse") as (user, _lab):
        assert user.test("terraform", "--set", 'instance_types=["t3.small"]') == 0  # the lab's hosts are x86 machines
        assert assert_passed(user) == {
            "An association can be repeated with `AllowReassociation=false`",
            "Disassociating an old association ID fails",
            "A write takes 0.1 s",
            "An Elastic IP moves at once for all flows",
        }
        # Each move loses packets for a second here, so a measurement of 0 s would have ended too early.
        assert min(each["worst_ms"] for each in user.report()[1]["trial"]["faults"].values()) > 500
