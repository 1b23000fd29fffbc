# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Run a failover test ("trial"): inject faults and measure the downtime from a temporary client.
#   ansible-playbook evernat.aws.trial -e @pair.yml
# The playbook shows its plan and asks for confirmation. It refuses an unhealthy cluster unless trial_despite_troubles is true.
# For a Terraform cluster, pass the module's output `inventory` with -i. The trial needs AWS credentials in both cases.

# This first step applies only to a cluster built by Terraform or by the `configure` playbook. It adds the nodes to the group evernat_preexisting.
- name: Load the settings of a Terraform or configure cluster
  ansible.builtin.import_playbook: load_settings.yml

- name: Verify the cluster before starting
  ansible.builtin.import_playbook: verify.yml
  when: not trial_despite_troubles | default(false) | bool

- name: Run the failover test
  # Runs on the control node: once per cluster in the inventory group evernat_pairs, or as localhost for a single cluster.
  hosts: "{{ groups.evernat_pairs | default(['localhost'], true) if 'evernat_preexisting' not in groups else 'localhost' }}"
  strategy: ansible.builtin.linear
  timeout: 0
  gather_facts: false
  vars:
    ansible_connection: local
    ansible_become: false
    ansible_python_interpreter: "{{ ansible_playbook_python }}"
  tasks:
    # After a failed task, any_errors_fatal ends the playbook. After an unreachable node, it ends only that play.
    # The results are from load_settings.yml and verify.yml.
    - name: Check that the nodes were reachable
      ansible.builtin.fail:
        msg: The trial has not started, because SSH could not reach {{ item }}. Fix the error above, and run the trial again.
      loop: "{{ groups.evernat_hosts | default([]) }}"
      when: >-
        hostvars[item].__load_settings.unreachable is defined
        or hostvars[item].__cluster_status.unreachable is defined
        or hostvars[item].evernat_revision.unreachable is defined

    # Only Terraform sets evernat_owner, the cluster's unique ID.
    - name: Select the Terraform cluster
      ansible.builtin.set_fact:
        trial_pair: "{{ hostvars[groups.evernat_preexisting[0]].__load_settings.variables.cluster_name }}"
        trial_region: "{{ hostvars[groups.evernat_preexisting[0]].__load_settings.variables.cluster_region }}"
        __trial_owner: "{{ hostvars[groups.evernat_preexisting[0]].evernat_owner }}"
        __trial_terraform_services: "{{ hostvars[groups.evernat_preexisting[0]].__load_settings.variables.cluster_services | default([]) }}"
      when:
        - "'evernat_preexisting' in groups"
        - hostvars[groups.evernat_preexisting[0]].evernat_owner is defined

    - name: Validate the settings before making changes
      evernat.aws.role_settings:
        role: trial
        others: [provision, router, cluster, monitoring]
        command: trial

    - name: Find the instances
      ansible.builtin.include_role:
        name: evernat.aws.provision
        tasks_from: hosts
        public: true
        rolespec_validate: false
      when: __trial_owner is not defined

    - name: Run the failover test
      ansible.builtin.import_role:
        name: evernat.aws.trial
        rolespec_validate: false
