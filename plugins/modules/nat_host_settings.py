#!/usr/bin/python
# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)

from __future__ import annotations

DOCUMENTATION = r"""
module: nat_host_settings
version_added: 0.4.0
short_description: (internal) Get the role variables of a node that was set up by Terraform or the configure playbook
description:
  - If the variable C(evernat_owner) is set, the node belongs to a Terraform cluster. The module reads the settings from
    C(/etc/evernat/inventory.json) on the instance. It accepts only C(verify_egress_url) and the variables of the roles
    C(router), C(cluster) and C(monitoring), and fails if a value contains a template.
  - Without that variable, it uses the inventory of the playbook C(configure) and does not contact the instance.
  - It validates the settings and derives the node's own variables, as M(evernat.aws.nat_pair_parts) does.
  - PRIVATE to the collection. It may change in any release.
author:
  - evernat.aws contributors (!UNKNOWN)
extends_documentation_fragment: evernat.aws._attributes.host
options: {}
"""

EXAMPLES = r"""
- name: Read the node's settings
  evernat.aws.nat_host_settings:
  become: true
  register: settings
"""

RETURN = r"""
variables:
  description: The variables to add to the host. Secrets are never included.
  returned: success
  type: dict
  sample: {cluster_eni_id: eni-0123456789abcdef0, router_sync_address: 10.0.1.11}
"""

# The implementation is in plugins/action/nat_host_settings.py.
