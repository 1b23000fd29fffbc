# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# What each host is told of its pair (plugins/plugin_utils/_pair/model/host_vars.py). These are defaults for whoever set none of his own with -e.
# Ansible does this once for all pairs of the play, so it goes through their hosts.
- name: Add the hosts to the inventory of the next plays
  ansible.builtin.add_host: "{{ item.variables | combine(__provision_entry) }}"
  # The first one that is added is of this play already, and has no hosts.
  loop: &hosts "{{ ansible_play_hosts | map('extract', hostvars, '__provision_shown') | select('defined') | map(attribute='hosts') | flatten }}"
  loop_control: &label
    label: "{{ item.name }}"
  changed_when: false
  vars:
    __provision_entry:
      name: "{{ item.name }}"
      groups: [evernat_hosts, "evernat_{{ item.variables.cluster_name | replace('-', '_') }}"]
      ansible_host: "{{ item.ansible_host }}"
      evernat_owners_part: "{{ (hostvars[item.pair].__provision_routed | default({})).owners_part | default('') }}"
      __provision_groups_before: "{{ __provision_own_groups }}"

# Now they are in their groups. What the inventory says there of the way to them stands: a user, a Python, a bastion. A user or a Python that it names
# for all hosts alike, the controller among them, is not meant for new instances.
- name: Set the connection variables that the inventory lacks
  ansible.builtin.add_host:
    name: "{{ item.name }}"
    ansible_user: >-
      {{ __provision_said.ansible_user if __provision_said.ansible_user | default('') not in ['', __provision_of_all.ansible_user | default('')]
         else item.ssh_user }}
    ansible_python_interpreter: >-
      {{ __provision_said.ansible_python_interpreter
         if __provision_said.ansible_python_interpreter | default('') not in ['', __provision_of_all.ansible_python_interpreter | default('')]
         else '/usr/bin/python3' }}
    ansible_port: "{{ __provision_said.ansible_port | default(omit if item.ssh_port == 22 else item.ssh_port) }}"
    ansible_pipelining: "{{ __provision_said.ansible_pipelining | default(true) }}"
    # The host key of a new instance is taken at first sight, and must be the same from then on. ansible_ssh_common_args is the user's.
    ansible_ssh_extra_args: "{{ __provision_said.ansible_ssh_extra_args | default('-o StrictHostKeyChecking=accept-new') }}"
  loop: *hosts
  loop_control: *label
  changed_when: false
  vars:
    __provision_of_all: "{{ hostvars[item.pair] }}"
    __provision_said: "{{ hostvars[item.name] }}"
