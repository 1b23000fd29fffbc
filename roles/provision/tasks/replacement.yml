# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Entry point replacement, for a user's playbook: have Auto Scaling replace a failed NAT instance from an image of its current disk.
- name: Read the settings of the replacement
  evernat.aws.role_settings:
    role: provision
    command: replacement
  register: __provision_image_settings

- name: Find the instances
  ansible.builtin.include_tasks: hosts.yml
  when: __provision_result is not defined

# The revision is a hash of the node's packages and configuration. A node becomes ready a few seconds after the role cluster has started it.
- name: Read the disk revision of each node
  evernat.aws.nat_host_revision:
  register: __provision_disks
  until: __provision_disks.ready | default(true) or __provision_disks.attempts >= 30 or ansible_check_mode
  retries: 30
  delay: 2
  failed_when: __provision_disks is failed and not ansible_check_mode  # in check mode, the node may not be configured yet
  loop: "{{ __provision_configured_nodes or __provision_node_names }}"  # with --limit, only the former
  when: __provision_image_settings.replace_hosts and __provision_image_settings.fencing != 'aws'
  delegate_to: "{{ item }}"
  become: true
  become_user: root
  become_method: ansible.builtin.sudo
  environment: "{{ __provision_no_credentials }}"
  vars:
    ansible_connection: "{{ __provision_node_connection }}"
    ansible_python_interpreter: "{{ __provision_node_python }}"
    ansible_become: true

- name: Refuse to take an image of a node that is not ready
  ansible.builtin.fail:
    msg: >-
      No image was taken, because {{ __provision_unready | join(' and ') }} did not become ready within a minute. Run `sudo evernat status` there,
      fix the problem, and run this playbook again.
  when: __provision_unready | length > 0 and not ansible_check_mode
  vars:
    __provision_unready: "{{ __provision_disks.results | selectattr('ready', 'defined') | rejectattr('ready') | map(attribute='item') | list }}"

- name: Configure automatic replacement
  evernat.aws.nat_replacement:
    disks: "{{ dict(__provision_read | map(attribute='item') | zip(__provision_read)) }}"
  vars:
    __provision_read: "{{ __provision_disks.results | selectattr('revision', 'defined') | list }}"
