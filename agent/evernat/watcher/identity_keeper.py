# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Keep the stored instance ID and credentials current, also on an idle standby, and report if that fails."""

from __future__ import annotations

import contextlib
import threading
import time
from typing import TYPE_CHECKING

from _evernat_core.api import ApiError
from evernat.aws.imds import Metadata, find_instance_id
from evernat.state import findings, identity

if TYPE_CHECKING:
    from collections.abc import Iterator

    from evernat.util.log import Log

REFRESH_SECONDS, RETRY_SECONDS = 30.0, 5.0  # the pause after a success and after a failure
CALL_SECONDS = 3.0
REPORTED_FAILURES = 3  # consecutive ones; fewer may be ordinary throttling


class IdentityKeeper:
    """Refresher of `state.identity`. Without a `service_id`, a problem is only logged."""

    def __init__(self, metadata: Metadata, service_id: str | None, log: Log) -> None:
        self._metadata = metadata
        self._service_id = service_id
        self._log = log
        self._failures = 0

    def run(self, stopped: threading.Event) -> None:
        while not stopped.is_set():
            stopped.wait(self.refresh())

    def refresh(self) -> float:
        """Make one attempt, and return the seconds until the next."""
        try:
            instance_id = find_instance_id(self._metadata, CALL_SECONDS)
            found = self._metadata.credentials(CALL_SECONDS)
            keys = found.access_key, found.secret_key, found.token
            identity.write(identity.Identity(time.monotonic(), instance_id, keys))
        except (ApiError, OSError) as error:
            self._handle_failure(error)
            return RETRY_SECONDS
        self._failures = 0
        self.report([])
        return REFRESH_SECONDS

    def report(self, problems: list[str]) -> None:
        if self._service_id:
            with contextlib.suppress(OSError):  # the next attempt retries
                findings.write(self._service_id, problems, findings.METADATA)

    def _handle_failure(self, error: Exception) -> None:
        stored = identity.read()
        if stored is not None:
            stored.checked_at = time.monotonic()  # spares a failover its own attempt
            with contextlib.suppress(OSError):
                identity.write(stored)
        self._failures += 1
        effect = "a failover uses the stored ones until they expire" if stored else "none are stored for a failover"
        problem = f"this node cannot refresh its credentials ({error}); {effect}"
        if self._failures == REPORTED_FAILURES:
            self._log("warning", action="check", reason=problem)
        if self._failures >= REPORTED_FAILURES:
            self.report([problem])


@contextlib.contextmanager
def running(service_id: str | None, log: Log) -> Iterator[None]:
    """Run a keeper in a thread during the block. The credentials stay stored for the next watcher."""
    keeper, stopped = IdentityKeeper(Metadata(), service_id, log), threading.Event()
    threading.Thread(target=keeper.run, args=(stopped,), daemon=True).start()
    try:
        yield
    finally:
        stopped.set()
        keeper.report([])
