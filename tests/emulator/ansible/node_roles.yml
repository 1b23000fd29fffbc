# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Run the roles of a node with the variables that the playbook configure derives, but without its waits and checks.
- name: Configure the nodes
  hosts: evernat_hosts
  gather_facts: false
  pre_tasks:
    - name: Derive the role variables
      evernat.aws.nat_pair_parts:
      register: derived

    - name: Set the role variables
      ansible.builtin.add_host: "{{ derived.variables | combine({'name': inventory_hostname}) }}"
  roles:
    - evernat.aws.router
    - evernat.aws.cluster
    - evernat.aws.monitoring
