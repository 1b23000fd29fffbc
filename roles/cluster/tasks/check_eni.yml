# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Refuse a new ENI ID, MAC address or private address that contradicts EC2. The playbook configure and the roles router and cluster import this
# before their first change. Requires __router_wanted or __cluster_wanted, the validated role variables.
- name: Compare changed ENI settings with EC2
  evernat.aws.nat_host_eni:
    router: "{{ __router_wanted | default({}) | dict2items | selectattr('key', 'in', ['eni_mac', 'eni_ip', 'services']) | items2dict }}"
    cluster: "{{ __cluster_wanted | default(__cluster_unvalidated) | dict2items | selectattr('key', 'in', __cluster_unvalidated) | items2dict }}"
  vars:
    # The role router runs first, and its play may already have the variables of the role cluster.
    __cluster_unvalidated:
      eni_id: "{{ cluster_eni_id | default('') }}"
      eni_mac: "{{ cluster_eni_mac | default('') }}"
      eni_ip: "{{ cluster_eni_ip | default('') }}"
      services: "{{ cluster_services | default([]) }}"
      region: "{{ cluster_region | default('') }}"
      endpoint: "{{ cluster_endpoint | default('') }}"
  # The provision role and the Terraform module take these values from EC2. Terraform's nodes also run this role unattended.
  when: __provision_is_node is not defined and cluster_managed_by | default('') != 'terraform'
