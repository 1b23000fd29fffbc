# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test type conversion of variables from the command line, INI inventories and YAML."""

from __future__ import annotations

import datetime
from collections import UserString
from typing import Any

import pytest
from ansible_collections.evernat.aws.plugins.plugin_utils._settings.values.conversion import (
    InvalidValue,
    convert,
    convert_all,
    fallback_value,
)

TEXT = {"type": "str", "default": ""}
NUMBER = {"type": "int", "default": 7}
TRUTH = {"type": "bool", "default": True}
TEXTS = {"type": "list", "elements": "str", "default": []}
FENCING = {"type": "str", "choices": ["none", "aws"], "default": "none"}
SYSTEM = {"type": "str", "choices": ["debian-13", "debian-12"], "default": "debian-13"}
DRIFT = {"type": "list", "elements": "str", "choices": ["source_dest_check", "route"], "default": []}
TAGS = {"type": "dict", "default": {}}
PING = {"type": "dict", "options": {"interval": {"type": "int"}, "timeout": {"type": "int"}}}
HOSTS = {
    "type": "list",
    "elements": "dict",
    "options": {"name": {"type": "str", "required": True}, "subnet_id": {"type": "str"}},
}


@pytest.mark.parametrize(
    ("value", "option", "meant"),
    [
        *((value, TRUTH, False) for value in (False, "false", "False", "no", "off", "0", 0, "n", " false\n")),
        *((value, TRUTH, True) for value in (True, "true", "yes", "ON", "1", 1, "y", None, "")),
        *((value, NUMBER, 2) for value in (2, "2", " 2 ", 2.0, "0x2", "02")),
        *((value, NUMBER, 7) for value in (None, "")),
        *((value, NUMBER, 0) for value in ("0", "no", False)),
        *((value, TEXT, "300") for value in (300, "300", " 300", "300\n", ["300"])),
        (datetime.date(2026, 12, 18), TEXT, "2026-12-18"),
        ("eu-west-1  # checked", TEXT, "eu-west-1"),
        (" a # secret", {"type": "str", "no_log": True}, " a # secret"),
        (UserString("a,b"), TEXTS, ["a", "b"]),  # as an encrypted value
        ("{Name: ['a,b:c']}", TAGS, {"Name": ["a,b:c"]}),
        ("key #2", TEXT, "key #2"),
        ("600 # seconds", NUMBER, 600),
        ("10.0.2.0/24 # office, ground floor", TEXTS, ["10.0.2.0/24"]),
        ('{"Name": "main"}  # ours', TAGS, {"Name": "main"}),
        (None, TEXT, ""),
        ("#cloud-config\nruncmd: []\n", TEXT, "#cloud-config\nruncmd: []\n"),
        *((value, FENCING, "none") for value in ("none", None, "", False, "no", "None")),
        *((value, FENCING, "aws") for value in ("aws", "AWS", " aws")),
        *((value, SYSTEM, "debian-12") for value in ("debian-12", "debian12", "Debian 12", "debian_12")),
        *((value, TEXTS, []) for value in ([], "", None, "[]", [None], ",")),
        *((value, TEXTS, ["10.0.2.0/24"]) for value in ("10.0.2.0/24", ["10.0.2.0/24"], ("10.0.2.0/24", ""))),
        *(
            (value, TEXTS, ["a:1", "b:2"])
            for value in ("a:1,b:2", "a:1, b:2", "a:1 b:2", "a:1\nb:2\n", "[a:1, b:2]", '["a:1", "b:2"]', "'a:1','b:2'")
        ),
        (5, TEXTS, ["5"]),
        *((value, DRIFT, ["route"]) for value in ("route", ["Route"], "[route]")),
        ("source-dest-check, route", DRIFT, ["source_dest_check", "route"]),
        *(
            (value, TAGS, {"Name": "main"})
            for value in ({"Name": "main"}, "Name=main", '{"Name": "main"}', "{Name: main}")
        ),
        *(
            (value, TAGS, {"Name": "main"})
            for value in ({"Key": "Name", "Value": "main"}, [{"Key": "Name", "Value": "main"}], [{"Name": "main"}])
        ),
        ("Key=Name,Value=main", TAGS, {"Name": "main"}),
        ([{"Key": "a", "Value": 1}, {"key": "b", "value": "2"}], TAGS, {"a": 1, "b": "2"}),
        ({"a": {}, "b": {"subnet_id": "x"}}, HOSTS, [{"name": "a"}, {"name": "b", "subnet_id": "x"}]),
        ({"name": "a"}, HOSTS, [{"name": "a"}]),
        ([{"name:a": None, "Subnet-ID": "x"}], HOSTS, [{"name": "a", "subnet_id": "x"}]),
        ("\u201cnat\u201d\u200b", TEXT, "nat"),
        ("{interval: 200, timeout: '1000'}", PING, {"interval": 200, "timeout": 1000}),
        ({"interval": "200", "timeout": None}, PING, {"interval": 200}),
        ("{interval:200,timeout:1000}", PING, {"interval": 200, "timeout": 1000}),
        ("{Name:http://x,env:a}", TAGS, {"Name": "http://x", "env": "a"}),
        ("interval=200,timeout=1000", PING, {"interval": 200, "timeout": 1000}),
        ("interval=200,", PING, {"interval": 200}),
        ([{"a": 1, "b": 2}, {"c": 3}], TAGS, {"a": 1, "b": 2, "c": 3}),
        *((value, HOSTS, [{"name": "a"}, {"name": "b"}]) for value in ("a,b", ["a", "b"], [{"name": "a"}, "name=b"])),
        ([{"name": 1, "subnet_id": None}], HOSTS, [{"name": "1"}]),
        ("#!/bin/sh\nreboot # at last\n", TEXT, "#!/bin/sh\nreboot # at last\n"),
        ("", {"type": "str", "default": "nat"}, ""),
        ('{"Name": "main # 1"}', TAGS, {"Name": "main # 1"}),
        ("{name: a, subnet_id: x}", HOSTS, [{"name": "a", "subnet_id": "x"}]),
        ("[a:1,b:2]", TEXTS, ["a:1", "b:2"]),
    ],
)
def test_a_value_is_converted_to_its_type(value: Any, option: dict[str, Any], meant: Any) -> None:
    found = convert(value, option)
    assert found == meant
    assert type(found) is type(meant)


