# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""A deployed cluster with the egress filter, and servers that its clients may or may not reach."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from lab.cluster import wait_for
from lab.services import Services
from tests.support.e2e.egress_sites import SECONDS, Connections, attempt
from tests.support.e2e.trials import tried
from tests.support.netns.egress_cases import ALLOW, REACHED, REFUSED, curl

UNIT = "evernat-egress.service"
ENFORCED = {"mode": "enforce", "allow": ALLOW}
LISTED, CDN, UNLISTED = "api.example", "cdn.files.example", "neighbor.example"


class Cluster(Services):
    """A cluster of either topology. `active` and `standby` refer to the first client's egress IP."""

    @property
    def has_services(self) -> bool:
        return self.lab.settings.zones > 1

    @property
    def active(self) -> str:
        if not self.has_services:
            return self.lab.holder()
        name = self.holders()["nat-a"]
        return next(node for node in self.lab.pair() if self.pair.name(node) == name)

    @property
    def standby(self) -> str:
        return self.lab.peer(self.active)

    def move_command(self, target: str) -> list[str]:
        return ["evernat", "move", self.pair.name(target), *(["--service=nat-a"] if self.has_services else [])]

    def switch_over(self) -> None:
        target = self.standby
        self.pair.run(target, *self.move_command(target), timeout=2 * SECONDS)
        assert self.active == target

    def apply(self, egress: dict[str, Any], **options: Any) -> None:
        self.pair.set_variables({"router_egress": egress})
        self.pair.playbook("site", **options)

    def fetch(self, *names: str, client: str = "client") -> list[str]:
        return [attempt(self.lab, curl(f"https://{name}"), client) for name in names]

    def assert_filtering(self) -> None:
        for zone in self.lab.account.zones:
            assert self.fetch(LISTED, CDN, UNLISTED, client=zone.client) == [REACHED, REACHED, REFUSED]

    def assert_trial_passes(self, faults: str) -> None:
        def state() -> list[str]:
            script = "cat /etc/evernat/egress.*; ls -d /var/lib/*egress*; nft list set ip evernat_egress exempt_servers"
            return [self.pair.run(node, "sh", "-ec", script) for node in self.lab.pair()]

        before = state()
        with Connections(self.lab, UNLISTED) as unlisted, unlisted.opening(2.0):
            _, record = tried(self.pair, "-e", f"trial_faults={faults}")
        assert record["runs"]
        assert record["harm"] == []
        assert set(unlisted.finish()) == {REFUSED}
        assert state() == before

    def problems(self, node: str) -> set[str]:
        return {each["kind"] for each in self.said(node)["troubles"]}

    def daemon_pid(self, node: str) -> str:
        return self.pair.run(node, "systemctl", "show", "--value", "--property=MainPID", UNIT).strip()

    def wait(self, what: str, condition: Callable[[], bool]) -> None:
        wait_for(what, condition, SECONDS, self.told)

    def wait_for_output(self, node: str, command: str, text: str) -> None:
        def output() -> str:
            return self.pair.run(node, *command.split())

        wait_for(f"`{command}` prints {text}", lambda: text in output(), SECONDS, output)
