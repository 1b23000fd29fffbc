# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Entry point routes: point the default route of each client route table to the NAT cluster. The playbook site runs it once a node is active.
- name: Point the client default routes to the cluster
  evernat.aws.nat_pair:
    routes: only
    # Whether a node is ready for client traffic, as the playbook site reports. If not, the task fails before it changes a route.
    is_served: "{{ __provision_is_served | default(true) }}"
  register: __provision_routed
