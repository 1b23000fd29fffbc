# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# As in docs/own-playbooks.md, but with an inventory.
- name: Create the AWS resources
  hosts: evernat_pairs
  connection: local
  gather_facts: false
  vars:
    ansible_python_interpreter: "{{ ansible_playbook_python }}"
    provision_put_routes: false
  roles:
    - evernat.aws.provision

- name: Configure the nodes
  hosts: evernat_hosts
  become: true
  gather_facts: false
  roles:
    - evernat.aws.router
    - evernat.aws.cluster
    - evernat.aws.monitoring

- name: Put the cluster into service
  hosts: evernat_pairs
  connection: local
  gather_facts: false
  vars:
    ansible_python_interpreter: "{{ ansible_playbook_python }}"
  tasks:
    - name: Set the client routes
      ansible.builtin.import_role:
        name: evernat.aws.provision
        tasks_from: routes

    - name: Enable automatic replacement
      ansible.builtin.import_role:
        name: evernat.aws.provision
        tasks_from: replacement
