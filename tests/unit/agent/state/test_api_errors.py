# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the EC2 error counts that the metrics export."""

from __future__ import annotations

import fcntl
from pathlib import Path

from evernat.state import api_errors


def test_each_code_is_counted_until_there_are_too_many() -> None:
    codes = [f"Invalid{number}.NotFound" for number in range(api_errors.MAX_CODES)]
    for code in [*codes, "OneMore", codes[0], "no code\n"]:
        api_errors.count(code)
    assert api_errors.read() == {**dict.fromkeys(codes, 1), codes[0]: 2, api_errors.OTHER_CODE: 2}


def test_one_process_counts_at_a_time_and_half_a_line_is_left_out() -> None:
    Path(api_errors.COUNTS_FILE).write_text("Unavailable 7\nTime")
    with open(api_errors.COUNTS_FILE) as other:
        fcntl.flock(other, fcntl.LOCK_EX)
        api_errors.count("Unavailable")
    assert api_errors.read() == {"Unavailable": 7}
