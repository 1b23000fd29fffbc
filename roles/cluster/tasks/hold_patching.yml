# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Entry point hold_patching: keep the maintenance window from patching while a playbook changes the nodes, and fail if it already does.
# The node's settings decide, because this run may be the one that turns the window off.
# The playbook removes the file at its end. Otherwise it expires (agent/evernat/state/patching.py).
- name: Suspend the maintenance window
  ansible.builtin.shell: "{{ __cluster_hold_patching }}"  # noqa: command-instead-of-shell (the variable is a script)
  changed_when: false
