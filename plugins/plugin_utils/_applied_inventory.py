# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Parse the inventory that an instance of a Terraform cluster last applied. No I/O. PRIVATE to the collection.

Such an instance configures itself with Ansible and saves its inventory, which the nat_host_settings action reads.
The file is untrusted: a compromised instance must not run code on the control node or change how Ansible connects.
"""

from __future__ import annotations

import json
from collections.abc import Collection, Mapping
from typing import Any

INVENTORY_PATH = "/etc/evernat/inventory.json"
# These variables must match the control node's inventory, or the file describes another cluster.
CLUSTER_ID_VARIABLES = ("cluster_name", "cluster_region")
TEMPLATE_MARKERS = ("{{", "{%", "{#", "#jinja2:")  # ansible-core 2.18 renders any string that is not marked unsafe


class InvalidInventory(ValueError):
    """The file cannot be used. The caller puts the file's path in front of the message."""


def variables(content: bytes, host: str, accepted: Collection[str], expected: Mapping[str, Any]) -> dict[str, Any]:
    """Return the accepted variables of a host, and ignore all others.

    expected: the values of CLUSTER_ID_VARIABLES in the control node's inventory.
    """
    try:
        inventory_group = json.loads(content)["evernat_hosts"]
        all_vars = {**inventory_group["vars"], **(inventory_group.get("hosts", {}).get(host) or {})}
    except (ValueError, LookupError, TypeError, AttributeError, RecursionError) as error:
        raise InvalidInventory("is not a JSON inventory with the group evernat_hosts.") from error
    kept = {name: value for name, value in all_vars.items() if name in accepted}
    templates = [name for name, value in kept.items() if _has_template(value)]
    if templates:
        raise InvalidInventory(
            f"has a Jinja template in {', '.join(templates)}. Templates from an instance are never rendered on the"
            " control node: use a plain value in the module's settings."
        )
    for name in CLUSTER_ID_VARIABLES:
        if kept.get(name) != expected.get(name):
            raise InvalidInventory(
                f"has {name} {kept.get(name)!r}, but your inventory has {expected.get(name)!r}. Create your inventory"
                " again with `terraform output -raw inventory`."
            )
    return kept


def _has_template(value: Any) -> bool:
    """Search the value's JSON for a template. JSON's own braces never form a marker, as a quoted key follows them."""
    text = json.dumps(value)
    return any(marker in text for marker in TEMPLATE_MARKERS)
