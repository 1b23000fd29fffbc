# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The service is an Elastic IP, with the default routes of its clients' route tables. Each host has an interface of its
own for it, so it can move to another availability zone.

Only who holds the association writes routes.
"""

from __future__ import annotations

import math
import random
import threading
import time
from functools import partial
from typing import TYPE_CHECKING, Callable, TypeVar

from _evernat_core.api import DENIED, ApiError, CallTime, ask_again
from _evernat_core.eni_move import MoveError
from evernat.kernel import netconfig
from evernat.pacemaker.ocf import Failure
from evernat.resources.eip import claim_tags
from evernat.resources.eip.association import HERE, LOST, POLL_INTERVAL, STRANGER, next_step
from evernat.resources.eip.client import LATEST, retry_delay
from evernat.resources.mover import Mover, retry_refused

if TYPE_CHECKING:
    from collections.abc import Mapping

    from evernat.pacemaker.ocf import Call
    from evernat.resources.eip.association import Association
    from evernat.resources.eip.client import Client
    from evernat.resources.eip.dependencies import Dependencies
    from evernat.resources.eip.settings import Settings
    from evernat.resources.mover import Outcome
    from evernat.util.deadline import Deadline

Result = TypeVar("Result")

CALL_SECONDS = 3.0
OWN_ID_SECONDS = 20.0
LINK_SECONDS = 5.0  # the interface is there from the host's boot on
REREAD_INTERVAL = 0.2  # between two reads, where one may be old
READ_HOLDS = 5.0  # seconds for which an end may follow what was read: the other host may claim it meanwhile
STILL_HELD_SECONDS = 2.0  # after that EC2 is asked again whether the address leads here, before a route is written
ROUTE_SECONDS = 5.0  # for which a route is tried without that question, while EC2 is too busy for it
FRESH_READ_SECONDS = 15.0  # for which EC2's answers may be old

NONE, NEW, KNOWN = "", "new", "known"  # trouble that this start has had with EC2


class Moved:
    """An Outcome. seen: the first read, before anything was changed."""

    forced = False

    def __init__(self, seen: Association, own_id: str, phases: Mapping[str, float]) -> None:
        self.previous_instance_id = seen.instance_id if seen.instance_id not in ("", own_id) else None
        self.phases = phases


class EipMover(Mover):
    phases = ("describe", "disassociate", "associate", "routes", "connections", "configure")
    moved = "associated"
    undone = "left for the next start"

    def __init__(self, call: Call, tools: Dependencies) -> None:
        super().__init__(call, tools)
        self._settings: Settings = call.settings
        self._now = tools.clock.now
        self._held_at = 0.0
        self._seconds: dict[str, float] = {}
        self._random = random.Random()
        self._call_time = CallTime(CALL_SECONDS)
        self._trouble = NONE

    def is_ours(self) -> bool:
        """EC2 alone knows, and `take` begins with that question."""
        return False

    def take(self, fenced: bool, until: Deadline) -> Outcome:
        self._find_own_id(until.part(OWN_ID_SECONDS))
        seen = retry_refused(lambda: self._move(fenced, until), self.failed, self._log, self._tools.clock)
        began = self._now()
        self._put_routes(until)
        self._seconds["routes"] = self._now() - began
        return Moved(seen, self.instance_id, self._seconds)

    def take_planned(self, until: Deadline) -> Outcome:
        """The same while the other host serves still, and knows of it: in one call, so that it is never free.

        There is time for it, as both hosts serve meanwhile. Raises ApiError or Failure.
        """
        self._find_own_id(until)
        client, settings = self._tools.elastic_ip, self._settings
        seen = self._ask_again("describe", until, lambda _unused: self._look_anew(until))
        if self._is_strange(seen):
            raise Failure(f"{seen}: {STRANGER}")
        self._log("notice", step="associate", interface=settings.interface_id, address=settings.private_ip)
        take = partial(client.associate, settings.interface_id, settings.private_ip, from_other=True)
        self._ask_again("associate", until, take)
        self._held_at = self._now()
        self._put_routes(until)
        return Moved(seen, self.instance_id, self._seconds)

    def wait_until_here(self, until: Deadline) -> bool:
        return netconfig.wait_for_link(self._settings.mac_address, until.part(LINK_SECONDS)) is not None

    def give_back(self, deadline: Deadline) -> None:
        """Nothing: whoever starts next ends this association as it would end any other."""

    def log_fields(self) -> dict[str, object]:
        return {"public_ip": self._settings.public_ip}

    def _move(self, fenced: bool, until: Deadline) -> Association:
        """Have the address lead here. Returns the first read. Raises MoveError."""
        first: Association | None = None
        last, reads, errors = "", 0, 0
        while True:
            try:
                seen = self._look(until, is_first=first is None)
                first = first or seen
                reads = reads + 1 if seen.association_id == last else 1
                last = seen.association_id
                is_here = seen.leads_to(self._settings.interface_id, self._settings.private_ip)
                step = next_step(seen, is_here, first.association_id if first is not seen else None, reads)
                self._log("debug", step=step, seen=str(seen))
                if step == LOST:
                    raise MoveError(f"lost the race: {seen}", "LostRace")
                if step == POLL_INTERVAL:
                    self._pause(REREAD_INTERVAL, until, "a second look at who has it")
                    continue
                if step != HERE:
                    self._take(seen, fenced, until)
                self._held_at = self._now()
                return first
            except ApiError as error:
                errors += 1
                if not (error.lost or error.busy or error.stale):
                    raise MoveError(f"EC2 refused: {error}", error.code) from error
                self._pause(
                    0.0 if error.stale and errors == 1 else retry_delay(errors, self._random), until, str(error)
                )

    def _look(self, until: Deadline, is_first: bool) -> Association:
        """Who has it. What the watcher has asked a moment ago is not asked again, unless EC2 has trouble since then.

        The other host's claim may have met the same trouble, and be there only by now.
        """
        if self._trouble != NEW:
            seen = self._timed("describe", until, self._tools.elastic_ip.describe)
            if not is_first or (self._asked_ago(seen) <= claim_tags.MARK_HOLDS and not self._is_claimed(seen)):
                return seen
        anew = self._ask_again("describe", until, lambda _unused: self._look_anew(until))
        self._trouble = KNOWN if self._trouble else NONE
        return anew

    def _take(self, seen: Association, fenced: bool, until: Deadline) -> None:
        """End the association that was read, and take what is free then.

        From that end on nobody serves. So the address is asked for until it leads somewhere, without another look.
        """
        client, settings = self._tools.elastic_ip, self._settings
        refused = self._end(seen, fenced, until) if seen.association_id else None
        self._log("notice", step="associate", interface=settings.interface_id, address=settings.private_ip)
        try:
            self._ask_again("associate", until, partial(client.associate, settings.interface_id, settings.private_ip))
        except ApiError as error:
            raise refused if refused and error.stale else error from None

    def _end(self, seen: Association, fenced: bool, until: Deadline) -> ApiError | None:
        """Returns EC2's denial, which may be one of what is over already. Raises MoveError where its host keeps it."""

        def check() -> None:
            why = STRANGER if self._is_strange(seen) else "" if fenced else self._why_not(seen)
            if why:
                raise MoveError(f"{seen}: {why}", "HolderAlive")
            self._log("notice", step="disassociate", association=seen.association_id, previous=seen.instance_id or None)

        end = partial(self._tools.elastic_ip.disassociate, seen.association_id)
        busy_for = READ_HOLDS if fenced or self._trouble == KNOWN else 0.0
        try:
            self._ask_again("disassociate", until, end, busy_for, check)
        except ApiError as error:
            # It may be over already. The next call decides: EC2 gives nobody an address that leads elsewhere.
            if not (error.lost or error.stale or error.code == DENIED):
                raise
            return error if error.code == DENIED else None
        return None

    def _why_not(self, seen: Association) -> str:
        """Why the other host keeps it; empty if it does not."""
        if seen.private_ip == self._settings.peer_ip and self._tools.answers():
            return "that host answers, so it serves"
        if self._is_claimed(seen):
            return "that host has told EC2 that it serves"
        return ""

    def _asked_ago(self, seen: Association) -> float:
        """How old an answer can be, in seconds: it shows what this host has written then."""
        age = claim_tags.age(seen.mark, self.instance_id, time.time())
        return math.inf if age is None else max(age, 0.0)

    def _is_claimed(self, seen: Association) -> bool:
        """By the other host, at the moment of which the answer tells: it may have claimed it again since."""
        age = self._asked_ago(seen)
        now = self._tools.elastic_ip.now() - (age if age <= claim_tags.MARK_HOLDS else 0.0)
        return claim_tags.seconds_left(seen.claim, self.instance_id, now) > 0

    def _is_strange(self, seen: Association) -> bool:
        return seen.is_elsewhere((self._settings.peer_ip, self._settings.private_ip))

    def _look_anew(self, until: Deadline) -> Association:
        """Who has it by now: an old answer may show who had it before the last move, and no claim yet."""
        client = self._tools.elastic_ip
        try:
            return client.describe_consistent(self.instance_id, min(FRESH_READ_SECONDS, until.left()))
        except ApiError as error:
            if error.code != DENIED:
                raise
            self._log(
                "warning",
                reason=f"EC2's answers may be old, because this host may not write {claim_tags.MARK}: {error}",
            )
            return client.describe(min(CALL_SECONDS, until.left()))

    def _put_routes(self, until: Deadline) -> None:
        """All tables at once. One that EC2 refuses to change keeps no other clients waiting."""
        tables = self._settings.route_tables
        if not tables:
            return
        unfinished: list[str] = []

        def put(client: Client, table: str) -> None:
            problem = self._put_route(client, table, until)
            if problem:
                unfinished.append(problem)

        others = [
            threading.Thread(target=put, args=(self._tools.connect(), table), daemon=True) for table in tables[1:]
        ]
        for thread in others:
            thread.start()
        put(self._tools.elastic_ip, tables[0])
        for thread in others:
            thread.join(until.left() + CALL_SECONDS)
        if unfinished:
            raise Failure("; ".join(unfinished))

    def _put_route(self, client: Client, table: str, until: Deadline) -> str:
        """Returns why clients may be without a way, where another start could mend that."""
        while True:
            try:
                if not self._is_still_held(client, until):
                    return f"{table} was not changed: the Elastic IP has left again"
                self._log("notice", step="route", table=table, interface=self._settings.interface_id)
                put = partial(client.put_route, table, self._settings.interface_id)
                self._ask_again("routes", until, put, ROUTE_SECONDS)
                return ""
            except ApiError as error:
                if not (error.lost or error.busy):
                    self._log("warning", table=table, reason=f"its default route could not be put here: {error}")
                    return ""
                if until.left() <= LATEST:
                    return f"the default route of {table} could not be put here: {error}"
                self._tools.clock.sleep(retry_delay(1, self._random))

    def _is_still_held(self, client: Client, until: Deadline) -> bool:
        """A host that stood still since it took the address may have lost it: then the routes are another one's."""
        if self._now() - self._held_at <= STILL_HELD_SECONDS:
            return True
        asked = self._now()
        is_held = client.keep(self._settings.interface_id, self._settings.private_ip, until.left())
        if is_held:
            self._held_at = asked
        return is_held

    def _ask_again(
        self,
        phase: str,
        until: Deadline,
        ask: Callable[[float], Result],
        busy_for: float | None = None,
        check: Callable[[], None] = lambda: None,
    ) -> Result:
        """Ask until EC2 has answered. Raises ApiError.

        busy_for: seconds for which that is done, and only while EC2 is too busy: then it has changed nothing.
        check: called before each try. It raises what keeps this host from it.
        """
        end = until if busy_for is None else until.part(busy_for)

        def call() -> Result:
            check()
            return self._timed(phase, until, ask)

        return ask_again(
            call,
            self._tools.clock,
            self._now() + end.left(),
            lambda times: retry_delay(times, self._random),
            lambda error: error.busy or (error.lost and busy_for is None),
        )

    def _timed(self, phase: str, until: Deadline, ask: Callable[[float], Result]) -> Result:
        began = self._now()
        try:
            answer = ask(min(self._call_time.seconds, until.left()))
        except ApiError as error:
            self._call_time.failed(error)
            if error.lost or error.busy:
                self._trouble = self._trouble or NEW
            raise
        finally:
            took = self._now() - began
            self._seconds[phase] = self._seconds.get(phase, 0.0) + took
        self._call_time.answered(took)
        return answer

    def _pause(self, seconds: float, until: Deadline, waited_for: str) -> None:
        if seconds >= until.left():
            raise MoveError(f"gave up after {until.spent():.1f} s, waiting for {waited_for}", "Timeout")
        self._tools.clock.sleep(seconds)
