# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Run one entry point of the cluster role on the hosts given with -i.
- name: Run an entry point
  hosts: all
  connection: local
  gather_facts: false
  tasks:
    - name: Check the settings, as the role does before it includes a step
      ansible.builtin.include_role:
        name: evernat.aws.cluster
        tasks_from: check_settings
      when: entry is match('configure/')

    - name: Run it
      ansible.builtin.include_role:
        name: evernat.aws.cluster
        tasks_from: "{{ entry }}"
        apply:
          when: not is_skipped | default(false)
