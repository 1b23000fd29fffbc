# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Install the exporters and systemd units that publish a node's metrics and events. Used by main.yml and the playbook site.
# Requires __monitoring_wanted, the validated role variables. Disabled features are removed, but exporter packages stay installed.
# Flags such as __monitoring_collects (metrics, events or alarms are enabled) are defined at the end of this file, and the paths in vars/main.yml.
- name: Set up metrics and events
  evernat.aws.host_state:
    packages: "{{ __monitoring_wanted.exporters | map('extract', __monitoring_packages) | list }}"
    files:
      - path: /etc/systemd/system/evernat-metrics.service
        content: "{{ lookup('ansible.builtin.template', 'evernat-metrics.service.j2') }}"
        state: "{{ 'file' if __monitoring_collects else 'absent' }}"
      - path: /etc/systemd/system/evernat-metrics.timer
        content: "{{ lookup('ansible.builtin.template', 'evernat-metrics.timer.j2') }}"
        state: "{{ 'file' if __monitoring_collects else 'absent' }}"
      - path: "{{ __monitoring_textfiles }}/evernat.prom"
        state: absent
        when: "{{ not __monitoring_has_metrics }}"
      # The spool directories queue undelivered events. They belong to hacluster, because Pacemaker runs its alert agents as that user.
      - {path: "{{ __monitoring_spool }}", state: "{{ __monitoring_spool_state }}", owner: hacluster, group: haclient, mode: "0750"}
      - {path: "{{ __monitoring_spool }}/webhook", state: "{{ __monitoring_spool_state }}", owner: hacluster, group: haclient, mode: "0750"}
      - {path: "{{ __monitoring_spool }}/topic", state: "{{ __monitoring_spool_state }}", owner: hacluster, group: haclient, mode: "0750"}
      - {path: "{{ __monitoring_fallback }}", state: "{{ __monitoring_spool_state }}", owner: hacluster, group: haclient, mode: "0750"}
      - {path: "{{ __monitoring_fallback }}/webhook", state: "{{ __monitoring_spool_state }}", owner: hacluster, group: haclient, mode: "0750"}
      - {path: "{{ __monitoring_fallback }}/topic", state: "{{ __monitoring_spool_state }}", owner: hacluster, group: haclient, mode: "0750"}
      - path: /etc/tmpfiles.d/evernat-events.conf
        content: "{{ lookup('ansible.builtin.template', 'evernat-events.tmpfiles.j2') }}"
        state: "{{ 'file' if __monitoring_has_events else 'absent' }}"
      - path: "{{ __monitoring_settings_file }}"
        secret: "{{ __monitoring_settings | to_json }}\n"
        state: "{{ 'file' if __monitoring_has_events else 'absent' }}"
        group: haclient
        mode: "0640"
      - path: /etc/systemd/system/evernat-events.service
        content: "{{ lookup('ansible.builtin.template', 'evernat-events.service.j2') }}"
        state: "{{ 'file' if __monitoring_has_events else 'absent' }}"
        then: "{{ __monitoring_restart_sender if __monitoring_has_events else '' }}"
      - path: /etc/systemd/system/evernat-events.path
        content: "{{ lookup('ansible.builtin.template', 'evernat-events.path.j2') }}"
        state: "{{ 'file' if __monitoring_has_events else 'absent' }}"
      # Read by agent/evernat/state/alarms.py.
      - path: /etc/evernat/alarms.json
        content: "{{ {'cluster': __monitoring_wanted.alarm_cluster, 'region': __monitoring_wanted.region} | to_json }}\n"
        state: "{{ 'file' if __monitoring_has_alarms else 'absent' }}"
      - path: "{{ __monitoring_cloudwatch_file }}"
        content: "{{ __monitoring_cloudwatch | to_json }}\n"
        state: "{{ 'file' if __monitoring_wanted.cloudwatch_namespace else 'absent' }}"
      - path: /etc/systemd/system/evernat-cloudwatch.service
        content: "{{ lookup('ansible.builtin.template', 'evernat-cloudwatch.service.j2') }}"
        state: "{{ 'file' if __monitoring_wanted.cloudwatch_namespace else 'absent' }}"
      # Services are stopped before files are removed, so the next run completes an interrupted one.
      - {path: "{{ __monitoring_record ~ __monitoring_units.node }}", state: absent, when: "{{ not __monitoring_has_metrics }}"}
      - {path: "{{ __monitoring_record ~ __monitoring_units.hacluster }}", state: absent, when: "{{ not __monitoring_has_hacluster }}"}
    services:
      # An exporter without a record is the user's, and is never stopped. `if_exists` skips an item unless the path exists, which '/' always does.
      - name: "{{ __monitoring_units.node }}"
        started: "{{ __monitoring_has_metrics }}"
        record: "{{ __monitoring_record ~ __monitoring_units.node }}"
        if_exists: "{{ '/' if __monitoring_has_metrics else __monitoring_record ~ __monitoring_units.node }}"
      - name: "{{ __monitoring_units.hacluster }}"
        started: "{{ __monitoring_has_hacluster }}"
        record: "{{ __monitoring_record ~ __monitoring_units.hacluster }}"
        if_exists: "{{ '/' if __monitoring_has_hacluster else __monitoring_record ~ __monitoring_units.hacluster }}"
      - name: evernat-metrics.timer
        started: "{{ __monitoring_collects }}"
        restart_for: [/etc/systemd/system/evernat-metrics.timer]
      - name: evernat-events.path
        started: "{{ __monitoring_has_events }}"
        restart_for: [/etc/systemd/system/evernat-events.path]
      - name: evernat-cloudwatch.service
        started: "{{ __monitoring_wanted.cloudwatch_namespace | length > 0 }}"
        restart_for: [/etc/systemd/system/evernat-cloudwatch.service, "{{ __monitoring_cloudwatch_file }}"]
      # evernat-events.path starts this service on demand.
      - {name: evernat-events.service, started: false, when: "{{ not __monitoring_has_events }}"}
  vars:
    __monitoring_has_metrics: "{{ 'node' in __monitoring_wanted.exporters }}"
    __monitoring_has_hacluster: "{{ 'hacluster' in __monitoring_wanted.exporters }}"
    __monitoring_has_events: "{{ [__monitoring_settings.webhook, __monitoring_settings.topic] | select | length > 0 }}"
    __monitoring_has_alarms: "{{ __monitoring_wanted.alarm_topic_arn | length > 0 }}"
    __monitoring_collects: "{{ __monitoring_has_metrics or __monitoring_has_events or __monitoring_has_alarms }}"
    __monitoring_spool_state: "{{ 'directory' if __monitoring_has_events else 'absent' }}"
