# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The context of a case: the cluster and the roles of its nodes when the case started."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Any

from lab.lab import Lab
from lab.pair import Pair


@dataclass(frozen=True)
class Scene:
    """`holder` and `standby` are instance ids, and do not follow a move.

    `variables` are those of the playbook that built the pair: without them the next one would change it.
    """

    pair: Pair
    holder: str
    standby: str
    variables: tuple[str, ...] = ()

    @staticmethod
    def of(pair: Pair, variables: tuple[str, ...] = ()) -> Scene:
        return Scene(pair, pair.holder, pair.standby, variables)

    @property
    def lab(self) -> Lab:
        return self.pair.lab

    @property
    def both(self) -> list[str]:
        return [self.holder, self.standby]

    @property
    def third(self) -> list[str]:
        """The other hosts of a ring."""
        return []

    @property
    def everyone(self) -> list[str]:
        return [*self.both, *self.third]

    def hosts(self, at: str) -> list[str]:
        """The instances that a case calls by one of its words."""
        words = {"holder": [self.holder], "standby": [self.standby], "both": self.both}
        return {**words, "third": self.third, "all": self.everyone}[at]

    def told(self) -> dict[str, Any]:
        """What a history says of the pair beyond its hosts."""
        return {}

    def is_moved(self) -> bool:
        """Whether EC2 has given to the standby what the holder had."""
        return self.lab.is_attached_to(self.standby)

    def is_home(self) -> bool:
        """Whether the holder has it, still or again."""
        return self.lab.is_attached_to(self.holder)

    def where(self) -> str:
        """Where that is now, in words."""
        return str(self.lab.interface().attachment)
