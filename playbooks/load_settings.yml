# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Load the settings of a cluster that Terraform or the `configure` playbook has built. The `verify` and `trial` playbooks run this first. It changes nothing.
# It gives each node its role variables and adds it to the group evernat_preexisting. If that group exists, the plays of the `provision` role are skipped.
- name: Load the settings of a Terraform or configure cluster
  hosts: "{{ 'evernat_hosts' if 'evernat_hosts' in groups and 'evernat_preexisting' not in groups else '!all' }}"
  strategy: ansible.builtin.linear
  timeout: 0
  connection: ssh
  become: true
  become_user: root
  become_method: ansible.builtin.sudo
  gather_facts: false
  any_errors_fatal: true
  vars:
    # True if the `site` playbook, which also creates the AWS resources, manages the cluster. Such a cluster has no settings to load,
    # but the user may still list its nodes in the inventory to set connection variables.
    # __provision_is_node is defined on nodes that the provision role has added to the inventory.
    __load_is_site: "{{ provision_name is defined or groups.evernat_pairs | default([]) | length > 0 or __provision_is_node is defined }}"
  tasks:
    # Only the Terraform module's inventory sets evernat_owner.
    - name: Read the node's settings
      evernat.aws.nat_host_settings:
      register: __load_settings
      when: evernat_owner is defined or (cluster_nodes is defined and not __load_is_site)

    # Ansible runs this task once, not for each host.
    - name: Add the settings to the inventory
      ansible.builtin.add_host: "{{ hostvars[item].__load_settings.variables | combine({'name': item, 'groups': ['evernat_preexisting']}) }}"
      loop: "{{ ansible_play_hosts }}"
      changed_when: false
      when: hostvars[item].__load_settings.variables is defined
