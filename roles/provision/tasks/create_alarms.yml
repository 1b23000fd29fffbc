# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Wait for the metrics of the nodes that this run has configured, and create the CloudWatch alarms. Included by alarms.yml.
# CloudWatch takes up to two minutes to show a new metric.
- name: Wait until CloudWatch has the nodes' health
  ansible.builtin.command: /usr/local/bin/evernat status --json
  register: __provision_health
  changed_when: false
  failed_when: false  # the exit code also reflects warnings
  until: __provision_is_published or __provision_health.attempts >= 24
  retries: 24
  delay: 10
  loop: "{{ [] if ansible_check_mode else __provision_configured_nodes }}"
  delegate_to: "{{ item }}"
  become: true
  become_user: root
  become_method: ansible.builtin.sudo
  environment: "{{ __provision_no_credentials }}"
  vars:
    ansible_connection: "{{ __provision_node_connection }}"
    ansible_python_interpreter: "{{ __provision_node_python }}"
    ansible_become: true
    __provision_is_published: "{{ (__provision_health.stdout | default('{}', true) | from_json).alarms.established | default(false) }}"

- name: Refuse alarms that would fire at once
  ansible.builtin.fail:
    msg: >-
      No alarm was created, because {{ __provision_silent | join(' and ') }} published no healthy metrics within four minutes. The role monitoring must
      run there with monitoring_alarm_topic_arn. If it has, `sudo evernat status` there names the problem.
  when: __provision_silent | length > 0
  vars:
    __provision_silent: "{{ __provision_health.results | selectattr('attempts', 'ge', 24) | map(attribute='item') | list }}"

- name: Create the CloudWatch alarms
  evernat.aws.nat_alarms:
