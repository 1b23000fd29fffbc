# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The context of a case: the cluster and the roles of its nodes when the case started."""

from __future__ import annotations

import threading
from dataclasses import dataclass, field
from typing import Any

from lab.account import FLOATING_ADDRESS, Zone
from lab.aws.snapshot import InterfaceRecord
from lab.lab import Lab
from lab.pair import Pair


@dataclass(frozen=True)
class Scene:
    """The roles in a case. `holder` and `standby` are instance IDs, and do not change at a failover.

    `variables` are the deployment's playbook arguments, which later runs need to keep the configuration. `struck` is
    set when a fault that waits for an EC2 call has been triggered.
    """

    pair: Pair
    holder: str
    standby: str
    variables: tuple[str, ...] = ()
    struck: threading.Event = field(default_factory=threading.Event, init=False, compare=False)

    agent = "eni"  # the resource agent that provides NAT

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
        """The nodes other than the holder and its standby."""
        return []

    @property
    def everyone(self) -> list[str]:
        return [*self.both, *self.third]

    def hosts(self, at: str) -> list[str]:
        """Return the instances that a step's `at` selects."""
        words = {"holder": [self.holder], "standby": [self.standby], "both": self.both}
        return {**words, "third": self.third, "all": self.everyone}[at]

    @property
    def suffix(self) -> str:
        """The suffix of the resource and attribute names that belong to the holder's egress IP."""
        return ""

    @property
    def resource(self) -> str:
        return self.agent + self.suffix

    @property
    def zone(self) -> Zone:
        """The AZ of the holder's clients."""
        return self.lab.account.zones[0]

    @property
    def snat_address(self) -> str:
        """The address that conntrack translates the holder's clients to."""
        return FLOATING_ADDRESS

    def interface(self, instance: str) -> InterfaceRecord:
        """Return the NAT ENI that a node uses while it is active."""
        return self.lab.interface()

    def address(self, instance: str) -> str:
        """Return the private address behind the Elastic IP while a node is active."""
        return FLOATING_ADDRESS

    def assign(self, instance: str) -> None:
        """Give the unattached ENI to an instance, as an operator would."""
        interface = self.lab.interface().id
        self.lab.ec2.attach_network_interface(NetworkInterfaceId=interface, InstanceId=instance, DeviceIndex=1)

    def told(self) -> dict[str, Any]:
        """Return additional fields for the history's "run" event."""
        return {}

    def is_moved(self) -> bool:
        """Return whether the standby has the ENI or Elastic IP in EC2."""
        return self.lab.is_attached_to(self.standby)

    def is_home(self) -> bool:
        """Return whether the holder has the ENI or Elastic IP in EC2."""
        return self.lab.is_attached_to(self.holder)

    def where(self) -> str:
        """Describe the current attachment or association."""
        return str(self.lab.interface().attachment)
