# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Remove exactly the AWS resources that site.yml created:  ansible-playbook evernat.aws.teardown -e @pair.yml
# The playbook lists them and waits for teardown_wait seconds. It asks for no confirmation, so that it can run unattended.
- name: Remove the cluster
  # Runs on the control node: once per cluster in the inventory group evernat_pairs, or as localhost for a single cluster.
  hosts: "{{ query('evernat.aws.clusters') }}"
  strategy: ansible.builtin.linear
  timeout: 0
  gather_facts: false
  vars:
    ansible_connection: local
    ansible_become: false
    ansible_python_interpreter: "{{ ansible_playbook_python }}"
    teardown_wait: 10
  tasks:
    - name: Validate the settings before making changes
      evernat.aws.role_settings:
        role: provision
        others: [router, cluster, monitoring]
        command: teardown

    - name: Remove the AWS resources
      ansible.builtin.import_role:
        name: evernat.aws.provision
        tasks_from: teardown
        rolespec_validate: false
      vars:
        __provision_wait: "{{ teardown_wait }}"
