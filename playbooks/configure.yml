# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Configure existing EC2 instances and ENIs as a NAT cluster:  ansible-playbook -i existing.yml evernat.aws.configure
# See inventory/existing.yml and existing-zones.yml for examples. The playbook changes nothing in AWS, so the control node needs no credentials.
#
# Every run validates the settings first. Tags select what follows:
#   --tags check        stop after the validation, without changes
#   --tags router       run only the router role; likewise cluster and monitoring
#   --skip-tags verify  run everything but the final verification
- name: Check the inventory
  # Ansible only warns about an inventory that it cannot read, and a play without hosts succeeds.
  hosts: "{{ '!all' if groups.evernat_hosts | default([]) else 'localhost' }}"
  strategy: ansible.builtin.linear
  timeout: 0
  gather_facts: false
  vars:
    ansible_connection: local
    ansible_become: false
  tasks:
    - name: Fail without nodes
      ansible.builtin.fail:
        msg: The group evernat_hosts has no hosts. Pass an inventory that defines it with -i. If Ansible could not read the inventory, there is a warning above.
      tags: [always, check]

- name: Configure the nodes
  hosts: evernat_hosts
  strategy: ansible.builtin.linear
  timeout: 0
  connection: ssh
  become: true
  become_user: root
  become_method: ansible.builtin.sudo
  gather_facts: false
  any_errors_fatal: true
  vars:
    __configure_is_terraform: "{{ __configure_wanted.cluster.managed_by == 'terraform' }}"
    # Each role expects its validated variables under these names.
    __router_wanted: "{{ __configure_wanted.router }}"
    __cluster_wanted: "{{ __configure_wanted.cluster }}"
  tasks:
    # nat_pair_parts also derives this node's role variables from the inventory, and returns them as `variables`.
    - name: Validate the settings before making changes
      evernat.aws.nat_pair_parts:
      register: __configure_node
      tags: [always, check]

    # add_host runs only once per play, so it loops over the hosts.
    - name: Set each node's role variables
      ansible.builtin.add_host: "{{ hostvars[item].__configure_node.variables | combine({'name': item}) }}"
      loop: "{{ ansible_play_hosts }}"
      changed_when: false
      tags: [always, check]

    - name: Wait for the node, and gather its facts
      evernat.aws.nat_host_ready:
        facts: [distribution, hardware, network]
      tags: [always, check]

    - name: Check the settings
      evernat.aws.nat_host_preflight:
        roles: [router, cluster, monitoring]
        skipped: "{{ ansible_skip_tags | list + (__configure_unselected if ansible_run_tags is subset(__configure_tags) else []) }}"
      register: __configure_wanted
      vars:
        __configure_tags: [router, cluster, monitoring, verify]
        __configure_unselected: "{{ __configure_tags | reject('in', ansible_run_tags) | list }}"
      tags: [always, check]

    - name: Check that each node has its NAT ENI for Elastic IP failover
      ansible.builtin.assert:
        that: __configure_wanted.cluster.eni_mac in __configure_macs
        fail_msg: >-
          {{ inventory_hostname }} has no interface with the mac_address {{ __configure_wanted.cluster.eni_mac }}, only {{ __configure_macs | join(' and ') }}.
          Attach {{ __configure_wanted.cluster.eni_id }} to it, or correct cluster_nodes.
        quiet: true
      when: __configure_node.variables.cluster_services is defined
      vars:
        __configure_macs: >-
          {{ ansible_facts | dict2items | map(attribute='value') | selectattr('macaddress', 'defined') | map(attribute='macaddress')
             | reject('equalto', '00:00:00:00:00:00') | unique | list }}
      tags: [always, check]

    - name: Check the ENI settings
      ansible.builtin.import_role:
        name: evernat.aws.cluster
        tasks_from: check_eni
        rolespec_validate: false
      tags: [always, check]

    - name: Check the rules in FORWARD
      ansible.builtin.import_role:
        name: evernat.aws.router
        tasks_from: check_forward
        rolespec_validate: false
      tags: [check, router]

    - name: Suspend the maintenance window
      ansible.builtin.import_role:
        name: evernat.aws.cluster
        tasks_from: hold_patching
        rolespec_validate: false
      when: not __configure_is_terraform  # its rollout coordinates with the window itself
      tags: [router, cluster, monitoring]

    # The marker expires if this run fails (agent/evernat/state/change_marker.py). Terraform's rollout sets it itself.
    - name: Suspend automatic failback
      ansible.builtin.file:
        path: /run/evernat-rollout
        state: touch
        mode: "0644"
      changed_when: false
      when: __configure_wanted.cluster.services | length > 0 and not __configure_is_terraform
      tags: [router, cluster]

    - name: Configure NAT routing
      ansible.builtin.import_role:
        name: evernat.aws.router
        tasks_from: setup
        public: true
        rolespec_validate: false
      when: not __router_forward.is_blocked  # only Terraform's hand_over continues after that check has failed
      tags: [router]

    - name: Configure the cluster
      ansible.builtin.import_role:
        name: evernat.aws.cluster
        tasks_from: setup
        public: true
        rolespec_validate: false
      tags: [cluster]

    - name: Resume automatic failback
      ansible.builtin.file:
        path: /run/evernat-rollout
        state: absent
      changed_when: false
      when: __configure_wanted.cluster.services | length > 0 and not __configure_is_terraform
      tags: [router, cluster]

    - name: Configure monitoring
      ansible.builtin.import_role:
        name: evernat.aws.monitoring
        rolespec_validate: false
      tags: [monitoring]

    - name: Verify the cluster
      ansible.builtin.import_role:
        name: evernat.aws.cluster
        tasks_from: verify
        rolespec_validate: false
      vars:
        cluster_egress_url: "{{ verify_egress_url | default('https://checkip.amazonaws.com') }}"
      when: not ansible_check_mode
      tags: [verify]

    - name: Resume the maintenance window
      ansible.builtin.import_role:
        name: evernat.aws.cluster
        tasks_from: release_patching
        rolespec_validate: false
      when: not __configure_is_terraform
      tags: [router, cluster, monitoring]