@pytest.mark.parametrize(
    ("value", "option", "said"),
    [
        ("maybe", TRUTH, "x is maybe: it must be true or false."),
        (2, TRUTH, "x is 2: it must be true or false."),
        ([True], TRUTH, "x is a list: it must be true or false."),
        ({"a": 1}, NUMBER, "x is a dictionary: it must be a whole number"),
        ({"key": "a", "value": 1}, {**PING, "options": {"key": TEXT}}, "x has an unknown key value."),
        ({"Pause": 1}, PING, "x has an unknown key Pause."),
        ({"pause:1": None}, PING, "x has an unknown key pause:1."),
        ("300s", NUMBER, "x is 300s: it must be a whole number, without a unit."),
        *((value, NUMBER, f"x is {value}: it must be a whole number") for value in (2.5, "1.000", True, "yes")),
        (False, TEXT, "x is False, because YAML reads yes, no, on and off as true or false. Put the text in quotes."),
        (1.1, TEXT, "x is the number 1.1, and YAML may have removed zeros from it. Put it in quotes."),
        (["a", "b"], TEXT, "x is a list, and must be a single string."),
        ("K\udcf6ln", TEXT, "x has characters that are not valid UTF-8: save the file in that encoding."),
        ({"a": 1}, TEXT, "x is a dictionary, and must be a single string."),
        ("gcp", FENCING, "x is gcp: it must be none or aws."),
        (True, FENCING, "x is True: it must be none or aws."),
        ("rout", DRIFT, "x is rout: it must be source_dest_check or route."),
        ({"a": 1}, TEXTS, "x is a dictionary, and must be a list."),
        ("[a, b", TEXTS, "x is [a, b: its brackets and quotes do not make a list or dictionary."),
        ("main", TAGS, "x is main: it must be a dictionary, as in {key: value}."),
        (["main"], TAGS, "x is a list: it must be a dictionary"),
        ({"interval": "soon"}, PING, "x.interval is soon: it must be a whole number"),
        ({"pause": 1}, PING, "x has an unknown key pause. The known ones are interval, timeout."),
        (None, {"type": "str"}, "x has no value: give one, or leave the variable out."),
        (1.5, {"type": "str", "no_log": True}, "x must be a single string, in quotes."),
        ([{"subnet_id": "x"}], HOSTS, "x has an entry without name: {subnet_id: x}."),
        ([{"name": ""}], HOSTS, "x has an entry without name"),
        ([{"name": "", "subnet_id": "x"}], HOSTS, "x has an entry without name: {name: , subnet_id: x}."),
        ("{a: 1}", TEXTS, "x is a dictionary, and must be a list."),
        ([{"label": "a"}], HOSTS, "x has an unknown key label."),
        ({"a": {}, "b": "x"}, {**HOSTS, "options": {"a": TAGS}}, "x has an unknown key b."),
        ("a=1,b", TAGS, "x is a=1,b: it must be a dictionary"),
        ([{"a": 1}, "b"], TAGS, "x is a list: it must be a dictionary"),
    ],
)
def test_an_invalid_value_is_reported_in_one_sentence(value: Any, option: dict[str, Any], said: str) -> None:
    with pytest.raises(InvalidValue):
        convert(value, option)
    values, (problem,) = convert_all({"x": value}, {"x": option, "absent": {"type": "str"}})
    assert values == {}
    assert problem.text.startswith(said)


def test_each_mistake_in_a_value_is_named() -> None:
    _values, problems = convert_all({"x": {"a": 1, "b": 1, "interval": "soon", "timeout": "late"}}, {"x": PING})
    assert len(problems) == 4


def test_the_readable_part_of_a_value_is_still_validated() -> None:
    assert fallback_value([{"nam": "a", "subnet_id": "x"}, {"subnet_id": "y"}], HOSTS) == [
        {"name": "a", "subnet_id": "x"}
    ]
    assert fallback_value("soon", NUMBER) == 7
