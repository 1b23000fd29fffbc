# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read which tool built this cluster: the Ansible playbook `site`, the playbook `configure`, or Terraform.

The tool determines which fixes `evernat` suggests and whether a failover may create routes. Ansible writes it from the
role variable cluster_managed_by. It is a file and not a resource parameter, so changing it never makes Pacemaker reload
or restart anything.
"""

from __future__ import annotations

MANAGED_BY_FILE = "/etc/evernat/managed_by"
AUTOSCALING_UNIT_FILE = "/etc/systemd/system/evernat-group.service"  # exists if Auto Scaling replaces lost nodes
SITE, CONFIGURE, TERRAFORM = "site", "configure", "terraform"
TOOLS = (SITE, CONFIGURE, TERRAFORM)


def read_tool() -> str:
    """Return one of TOOLS. Ansible writes no file for the default, the playbook `site`."""
    try:
        with open(MANAGED_BY_FILE, encoding="ascii") as file:
            tool = file.read(64).strip()
    except (OSError, ValueError):
        return SITE
    return tool if tool in TOOLS else SITE


def may_create_routes() -> bool:
    """Return whether a failover may create a missing route.

    It may not if Terraform manages the routes: a failover during `terraform destroy` would recreate deleted ones.
    """
    return read_tool() != TERRAFORM
