# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Find changes that all nodes of a cluster must get in the same run. No I/O. PRIVATE to the collection.

A run that lacks a node, because of --limit or because the node is down, may still repair the others. So a setting
counts as changed only if the node has a record of another value. A missing or damaged file is no such record.
"""

from __future__ import annotations

import hashlib
import re
from collections.abc import Iterator, Mapping, Sequence
from typing import Any, NamedTuple

from ansible_collections.evernat.aws.plugins.plugin_utils._cluster_plan import patience_ms

Settings = Mapping[str, Any]

# The variables that must be equal on all nodes, by role.
VARIABLES = {
    "router": ("router_replication", "router_rule_priority", "router_sync_port", "router_table"),
    "cluster": (
        "cluster_authkey", "cluster_consensus", "cluster_fencing", "cluster_knet_ping", "cluster_replication",
        "cluster_route_table", "cluster_rule_priority", "cluster_token", "cluster_wait_for_all",
    ),
}  # fmt: skip
# The variables that set a parameter in Pacemaker's configuration (the CIB), which all nodes use at once.
PARAMETERS = {
    "router_replication": "replication",
    "router_rule_priority": "rule_priority",
    "router_table": "route_table",
    "cluster_replication": "replication",
    "cluster_route_table": "route_table",
    "cluster_rule_priority": "rule_priority",
}
# Reads only files, so that it also works while the services are stopped.
SCRIPT = r"""key=/etc/corosync/authkey
LC_ALL=C grep -sqzxE '[!-~]{256}' $key && echo "key_hash: $(sha256sum <$key)"
cat /etc/corosync/corosync.conf 2>/dev/null
grep -s '^ *Port ' /etc/conntrackd/conntrackd.conf
grep -sE '<nvpair id="(eni|eip|watch|evernat-options)-' /var/lib/pacemaker/cib/cib.xml
exit 0"""
KNET_KEYS = {"interval": "knet_ping_interval", "timeout": "knet_ping_timeout", "pong_count": "knet_pong_count"}


class Applied(NamedTuple):
    """The shared settings in a node's files. Each part is empty if its file is missing or not the cluster's."""

    key_hash: str
    name: str  # of the cluster
    corosync: Mapping[str, str]
    node_names: Sequence[str]
    parameters: Mapping[str, str]  # of the CIB
    sync_port: str


def parse(output: str, host: str) -> Applied:
    """Parse the output of SCRIPT on the node `host`."""
    options = re.findall(r"^\s*(\w+): *(\S+)", output, re.MULTILINE)
    names = [value for key, value in options if key == "name"]
    is_own = host in names  # Debian's default file has the node node1
    port = re.search(r"^ *Port (\d+)", output, re.MULTILINE)
    return Applied(
        key_hash=dict(options).get("key_hash", ""),
        name=next((value for key, value in options if key == "cluster_name" and is_own), ""),
        corosync=dict(options) if is_own else {},
        node_names=names if is_own else [],
        parameters=dict(re.findall(r'<nvpair [^>]*name="([^"]+)" value="([^"]*)"', output)),
        sync_port=port[1] if port else "",
    )


def changes(applied: Applied, roles: Mapping[str, Settings], key: str) -> list[str]:
    """Describe each change. `roles` has the validated settings by role, and `key` is cluster_authkey."""
    found = [*_parameter_changes(applied, roles)]
    if "router" in roles:
        found += _port_changes(applied, roles["router"])
    if "cluster" in roles:
        found += [*_key_changes(applied, key), *_timer_changes(applied, roles["cluster"])]
        found += [*_corosync_changes(applied, roles["cluster"]), *_fencing_changes(applied, roles["cluster"])]
    return found


def _changed(name: str, old: Any, new: Any) -> Iterator[str]:
    if _text(old) != _text(new):
        yield f"{name} from {_text(old)} to {_text(new)}"


def _text(value: Any) -> str:
    return str(value).lower() if isinstance(value, bool) else str(value)


def _parameter_changes(applied: Applied, roles: Mapping[str, Settings]) -> Iterator[str]:
    for name, parameter in PARAMETERS.items():
        role, _underscore, key = name.partition("_")
        if role in roles and parameter in applied.parameters:
            yield from _changed(name, applied.parameters[parameter], roles[role][key])


def _port_changes(applied: Applied, router: Settings) -> Iterator[str]:
    offsets = [each.get("port_offset", 0) for each in router["services"]] or [0]
    ports = [str(router["sync_port"] + offset) for offset in offsets]
    if router["replication"] and applied.sync_port not in ("", *ports):
        yield f"router_sync_port to {router['sync_port']}"


def _key_changes(applied: Applied, key: str) -> Iterator[str]:
    if key and applied.key_hash not in ("", hashlib.sha256(key.encode()).hexdigest()):
        yield "cluster_authkey"


def _timer_changes(applied: Applied, cluster: Settings) -> Iterator[str]:
    """Compare with corosync.conf and with the CIB. If only the file differs, someone has edited it."""
    patience = applied.parameters.get("patience_ms")
    is_in_cib = patience == str(patience_ms(cluster))
    if "token" not in applied.corosync:
        if patience and not is_in_cib:
            yield "cluster_token or cluster_consensus"
        return
    found = [
        *_changed("cluster_token", applied.corosync["token"], cluster["token"]),
        *_changed("cluster_consensus", applied.corosync.get("consensus", 0), cluster["consensus"]),
    ]
    if not is_in_cib or len(found) > 1:  # the CIB has only their sum
        yield from found


def _corosync_changes(applied: Applied, cluster: Settings) -> Iterator[str]:
    old = applied.corosync
    if not applied.name:
        return
    yield from _changed("cluster_name", applied.name, cluster["name"])
    for key, option in KNET_KEYS.items():
        yield from _changed(
            f"cluster_knet_ping.{key}", old.get(option, "unset"), cluster["knet_ping"].get(key, "unset")
        )
    if "wait_for_all" in old:
        yield from _changed("cluster_wait_for_all", old["wait_for_all"] == "1", cluster["wait_for_all"])
    # A node's address may change: the old one belongs to an instance that was replaced.
    names = sorted(node["name"] for node in cluster["nodes"])
    yield from _changed("the nodes", " and ".join(sorted(applied.node_names)), " and ".join(names))
    has_second_link = any(node.get("second_address") for node in cluster["nodes"])
    if len(names) == len(applied.node_names) == 2 and has_second_link != ("ring1_addr" in old):  # a ring always has one
        yield "the nodes' second_address"


def _fencing_changes(applied: Applied, cluster: Settings) -> Iterator[str]:
    """Each node needs the fence agent. Turning fencing off needs nothing, and its IAM permission is already gone."""
    if cluster["fencing"] == "aws" and applied.parameters.get("stonith-enabled") == "false":
        yield "cluster_fencing from none to aws"


def incomplete_run(host: str, absent: Sequence[str], found: Sequence[str]) -> str:
    return (
        f"This run would change {', '.join(found)} on {host}, but not on {' and '.join(absent)}. All nodes must get"
        f" such a change together. {_include(absent)} To repair only {host}, use the previous settings."
    )


def missing_key(host: str, absent: Sequence[str]) -> str:
    return (
        f"{host} has no Corosync key, and a new one would split it from {' and '.join(absent)}. {_include(absent)}"
        " Or set cluster_authkey to the cluster's key."
    )


def disagreement(name: str, hosts: Sequence[str]) -> str:
    return (
        f"{name} differs between {' and '.join(hosts)}, but all nodes must have the same value. Set it for their"
        " group, and remove it from the variables of single nodes."
    )


def _include(absent: Sequence[str]) -> str:
    return f"Include {' and '.join(absent)} in the run: check --limit, and that Ansible reaches every node."
