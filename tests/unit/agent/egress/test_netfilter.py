# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The cached reader of netlink attributes. tests/netns/test_egress.py covers the sockets."""

from __future__ import annotations

from hypothesis import example, given
from hypothesis import strategies as st

from evernat.egress.netfilter import HEADER_BYTES, Fields, attribute


@given(st.lists(st.dictionaries(st.integers(1, 4), st.binary(max_size=6))))
@example([{1: b"abcd"}, {3: b"abcd"}, {3: b"abc"}])
def test_messages_of_one_length_may_differ_in_layout(messages):
    fields = Fields(3, 1)
    for values in messages:
        message = bytes(HEADER_BYTES) + b"".join(attribute(*each) for each in values.items())
        assert fields.read(message) == (values.get(3, b""), values.get(1, b""))
