# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: "Configure NAT routing: {{ kind.name }}"
  ansible.builtin.include_role:
    name: evernat.aws.router
    tasks_from: "{{ entry_point }}"
  loop: [preflight, setup]  # without what main does for a cluster that runs
  loop_control:
    loop_var: entry_point
  vars:
    router_firewall: "{{ kind.firewall | default('iptables') }}"
    router_services: "{{ kind.services | default([]) }}"
    router_fast_path: "{{ kind.fast_path | default(false) }}"
    router_egress: "{{ kind.egress | default({}) }}"
    router_nat64: "{{ kind.nat64 | default(false) }}"

- name: "Keep what was written: {{ kind.name }}"
  ansible.builtin.command:
    cmd: >-
      sh -c 'mkdir -p {{ other }} && cp -r /etc/evernat {{ other }}/{{ kind.name }} &&
      cp /usr/local/sbin/evernat-* /etc/systemd/system/evernat-*.service {{ other }}/{{ kind.name }}'
    creates: "{{ other }}/{{ kind.name }}"

# A quick machine gets through all kinds within 10 s, and systemd allows five starts in that time.
- name: "Have systemd forget the router's starts: {{ kind.name }}"
  ansible.builtin.command:
    argv: [systemctl, reset-failed, evernat-router.service]
  changed_when: true
