# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Keep this node from taking the floating ENI or Elastic IP away from a peer that is still active.

In a network partition Pacemaker may start the resource on both nodes. The resource agent's start action therefore first
pings the "holder", the node that currently has the ENI or Elastic IP.
"""

from __future__ import annotations

from evernat.kernel import icmp, netconfig

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable

    from _evernat_core.api import Clock
    from _evernat_core.eni_plan import Attachment
    from evernat.resources.settings import Settings


PROBE_COUNT = 16  # enough pings to detect the peer over a link with 50 % packet loss
PROBE_INTERVAL = 0.0125  # seconds between pings


def answers(settings: Settings) -> bool:
    """Return whether an active peer answers pings; False if no ping can be sent.

    Without a reply, this takes PROBE_COUNT * PROBE_INTERVAL seconds.
    """
    try:
        source = netconfig.read_primary(settings.mac_address)
        return source is not None and icmp.answers(source, settings.ip_elsewhere, PROBE_COUNT, PROBE_INTERVAL)
    except OSError:
        return False


class HolderGuard:
    """Callback that approves each detach of the ENI for eni_move.py. It returns True, or the reason for a refusal.

    It refuses while the holder answers pings on the ENI's address, unless the detach is already in progress. It also
    waits until the attachment is `holddown` seconds old: a node that is still configuring the ENI does not answer yet.

    own_id: this node's instance ID.
    answers: pings the holder and returns whether it replied.
    attached_for: returns the age in seconds of the attachment with the given ID, or None if it is unknown.
    is_dead: the holder is known to be down, so neither check is needed.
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
        # Probe again if an approved detach has not begun (throttled, for example): the holder may have recovered.
        is_ending = attachment.attachment_id in self._approved and attachment.status == "detaching"
        if not is_ending and attachment.instance_id != self._own_id and not self._is_dead:
            while True:
                if self._answers():
                    return "that node answers probes on the ENI's address"  # tests/faults matches this text
                age = self._attached_for(attachment.attachment_id)
                left = 0.0 if age is None else self._holddown - age
                if left <= 0:
                    break
                if self._clock.now() + left > self._deadline:
                    return f"it was attached less than {self._holddown:.0f} s ago"
                self._clock.sleep(min(left, 1.0))
        self._approved.add(attachment.attachment_id)
        return True
