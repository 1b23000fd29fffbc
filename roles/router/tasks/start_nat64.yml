# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Install and start TAYGA, the NAT64 translator. all_steps.yml includes this file before it loads the rules.
- name: Create the translator's user
  ansible.builtin.user:
    name: "{{ __router_nat64_user }}"
    system: true
    home: /nonexistent
    create_home: false
    shell: /usr/sbin/nologin

- name: Set up the translator
  evernat.aws.host_state:
    packages: [tayga, iproute2, conntrack]
    files:
      - path: "{{ __router_nat64_command }}"
        content: "{{ lookup('ansible.builtin.template', 'evernat-nat64.sh.j2') }}"
        mode: "0755"
        validate: sh -n %s
      - path: "{{ __router_nat64_program }}"
        content: "{{ lookup('ansible.builtin.file', 'nat64_connections.py', rstrip=false) }}"
      - {path: "{{ __router_nat64_conf | dirname }}", state: directory}  # TAYGA reads it without root
      - path: "{{ __router_nat64_conf }}"
        content: "{{ lookup('ansible.builtin.template', 'tayga.conf.j2') }}"
      - path: "{{ __router_nat64_unit }}"
        content: "{{ lookup('ansible.builtin.template', 'evernat-nat64.service.j2') }}"
    services:
      - {name: tayga.service, started: false}  # the package's unit runs an example configuration as root
      - name: evernat-nat64.service
        restart_for: ["{{ __router_nat64_unit }}", "{{ __router_nat64_conf }}"]
        check: sh -c 'systemctl --quiet is-active evernat-nat64.service || exit 1'  # a translator that cannot start must fail this task
