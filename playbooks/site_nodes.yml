# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Configure the nodes of the inventory group __site_group, for site.yml. The provision role has set their variables.
- name: Configure the nodes
  hosts: "{{ __site_group if __site_group | default('') in groups else '!all' }}"
  strategy: ansible.builtin.linear
  timeout: 0
  connection: ssh
  become: true
  become_user: root
  become_method: ansible.builtin.sudo
  gather_facts: false
  vars:
    # Each role expects its validated variables under these names.
    __router_wanted: "{{ __site_wanted.router }}"
    __cluster_wanted: "{{ __site_wanted.cluster }}"
    __monitoring_wanted: "{{ __site_wanted.monitoring }}"
  tasks:
    # The fact cache may describe an earlier instance with the same name.
    - name: Clear cached facts
      ansible.builtin.meta: clear_facts

    # A node that stays unreachable only leaves the play, so that a run can repair its peer.
    - name: Wait for the node, and gather its facts
      evernat.aws.nat_host_ready:
        facts: [distribution, hardware, network]

    - name: Configure all nodes, or stop at the first failure
      any_errors_fatal: true
      block:
        - name: Check the settings
          evernat.aws.nat_host_preflight:
            roles: [router, cluster, monitoring]
          register: __site_wanted

        - name: Check the firewall
          ansible.builtin.import_role:
            name: evernat.aws.router
            tasks_from: check_forward
            rolespec_validate: false

        - name: Begin the change
          ansible.builtin.import_role:
            name: evernat.aws.cluster
            tasks_from: begin_change
            rolespec_validate: false

        - name: Configure NAT routing
          ansible.builtin.import_role:
            name: evernat.aws.router
            tasks_from: setup
            public: true
            rolespec_validate: false

        - name: Configure the cluster
          ansible.builtin.import_role:
            name: evernat.aws.cluster
            tasks_from: setup
            public: true
            rolespec_validate: false

        - name: End the change
          ansible.builtin.import_role:
            name: evernat.aws.cluster
            tasks_from: end_change
            rolespec_validate: false

        - name: Configure monitoring
          ansible.builtin.import_role:
            name: evernat.aws.monitoring
            tasks_from: setup
            public: true
            rolespec_validate: false
