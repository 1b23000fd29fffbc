# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Generate malformed input for the agent's parsers by truncating valid text or replacing parts of it."""

from __future__ import annotations

import re
from collections.abc import Callable
from typing import Any

from hypothesis import strategies as st

# Values that pass naive checks: isdigit() accepts "²", float() "nan" and json "null", and a C int overflows.
ODD = [b"\n", b"\0", b"\xff", "²".encode(), b"-1", b"9" * 5000, b"nan", b"1e999", b"null", b"{}", b""]


@st.composite
def broken(draw: Any, *sound: bytes) -> bytes:
    """Corrupt a valid input. Usually replace only a value, or few inputs would get past the XML parser."""
    words = re.findall(rb'[^<>"\s]+|.', draw(st.sampled_from(sound)), re.DOTALL)
    values = [at for at, word in enumerate(words) if word.strip(b' <>"\n') and words[at - 1] != b"<"]
    others, anywhere = [words[at] for at in values], [*range(len(words))]
    for place in draw(st.lists(st.sampled_from(values * 50 + anywhere), min_size=1, max_size=3)):
        words[place] = draw(st.sampled_from(ODD) | st.sampled_from(others) | st.binary(max_size=8))
    return b"".join(words[: draw(st.sampled_from([len(words)] * 5 * len(words) + anywhere))])


def outcome(expected: type[Exception], work: Callable[[], Any]) -> Any:
    """Return the result of `work`, or the expected exception."""
    try:
        return work()
    except expected as error:
        return error
