# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Check a NAT cluster's AWS resources and nodes without changing anything:  ansible-playbook evernat.aws.verify -e @pair.yml
# For a Terraform cluster:  terraform output -raw inventory > nat.yml; ansible-playbook -i nat.yml evernat.aws.verify
# The playbook `upgrade` imports this one, and can skip the checks by setting __verify_is_needed to false.
# Playbooks that update the images afterwards set __verify_replacement to false, which skips the checks of automatic replacement.

# If Terraform or the playbook `configure` built the cluster, this adds its nodes to the group evernat_preexisting, and the AWS checks are skipped.
- name: Load the settings of a Terraform or configure cluster
  ansible.builtin.import_playbook: load_settings.yml

- name: Verify the AWS resources
  # Runs on the control node: once per cluster in the inventory group evernat_pairs, or as localhost for a single cluster.
  hosts: "{{ query('evernat.aws.clusters', is_check=true) if __verify_is_needed | default(true) and 'evernat_preexisting' not in groups else '!all' }}"
  strategy: ansible.builtin.linear
  timeout: 0
  gather_facts: false
  vars:
    ansible_connection: local
    ansible_become: false
    ansible_python_interpreter: "{{ ansible_playbook_python }}"
  tasks:
    - name: Verify the AWS resources
      ansible.builtin.import_role:
        name: evernat.aws.provision
        tasks_from: verify
        rolespec_validate: false
      vars:
        __provision_needs_nodes: true  # with --limit, the next play may have none

- name: Verify the nodes
  hosts: "{{ 'evernat_hosts' if 'evernat_hosts' in groups and __verify_is_needed | default(true) else '!all' }}"
  strategy: ansible.builtin.linear
  timeout: 0
  connection: ssh
  become: true
  become_user: root
  become_method: ansible.builtin.sudo
  gather_facts: false
  any_errors_fatal: true  # a failed or unreachable node keeps switchover and upgrade off all nodes; trial.yml has its own check
  tasks:
    - name: Verify the nodes
      ansible.builtin.import_role:
        name: evernat.aws.cluster
        tasks_from: verify
        rolespec_validate: false
      vars:
        # To check the egress IP, the active node requests this URL through the NAT ENI. Any URL that returns the caller's IP address works.
        cluster_egress_url: "{{ verify_egress_url | default('https://checkip.amazonaws.com') }}"

    - name: Read the disk revision of each node
      evernat.aws.nat_host_revision:
      check_mode: true  # no image follows, so the disk need not be flushed
      register: evernat_revision
      when: __verify_replacement | default(true) and 'evernat_preexisting' not in groups

    # One summary per cluster, and only if all of its nodes passed. The task above registers __cluster_status.
    - name: Show the cluster status
      ansible.builtin.debug:
        msg: "{{ hostvars[item | first].__cluster_status.summary }}"
      loop: "{{ ansible_play_hosts | map('extract', hostvars, ['__cluster_status', 'nodes']) | select('defined') | unique }}"
      loop_control:
        label: "{{ item | join(' and ') }}"
      when: item | difference(ansible_play_hosts) | length == 0
      run_once: true

# The first play has checked what AWS alone can show, in case a node is unreachable. This one adds the comparison of each node with its image.
- name: Verify automatic replacement
  # Runs on the control node: once per cluster in the inventory group evernat_pairs, or as localhost for a single cluster.
  hosts: "{{ groups.evernat_pairs | default(['localhost'], true) if __verify_replacement | default(true) and 'evernat_preexisting' not in groups else '!all' }}"
  strategy: ansible.builtin.linear
  timeout: 0
  gather_facts: false
  vars:
    ansible_connection: local
    ansible_become: false
    ansible_python_interpreter: "{{ ansible_playbook_python }}"
  tasks:
    - name: Verify automatic replacement
      ansible.builtin.import_role:
        name: evernat.aws.provision
        tasks_from: verify_replacement
        rolespec_validate: false
