# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Create or update a NAT cluster: provision the AWS resources, configure the nodes, set the client routes and verify the result.
# Usage:  ansible-playbook evernat.aws.site -e @pair.yml  (see vars/pair.example.yml). Resource IDs pass from role to role automatically.
# Each play sets strategy, timeout, connection and become, because ansible.cfg may have other defaults.
# Ansible prints every task that it skips. So a step that few runs need is a play of its own, with the hosts '!all' in the other runs.
- name: Create the AWS resources
  # Runs on the control node: once per cluster in the inventory group evernat_pairs, or as localhost for a single cluster.
  hosts: "{{ query('evernat.aws.clusters', checks_tags=true) }}"
  strategy: ansible.builtin.linear
  timeout: 0
  gather_facts: false
  vars:
    ansible_connection: local
    ansible_become: false
    ansible_python_interpreter: "{{ ansible_playbook_python }}"
  tasks:
    - name: Create the AWS resources
      ansible.builtin.import_role:
        name: evernat.aws.provision
        tasks_from: resources
        rolespec_validate: false
      vars:
        __provision_routes_come_last: true  # a later play sets the client routes

# The provision role has added the instances to the group evernat_hosts.
- name: Configure the nodes
  ansible.builtin.import_playbook: site_nodes.yml
  vars:
    __site_group: evernat_hosts

# Set the routes after the nodes are configured, so that they never point to an ENI without an active node.
- name: Route client traffic through the cluster
  # Runs on the control node: once per cluster in the inventory group evernat_pairs, or as localhost for a single cluster.
  hosts: "{{ groups.evernat_pairs | default(['localhost'], true) }}"
  strategy: ansible.builtin.linear
  timeout: 0
  gather_facts: false
  vars:
    ansible_connection: local
    ansible_become: false
    ansible_python_interpreter: "{{ ansible_playbook_python }}"
  tasks:
    - name: Set the client routes
      ansible.builtin.import_role:
        name: evernat.aws.provision
        tasks_from: set_routes
        rolespec_validate: false

# The provision role has put the nodes that wait for an Elastic IP or a route into the group __evernat_cutover.
- name: Finish the cutover
  hosts: "{{ '__evernat_cutover' if '__evernat_cutover' in groups and not ansible_check_mode else '!all' }}"
  strategy: ansible.builtin.linear
  timeout: 0
  connection: ssh
  become: true
  become_user: root
  become_method: ansible.builtin.sudo
  gather_facts: false
  tasks:
    # add_host runs only once per play, so it loops over the nodes of all clusters.
    - name: Update the inventory for route tables that have changed their egress IP
      ansible.builtin.add_host: "{{ item.variables | combine({'name': item.name, 'groups': '__evernat_moved', '__provision_cutover': []}) }}"
      loop: >-
        {{ groups.evernat_pairs | default(['localhost'], true) | map('extract', hostvars) | selectattr('__provision_routed.hosts', 'defined')
           | selectattr('__provision_routed', 'succeeded') | selectattr('__provision_result.moving_route_table_ids')
           | map(attribute='__provision_routed.hosts') | flatten }}
      loop_control:
        label: "{{ item.name }}"
      changed_when: false

    - name: Let the nodes manage the Elastic IPs and routes
      ansible.builtin.file:
        path: /run/evernat-cutover
        state: absent
      changed_when: false
      when: inventory_hostname not in groups.__evernat_moved | default([])  # on those nodes, the next play removes the file

# Every node has served the clients that change their egress IP. Now that their routes have moved, they get only the new one.
- name: Configure the nodes for the moved route tables
  ansible.builtin.import_playbook: site_nodes.yml
  vars:
    __site_group: __evernat_moved

# Check mode would compare the cluster with settings that have not been applied.
- name: Verify the AWS resources
  hosts: "{{ groups.evernat_pairs | default(['localhost'], true) if not ansible_check_mode else '!all' }}"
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
        tasks_from: verify_resources
        rolespec_validate: false
      vars:
        __verify_replacement: false  # it is configured later

- name: Verify the nodes
  hosts: "{{ 'evernat_hosts' if 'evernat_hosts' in groups and not ansible_check_mode else '!all' }}"
  strategy: ansible.builtin.linear
  timeout: 0
  connection: ssh
  become: true
  become_user: root
  become_method: ansible.builtin.sudo
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Verify the nodes
      ansible.builtin.import_role:
        name: evernat.aws.cluster
        tasks_from: verify
        rolespec_validate: false
      vars:
        cluster_egress_url: "{{ verify_egress_url | default('https://checkip.amazonaws.com') }}"

# The cluster works without it, and the images should be taken from verified nodes.
- name: Configure automatic replacement
  ansible.builtin.import_playbook: replacement.yml

- name: Finish on the nodes
  hosts: "{{ 'evernat_hosts' if 'evernat_hosts' in groups and not ansible_check_mode else '!all' }}"
  strategy: ansible.builtin.linear
  timeout: 0
  connection: ssh
  become: true
  become_user: root
  become_method: ansible.builtin.sudo
  gather_facts: false
  tasks:
    - name: Resume the maintenance window
      ansible.builtin.import_role:
        name: evernat.aws.cluster
        tasks_from: release_patching
        rolespec_validate: false

- name: Finish in AWS
  hosts: "{{ groups.evernat_pairs | default(['localhost'], true) }}"
  strategy: ansible.builtin.linear
  timeout: 0
  gather_facts: false
  vars:
    ansible_connection: local
    ansible_become: false
    ansible_python_interpreter: "{{ ansible_playbook_python }}"
  tasks:
    - name: Create the CloudWatch alarms
      ansible.builtin.import_role:
        name: evernat.aws.provision
        tasks_from: alarms
        rolespec_validate: false

    # A preview shows what the clients would notice. In a shared VPC, owners_part is the route change to request from its owner.
    - name: Show the result
      ansible.builtin.debug:
        msg: "{{ __provision_routed.impact if ansible_check_mode else [__site_summary, __provision_routed.owners_part] | select | join('. ') }}"
      vars:
        __site_summary: >-
          {{ __provision_result.hosts | map(attribute='name') | map('extract', hostvars, ['__cluster_status', 'summary']) | select('defined')
             | first | default('No node was verified') }}
