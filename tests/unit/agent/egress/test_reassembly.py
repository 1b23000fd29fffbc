# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Names from TLS and HTTP, however the data is split or damaged."""

from __future__ import annotations

import itertools

import pytest
from hypothesis import given
from hypothesis import strategies as st

from evernat.egress.reassembly import MAX_BYTES, MAX_SEGMENTS, Stream
from tests.support.node.egress_invariants import check_inspector, check_parsers
from tests.support.node.egress_samples import hello, request

NAME = b"api.example"
names = st.lists(st.text("abzAZ09-_", min_size=1, max_size=63), max_size=3).map(lambda each: ".".join([*each, "com"]))
offsets = st.integers(0, 150)


@given(names, st.integers(0, 9000), st.integers(200, 16384), st.booleans(), st.integers(-9000, 9), st.data())
def test_the_name_is_found_in_any_order_and_across_a_sequence_wrap(name, padding, record, is_tls, origin, data):
    whole = hello(name.encode(), padding=padding, record=record) if is_tls else request(name.encode(), padding)
    cuts = sorted({0, len(whole), *data.draw(st.lists(st.integers(1, len(whole)), max_size=8))})
    pieces = data.draw(st.permutations(list(itertools.pairwise(cuts))))
    stream = Stream((origin + pieces[0][0]) % 2**32)
    results = (stream.add((origin + start) % 2**32, whole[start:end]) for start, end in pieces)
    assert next(each for each in results if each is not None) == name.lower()


@pytest.mark.parametrize(
    "whole", [hello(NAME, record=20), request(NAME), b"GET / HTTP/1.1\nX: A b\nHost: api.example\n"]
)
def test_a_segment_that_overtakes_the_first_is_never_refused(whole):
    for cut in range(1, len(whole)):
        stream = Stream(cut)
        assert stream.add(cut, whole[cut:]) in (None, "api.example"), cut
        assert stream.add(0, whole[:cut]) == "api.example"


@given(
    st.sampled_from([hello(NAME), hello(NAME, record=9), request(NAME)]) | st.binary(),
    st.lists(st.tuples(offsets, st.binary(max_size=2)), max_size=3),
    offsets,
    st.lists(st.tuples(offsets, offsets), max_size=4),
)
def test_damaged_data(data, edits, cut, pieces):
    for at, replacement in edits:
        data = data[:at] + replacement + data[at + 1 :]
    check_parsers(data, cut)
    check_inspector(data, pieces)


@pytest.mark.parametrize("build", [hello, request])
@pytest.mark.parametrize(
    "name", [b"", b"a..b", b"a\0.b", b"\x1b[2J", b"a b", b"\xc3\xa4.de", b"*.b", b"192.0.2.1", b"a" * 64, b"a." * 128]
)
def test_invalid_names(build, name):
    assert Stream(0).add(0, build(name)) == ""


MESSAGES = {
    "no SNI": (hello(), ""),
    "two names": (hello(NAME, b"bad.example"), ""),
    "newline after the name": (hello(NAME + b"\n"), ""),
    "ends after the name": (hello(NAME)[:-4], "api.example"),
    "ends within the name": (hello(NAME)[:-5], None),
    "name too late": (hello(NAME, padding=MAX_BYTES), ""),
    "port and dot": (request(b"API.example.:80"), "api.example"),
    "credentials": (request(b"api.example:x@bad.example"), ""),
    "unfinished header": (request(NAME)[:-4], None),
    "header in the body": (b"GET / HTTP/1.0\r\n\r\nHost: api.example\r\n", ""),
    "same target": (b"GET http://api.example/ HTTP/1.1\nhost:api.example\n", "api.example"),
    "other target": (b"GET http://bad.example/ HTTP/1.1\r\nHost: api.example\r\n", ""),
    "tunnel": (b"CONNECT bad.example:22 HTTP/1.1\r\nHost: api.example\r\n", ""),
    "SSH": (b"SSH-2.0-test\r\n", ""),
}


@pytest.mark.parametrize("title", MESSAGES)
def test_messages(title):
    assert Stream(0).add(0, MESSAGES[title][0]) == MESSAGES[title][1]


def test_overlapping_segments_must_agree():
    for name, expected in ((NAME, "api.example"), (b"bad.example", "")):
        stream = Stream(0)
        stream.add(0, hello(name)[:-6])
        assert stream.add(10, hello(NAME)[10:]) == expected


def test_the_number_of_segments_is_limited():
    stream = Stream(0)
    assert [stream.add(2 * at, b"x") for at in range(MAX_SEGMENTS)] == [None] * (MAX_SEGMENTS - 1) + [""]
