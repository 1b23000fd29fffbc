# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Internal variables of the provision role: the supported AMIs, and the control node's SSH configuration and public key.

# The distributions' official AMIs. The instance type determines the architecture.
__provision_systems:
  debian-13: {owner: "136693071363", name: debian-13-a*, user: admin}
  debian-12: {owner: "136693071363", name: debian-12-a*, user: admin}
  ubuntu-24.04: {owner: "099720109477", name: ubuntu/images/hvm-ssd-gp3/ubuntu-noble-24.04-*-server-*, user: ubuntu}
  ubuntu-22.04: {owner: "099720109477", name: ubuntu/images/hvm-ssd/ubuntu-jammy-22.04-*-server-*, user: ubuntu}
# Whether the user has configured a custom SSH path to the instances, such as a bastion, in the inventory, variables, ansible.cfg or ssh_config.
__provision_has_custom_ssh: >-
  {{ __provision_inventory_groups | select('in', ['evernat_hosts', 'evernat_' ~ provision_name | replace('-', '_')]) | list | length > 0
     or ansible_ssh_common_args | default('') ~ ansible_ssh_extra_args | default('') ~ ansible_ssh_args | default('') != ''
     or __provision_ssh_options is search('(?i)proxy|-J') }}
# The groups that the user's inventory defines. Once tasks/inventory.yml has added groups, they are read from its copy in __provision_groups_before.
__provision_inventory_groups: >-
  {{ groups.evernat_hosts | default([]) | map('extract', hostvars, '__provision_groups_before') | select('defined') | first | default(groups | list) }}
# Ansible's SSH arguments and the proxy settings of ssh_config, as one string.
# `ssh -G` does not connect: it only prints the configuration, here for an address that is reserved for documentation.
__provision_ssh_options: >-
  {{ lookup('ansible.builtin.config', 'ssh_args', 'ssh_common_args', 'ssh_extra_args', plugin_type='connection', plugin_name='ssh', wantlist=true)
     | join(' ') }}
  {{ lookup('ansible.builtin.pipe', 'ssh -G 203.0.113.1 2>&1 | grep -Ei "^proxy(jump|command) " || true') }}
# The control node's public key: the configured one, or ssh's default. EC2 accepts only RSA and Ed25519 keys.
__provision_usable_public_key: "{{ __provision_public_key_text if __provision_public_key_text is match('(ssh-rsa|ssh-ed25519) AAAA') else '' }}"
__provision_public_key_text: "{{ lookup('ansible.builtin.file', __provision_key_file) if __provision_key_file else '' }}"
__provision_key_file: "{{ lookup('ansible.builtin.first_found', __provision_key_files, skip=true) }}"
__provision_key_files: "{{ [__provision_private_key_file ~ '.pub'] if __provision_private_key_file else ['~/.ssh/id_ed25519.pub', '~/.ssh/id_rsa.pub'] }}"
__provision_private_key_file: "{{ lookup('ansible.builtin.config', 'private_key_file', plugin_type='connection', plugin_name='ssh') | default('', true) }}"
