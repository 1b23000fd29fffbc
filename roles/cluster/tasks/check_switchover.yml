# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Dry run of a switchover: fail before anything changes if the standby could not take over. Imported by group_by_service.yml.
- name: Check that the standby can take over
  evernat.aws.nat_host_move:
    command: "{{ __cluster_move_command + ['--check'] }}"
    refusal: "{{ 'Nothing was changed: ' ~ __cluster_absent_line if __cluster_absent else '' }}"
  changed_when: false
