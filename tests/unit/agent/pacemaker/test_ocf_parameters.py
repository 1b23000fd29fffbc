# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that any OCF parameter text results in a value or in an error that names the parameter."""

from __future__ import annotations

from collections.abc import Callable

import pytest
from hypothesis import given

from _evernat_core import parsers
from evernat.pacemaker import ocf
from evernat.resources.eip.agent import AGENT as EIP
from evernat.resources.eni.agent import AGENT as ENI
from evernat.watcher.agent import AGENT as WATCH
from tests.support.node.malformed import broken, outcome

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
    assert 0 < ocf.action_seconds({"OCF_RESKEY_CRM_meta_timeout": timeout}, 20.0) <= ocf.MAX_TIMEOUT_SECONDS


def test_each_default_is_a_value_and_an_attributes_name_is_one_word() -> None:
    by_name = {each.name: each for each in WATCH.parameters}
    assert by_name["attribute"].value({"OCF_RESKEY_attribute": "barred-nat_a"}) == "barred-nat_a"
    assert isinstance(
        outcome(ocf.Failure, lambda: by_name["attribute"].value({"OCF_RESKEY_attribute": "a b"})), ocf.Failure
    )
    assert all(each.value({}) is not None for each in PARAMETERS if each.default)


ENI_ID = parsers.aws_id("eni")


@pytest.mark.parametrize("words", [("true", "false"), ("Yes", "No"), ("ON", "OFF"), ("1", "0")])
def test_a_switch_is_written_in_any_of_pacemakers_ways(words: tuple[str, str]) -> None:
    assert [parsers.boolean(word) for word in words] == [True, False]


@pytest.mark.parametrize(
    ("parse", "text"),
    [
        (parsers.mac, "2:00:00:00:00:01"),
        (ENI_ID, "vpc-0123456789abcdef0"),
        (ENI_ID, "eni-0123"),
        (ENI_ID, "eni-0123456789abcdefg"),
        (parsers.region, "frankfurt"),
        (parsers.region, "EU-west-1"),
        (parsers.command, "evernat-router"),
        (parsers.command, "/usr/sbin/evernat-router apply"),
        (parsers.http_url, "ftp://ec2.example"),
        (parsers.http_url, "https://ec2.example/?key=1"),
        (parsers.word, "b\u00e4rred"),
    ],
)
def test_nearly_valid_input_is_refused(parse: Callable[[str], object], text: str) -> None:
    with pytest.raises(ValueError, match=r"^not "):
        parse(text)


def test_an_endpoint_may_do_without_tls() -> None:
    assert parsers.http_url("http://10.0.0.1:8080/") == "http://10.0.0.1:8080"


def test_only_an_options_first_equals_sign_parts_it_from_its_value() -> None:
    assert parsers.words(["--url=https://example.com/?a=b", "c=d"]) == ["--url", "https://example.com/?a=b", "c=d"]
