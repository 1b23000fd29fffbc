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
  any_errors_fatal: true
  vars:
    # Each role expects its validated variables under these names.
    __router_wanted: "{{ __site_wanted.router }}"
    __cluster_wanted: "{{ __site_wanted.cluster }}"
    __monitoring_wanted: "{{ __site_wanted.monitoring }}"
  pre_tasks:
    # The fact cache may describe an earlier instance with the same name.
    - name: Clear cached facts
      ansible.builtin.meta: clear_facts

    - name: Gather facts
      ansible.builtin.setup:
        gather_subset: ["!all", "!min", distribution, hardware, network]
  tasks:
    - name: Check the settings
      evernat.aws.role_settings:
        roles: [router, cluster, monitoring]
      register: __site_wanted

    - name: Check the rules in FORWARD
      ansible.builtin.import_role:
        name: evernat.aws.router
        tasks_from: check_forward
        rolespec_validate: false

    - name: Suspend the maintenance window
      ansible.builtin.import_role:
        name: evernat.aws.cluster
        tasks_from: hold_patching
        rolespec_validate: false

    # The marker expires if this run fails (agent/evernat/state/change_marker.py).
    - name: Suspend automatic failback
      ansible.builtin.file:
        path: /run/evernat-rollout
        state: touch
        mode: "0644"
      changed_when: false
      when: __cluster_wanted.services | length > 0

    # The nodes leave these Elastic IPs and route tables to the next play (agent/evernat/state/cutover.py).
    - name: Announce the cutover
      ansible.builtin.command:
        cmd: tee /run/evernat-cutover
        stdin: "{{ __provision_cutover | join(' ') }}"
      changed_when: false
      when: __provision_cutover | default([]) | length > 0

    # Agents of earlier releases stop NAT if the firewall rules have another egress IP than Pacemaker.
    - name: Update the agents before the egress IP changes
      ansible.builtin.import_role:
        name: evernat.aws.cluster
        tasks_from: configure/agents
        rolespec_validate: false
      when: __provision_cutover | default([]) | select('match', 'eipalloc-') | list | length > 0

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

    - name: Resume automatic failback
      ansible.builtin.file:
        path: /run/evernat-rollout
        state: absent
      changed_when: false
      when: __cluster_wanted.services | length > 0

    - name: Configure monitoring
      ansible.builtin.import_role:
        name: evernat.aws.monitoring
        tasks_from: setup
        public: true
        rolespec_validate: false
  post_tasks:
    - name: Check forwarding before changing the client routes
      evernat.aws.nat_host_verify:
        questions: __cluster_forwarding_check
      register: __site_configured
      when: not ansible_check_mode
      vars:
        cluster_egress_url: "{{ verify_egress_url | default('https://checkip.amazonaws.com') }}"

    - name: Find the active nodes for the cutover
      ansible.builtin.command: "{{ __cluster_command }} status --json"
      register: __site_status
      changed_when: false
      failed_when: __site_status.stdout | default('') is not match('{')  # the exit code also reflects warnings
      when: __provision_cutover | default([]) | length > 0 and not ansible_check_mode
