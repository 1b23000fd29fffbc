# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Emulate stale reads, because AWS's APIs are eventually consistent.

While `stale_reads` is set, the account is pickled before each change, which takes milliseconds. A read is then
served from the copy that was current that many seconds ago, whether or not anyone has made the same request before.
"""

from __future__ import annotations

import functools
import io
import pickle
import threading
import time
from collections import deque
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

from moto.core.common_models import BaseModel

from lab.aws import backends
from lab.aws.settings import ACCOUNT_ID, AwsSettings

SERVICES = ("ec2", "autoscaling", "cloudformation", "iam")  # those whose reads lag
THREADING_TYPES = (threading.Event, type(threading.Lock()), type(threading.RLock()))


def lags(service: str, action: str, user_agent: str) -> bool:
    """Return whether a read is stale, or a write becomes visible late.

    Terraform's provider reads a new group or hook only once, and fails if it is missing. No public report shows that
    failure, so it sees them at once.
    """
    is_read_once = action in ("DescribeAutoScalingGroups", "DescribeLifecycleHooks")
    return service in SERVICES and not (is_read_once and "terraform-provider-aws" in user_agent)


class _Pickler(pickle.Pickler):
    def reducer_override(self, value: Any) -> Any:
        if isinstance(value, THREADING_TYPES):  # only the live account has transitions
            return object, ()
        if isinstance(value, BaseModel):
            return _untracked, (type(value),), *value.__reduce_ex__(pickle.HIGHEST_PROTOCOL)[2:]
        return NotImplemented


def _untracked(kind: type) -> Any:
    """Create a model without moto's `__new__`, which would keep a reference to it forever."""
    return super(BaseModel, kind).__new__(kind)  # type: ignore[misc]


class _Copy:
    """moto's backends as they were until the monotonic time `until`."""

    def __init__(self, live: list[Any]) -> None:
        self._pickled = io.BytesIO()
        _Pickler(self._pickled, pickle.HIGHEST_PROTOCOL).dump(live)
        self.until = time.monotonic()

    @functools.cached_property
    def backends(self) -> list[Any]:
        return list(pickle.loads(self._pickled.getvalue()))


class History:
    """The account's states of the last `stale_reads` seconds. The caller holds the lock."""

    def __init__(self, settings: AwsSettings) -> None:
        self._settings = settings
        self._copies: deque[_Copy] = deque()

    def clear(self) -> None:
        self._copies.clear()

    def record(self) -> None:
        """Keep the current state, which is about to change."""
        self._expire()
        if self._settings.stale_reads > 0:
            self._copies.append(_Copy(self._installed()))

    @contextmanager
    def rewound(self) -> Iterator[None]:
        """Give moto the state that reads show now, for the duration of the block."""
        self._expire()
        if not self._copies:
            yield
            return
        live = self._installed()
        self._install(self._copies[0].backends)
        try:
            yield
        finally:
            self._install(live)

    def _expire(self) -> None:
        while self._copies and self._copies[0].until <= time.monotonic() - self._settings.stale_reads:
            self._copies.popleft()

    def _installed(self) -> list[Any]:
        return [registry[key] for registry, key in backends.registries(self._settings.region, ACCOUNT_ID)]

    def _install(self, states: list[Any]) -> None:
        for (registry, key), state in zip(backends.registries(self._settings.region, ACCOUNT_ID), states, strict=True):
            registry[key] = state
