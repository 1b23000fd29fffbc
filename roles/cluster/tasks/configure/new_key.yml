# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# A new key cannot be had without a restart. The resources are left as they are meanwhile: the kernel goes on forwarding.
- name: Wait until Pacemaker has nothing left to do
  ansible.builtin.command: crm_resource --wait --timeout {{ cluster_timeout | int }}s
  changed_when: false

- name: Change the key in maintenance mode
  block:
    - name: Begin the maintenance mode
      ansible.builtin.command: crm_attribute --type crm_config --name maintenance-mode --update true
      changed_when: true

    # Pacemaker must start once only. It starts with Corosync if it ran before; stopped again at once, it would owe the other host answers for a minute, and
    # the interface would be taken for lost.
    - name: Restart Corosync and Pacemaker
      ansible.builtin.systemd_service:
        name: "{{ item.name }}.service"
        state: "{{ item.state }}"
      loop:
        - {name: pacemaker, state: stopped}
        - {name: corosync, state: restarted}
        - {name: pacemaker, state: started}
      loop_control:
        label: "{{ item.name }}: {{ item.state }}"

    # Corosync's membership is not enough: a host that has not joined yet has lost its `barred`, and nobody asks its watcher for it.
    - name: Wait until both hosts have joined
      ansible.builtin.command: "{{ __cluster_command }} status --json"
      register: __cluster_status
      changed_when: false
      until: __cluster_members | sort == cluster_nodes | map(attribute='name') | sort
      failed_when: __cluster_members | sort != cluster_nodes | map(attribute='name') | sort
      retries: "{{ cluster_timeout | int }}"
      delay: 1

  always:
    # Only now: while the hosts have different keys, each is alone, and would take what the other one serves.
    - name: Ask which hosts are in the cluster
      ansible.builtin.command: "{{ __cluster_command }} status --json"
      register: __cluster_status
      changed_when: false
      failed_when: false

    - name: Check that both hosts see each other
      ansible.builtin.assert:
        that: __cluster_members | sort == cluster_nodes | map(attribute='name') | sort
        fail_msg: >-
          {{ inventory_hostname }}: the new key is written, but the hosts do not see each other. The cluster stays in maintenance mode, so there is
          no failover. Restart corosync and pacemaker on both hosts. When crm_mon shows both online,
          end it with: {{ __cluster_end_maintenance }}
        quiet: true

    - name: End the maintenance mode
      ansible.builtin.command: "{{ __cluster_end_maintenance }}"
      changed_when: true

- name: Wait until a host serves the clients
  evernat.aws.nat_cluster:
    status: "{{ __cluster_command }}"
    timeout: "{{ cluster_timeout }}"
  when: __cluster_speaks and __cluster_waits | bool
