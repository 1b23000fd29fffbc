# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Classify AWS API errors and retry failed calls with backoff.

Shared by the Ansible modules and the agent on the NAT instances: standard library only.

PRIVATE to the collection.
"""

from __future__ import annotations

import random
import time
from collections.abc import Callable
from typing import Protocol, TypeVar

Result = TypeVar("Result")

# Bounds of the delay before a retry, in seconds.
MIN_BACKOFF_SECONDS = 0.3
MAX_BACKOFF_SECONDS = 2.0
MAX_CALL_TIMEOUT_SECONDS = 10.0  # the limit to which a call's timeout grows while EC2 is slow
UNAUTHORIZED_CODE = "UnauthorizedOperation"

# Error codes for a lost response: the call may or may not have taken effect.
LOST_RESPONSE_CODES = frozenset(
    {"Timeout", "ConnectionError", "BadAnswer", "RequestTimeout", "InternalError", "InternalFailure"}
)
# Error codes for a call that had no effect and can be retried. Includes botocore's throttling codes.
_BUSY_CODES = frozenset(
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
# The error code to assume for an HTTP status if the response's own code is unknown.
_CODE_BY_STATUS = {
    429: "RequestLimitExceeded",
    500: "InternalError",
    502: "InternalError",
    503: "Unavailable",
    504: "InternalError",
}
# Error codes for a write that was based on a stale read. The caller must read again.
_STALE_READ_CODES = frozenset(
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
    """A failed call. `code` is EC2's, or "Timeout", "ConnectionError" or "BadAnswer" without a usable response."""

    def __init__(self, code: str, message: str = "", request_id: str = "") -> None:
        super().__init__(f"{code}: {message}" if message else code)
        self.code = code
        self.message = message
        self.request_id = request_id

    @property
    def lost(self) -> bool:
        """True if EC2 may have acted although the call failed."""
        return self.code in LOST_RESPONSE_CODES

    @property
    def busy(self) -> bool:
        return self.code in _BUSY_CODES

    @property
    def stale(self) -> bool:
        """True if EC2 rejected the call because the ENI or Elastic IP changed after it was read."""
        return self.code in _STALE_READ_CODES or (
            self.code == "InvalidParameterValue" and " in use" in self.message.lower()
        )

    @property
    def index_taken(self) -> bool:
        return self.code == "InvalidParameterValue" and "at device index" in self.message.lower()


def error_from_response(status: int, code: str, message: str = "", request_id: str = "") -> ApiError:
    """Build the ApiError for an error response. Use its HTTP status too: EC2 and proxies send unlisted codes."""
    error = ApiError(code, message, request_id)
    if error.lost or error.busy or status not in _CODE_BY_STATUS:
        return error
    return ApiError(_CODE_BY_STATUS[status], f"{error} (HTTP status {status})", request_id)


def backoff(
    times: int, rng: random.Random, least: float = MIN_BACKOFF_SECONDS, most: float = MAX_BACKOFF_SECONDS
) -> float:
    """Return the seconds to wait after `times` consecutive failures.

    The delay is random: EC2 refills an account's token bucket steadily, and two nodes in lockstep would drain it
    together.
    """
    return rng.uniform(least, min(most, least * 2 ** min(times, 10)))


class Clock(Protocol):
    def now(self) -> float:
        """Return monotonic time in seconds."""

    def sleep(self, seconds: float) -> None:
        """Wait for this many seconds."""


class MonotonicClock:
    """The system's monotonic clock."""

    def now(self) -> float:
        return time.monotonic()

    def sleep(self, seconds: float) -> None:
        time.sleep(seconds)


class AdaptiveTimeout:
    """An adaptive call timeout that doubles after a timeout and resets after a fast response."""

    def __init__(self, usual: float) -> None:
        self._usual = self.seconds = usual

    def answered(self, took: float) -> None:
        if took < self._usual / 2:
            self.seconds = self._usual

    def failed(self, error: ApiError) -> None:
        """Increase the timeout after it expired. Otherwise no call to a slow EC2 would ever succeed."""
        if error.code == "Timeout":
            self.seconds = max(self.seconds, min(2 * self.seconds, MAX_CALL_TIMEOUT_SECONDS))


def retry_api_call(
    call: Callable[[], Result],
    clock: Clock,
    until: float,
    pause: Callable[[int], float],
    is_retryable: Callable[[ApiError], bool] = lambda error: error.busy or error.lost,
) -> Result:
    """Retry a call until it succeeds. Raise its last error at the time `until`, or if it is not retryable.

    pause: maps the number of failed attempts to the seconds before the next one.
    """
    errors = 0
    while True:
        try:
            return call()
        except ApiError as error:
            errors += 1
            seconds = pause(errors)
            if not is_retryable(error) or clock.now() + seconds >= until:
                raise
        clock.sleep(seconds)
