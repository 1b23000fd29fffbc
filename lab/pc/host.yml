# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Configure a fresh host for NAT, with the agents but no cluster. The directory `other` gets the router files for other cluster variants.
- name: Set up a host that can take the interface
  hosts: all
  become: true
  tasks:
    - name: Keep the rules of another kind
      ansible.builtin.include_tasks: rules.yml
      loop:
        - {name: iptables}
        - {name: nftables, firewall: nftables}
        - {name: services, services: "{{ services }}"}
        - {name: services-fast, services: "{{ services }}", fast_path: true}
        - {name: fast, fast_path: true}
      loop_control:
        loop_var: kind
        label: "{{ kind.name }}"

    - name: Keep the rules of the caller's variants
      ansible.builtin.include_tasks: rules.yml
      loop: "{{ variants }}"
      loop_control:
        loop_var: kind
        label: "{{ kind.name }}"

    - name: Configure NAT routing with iptables
      ansible.builtin.include_role:
        name: evernat.aws.router

    - name: Install the agents
      ansible.builtin.include_role:
        name: evernat.aws.cluster
        tasks_from: configure/agents
