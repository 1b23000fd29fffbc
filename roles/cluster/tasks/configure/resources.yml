# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Bring the cluster into service
  evernat.aws.nat_cluster:
    # Corosync takes new settings while it runs, on both hosts at once: nothing is restarted and the interface stays.
    reread: "{{ __cluster_conf_read if __cluster_has_unread_conf else omit }}"
    members: "{{ [] if not __cluster_waits | bool or __cluster_had_members == __cluster_node_names | sort else __cluster_node_names }}"
    forget: "{{ __cluster_gone }}"
    patch: "{{ lookup('ansible.builtin.template', 'cib.sh.j2') if __cluster_speaks else omit }}"
    status: "{{ __cluster_command if __cluster_waits | bool and __cluster_speaks and not __cluster_runs_with_old_key else omit }}"
    timeout: "{{ cluster_timeout }}"
  when: not (ansible_check_mode and __cluster_is_new)
