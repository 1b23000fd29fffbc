# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the trial's modules give to the functions that do their work."""

from __future__ import annotations

from typing import Any
from unittest import mock
from urllib.error import URLError

from ansible_collections.evernat.aws.plugins.modules import trial_questions, trial_traffic
from ansible_collections.evernat.aws.tests.unit.plugins.module_utils.fake_boto import FakeBoto
from ansible_collections.evernat.aws.tests.unit.plugins.modules.stand_in import AwsModule, Module
from ansible_collections.evernat.aws.tests.unit.virtual_time import VirtualClock

URL = "http://127.0.0.1:9/record.jsonl"


def test_a_client_is_read_without_a_proxy_and_may_be_silent_at_first() -> None:
    opened = mock.Mock(side_effect=[URLError("refused"), ConnectionResetError(), mock.Mock(read=lambda: b"record")])
    with mock.patch.multiple(
        trial_traffic, open_url=opened, run=lambda read, *more: {"read": [read(), read(), read()]}
    ):
        assert Module({}, check_mode=True).run(trial_traffic, url=URL) == {"read": ["", "", "record"]}
    opened.assert_called_with(URL, timeout=trial_traffic.READ_SECONDS, use_proxy=False)


def test_ec2_is_asked_under_the_tasks_deadline() -> None:
    def run(ec2: Any, clock: Any, deadline: float, *more: Any) -> dict[str, Any]:
        return {"left": deadline - clock.now(), "may_wait": [ec2.pause(8), ec2.pause(2)]}

    with mock.patch.multiple(trial_questions, run=run, MonotonicClock=VirtualClock):
        result = AwsModule(FakeBoto()).run(trial_questions, subnet_id="subnet-1", tags={}, wait_timeout=9)
    assert result == {"changed": True, "left": 9, "may_wait": [True, False]}
