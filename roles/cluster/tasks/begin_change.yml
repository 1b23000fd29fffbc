# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Prepare a node's agents for new firewall rules and cluster settings. The role router and the playbook site import it before their first change.
# Requires __router_wanted, the router's validated variables. The provision role sets __provision_cutover.
# /run/evernat-rollout suspends automatic failback until end_change.yml removes it, or it expires (agent/evernat/state/change_marker.py).
# /run/evernat-cutover lists the Elastic IPs and route tables that the nodes leave to the provision role (agent/evernat/state/cutover.py).
- name: Suspend the node's scheduled work
  ansible.builtin.shell: |
    set -e
    {{ __cluster_hold_patching }}
    {% if __router_wanted.services %}
    touch /run/evernat-rollout
    {% endif %}
    {% if __provision_cutover | default([]) %}
    echo {{ __provision_cutover | join(' ') | quote }} >/run/evernat-cutover
    {% endif %}
  changed_when: false
