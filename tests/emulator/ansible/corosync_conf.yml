# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Validate the cluster role's input, and render a host's corosync.conf to `out`.
- name: Render corosync.conf
  hosts: all
  connection: local
  gather_facts: false
  tasks:
    - name: Judge the input
      ansible.builtin.include_role:
        name: evernat.aws.cluster
        tasks_from: check_settings
        public: true

    - name: Render it
      ansible.builtin.template:
        src: "{{ conf }}"
        dest: "{{ out }}"
        mode: "0644"

    - name: Say what a running Corosync would have to forget first
      ansible.builtin.debug:
        msg: "{{ item.key }}: {{ (__cluster_replaced + __cluster_old_second_addresses) | join(' ') }}."
      loop: "{{ known | default({}) | dict2items }}"
      vars:
        __cluster_initial_state: {stdout: "{{ item.value }}"}
