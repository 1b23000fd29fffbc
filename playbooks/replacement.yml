# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Set up Auto Scaling to replace a failed NAT instance from an image of its current disk. site.yml and upgrade.yml run this last.
# Clusters that site.yml did not create are skipped: load_settings.yml puts their nodes into the group evernat_preexisting.
- name: Read the disk revision of each node
  hosts: "{{ 'evernat_hosts' if 'evernat_hosts' in groups and 'evernat_preexisting' not in groups else '!all' }}"
  strategy: ansible.builtin.linear
  timeout: 0
  connection: ssh
  become: true
  become_user: root
  become_method: ansible.builtin.sudo
  gather_facts: false
  tasks:
    # The disk revision is a hash of the installed packages and configuration. The next play compares it with the revision of the node's image,
    # to decide whether a new image is needed.
    - name: Read the disk revision of each node
      evernat.aws.nat_host_revision:
      register: evernat_revision
      failed_when: evernat_revision is failed and not ansible_check_mode  # in check mode, the node may not be configured yet

- name: Configure automatic replacement
  # Runs on the control node: once per cluster in the inventory group evernat_pairs, or as localhost for a single cluster.
  hosts: "{{ groups.evernat_pairs | default(['localhost'], true) if 'evernat_preexisting' not in groups else '!all' }}"
  strategy: ansible.builtin.linear
  timeout: 0
  gather_facts: false
  vars:
    ansible_connection: local
    ansible_become: false
    ansible_python_interpreter: "{{ ansible_playbook_python }}"
  tasks:
    - name: Configure automatic replacement
      ansible.builtin.import_role:
        name: evernat.aws.provision
        tasks_from: images
        rolespec_validate: false
