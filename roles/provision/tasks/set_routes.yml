# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Point the default route of each client route table to the NAT cluster, once a node forwards. Used by routes.yml and the playbook site.
# It reads what the node roles have registered on __provision_configured_nodes (vars/main.yml).
- name: Point the client default routes to the cluster
  evernat.aws.nat_pair:
    routes: only  # including the Elastic IPs that move with them
    # One configured node is enough. With --limit, there may be none. The task then fails before it changes a route.
    is_served: "{{ __provision_configured_nodes | length > 0 }}"
    active_nodes: "{{ (__provision_statuses | first | default('{}') | from_json).services | default([]) | items2dict('name', 'holder') }}"
    is_filtered: "{{ __provision_filter.mode | default('') == 'enforce' if __provision_filters else omit }}"
    egress: "{{ __provision_filter | default(omit, true) }}"
  register: __provision_routed
  vars:
    __provision_statuses: >-
      {{ __provision_configured_nodes | map('extract', hostvars, ['__cluster_cutover_status', 'stdout']) | select('defined') | select | list }}
    # The nodes have their validated router_egress as JSON, from the playbook site or the role router.
    __provision_filters: >-
      {{ __provision_configured_nodes | map('extract', hostvars, ['__site_wanted', 'router', 'egress']) | select('defined') | list
         + __provision_configured_nodes | map('extract', hostvars, ['__router_wanted', 'egress']) | select('defined') | list }}
    __provision_filter: "{{ __provision_filters[0] | default('{}', true) | from_json if __provision_filters else {} }}"
