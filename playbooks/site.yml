# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Create or update a NAT cluster: provision the AWS resources, configure the nodes, set the client routes and verify the result.
# Usage:  ansible-playbook evernat.aws.site -e @pair.yml  (see vars/pair.example.yml). Resource IDs pass from role to role automatically.
# Each play sets strategy, timeout, connection and become, because ansible.cfg may have other defaults.
- name: Create the AWS resources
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
    - name: Create the AWS resources
      ansible.builtin.import_role:
        name: evernat.aws.provision
        rolespec_validate: false
      vars:
        __provision_routes_come_last: true  # a later play sets the client routes
        __provision_egress_url: "{{ verify_egress_url | default('https://checkip.amazonaws.com') }}"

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
    - name: Read the egress filter for the preview
      evernat.aws.role_settings:
        role: router
        is_lenient: true  # the first play has validated it
      register: __site_preview
      when: ansible_check_mode

    - name: Set the client routes
      ansible.builtin.import_role:
        name: evernat.aws.provision
        tasks_from: routes
        rolespec_validate: false
      vars:
        # Whether a node is ready for client traffic. One configured node is enough. With --limit, there may be none.
        # __provision_result is the provision role's description of the cluster, from the first play.
        __provision_is_served: >-
          {{ __provision_result.hosts | map(attribute='name') | map('extract', hostvars, '__site_configured') | select('defined') | list | length > 0 }}
        __provision_active_nodes: >-
          {{ (__provision_result.hosts | map(attribute='name') | map('extract', hostvars, ['__site_status', 'stdout']) | select('defined')
              | first | default('{}') | from_json).services | default([]) | items2dict('name', 'holder') }}
        # The nodes have their validated router_egress as JSON. The preview of a new cluster has no nodes.
        __provision_egress: >-
          {{ __provision_result.hosts | map(attribute='name') | map('extract', hostvars, ['__site_wanted', 'router', 'egress']) | select('defined') | list }}
        __provision_filter: "{{ __provision_egress[0] | default('{}', true) | from_json if __provision_egress else __site_preview.egress | default({}) }}"
        __provision_is_filtered: "{{ __provision_filter.mode | default('') == 'enforce' }}"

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
    # An alarm that finds no data fires at once. CloudWatch takes up to two minutes to show a new metric.
    - name: Wait until CloudWatch has this node's health
      ansible.builtin.command: /usr/local/bin/evernat status --json
      register: __site_health
      changed_when: false
      until: __site_alarms.established | default(false)
      failed_when: not __site_alarms.established | default(false)
      retries: 24
      delay: 10
      when: __site_wanted.monitoring.alarm_topic_arn | default('') != ''
      vars:
        __site_alarms: "{{ (__site_health.stdout | default('{}', true) | from_json).alarms | default({}, true) }}"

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
      vars:
        # Whether all nodes have passed the wait above.
        __provision_has_metrics: >-
          {{ ansible_check_mode or __provision_result.hosts | map(attribute='name') | map('extract', hostvars, '__site_health') | select('defined')
             | select('succeeded') | list | length == __provision_result.hosts | length }}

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
