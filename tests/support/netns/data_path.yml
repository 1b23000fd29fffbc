# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Render the router role's files into the directory `out`.
- name: Write the data path of a host
  hosts: all
  connection: local
  gather_facts: false
  tasks:
    - name: Read the settings
      ansible.builtin.include_role:
        name: evernat.aws.router
        tasks_from: preflight
        public: true

    - name: Write the files
      ansible.builtin.template:
        src: "{{ templates }}/{{ item.key }}.j2"
        dest: "{{ item.value }}"
        mode: "0755"
      loop: "{{ files | dict2items }}"
      vars:
        files:
          "{{ 'services' if __router_wanted.services else __router_firewall }}.rules": "{{ __router_rules }}"
          evernat-router.sh: "{{ __router_command }}"
          sysctl.conf: "{{ __router_sysctl }}"

    - name: Write the egress filter's rules
      ansible.builtin.template:
        src: "{{ templates }}/egress.rules.j2"
        dest: "{{ __router_egress_rules }}"
        mode: "0644"
      when: __router_has_egress | default(false)  # earlier releases lack the variable

    - name: Write the files of NAT64
      ansible.builtin.template:
        src: "{{ templates }}/{{ item.key }}.j2"
        dest: "{{ __router_command | dirname }}/{{ item.value }}"
        mode: "0755"
      loop: "{{ {'nat64.rules': 'nat64.rules', 'evernat-nat64.sh': 'evernat-nat64', 'tayga.conf': 'tayga.conf'} | dict2items }}"
      when: __router_has_nat64 | default(false)

    - name: Write the fast path's rules
      ansible.builtin.template:
        src: "{{ templates }}/fast-path.rules.j2"
        dest: "{{ __router_fast_path }}"
        mode: "0644"
      when: is_complete

    - name: Write the configuration of each conntrackd
      ansible.builtin.template:
        src: "{{ templates }}/conntrackd.conf.j2"
        dest: "{{ __router_command | dirname }}/{{ neighbour.daemon }}.conf"
        mode: "0644"
      loop: "{{ __router_plan.neighbours if is_complete else [] }}"
      loop_control:
        loop_var: neighbour
