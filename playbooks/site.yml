# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Create or update a NAT cluster: provision the AWS resources, configure the nodes, set the client routes and verify the result.
# Usage:  ansible-playbook evernat.aws.site -e @pair.yml  (see vars/pair.example.yml). Resource IDs pass from role to role automatically.
# Each play sets strategy, timeout, connection and become, because ansible.cfg may have other defaults.
- name: Create the AWS resources
  # Runs on the control node: once per cluster in the inventory group evernat_pairs, or as localhost for a single cluster.
  hosts: "{{ query('evernat.aws.clusters') }}"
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

# The provision role has added the instances to the group evernat_hosts. Without that group, '!all' skips the play.
- name: Wait for the nodes
  hosts: "{{ 'evernat_hosts' if 'evernat_hosts' in groups else '!all' }}"
  strategy: ansible.builtin.linear
  timeout: 0
  connection: ssh
  become: true
  become_user: root
  become_method: ansible.builtin.sudo
  gather_facts: false
  tasks:
    - name: Wait for SSH and cloud-init
      evernat.aws.nat_host_ready:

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

    # add_host runs only once per play, so it loops over the nodes of all clusters.
    - name: Update the inventory for route tables that have changed their egress IP
      ansible.builtin.add_host: "{{ item.variables | combine({'name': item.name, 'groups': '__evernat_moved', '__provision_cutover': []}) }}"
      loop: >-
        {{ ansible_play_hosts | map('extract', hostvars) | selectattr('__provision_result.moving_route_table_ids', 'defined')
           | selectattr('__provision_result.moving_route_table_ids') | map(attribute='__provision_routed.hosts') | flatten if not ansible_check_mode else [] }}
      loop_control:
        label: "{{ item.name }}"
      changed_when: false

# Every node has served the clients that change their egress IP. Now that their routes have moved, they get only the new one.
- name: Configure the nodes for the moved route tables
  ansible.builtin.import_playbook: site_nodes.yml
  vars:
    __site_group: __evernat_moved

- name: Finish the cutover
  hosts: "{{ 'evernat_hosts' if 'evernat_hosts' in groups else '!all' }}"
  strategy: ansible.builtin.linear
  timeout: 0
  connection: ssh
  become: true
  become_user: root
  become_method: ansible.builtin.sudo
  gather_facts: false
  tasks:
    # Unconditional, because an interrupted run may have left the file behind.
    - name: Let the nodes manage the Elastic IPs and routes
      ansible.builtin.file:
        path: /run/evernat-cutover
        state: absent
      changed_when: false

# Skipped in check mode, where it would compare the cluster with settings that have not been applied.
- name: Verify
  ansible.builtin.import_playbook: verify.yml
  when: not ansible_check_mode
  vars:
    __verify_replacement: false  # it is configured next
    __verify_shows_status: false  # the last play does
    __verify_may_skip: true  # as the other plays do, if --limit selects only unrelated hosts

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

- name: Create the CloudWatch alarms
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

- name: Report the result
  hosts: "{{ groups.evernat_pairs | default(['localhost'], true) }}"
  strategy: ansible.builtin.linear
  timeout: 0
  gather_facts: false
  tasks:
    # A preview shows what the clients would notice. Otherwise, the play "Verify" has registered __cluster_status.
    - name: Show the result
      ansible.builtin.debug:
        msg: "{{ __provision_routed.impact if ansible_check_mode else __site_summaries | first | default('No node was verified.') }}"
      vars:
        __site_summaries: >-
          {{ __provision_result.hosts | map(attribute='name') | map('extract', hostvars, ['__cluster_status', 'summary']) | select('defined') | list }}
