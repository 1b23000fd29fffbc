# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the hosts serve, and how it is called in Pacemaker: resources, and the watchers' node attributes."""

from __future__ import annotations

BARRED = "barred"  # 1: a constraint of ours keeps the host off
REPLICA = "replica"  # 1: it has the other host's connections
PATH = "path"  # 1: the internet answers it
WANTED = "wanted"  # 1: it is to have the service, by a planned move
TAKEN_BACK = "taken-back"  # when AWS ends the host, a spot instance (seconds of the epoch)
HOLDER = "holder"  # no node's, but a default of Pacemaker's resources: who took the service last


class Service:
    """One host at a time serves it: an interface that the hosts share, or an Elastic IP with its clients' routes.

    name: of the host in whose zone its clients are; empty for an interface. what: moves; whom: the hosts serve with it.
    overlaps: in a planned move both hosts serve. agent: its OCF agent. resource, watcher: their ids in the CIB. suffix:
    how the names of its node attributes end. forget: crm_resource's option to forget a failure, and restart nothing.
    """

    def __init__(self, name: str = "") -> None:
        self.name = name
        self.agent, self.suffix, self.forget, self.overlaps = "eni", "", "--cleanup", False
        self.what = self.whom = "the interface"
        if name:  # after a planned move, Pacemaker restarts a service for a cleanup
            self.agent, self.suffix, self.forget, self.overlaps = "eip", f"-{name}", "--refresh", True
            self.what, self.whom = f"the Elastic IP of {name}", f"the clients of {name}"
        self.resource = self.agent + self.suffix
        self.watcher = f"watch{self.suffix}"


INTERFACE = Service()
