# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Wait for a node and read its facts, whatever the play's gather_facts. Imported by the default entry points of the roles router and cluster.
# A node that stays unreachable only leaves the play, so that a run can repair its peer.
- name: Wait for SSH and cloud-init
  evernat.aws.nat_host_ready:

# Unconditional, because the fact cache may describe an earlier instance with the same name.
- name: Gather facts
  ansible.builtin.setup:
    gather_subset: ["!all", "!min", distribution, hardware, network, user]

- name: Check that the play runs as root
  ansible.builtin.assert:
    that: ansible_facts.effective_user_id == 0
    fail_msg: "This role needs root on {{ inventory_hostname }}. Add `become: true` to the play."
    quiet: true
