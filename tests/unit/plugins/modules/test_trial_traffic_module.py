# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The arguments that the module trial_traffic passes to its implementation."""

from __future__ import annotations

from unittest import mock
from urllib.error import URLError

from ansible_collections.evernat.aws.plugins.modules import trial_traffic

from tests.support.plugins.fake_module import Module

URL = "http://127.0.0.1:9/record.jsonl"


def test_a_client_is_read_without_a_proxy_and_may_be_silent_at_first() -> None:
    opened = mock.Mock(side_effect=[URLError("refused"), ConnectionResetError(), mock.Mock(read=lambda: b"record")])
    with mock.patch.multiple(
        trial_traffic, open_url=opened, run=lambda read, *more: {"read": [read(), read(), read()]}
    ):
        assert Module({}, check_mode=True).run(trial_traffic, url=URL) == {"read": ["", "", "record"]}
    opened.assert_called_with(URL, timeout=trial_traffic.HTTP_TIMEOUT_SECONDS, use_proxy=False)
