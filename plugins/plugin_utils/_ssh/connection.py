# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Complete a node's connection settings, and find those with which a login must fail. PRIVATE to the collection.

The user's settings for the node or its groups always apply. An address, user or interpreter that is set for all hosts
is meant for other machines, and is replaced.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from typing import Any

from ansible.plugins.loader import connection_loader
from ansible_collections.evernat.aws.plugins.plugin_utils._ssh import openssh
from ansible_collections.evernat.aws.plugins.plugin_utils._ssh.inventory import Node, variables_of

SSH_PLUGINS = ("ssh", "smart", "paramiko", "paramiko_ssh", "libssh")
ARGUMENT_OPTIONS = ("ssh_args", "ssh_common_args", "ssh_extra_args")
ACCEPT_NEW = "-o StrictHostKeyChecking=accept-new"


class Connection:
    """The connection to a node. `address`, `user` and `port` are the role's values; `port` is None unless it is set."""

    def __init__(self, node: Node, address: str, user: str, port: int | None) -> None:
        self._node, self._address, self._role_port = node, address, port
        self.defaults: dict[str, Any] = {}  # the variables to add to the node
        self.host = str(self._complete(variables_of("host"), address))
        self.user = self._complete(variables_of("remote_user"), user)
        self._complete(["ansible_python_interpreter"], "/usr/bin/python3")
        if str(node.get("ansible_connection")).rpartition(".")[2] == "local":
            self._complete(["ansible_connection"], "ssh")
        if not node.has("ansible_pipelining"):
            self.defaults["ansible_pipelining"] = True
        self._plugin = str(node.get("ansible_connection") or "ssh")
        self.uses_ssh = self._plugin.rpartition(".")[2] in SSH_PLUGINS
        self._config = self._read_config()
        wanted_port = node.specific_value(variables_of("port")) or (None if self._is_tunnel else port)
        if wanted_port and str(wanted_port) != str(self._config.port):
            self._complete(variables_of("port"), wanted_port)
            self._config = self._read_config()

    def _complete(self, variables: list[str], default: Any) -> Any:
        """Give a variable and its aliases the node's specific value or else the default, and return that value."""
        node = self._node
        value = node.specific_value(variables) or default
        names = [each for each in variables if each == variables[0] or node.has(each)]
        added = {each: value for each in names if not node.specific_value([each])}
        self.defaults.update(added)
        node.add(added)
        return value

    def _read_config(self) -> openssh.Config:
        if not self.uses_ssh:
            return openssh.Config(self.host)
        arguments = " ".join(self._node.option(each) or "" for each in ARGUMENT_OPTIONS)
        return openssh.config(self.host, self._node.option("port"), arguments)

    @property
    def _is_tunnel(self) -> bool:
        """Whether ssh connects to a forwarded port on the control node, which says nothing about the node's port."""
        return bool(re.fullmatch(r"localhost|127[.0-9]+|::1", self._config.hostname))

    @property
    def instance_port(self) -> int:
        """The port on which the instance must accept SSH."""
        return self._role_port or (openssh.DEFAULT_PORT if self._is_tunnel else self._config.port)

    @property
    def is_indirect(self) -> bool:
        """Whether the node may see another source address than the control node's."""
        return not self.uses_ssh or self._config.has_proxy or self._config.hostname != self._address

    def host_key_arguments(self) -> dict[str, str]:
        """Return the variable that makes ssh trust a new host key on first use, unless the user has chosen a policy."""
        node = self._node
        if node.has("ansible_ssh_extra_args") and not self._config.prompts_for_host_key:
            return {}
        for option in ("ssh_extra_args", "ssh_common_args"):
            name, current = variables_of(option)[-1], node.option(option) or ""
            value = current if ACCEPT_NEW in current else f"{current} {ACCEPT_NEW}".strip()
            node.add({name: value})
            if node.get(name) == value:  # otherwise -e or a host_vars file overrides it
                return {name: value}
        return {}

    def public_keys(self) -> dict[str, str]:
        """Return the public keys of the identities that ssh offers, by source. An unusable one is an empty string."""
        text, file = self._node.option("private_key"), self._node.option("private_key_file")
        if text:
            return {"ansible_private_key": openssh.public_key_of_text(text)}
        files = [file] if file else sorted(self._config.identity_files, key=lambda each: "ed25519" not in each)
        return {f"{each.removesuffix('.pub')}.pub": openssh.public_key_of_file(each) for each in files}

    def problems(self) -> Iterator[str]:
        """Yield the reasons why Ansible could not connect."""
        name, config = self._node.name, self._config
        if not self.uses_ssh and not connection_loader.has_plugin(self._plugin):
            yield f"ansible_connection is {self._plugin}, and Ansible has no such plugin. Install its collection."
        if not self.uses_ssh or self._node.option("ssh_executable") != "ssh":  # a wrapper may supply anything
            return
        if not config.is_valid:
            yield (
                f"ssh rejects its options for {name}. Correct ~/.ssh/config or Ansible's {', '.join(ARGUMENT_OPTIONS)}:"
                " `ssh -G OPTIONS HOST` shows the error."
            )
        elif re.fullmatch("i-[0-9a-f]+", config.hostname) and not config.has_proxy:
            yield (
                f"ansible_host of {name} is an instance ID, but ssh has no ProxyCommand for it. Set one in"
                " ~/.ssh/config or ansible_ssh_common_args."
            )
        elif config.hostname == self._address and config.port != self.instance_port:
            yield (
                f"Ansible would connect to port {config.port} of {name}, but provision_ssh_port is"
                f" {self.instance_port}. Remove one of the two settings."
            )
