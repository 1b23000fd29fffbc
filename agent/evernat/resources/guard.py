# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Whether the interface may be taken from the host that has it. Never from one that serves."""

from __future__ import annotations

from evernat.kernel import icmp, netconfig

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable

    from _evernat_core.api import Clock
    from _evernat_core.eni_plan import Attachment
    from evernat.resources.settings import Settings


PROBES, PROBE_INTERVAL = 16, 0.0125  # enough to hear a host over a link that drops half of its packets


def answers(settings: Settings) -> bool:
    """Whether another host serves. Silence takes PROBES * PROBE_INTERVAL seconds. No, if nobody can be asked."""
    try:
        source = netconfig.read_primary(settings.mac_address)
        return source is not None and icmp.answers(source, settings.ip_elsewhere, PROBES, PROBE_INTERVAL)
    except OSError:
        return False


class HolderGuard:
    """Asked by the engine before each detach: may this attachment be ended?

    Never while its holder answers on the ENI's address, unless EC2 is ending it already. Nor while the attachment is
    younger than the hold-down: a host that is just bringing the ENI into service does not answer yet.
    """

    def __init__(
        self,
        own_id: str,
        holddown: float,
        answers: Callable[[], bool],
        attached_for: Callable[[str], float | None],
        is_dead: bool,
        clock: Clock,
        deadline: float,
    ) -> None:
        self._own_id = own_id
        self._holddown = holddown
        self._answers = answers
        self._attached_for = attached_for
        self._is_dead = is_dead
        self._clock = clock
        self._deadline = deadline
        self._approved: set[str] = set()

    def __call__(self, attachment: Attachment) -> bool | str:
        # One that was approved and still stands was throttled, say: meanwhile its holder may have come back.
        is_ending = attachment.attachment_id in self._approved and attachment.status == "detaching"
        if not is_ending and attachment.instance_id != self._own_id and not self._is_dead:
            while True:
                if self._answers():
                    return "it answers on the interface's address"
                age = self._attached_for(attachment.attachment_id)
                left = 0.0 if age is None else self._holddown - age
                if left <= 0:
                    break
                if self._clock.now() + left > self._deadline:
                    return f"it was attached less than {self._holddown:.0f} s ago"
                self._clock.sleep(min(left, 1.0))
        self._approved.add(attachment.attachment_id)
        return True
