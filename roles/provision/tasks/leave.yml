# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# A host that is told to shut down gives up what it serves before another one may have it. So it hands that over first.
- name: Have the other hosts serve the clients of those that leave
  evernat.aws.nat_host_move:
    command: [/usr/local/bin/evernat, move, --json, "--from={{ item }}"]
  loop: "{{ __provision_shown.leaving }}"
  delegate_to: "{{ __provision_shown.hosts[0].name }}"
  become: true
  become_user: root
  become_method: ansible.builtin.sudo
  # The play's own variables are for the controller.
  vars:
    ansible_connection: ssh
    ansible_become: true

- name: Make the AWS objects
  ansible.builtin.import_tasks: make.yml
