# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Add the NAT instances to the in-memory inventory. An earlier task (create.yml, hosts.yml or verify_resources.yml) lists them in __provision_result.hosts.
# Each instance gets its role variables from plugins/plugin_utils/_provision/model/host_vars.py; values passed with -e override them.
# item.connection has its groups, and the connection variables that the inventory lacks (plugins/plugin_utils/_ssh/).
# The hosts of this play are not machines: each represents a whole cluster, and item.pair names the one that an instance belongs to.
# The task loops over the instances of all clusters, because Ansible runs add_host only once per play.
- name: Add the instances to the inventory
  ansible.builtin.add_host: "{{ item.variables | combine(item.connection, __provision_entry) }}"
  # select('defined') skips the first added instance, which already counts as a host of this play but has no result.
  loop: "{{ ansible_play_hosts | map('extract', hostvars, '__provision_result') | select('defined') | map(attribute='hosts') | flatten }}"
  loop_control:
    label: "{{ item.name }}"
  changed_when: false
  vars:
    __provision_own: "{{ hostvars[item.pair].__provision_result }}"
    __provision_has_cutover: "{{ (__provision_own.cutover | default([]) + __provision_own.moving_route_table_ids | default([])) | length > 0 }}"
    __provision_entry:
      name: "{{ item.name }}"
      # The playbook site finishes the cutover on the members of __evernat_cutover.
      groups: "{{ item.connection.groups + (['__evernat_cutover'] if __provision_has_cutover else []) }}"
      __provision_cutover: "{{ __provision_own.cutover | default([]) }}"  # for roles/cluster/tasks/begin_change.yml
      __provision_is_node: true  # for playbooks/load_settings.yml
