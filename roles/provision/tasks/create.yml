# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Create or update a NAT cluster's AWS resources. Imported by resources.yml and remove_nodes.yml.
# The nat_pair action reads the provision_* variables and the nodes' SSH settings itself.
- name: Create the AWS resources
  evernat.aws.nat_pair:
    # The `site` playbook sets this variable. It skips the client routes here ("without") and changes them once the nodes are configured.
    routes: "{{ 'without' if __provision_routes_come_last | default(false) else omit }}"
    in_user_playbook: "{{ __provision_in_user_playbook | default(omit) }}"  # main.yml sets this
    egress_url: "{{ verify_egress_url | default('https://checkip.amazonaws.com') }}"  # returns the control node's public IP, to allow SSH from it
  # The result describes the cluster and its instances, for inventory.yml.
  register: __provision_result
