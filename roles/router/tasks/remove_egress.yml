# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Remove the egress filter, except for its packages. all_steps.yml includes this file after it has installed an evernat-router that does not restore the rules.
# The rules go first, because they hold back new connections without a daemon.
- name: Unload the egress filter's rules
  ansible.builtin.shell: |
    set -eu
    rm -f {{ __router_egress_rules }}
    nft 'table ip evernat_egress; delete table ip evernat_egress'
    {{ lookup('ansible.builtin.template', 'egress-unqueue.sh.j2') }}
    unload_egress_queue
  changed_when: true

# Until the table was deleted, evernat-router treated it as third-party rules.
- name: Restore the fast path
  ansible.builtin.command: "{{ __router_command }} fast-path again"
  changed_when: true
  when: __router_has_fast_path

- name: Remove the egress filter's daemon
  evernat.aws.host_state:
    services:
      - {name: evernat-egress.service, started: false}
    files:
      - {path: "{{ __router_egress_unit }}", state: absent}
      - {path: "{{ __router_egress_exemption }}", state: absent}
      - {path: /var/lib/evernat-egress, state: absent}  # systemd's symlink to the next path
      - {path: /var/lib/private/evernat-egress, state: absent}
      - {path: "{{ __router_egress_policy }}", state: absent}
