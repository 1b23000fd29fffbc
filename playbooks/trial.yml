# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Tries a pair as its clients live it:  ansible-playbook evernat.aws.trial -e @pair.yml
# It says what it will do, and asks. A pair that is not sound is refused, unless trial_despite_troubles is true.
# For a Terraform cluster, pass the module's output `inventory` with -i. The trial needs AWS credentials in both cases.
- name: Load the settings of a Terraform or configure cluster
  ansible.builtin.import_playbook: load_settings.yml

- name: Verify the pair before
  ansible.builtin.import_playbook: verify.yml
  when: not trial_despite_troubles | default(false) | bool

- name: Try the pair
  # Several pairs are hosts of an inventory, in the group evernat_pairs. One pair needs none.
  hosts: "{{ groups.evernat_pairs | default(['localhost'], true) if 'evernat_preexisting' not in groups else 'localhost' }}"
  strategy: ansible.builtin.linear
  timeout: 0
  gather_facts: false
  vars:
    ansible_connection: local
    ansible_become: false
    ansible_python_interpreter: "{{ ansible_playbook_python }}"
  tasks:
    - name: Select the Terraform cluster
      ansible.builtin.set_fact:
        trial_pair: "{{ hostvars[groups.evernat_preexisting[0]].cluster_name }}"
        trial_region: "{{ hostvars[groups.evernat_preexisting[0]].cluster_region }}"
        __trial_owner: "{{ hostvars[groups.evernat_preexisting[0]].evernat_owner }}"
        __trial_terraform_services: "{{ hostvars[groups.evernat_preexisting[0]].cluster_services | default([]) }}"
      when:
        - "'evernat_preexisting' in groups"
        - hostvars[groups.evernat_preexisting[0]].evernat_owner is defined

    - name: Judge what was set, before anything is changed
      evernat.aws.role_settings:
        role: trial
        others: [provision, router, cluster, monitoring]

    - name: Find the hosts
      ansible.builtin.include_role:
        name: evernat.aws.provision
        tasks_from: hosts
        public: true
        rolespec_validate: false
      when: __trial_owner is not defined

    - name: Try the pair
      ansible.builtin.import_role:
        name: evernat.aws.trial
        rolespec_validate: false
