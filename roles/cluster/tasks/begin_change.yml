# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Prepare a node's agents for new firewall rules and cluster settings. The role router and the playbook site import it before their first change.
# Requires __router_wanted, the router's validated variables. The provision role sets __provision_cutover.
- name: Suspend the maintenance window
  ansible.builtin.import_tasks: hold_patching.yml

# end_change.yml removes the marker. It expires if this run fails (agent/evernat/state/change_marker.py).
- name: Suspend automatic failback
  ansible.builtin.file:
    path: /run/evernat-rollout
    state: touch
    mode: "0644"
  changed_when: false
  when: __router_wanted.services | length > 0

# The nodes leave these Elastic IPs and route tables to the provision role (agent/evernat/state/cutover.py).
- name: Announce the cutover
  ansible.builtin.command:
    cmd: tee /run/evernat-cutover
    stdin: "{{ __provision_cutover | join(' ') }}"
  changed_when: false
  when: __provision_cutover | default([]) | length > 0

# Agents of earlier releases stop NAT if the firewall rules have another egress IP than Pacemaker.
- name: Update the agents before the egress IP changes
  ansible.builtin.import_tasks: configure/agents.yml
  when: __provision_cutover | default([]) | select('match', 'eipalloc-') | list | length > 0
