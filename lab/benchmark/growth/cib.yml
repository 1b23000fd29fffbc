# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Render the cluster role's first CIB, and the script that completes it, for cib.py into the directory `out`.
- name: Write the CIB's script
  hosts: evernat_hosts[0]
  connection: local
  gather_facts: false
  tasks:
    - name: Derive the node's variables
      evernat.aws.nat_pair_parts:
      register: node

    - name: Set them
      ansible.builtin.add_host: "{{ node.variables | combine({'name': inventory_hostname}) }}"

    - name: Read the settings
      ansible.builtin.import_role:
        name: evernat.aws.cluster
        tasks_from: check_settings

    - name: Write the files
      ansible.builtin.template:
        src: "{{ roles_folder }}/cluster/templates/{{ item }}.j2"
        dest: "{{ out }}/{{ item }}"
        mode: "0644"
      loop: [first_cib.xml, cib.sh]
