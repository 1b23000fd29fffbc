# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Whatever a parameter of an agent says: it is a value, or the agent tells which one is wrong."""

from __future__ import annotations

from broken import broken, outcome
from hypothesis import given

import ocf
from eip.agent import AGENT as EIP
from eni.agent import AGENT as ENI
from watcher.agent import AGENT as WATCH

PARAMETERS = [parameter for agent in (ENI, EIP, WATCH) for parameter in agent.parameters]
SOUND = b"""eni-0123456789abcdef0 02:00:00:00:00:01 10.0.1.100 10.0.1.0/24 eu-west-1 5 true 10.0.1.11,10.0.1.12
/usr/sbin/nat-path https://ec2.eu-west-1.amazonaws.com:443/ checkip.amazonaws.com:443,192.0.2.1:53""".split()
TEXTS = broken(*SOUND).map(lambda text: text.decode("utf-8", "surrogateescape"))


@given(TEXTS)
def test_a_parameter_is_read_or_named(text: str) -> None:
    for parameter in PARAMETERS:
        value = outcome(ocf.Failure, lambda each=parameter: each.value({f"OCF_RESKEY_{each.name}": text}))
        assert not isinstance(value, ocf.Failure) or parameter.name in value.reason


@given(broken(b"20000").map(lambda text: text.decode(errors="replace")))
def test_an_action_has_a_day_at_most(timeout: str) -> None:
    assert 0 < ocf.action_seconds({"OCF_RESKEY_CRM_meta_timeout": timeout}, 20.0) <= ocf.TIMEOUT_MAX


def test_each_default_is_a_value_and_an_attributes_name_is_one_word() -> None:
    by_name = {each.name: each for each in WATCH.parameters}
    assert by_name["attribute"].value({"OCF_RESKEY_attribute": "barred-nat_a"}) == "barred-nat_a"
    assert isinstance(
        outcome(ocf.Failure, lambda: by_name["attribute"].value({"OCF_RESKEY_attribute": "a b"})), ocf.Failure
    )
    assert all(each.value({}) is not None for each in PARAMETERS if each.default)
