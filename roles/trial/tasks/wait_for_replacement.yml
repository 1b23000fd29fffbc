# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Wait until Auto Scaling has replaced the node (__trial_active_node) that the failover test has terminated. Included by recover.yml.
# __trial_scaling_groups (vars/main.yml) has each node's Auto Scaling group.

# This has three steps: Auto Scaling detects the loss, the instance boots, and with Terraform it configures itself.
- name: Wait until the replacement is in service
  amazon.aws.autoscaling_instance_info:
    group_name: "{{ __trial_scaling_groups[__trial_active_node] }}"
  register: __trial_members
  until: __trial_replacements | length > 0
  retries: "{{ 3 * __trial_wanted.timeout // 5 }}"
  delay: 5

# Terraform's replacements have a new SSH host key at the old address. Those of `site` keep the key.
- name: Trust the replacement's host key on first use
  ansible.builtin.add_host:
    name: "{{ __trial_active_node }}"
    ansible_ssh_extra_args: >-
      -o HostKeyAlias={{ __trial_replacements[0] }} {{ hostvars[__trial_active_node].ansible_ssh_extra_args | default('') }}
  changed_when: false
  when: __trial_is_terraform
