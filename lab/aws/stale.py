# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Emulate stale reads by recording the response history of each distinct Describe request.

EC2 is eventually consistent. A new request has no history, so it gets the current state. History for a host's requests
is recorded even while stale reads are disabled. A request that only users make is forgotten after `KEPT` seconds
without use, because each known request delays all writes.
"""

from __future__ import annotations

import math
import threading
import time
from collections import OrderedDict
from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from typing import Any

from lab.aws.world import World

MOST_QUESTIONS = 64
KEPT = 120.0  # seconds for which responses, and the unused requests of users, are kept
SHOW_ADDRESSES_TAGS = ("DescribeAddresses", "DescribeTags")

Key = tuple[str, tuple[tuple[str, str], ...]]


def tags_addresses(action: str, parameters: Mapping[str, str]) -> bool:
    """Whether a write changes nothing but tags of Elastic IPs. Hosts that don't hear each other make many of them."""
    resources = [value for name, value in parameters.items() if name.startswith("ResourceId.")]
    return action in ("CreateTags", "DeleteTags") and all(each.startswith("eipalloc-") for each in resources)


@dataclass
class Question:
    """A distinct Describe request, with its recent responses.

    history: pairs of a time and the response that was current from then on.
    changes: the value of `World.changes` when `remember` last sent the request.
    expires: when the request is forgotten. An instance's request does not expire, because the next failover may
        repeat it at any time.
    """

    action: str
    ask: Callable[[], Any]
    history: list[tuple[float, Any]] = field(default_factory=list)
    changes: int | None = None
    expires: float = 0.0

    def note(self, answer: Any, changed_at: float) -> None:
        """Record an answer. If the world has changed since the previous one, this one has held since that change."""
        has_changed = bool(self.history) and changed_at > self.history[-1][0]
        self.history.append((changed_at if has_changed else time.monotonic(), answer))

    def may_have_news(self, changes: int) -> bool:
        return not self.history or self.changes != changes or self.action in SHOW_ADDRESSES_TAGS


class Memory:
    """The answers to known questions over time. While `stale_reads` is 0 it knows the hosts' questions alone."""

    def __init__(self, world: World) -> None:
        self._world = world
        self._guard = threading.Lock()
        self._questions: OrderedDict[Key, Question] = OrderedDict()

    def key(self, service: str, parameters: Mapping[str, str], is_hosts: bool) -> Key | None:
        """What identifies a question, None where nothing has to be known of it."""
        if self._world.settings.stale_reads <= 0 and not is_hosts:
            return None
        return service, tuple(sorted(parameters.items()))

    def clear(self) -> None:
        with self._guard:
            self._questions.clear()

    def read(self, key: Key, ask: Callable[[], Any], by_instance: bool) -> Any:
        """The answer of `stale_reads` seconds ago, as far as it is known."""
        changed_at = self._world.changed_at
        answer = ask()
        now = time.monotonic()
        moment = now - self._world.settings.stale_reads
        with self._guard:
            question = self._questions.setdefault(key, Question(dict(key[1]).get("Action", ""), ask))
            question.expires = math.inf if by_instance else max(question.expires, now + KEPT)
            history = question.history
            self._questions.move_to_end(key)
            while len(self._questions) > MOST_QUESTIONS:
                self._questions.popitem(last=False)
            if self._world.settings.stale_reads <= 0:
                history.clear()
                return answer
            question.note(answer, changed_at)
            known = [old for told, old in history if told <= moment]
            first = history[0][1]
            del history[: sum(1 for told, _ in history[1:] if told < now - KEPT)]
        return known[-1] if known else first

    def remember(self) -> None:
        """A write is about to happen: note how things are, for every known question.

        To ask them all takes a third of a second, and the write waits for that. So those without news are left out.
        """
        changes = self._world.changes
        changed_at = self._world.changed_at
        now = time.monotonic()
        with self._guard:
            self._questions = OrderedDict((key, each) for key, each in self._questions.items() if each.expires > now)
            if self._world.settings.stale_reads <= 0:
                for question in self._questions.values():
                    question.history.clear()
                return
            questions = [each for each in self._questions.values() if each.may_have_news(changes)]
        for question in questions:
            answer = question.ask()
            with self._guard:
                question.note(answer, changed_at)
                question.changes = changes
