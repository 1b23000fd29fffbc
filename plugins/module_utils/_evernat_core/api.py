# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Calls to AWS: their errors, and when to make the next one. This module util is PRIVATE to the collection.

Used by the Ansible modules and by the OCF agents: standard library only, Python 3.9 or later.
"""

from __future__ import annotations

import random
import time
from typing import Callable, Protocol, TypeVar

Result = TypeVar("Result")

BACKOFF_MIN = 0.3
BACKOFF_MAX = 2.0
CALL_TIMEOUT_MAX = 10.0  # for a call to an EC2 that has shown to be slow
DENIED = "UnauthorizedOperation"

# The reply is lost: EC2 may or may not have acted.
LOST = frozenset({"Timeout", "ConnectionError", "BadAnswer", "RequestTimeout", "InternalError", "InternalFailure"})
# EC2 did not act, and may when asked again (with botocore's list of throttling codes).
_BUSY = frozenset(
    {
        "RequestLimitExceeded",
        "EC2ThrottledException",
        "Throttling",
        "ThrottlingException",
        "ThrottledException",
        "RequestThrottled",
        "RequestThrottledException",
        "TooManyRequestsException",
        "BandwidthLimitExceeded",
        "LimitExceededException",
        "PriorRequestNotComplete",
        "SlowDown",
        "Unavailable",
        "ServiceUnavailable",
    }
)
# What an answer's HTTP status says where its code is not known.
_BY_STATUS = {
    429: "RequestLimitExceeded",
    500: "InternalError",
    502: "InternalError",
    503: "Unavailable",
    504: "InternalError",
}
# The read that led to the write was old: read again.
_STALE = frozenset(
    {
        "InvalidNetworkInterface.InUse",
        "InvalidAttachmentID.NotFound",
        "IncorrectState",
        "IncorrectInstanceState",
        "Resource.AlreadyAssociated",
        "InvalidAssociationID.NotFound",
    }
)


class ApiError(Exception):
    """A call failed: `code` is EC2's, or "Timeout", "ConnectionError", "BadAnswer" when no usable answer came."""

    def __init__(self, code: str, message: str = "", request_id: str = "") -> None:
        super().__init__(f"{code}: {message}" if message else code)
        self.code = code
        self.message = message
        self.request_id = request_id

    @property
    def lost(self) -> bool:
        """True if EC2 may have acted although the call failed."""
        return self.code in LOST

    @property
    def busy(self) -> bool:
        return self.code in _BUSY

    @property
    def stale(self) -> bool:
        """True if EC2 refused because the interface, or the Elastic IP, is not as it was read."""
        return self.code in _STALE or (self.code == "InvalidParameterValue" and " in use" in self.message.lower())

    @property
    def index_taken(self) -> bool:
        return self.code == "InvalidParameterValue" and "at device index" in self.message.lower()


def answered(status: int, code: str, message: str = "", request_id: str = "") -> ApiError:
    """The error of an answer. Its HTTP status counts too: EC2 has codes that are in no list, and so has a proxy."""
    error = ApiError(code, message, request_id)
    if error.lost or error.busy or status not in _BY_STATUS:
        return error
    return ApiError(_BY_STATUS[status], f"{error} (HTTP status {status})", request_id)


def backoff(times: int, rng: random.Random, least: float = BACKOFF_MIN, most: float = BACKOFF_MAX) -> float:
    """Seconds before a call is made again that has failed so many times in a row.

    Never the same twice: EC2 fills an account's bucket of calls steadily. Two hosts in step would empty it together.
    """
    return rng.uniform(least, min(most, least * 2 ** min(times, 10)))


class Clock(Protocol):
    def now(self) -> float:
        """Seconds since some moment; never goes back."""

    def sleep(self, seconds: float) -> None:
        """Let so many seconds go by."""


class MonotonicClock:
    """The machine's own monotonic clock."""

    def now(self) -> float:
        return time.monotonic()

    def sleep(self, seconds: float) -> None:
        time.sleep(seconds)


class CallTime:
    """The seconds that a call may take: more once EC2 has shown to be slow, and as many as usual once it is quick."""

    def __init__(self, usual: float) -> None:
        self._usual = self.seconds = usual

    def answered(self, took: float) -> None:
        if took < self._usual / 2:
            self.seconds = self._usual

    def failed(self, error: ApiError) -> None:
        """Calls that all are too short would never end well."""
        if error.code == "Timeout":
            self.seconds = max(self.seconds, min(2 * self.seconds, CALL_TIMEOUT_MAX))


def ask_again(
    call: Callable[[], Result],
    clock: Clock,
    until: float,
    pause: Callable[[int], float],
    may_cure: Callable[[ApiError], bool] = lambda error: error.busy or error.lost,
) -> Result:
    """Make one call until it succeeds. Raises its last error at `until`, or when another try would not cure it.

    pause: the seconds before the next try, by the number of those that failed.
    """
    errors = 0
    while True:
        try:
            return call()
        except ApiError as error:
            errors += 1
            seconds = pause(errors)
            if not may_cure(error) or clock.now() + seconds >= until:
                raise
        clock.sleep(seconds)
