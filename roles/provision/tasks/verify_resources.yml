# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Check a NAT cluster's AWS resources without changing them. Used by verify.yml and the playbook site.
- name: Verify the cluster in AWS
  evernat.aws.nat_pair_verify:
    # Skip the route tables whose change is pending. In a shared VPC, the owning account has been asked to point them to the cluster.
    # __provision_routed is the result of set_routes.yml, and is undefined if that file has not run.
    asked_route_table_ids: "{{ (__provision_routed | default({})).asked_route_table_ids | default([]) }}"
    follows_change: "{{ (__provision_routed | default({})).changed | default(false) }}"
    needs_nodes: "{{ __provision_needs_nodes | default(false) }}"  # the playbook verify sets this
    replacement: "{{ __verify_replacement | default(true) }}"
  # The result describes the cluster and its instances, for inventory.yml.
  register: __provision_result
