# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Add the NAT instances to the in-memory inventory. The importing file (create.yml, hosts.yml or verify.yml) lists them in __provision_result.hosts.
# Each instance gets its role variables from plugins/plugin_utils/_pair/model/host_vars.py; values passed with -e override them.
# The hosts of this play are not machines: each represents a whole cluster, and item.pair names the one that an instance belongs to.
# The tasks loop over the instances of all clusters, because Ansible runs add_host only once per play.
- name: Add the instances to the inventory
  ansible.builtin.add_host: "{{ item.variables | combine(__provision_entry) }}"
  # select('defined') skips the first added instance, which already counts as a host of this play but has no result.
  loop: &hosts "{{ ansible_play_hosts | map('extract', hostvars, '__provision_result') | select('defined') | map(attribute='hosts') | flatten }}"
  loop_control: &label
    label: "{{ item.name }}"
  changed_when: false
  vars:
    __provision_entry:
      name: "{{ item.name }}"
      groups: [evernat_hosts, "evernat_{{ item.variables.cluster_name | replace('-', '_') }}"]
      ansible_host: "{{ item.ansible_host }}"
      # In a shared VPC: the route change to request from the account that owns it. routes.yml registers __provision_routed.
      evernat_owners_part: "{{ (hostvars[item.pair].__provision_routed | default({})).owners_part | default('') }}"
      __provision_groups_before: "{{ __provision_inventory_groups }}"  # the inventory's groups before this task added any

# Keep the connection variables (user, Python interpreter, bastion) that the instances inherit from the groups they have just joined.
# The exception is a user or interpreter that is set for all hosts, including the control node: it is not meant for new instances.
- name: Set the connection variables that the inventory lacks
  ansible.builtin.add_host:
    name: "{{ item.name }}"
    ansible_user: >-
      {{ __provision_node_vars.ansible_user if __provision_node_vars.ansible_user | default('') not in ['', __provision_common_vars.ansible_user | default('')]
         else item.ssh_user }}
    ansible_python_interpreter: >-
      {{ __provision_node_vars.ansible_python_interpreter
         if __provision_node_vars.ansible_python_interpreter | default('') not in ['', __provision_common_vars.ansible_python_interpreter | default('')]
         else '/usr/bin/python3' }}
    ansible_port: "{{ __provision_node_vars.ansible_port | default(omit if item.ssh_port == 22 else item.ssh_port) }}"
    ansible_pipelining: "{{ __provision_node_vars.ansible_pipelining | default(true) }}"
    # Trust a new instance's host key on first use, and reject later changes. ansible_ssh_common_args is left to the user.
    ansible_ssh_extra_args: "{{ __provision_node_vars.ansible_ssh_extra_args | default('-o StrictHostKeyChecking=accept-new') }}"
  loop: *hosts
  loop_control: *label
  changed_when: false
  vars:
    __provision_common_vars: "{{ hostvars[item.pair] }}"
    __provision_node_vars: "{{ hostvars[item.name] }}"
