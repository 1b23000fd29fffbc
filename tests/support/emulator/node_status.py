# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The nodes' drift check and status, run in-process against an emulated account with the nodes' own IAM role."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from contextlib import closing
from pathlib import Path
from typing import Any

import pytest

from _evernat_core import drift
from evernat.aws import own_interface
from evernat.aws.ec2 import Ec2
from evernat.aws.http_client import HttpClient
from evernat.aws.signature import Credentials
from evernat.health import local_troubles, remedies, reports, stale_settings, unready
from evernat.health.catalog import Trouble
from evernat.health.snapshot import Snapshot
from evernat.state import nat64, subnets
from evernat.watcher.checks import drift_scan
from evernat.watcher.checks.vpc_path import PrimaryInterface, VpcPath
from lab.aws import access
from tests.support.snapshots.gateways import Gateways
from tests.support.snapshots.pairs import own

ACTIVE = "nat-a"
STANDBY = "nat-b"


class Nodes:
    """The active node and the standby of the first egress IP, with the variables of the latest `site`."""

    def __init__(self, account: Gateways, folder: Path, patch: pytest.MonkeyPatch) -> None:
        self.account = account
        self.repairs: Sequence[str] = ()
        self._data_path = folder / "router"
        patch.setattr(nat64, "INTERFACES_FILE", str(folder / "nat64"))
        patch.setattr(nat64, "is_new", lambda: False)
        patch.setattr(subnets, "auto_tables", lambda: self.variables["cluster_auto_client_tables"])
        patch.setattr(drift_scan, "CHECK_SECONDS", 600.0)
        self.site()

    def site(self) -> list[str]:
        """Run the stages of the playbook, and return the steps. The nodes keep running."""
        result = self.account.site()
        self.variables = result["hosts"][0]["variables"]
        self.clients = self.variables["router_client_cidrs"]
        self._data_path.write_text("#!/bin/sh\n" + "".join(f"echo {each} 10.0.1.100\n" for each in self.clients))
        self._data_path.chmod(0o755)
        Path(nat64.INTERFACES_FILE).write_text(" ".join(self.eni(each)["interface_id"] for each in (ACTIVE, STANDBY)))
        active = self.account.homes if result["cutover"] else {}  # the playbook reads them only before a cutover
        switched = self.account.switch(**active)
        assert not switched.get("failed"), switched["msg"]
        return [*result["steps"], *switched["steps"]]

    @property
    def service(self) -> Mapping[str, Any]:
        if self.account.topology != "floating_eni":
            return self.variables["cluster_services"][0]
        keys = {"interface_id": "cluster_eni_id", "mac_address": "cluster_eni_mac", "private_ip": "cluster_eni_ip"}
        eni = {key: self.variables[name] for key, name in keys.items()}
        return {
            "allocation_id": self.variables["cluster_eip_allocation_id"],
            "route_table_ids": self.variables["cluster_route_table_ids"],
            "hosts": {ACTIVE: eni, STANDBY: eni},
        }

    def eni(self, name: str) -> Mapping[str, str]:
        return self.service["hosts"][name]

    def instance(self, name: str) -> dict[str, Any]:
        return own(self.account, "describe_instances", "Reservations", name)

    def primary_eni(self, name: str) -> dict[str, Any]:
        return next(each for each in self.instance(name)["NetworkInterfaces"] if each["Attachment"]["DeviceIndex"] == 0)

    def status(self) -> list[Trouble]:
        """Scan EC2 from both nodes, and return the problems that they report."""
        account, region = self.account, self.account.aws.settings.region
        role = account.iam.get_role(RoleName=f"nat-{region}")["Role"]["Arn"]
        sts = access.client("sts", account._endpoint, region)
        keys = sts.assume_role(RoleArn=role, RoleSessionName="node")["Credentials"]
        credentials = Credentials(keys["AccessKeyId"], keys["SecretAccessKey"], keys["SessionToken"])
        with closing(HttpClient(account._endpoint, "EC2")) as server:
            ec2 = Ec2(region, server, lambda *_arguments: credentials)
            active = self._scanner(ec2, ACTIVE, STANDBY).scan()
            standby = self._scanner(ec2, STANDBY, ACTIVE).scan_from_standby()
        return [*_troubles(ACTIVE, active), *_troubles(STANDBY, standby)]

    def _scanner(self, ec2: Ec2, name: str, peer: str) -> drift_scan.DriftScanner:
        eni, peer_ip = self.eni(name), self.eni(peer)["private_ip"]
        place = eni["interface_id"], eni["private_ip"]
        groups = self.variables["cluster_security_group_ids"]
        expected = drift.Expected(*place, self.service["allocation_id"], groups, self.service["route_table_ids"])
        own_groups = [each["GroupId"] for each in self.primary_eni(name)["Groups"]]
        host = PrimaryInterface(own_groups, [self.instance(peer)["PrivateIpAddress"]])

        def why_unfit(client: Ec2, timeout: float, known: Sequence[Any]) -> str:
            found = own_interface.find_problems(
                client,
                *place,
                eni["mac_address"],
                timeout,
                peer_ip=peer_ip,
                data_path=str(self._data_path),
                known=known,
            )
            return "; ".join(each.with_kind for each in found)

        return drift_scan.DriftScanner(
            expected,
            self.repairs,
            lambda: (ec2, lambda _timeout: self.instance(name)["InstanceId"]),
            lambda *_arguments: [],
            eni["mac_address"],
            VpcPath(lambda: self.clients, lambda: host),
            why_unfit=None if eni == self.eni(peer) else why_unfit,
            peer_ip=peer_ip,
        )


def _troubles(name: str, outcome: drift_scan.Outcome) -> Iterator[Trouble]:
    snapshot = Snapshot()
    snapshot.name = name
    snapshot.here = name == ACTIVE
    snapshot.drift = drift.reasons(outcome.found or ())
    snapshot.ec2 = [outcome.trouble] if outcome.trouble else []
    snapshot.rights = [outcome.lacking] if outcome.lacking else []
    snapshot.unserved_subnets = [*outcome.unserved]
    for trouble in (*local_troubles.find(snapshot), *stale_settings.find(snapshot)):
        remedies.choose(trouble, snapshot)
        yield trouble
    if outcome.unfit:
        yield unready.unfit(
            name, reports.message(outcome.unfit), remedies.remedy_in_aws([outcome.unfit], snapshot.tool)
        )
