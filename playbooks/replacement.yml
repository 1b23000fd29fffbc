# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Has AWS start a lost host anew, by itself and as the host is now. The playbooks site and upgrade end with this.
# It skips the clusters that site did not create (load_settings.yml).
- name: Ask the hosts what is on their disks
  hosts: "{{ 'evernat_hosts' if 'evernat_hosts' in groups and 'evernat_preexisting' not in groups else '!all' }}"
  strategy: ansible.builtin.linear
  timeout: 0
  connection: ssh
  become: true
  become_user: root
  become_method: ansible.builtin.sudo
  gather_facts: false
  tasks:
    - name: Ask the hosts what is on their disks
      evernat.aws.nat_host_revision:
      register: evernat_revision
      when: not ansible_check_mode

- name: Have AWS replace lost hosts
  # Several pairs are hosts of an inventory, in the group evernat_pairs. One pair needs none.
  hosts: "{{ groups.evernat_pairs | default(['localhost'], true) if 'evernat_preexisting' not in groups else '!all' }}"
  strategy: ansible.builtin.linear
  timeout: 0
  gather_facts: false
  vars:
    ansible_connection: local
    ansible_become: false
    ansible_python_interpreter: "{{ ansible_playbook_python }}"
  tasks:
    - name: Have AWS replace lost hosts
      ansible.builtin.import_role:
        name: evernat.aws.provision
        tasks_from: replacement
        rolespec_validate: false
