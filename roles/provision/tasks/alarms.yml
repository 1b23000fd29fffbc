# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Entry point alarms: create or update the cluster's CloudWatch alarms, once the nodes publish their health. The playbook site runs it last.
# The nat_alarms action reads the provision_* variables itself. The main entry point deletes the alarms that are no longer wanted.
# An alarm that finds no data fires at once, so a run that --limit has kept from a node creates none.
# An earlier entry point may have registered __provision_result. Otherwise the action finds out whether alarms are wanted.
- name: Select the steps for the CloudWatch alarms
  ansible.builtin.include_tasks: "{{ 'create_alarms.yml' if __provision_result.has_alarms | default(true) and __provision_is_whole_run else 'no_alarms.yml' }}"
  vars:
    __provision_is_whole_run: "{{ __provision_configured_nodes in [[], __provision_node_names] or ansible_check_mode }}"
