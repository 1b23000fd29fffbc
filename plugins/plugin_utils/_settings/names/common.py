# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The variables whose names other tools use too, such as Kubernetes or a database. No I/O. PRIVATE to the collection.

Such a variable is certainly ours only if it is passed with -e, or set for one of the collection's groups or hosts.
"""

from __future__ import annotations

import re
from typing import Any

from ansible_collections.evernat.aws.plugins.plugin_utils._settings import specs
from ansible_collections.evernat.aws.plugins.plugin_utils._settings.values import conversion

NAMES = frozenset(
    ("cluster_data_path", "cluster_endpoint", "cluster_name", "cluster_nodes", "cluster_region", "cluster_replication",
     "cluster_route_table_ids", "cluster_security_group_ids", "cluster_services", "cluster_subnet_cidr",
     "cluster_timeout", "cluster_token", "monitoring_exporters", "monitoring_interval", "monitoring_region",
     "router_hosts")
)  # fmt: skip
# The nodes may inherit these from a group such as `all`. Their defaults are safe, and the value can show whose it is.
RECOGNIZABLE = ("cluster_endpoint", "cluster_timeout", "cluster_token", "monitoring_interval")
AWS_HOST_PATTERN = re.compile(r"\.(amazonaws\.com(\.cn)?|api\.aws)\b")
KUBERNETES_PORT_PATTERN = re.compile(r":6443\b")
EC2_PATTERN = re.compile(r"\bec2\b", re.IGNORECASE)
DURATION_PATTERN = re.compile(r"[0-9.,]{1,12} ?[a-zA-Z]{0,12}")


def is_foreign_value(name: str, value: Any) -> bool:
    """Return whether the value of a recognizable variable belongs to another tool, and is no slip in one of ours."""
    text = str(value).strip()
    if name == "cluster_endpoint":
        return value is not None and _is_foreign_endpoint(text)
    if name == "cluster_token" and DURATION_PATTERN.fullmatch(text):
        return False  # another tool's token is a secret
    _valid, problems = conversion.convert_all({name: value}, {name: specs.option(name)})
    return bool(problems)


def _is_foreign_endpoint(text: str) -> bool:
    if not text or EC2_PATTERN.search(text):
        return False
    is_url = text.lower().startswith(("http://", "https://"))
    return not is_url or bool(AWS_HOST_PATTERN.search(text) or KUBERNETES_PORT_PATTERN.search(text))


def ignored_warning(name: str) -> str:
    """Return the warning for a foreign value. It omits the value, which may be a secret."""
    return (
        f"{name} has no effect on the NAT: its value seems to be another tool's, and is set for a group that is not"
        " only the NAT's. If you mean the NAT's setting, set it for the group evernat_hosts."
    )
