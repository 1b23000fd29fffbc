# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Clients that talked until now, and all fell silent: may they still send? Their own security groups decide that.

A group without any way out may be meant so, as for databases. But whoever has talked was not meant to be silent. So
only those are looked at that had connections here, and only while nobody begins one.
"""

from __future__ import annotations

from _evernat_core import firewalls
from _evernat_core.drift import SECURITY_GROUPS, Finding

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable, Iterable, Mapping, Sequence

    from _evernat_core.routes import Raw


MOST = 20  # clients that stand for all


class ActiveClients:
    """What became of the clients' connections since the last look, and who had some."""

    def __init__(self, count: Callable[[], tuple[int, int] | None], sample: Callable[[], Iterable[str]]) -> None:
        """count: how many connections clients have begun, and answers. None if nobody counts. sample: some clients."""
        self.are_answered = False  # since the last look
        self.missed: list[str] = []  # addresses of those who talked, if nobody has begun a connection since then
        self._count = count
        self._sample = sample
        self._seen: tuple[int, int] | None = None
        self._known: list[str] = []

    def poll(self) -> None:
        before, self._seen = self._seen, self._count()
        self.are_answered = bool(before and self._seen and self._seen[1] > before[1])
        is_silent = self._seen is not None and before is not None and self._seen[0] == before[0]
        if not is_silent:
            self._known = [*self._sample()]
        self.missed = self._known if is_silent else []


def evaluate(interfaces: Sequence[Raw], groups: Mapping[str, Raw]) -> list[Finding]:
    """interfaces: of clients that talked. A finding if none of them may send any more."""
    own = [[each["GroupId"] for each in interface.get("Groups") or ()] for interface in interfaces]
    if not own or any(_may_send([groups[each] for each in ids if each in groups]) for ids in own):
        return []
    names = ", ".join(sorted({each for ids in own for each in ids}))
    text = f"the clients fell silent, because their own security groups let nothing out to the internet: {names}"
    return [Finding(SECURITY_GROUPS, text, cuts_off=True)]


def _may_send(groups: Sequence[Raw]) -> bool:
    """Whether something may go to a public address. Without groups that EC2 has shown, that is not known."""
    return not groups or any(
        (rule.lets(firewalls.TCP) or rule.lets(firewalls.UDP))
        and (rule.cidr is None or not any(rule.cidr.subnet_of(each) for each in firewalls.PRIVATE))
        for rule in firewalls.rules(groups, egress=True)
    )
