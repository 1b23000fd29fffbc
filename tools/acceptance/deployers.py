# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Deploy, change and remove the cluster under test with Ansible or Terraform, through their documented commands."""

from __future__ import annotations

import json
import re
import shutil
import time
from abc import ABC, abstractmethod
from dataclasses import dataclass, field
from typing import Any

from tools.acceptance.account import RUN_TAG, Account, Failure, Json
from tools.acceptance.network import Network
from tools.acceptance.workspace import CLONE, Workspace

DESTROY_RETRY_SECONDS = 60.0
ROLE_PREFIXES = ("router_", "cluster_", "monitoring_")  # of the variables that Terraform takes in `settings`
# Each tool's setting for the instance type, with its default.
NODE_TYPE_SETTINGS = {"ansible": ("provision_instance_type", "t3.small"), "terraform": ("instance_types", "t4g.small")}


@dataclass
class Deployer(ABC):
    """A single-AZ cluster with Elastic IP failover. `overrides` are the user's settings."""

    account: Account
    workspace: Workspace
    name: str
    ssh_cidr: str
    overrides: Json
    retried: dict[str, str] = field(default_factory=dict)  # for the report: the errors of commands that were repeated

    @property
    def tags(self) -> dict[str, str]:
        return {**self.account.tags, RUN_TAG: self.name}

    @abstractmethod
    def deploy(self, network: Network) -> None:
        """Create the cluster."""

    @abstractmethod
    def deploy_again(self) -> None:
        """Repeat the deployment. Raise Failure if that changes anything."""

    @abstractmethod
    def playbook(self, name: str, **variables: Any) -> str:
        """Run a playbook on the cluster, and return its output."""

    @abstractmethod
    def end_bypass(self, bypass_id: str) -> None:
        """Return the clients to the cluster."""

    @abstractmethod
    def remove(self) -> None:
        """Delete the cluster."""


class Ansible(Deployer):
    def deploy(self, network: Network) -> None:
        settings = {
            "provision_name": self.name,
            "provision_subnet_id": network.public_subnet,
            "provision_route_table_ids": [network.private_table],
            "provision_failover": "elastic_ip",
            "provision_admin_cidrs": [self.ssh_cidr],
            "provision_tags": self.tags,
        }
        self.workspace.write("pair.json", {**self.overrides, **settings})
        self.playbook("site")

    def deploy_again(self) -> None:
        output = self.playbook("site")
        if tasks := changed_tasks(output):
            raise Failure(f"The second run of site reported changes: {'; '.join(tasks)}.", output)

    def playbook(self, name: str, **variables: Any) -> str:
        return self.workspace.playbook(name, "-e", "@pair.json", **variables)

    def end_bypass(self, bypass_id: str) -> None:
        self.playbook("site", provision_end_bypass=True)

    def remove(self) -> None:
        self.playbook("teardown", teardown_wait=0)


class Terraform(Deployer):
    _inputs: Json

    def deploy(self, network: Network) -> None:
        public_key = self.workspace.key.with_suffix(".pub").read_bytes()
        self.account.ec2.import_key_pair(
            KeyName=self.name, PublicKeyMaterial=public_key, **self.account.tagged(self.name, "key-pair")
        )
        (self.workspace.folder / "evernat").symlink_to(CLONE)  # only a relative source can read the whole clone
        self._inputs = {
            **{key: value for key, value in self.overrides.items() if not key.startswith(ROLE_PREFIXES)},
            "source": "./evernat/terraform",
            "name": self.name,
            "failover": "elastic_ip",
            "zones": {"a": {"subnet_id": network.public_subnet, "route_tables": {"private": network.private_table}}},
            "key_name": self.name,
            "ssh_cidrs": [self.ssh_cidr],
            "tags": self.tags,
            "settings": {
                **self.overrides.get("settings", {}),
                **{key: value for key, value in self.overrides.items() if key.startswith(ROLE_PREFIXES)},
            },
        }
        self._configure()
        self._run("init")
        self._run("apply", "-auto-approve")
        state = json.loads((self.workspace.folder / "terraform.tfstate").read_text())  # `output` may add warnings
        (self.workspace.folder / "nat.yml").write_text(state["outputs"]["inventory"]["value"])

    def deploy_again(self) -> None:
        try:
            self._run("plan", "-detailed-exitcode")
        except Failure as error:
            raise Failure(f"The second plan was not empty. {error}", error.output) from error

    def playbook(self, name: str, **variables: Any) -> str:
        try:
            return self.workspace.playbook(name, "-i", "nat.yml", provision_tags=self.tags, **variables)
        finally:
            self.workspace.known_hosts.unlink(missing_ok=True)  # a replacement has a new host key

    def end_bypass(self, bypass_id: str) -> None:
        self._inputs["end_bypass"] = bypass_id
        self._configure()
        self._run("apply", "-auto-approve")

    def remove(self) -> None:
        """Repeat a failed `destroy` once, as "If destroy fails" in docs/terraform-reference.md advises."""
        try:
            self._run("destroy", "-auto-approve")
        except Failure as error:
            if not self.account.are_credentials_valid():
                raise
            self.retried["The first destroy, which was repeated"] = str(error)
            time.sleep(DESTROY_RETRY_SECONDS)
            self._run("destroy", "-auto-approve")

    def _configure(self) -> None:
        outputs = {"inventory": {"value": "${module.nat.inventory}"}}
        self.workspace.write("main.tf.json", {"module": {"nat": self._inputs}, "output": outputs})

    def _run(self, *arguments: str) -> str:
        return self.workspace.run(terraform_program(), *arguments)


DEPLOYERS: dict[str, type[Deployer]] = {"ansible": Ansible, "terraform": Terraform}


def node_types(tool: str, overrides: Json) -> list[str]:
    """Return the instance types that the nodes may get."""
    name, default = NODE_TYPE_SETTINGS[tool]
    value = overrides.get(name) or default
    return [str(each) for each in value] if isinstance(value, list) else [str(value)]


def terraform_program() -> str:
    return "tofu" if shutil.which("tofu") and not shutil.which("terraform") else "terraform"


def changed_tasks(output: str) -> list[str]:
    """Return the names of the tasks that reported a change in a playbook's output."""
    tasks = re.split(r"^(?:TASK|RUNNING HANDLER) \[", output, flags=re.MULTILINE)[1:]
    return [task.partition("\n")[0].rpartition("]")[0] for task in tasks if "\nchanged: " in task]
