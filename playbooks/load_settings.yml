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
    # The inventory shows which tool manages a node. The first match counts:
    #
    #   tool       evidence                                            source of the settings
    #   terraform  evernat_owner, from the module's output             the node's /etc/evernat/inventory.json
    #   site       provision variables, or a node that the role added  AWS, in a later play; the inventory has only SSH settings
    #   configure  cluster_nodes                                       the inventory
    __load_is_terraform: "{{ evernat_owner is defined }}"
    __load_is_site: "{{ provision_name is defined or groups.evernat_pairs | default([]) | length > 0 or __provision_is_node is defined }}"
    __load_is_configure: "{{ cluster_nodes is defined and not __load_is_site }}"
  tasks:
    # This needs no connection, so the `provision` role is also skipped if a node is unreachable.
    - name: Group the nodes that site did not create
      ansible.builtin.group_by:
        key: evernat_preexisting
      changed_when: false
      when: __load_is_terraform or __load_is_configure

    - name: Read the node's settings
      evernat.aws.nat_host_settings:
      register: __load_settings
      when: __load_is_terraform or __load_is_configure

    # add_host runs only once per play, so it loops over the nodes whose settings were read.
    - name: Add the settings to the inventory
      ansible.builtin.add_host: "{{ hostvars[item].__load_settings.variables | combine({'name': item}) }}"
      loop: "{{ ansible_play_hosts }}"
      changed_when: false
      when: hostvars[item].__load_settings.variables is defined
