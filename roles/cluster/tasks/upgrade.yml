# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Entry point upgrade: upgrade the packages of a standby node, reboot it if needed, and wait until it can take over again.
# The playbook upgrade drains the node first, so restarts and a reboot do not affect clients. A peer may fail at any time,
# so `evernat updates restart` and `reboot` check again, and fail if clients depend on this node (agent/evernat/health/drained.py).
- name: Read the settings
  evernat.aws.role_settings:
    role: cluster
    command: upgrade
  register: __cluster_wanted  # the validated cluster_* variables

# __cluster_command is the evernat CLI. Check mode skips this task, because it has not drained the node.
- name: Check that other nodes carry all client traffic
  ansible.builtin.command: "{{ __cluster_command }} updates drained {{ __cluster_wanted.timeout }}"
  changed_when: false

# The marker expires if this run fails (agent/evernat/state/change_marker.py).
- name: Suspend automatic failback
  ansible.builtin.file:
    path: /run/evernat-rollout
    state: touch
    mode: "0644"
  changed_when: false
  when: __cluster_wanted.services | length > 0

# Afterwards, __cluster_wants_boot is true if a reboot is needed, and __cluster_restarts lists the systemd services that need a restart.
- name: Upgrade Debian's packages
  evernat.aws.nat_host_packages:
    step: install
  register: __cluster_upgrades

# First, so that the status reports a reboot that is refused below.
- name: Refresh the pending updates in the status
  ansible.builtin.command: "{{ __cluster_command }} updates tell"
  changed_when: false
  failed_when: false  # Debian's daily job repeats this

- name: Run deferred service restarts
  ansible.builtin.command: "{{ __cluster_command }} updates restart {{ __cluster_wanted.timeout }}"
  changed_when: true
  when: __cluster_restarts | length > 0 and not __cluster_wants_boot

- name: Reboot the node
  ansible.builtin.reboot:
    reboot_command: "{{ __cluster_command }} updates reboot {{ __cluster_wanted.timeout }}"
    reboot_timeout: "{{ __cluster_wanted.boot_timeout }}"
  when: __cluster_wants_boot

- name: Check the result of the reboot
  evernat.aws.nat_host_packages:
    step: list
  register: __cluster_after_boot
  when: __cluster_wants_boot and not ansible_check_mode

- name: Check that the updates have taken effect
  ansible.builtin.assert:
    that: __cluster_after_boot.reboot_reasons | length == 0
    fail_msg: >-
      After its reboot, {{ inventory_hostname }} still needs one: {{ __cluster_after_boot.reboot_reasons | join('; ') }}.
      Fix its boot loader, or remove that kernel, and run the playbook again.
    quiet: true
  when: __cluster_wants_boot and not ansible_check_mode

- name: Wait until this node has rejoined
  ansible.builtin.command: "{{ __cluster_command }} status --json"
  register: __cluster_status
  changed_when: false
  until: inventory_hostname in __cluster_members  # the nodes that the status lists as online
  failed_when: inventory_hostname not in __cluster_members
  retries: "{{ __cluster_wanted.timeout }}"
  delay: 1
  check_mode: false

# For example the fence devices, which may have been running on this node.
- name: Wait until Pacemaker has started all resources
  ansible.builtin.command: crm_resource --wait --timeout {{ __cluster_wanted.timeout }}s
  changed_when: false

- name: Verify that this node can take over
  ansible.builtin.import_tasks: "{{ role_path }}/tasks/verify.yml"

- name: Resume automatic failback
  ansible.builtin.file:
    path: /run/evernat-rollout
    state: absent
  changed_when: false
  when: __cluster_wanted.services | length > 0
