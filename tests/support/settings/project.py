# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""A user's Ansible project with real inventory files, whose settings are read in this process."""

from __future__ import annotations

import contextlib
import json
from collections.abc import Iterator, Mapping
from pathlib import Path
from typing import Any
from unittest import mock

from ansible import context as cli
from ansible.inventory.manager import InventoryManager
from ansible.parsing.dataloader import DataLoader
from ansible.playbook.play import Play
from ansible.template import Templar
from ansible.vars.hostvars import HostVars
from ansible.vars.manager import VariableManager
from ansible_collections.evernat.aws.plugins.plugin_utils._settings import provisioned, reader, specs
from ansible_collections.evernat.aws.plugins.plugin_utils._settings.places import Context
from ansible_collections.evernat.aws.plugins.plugin_utils._settings.problem import texts

from tests.support.plugins.role_variables import Judged, inside

Variables = Mapping[str, Any]


def write_variables(folder: Path, files: Variables) -> None:
    """Write group_vars and host_vars. The hosts are localhost, and those whose name begins with nat."""
    for name, variables in files.items():
        path = folder / ("host_vars" if name.startswith(("nat", "localhost")) else "group_vars") / f"{name}.yml"
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(variables if isinstance(variables, str) else json.dumps(variables))


class Project:
    """A project in `folder`, which is the working directory. `files` are the variables beside its inventory."""

    def __init__(self, folder: Path, groups: Variables, files: Variables, extra: Variables | None = None) -> None:
        self.folder = folder
        self.playbook = "evernat.aws.site"  # on the command line
        self.sources = [str(folder / "inventory/hosts.json")]
        self._extra = extra or {}
        (folder / "inventory").mkdir(parents=True)
        (folder / "inventory/hosts.json").write_text(json.dumps(groups))
        write_variables(folder / "inventory", files)

    def site(self, host: str = "nat", is_site: bool = True, **facts: Any) -> Judged:
        """Read the settings as the first task of `site` does. Otherwise, as the role provision does."""
        with self._task(host) as (context, given):
            variables = inside("provision", {**given, **facts}, host)
            reading = provisioned.read(context, variables, lambda: "eu-west-1")
            reading = provisioned.deployment(context, variables, reading, is_site)
            problems = [*reading.problems, *provisioned.conflicts(context, variables)]
        return Judged(reading.settings, texts(problems), reading.warnings)

    def role(self, role: str, host: str = "nat-a") -> Judged:
        """Read the settings as a role does on a node."""
        with self._task(host) as (context, given):
            reading = reader.read(context, inside(role, given, host), [role], complete=[role])
        return Judged(specs.without_secrets(role, reading.settings[role]), texts(reading.problems), reading.warnings)

    @contextlib.contextmanager
    def _task(self, host: str) -> Iterator[tuple[Context, dict[str, Any]]]:
        loader = DataLoader()
        loader.set_basedir(str(specs.ROLES_DIR.parent / "playbooks"))
        inventory = InventoryManager(loader, self.sources)
        manager = VariableManager(loader, inventory)
        manager._extra_vars = dict(self._extra)
        play = Play.load({"hosts": host, "tasks": [{"name": "A task", "action": "debug"}]}, manager, loader)
        task = play.tasks[0].block[0]
        clusters = inventory.get_groups_dict().get("evernat_pairs", [host])
        variables = {
            **manager.get_vars(play, inventory.get_host(host), task),
            "hostvars": HostVars(inventory, manager, loader),
            "ansible_play_hosts": clusters,
        }
        with contextlib.chdir(self.folder), mock.patch.object(cli, "CLIARGS", {"args": [self.playbook]}):
            yield Context(task, Templar(loader, variables=variables)), variables
