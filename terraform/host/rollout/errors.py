# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Errors of AWS calls, which name the service and say whether a retry can help, and the loop's record of them."""

from __future__ import annotations

import contextlib
from collections.abc import Callable, Iterator
from http.client import HTTPException
from urllib.error import HTTPError

from _evernat_core.api import ApiError, MonotonicClock

FORBIDDEN = 403
RETRY_PAUSES = (1.0, 3.0, 9.0)  # seconds


class ServiceError(OSError):
    """An AWS service has refused a call, or has not responded. `code` is the API's error code, if it has one."""

    def __init__(self, service: str, problem: object, is_transient: bool = True, code: str = "") -> None:
        super().__init__(f"a call to {service} failed: {problem}")
        self.is_transient, self.code = is_transient, code


@contextlib.contextmanager
def calling(service: str) -> Iterator[None]:
    """Convert the errors of calls to one service to ServiceError. Also works as a decorator."""
    try:
        yield
    except ServiceError:
        raise
    except ApiError as error:
        raise ServiceError(service, error, error.busy or error.lost, error.code) from error
    except (OSError, HTTPException) as error:
        is_denied = isinstance(error.__cause__, HTTPError) and error.__cause__.code == FORBIDDEN
        raise ServiceError(service, error, not is_denied) from error


def is_transient(error: Exception) -> bool:
    """Return whether an error says nothing about the configuration or the instance."""
    return isinstance(error, ServiceError) and error.is_transient


def with_retries(call: Callable[[], object]) -> None:
    """Repeat a call after transient errors. This is for calls that no later round would repeat."""
    for pause in RETRY_PAUSES:
        try:
            call()
            return
        except ServiceError as error:
            if not error.is_transient:
                raise
        MonotonicClock().sleep(pause)
    call()


class RoundErrors:
    """The AWS errors of the loop's current and previous round, as reasons for a waiting `apply`."""

    def __init__(self, host: str) -> None:
        self._host = host
        self.current: list[str] = []
        self._previous: list[str] = []

    def begin_round(self) -> None:
        self._previous, self.current = self.current, []

    def recent(self) -> list[str]:
        """Return the errors of both rounds, because a round answers the waits before it takes its step."""
        return [*dict.fromkeys([*self.current, *self._previous])]

    @contextlib.contextmanager
    def tolerated(self) -> Iterator[None]:
        """Log and record a failed AWS call, and continue after the block. The next round repeats the call."""
        try:
            yield
        except ServiceError as error:
            print(f"Will try again, because {error}", flush=True)
            self.current.append(f"{self._host}: {error}")
