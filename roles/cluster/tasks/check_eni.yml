# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Refuse a new ENI ID, MAC address or private address that contradicts EC2. The playbook configure and the roles router and cluster import this
# before their first change. __router_wanted holds the router's validated variables, if that role is part of the run.

# The role router runs first, and its play may have any or none of these variables.
- name: Read the ENI settings
  evernat.aws.role_settings:
    role: cluster
    command: eni_check
  register: __cluster_eni_settings

- name: Compare changed ENI settings with EC2
  evernat.aws.nat_host_eni:
    router: "{{ __router_wanted | default({}) }}"
    cluster: "{{ __cluster_eni_settings }}"
  # The provision role and the Terraform module take these values from EC2. Terraform's nodes also run this role unattended.
  when: __provision_is_node is not defined and __cluster_eni_settings.managed_by | default('') != 'terraform'
