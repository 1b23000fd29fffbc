# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Like evernat.aws.replacement, with stubbed values for the disk state that the hosts would report.
- name: Configure automatic replacement
  hosts: localhost
  connection: local
  gather_facts: false
  vars:
    ansible_python_interpreter: "{{ ansible_playbook_python }}"
  tasks:
    - name: Tell of the hosts' disks
      ansible.builtin.add_host:
        name: "{{ item }}"
        evernat_revision:
          revision: "{{ revision }}"
      loop: ["{{ provision_name }}-a", "{{ provision_name }}-b"]
      changed_when: false

    - name: Configure automatic replacement
      ansible.builtin.import_role:
        name: evernat.aws.provision
        tasks_from: images
        rolespec_validate: false
