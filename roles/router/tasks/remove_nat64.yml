# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Remove NAT64. all_steps.yml includes this file after it has installed an evernat-router that does not restore it.
# The rules file goes first, because the node stops monitoring and restarting the translator without it.
- name: Remove the NAT64 rules file
  evernat.aws.host_state:
    files:
      - {path: "{{ __router_nat64_rules }}", state: absent}

- name: Remove the translator's service
  evernat.aws.host_state:
    services:
      - {name: evernat-nat64.service, started: false}
    files:
      - {path: "{{ __router_nat64_unit }}", state: absent}
      - {path: "{{ __router_nat64_conf }}", state: absent}
      - {path: "{{ __router_nat64_program }}", state: absent}

- name: Unload NAT64, and remove its package and user
  ansible.builtin.shell: |
    set -eu
    {{ __router_nat64_command }} remove
    ! dpkg --status tayga >/dev/null 2>&1 || DEBIAN_FRONTEND=noninteractive apt-get --yes -o DPkg::Lock::Timeout=300 purge tayga
    ! getent passwd {{ __router_nat64_user }} || userdel {{ __router_nat64_user }}
    rm {{ __router_nat64_command }}
  changed_when: true
