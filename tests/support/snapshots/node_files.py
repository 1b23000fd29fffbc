# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Print the files of nat-a in each topology as JSON, with the CIB as one of them.

It is a program of its own, because Ansible's plugin loader cannot run inside pytest.
"""

from __future__ import annotations

import json

from tests.support.settings.node import rendered, validated  # sets up the plugin loader

# isort: split
from tests.support.settings.examples import EXAMPLES
from tests.support.snapshots.inventories import EXISTING, ZONES


def files_of(inventory: dict) -> dict[str, str]:
    node = validated(inventory["evernat_hosts"]["vars"], {"cluster_authkey": EXAMPLES["cluster_authkey"]})
    found = {**rendered(node, "router"), **rendered(node, "cluster")}
    files = {path: content for path, content in found.items() if path.startswith("/etc/co")}
    return {**files, "/var/lib/pacemaker/cib/cib.xml": found["properties.xml"] + found["resources.xml"]}


if __name__ == "__main__":
    print(json.dumps({"eni": files_of(EXISTING), "zones": files_of(ZONES)}))
