# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The arguments that the module trial_questions passes to its implementation."""

from __future__ import annotations

from typing import Any
from unittest import mock

from ansible_collections.evernat.aws.plugins.modules import trial_questions

from tests.support.plugins.fake_boto import FakeBoto
from tests.support.plugins.fake_module import AwsModule
from tests.support.virtual_time import VirtualClock


def test_ec2_is_asked_under_the_tasks_deadline() -> None:
    def run(ec2: Any, clock: Any, deadline: float, *more: Any) -> dict[str, Any]:
        return {"left": deadline - clock.now(), "may_wait": [ec2.pause(8), ec2.pause(2)]}

    with mock.patch.multiple(trial_questions, run=run, MonotonicClock=VirtualClock):
        result = AwsModule(FakeBoto()).run(trial_questions, subnet_id="subnet-1", tags={}, wait_timeout=9)
    assert result == {"changed": True, "left": 9, "may_wait": [True, False]}
