# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Wait for a node and read its facts, whatever the play's gather_facts. Imported by the default entry points of the roles router and cluster.
# A node that stays unreachable only leaves the play, so that a run can repair its peer.
# Cached facts do not count, because they may describe an earlier instance with the same name.
- name: Wait for the node, and gather its facts
  evernat.aws.nat_host_ready:
    facts: [distribution, hardware, network, user]

- name: Check that the play runs as root
  ansible.builtin.assert:
    that: ansible_facts.effective_user_id == 0
    fail_msg: "This role needs root on {{ inventory_hostname }}. Add `become: true` to the play."
    quiet: true
