# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Restart Corosync so that it loads its key. Imported by new_key.yml and rejoin.yml.
# Stop Pacemaker first so that it starts only once: a running Pacemaker restarts with Corosync. If it were stopped again right away, the peer
# would wait a minute for its replies and treat the ENI as lost.
- name: Restart Corosync and Pacemaker
  ansible.builtin.systemd_service:
    name: "{{ item.name }}.service"
    state: "{{ item.state }}"
  loop:
    - {name: pacemaker, state: stopped}
    - {name: corosync, state: restarted}
    - {name: pacemaker, state: started}
  loop_control:
    label: "{{ item.name }}: {{ item.state }}"
