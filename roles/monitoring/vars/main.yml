# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Internal variables of the monitoring role: package names, paths, and the contents of the JSON settings files that tasks/setup.yml writes.
__monitoring_packages:
  node: prometheus-node-exporter
  hacluster: prometheus-hacluster-exporter
__monitoring_units:
  node: prometheus-node-exporter.service
  hacluster: ha_cluster_exporter.service
# This path, with a unit's name appended, records that this role has enabled the exporter. Only then may it stop it.
__monitoring_record: /etc/evernat/enabled-
# Debian's directory for the node exporter's textfile collector.
__monitoring_textfiles: /var/lib/prometheus/node-exporter
__monitoring_spool: /var/lib/evernat/events  # queue of undelivered events
__monitoring_fallback: /run/evernat-events  # the queue while the disk is full or read-only, and the records of failed deliveries
__monitoring_settings_file: /etc/evernat/events.json
__monitoring_cloudwatch_file: /etc/evernat/cloudwatch.json
# The sender runs for as long as an event is undeliverable, and would keep its old code and sandbox.
__monitoring_restart_sender: sh -c 'systemctl daemon-reload && systemctl try-restart evernat-events.service'
# The contents of cloudwatch.json and events.json follow. `pair` is the cluster's name, and __monitoring_wanted holds the validated role variables.
# Without `string`, ansible-core 2.18 with jinja2_native would turn a text of digits into a number.
__monitoring_cloudwatch:
  pair: "{{ __monitoring_wanted.pair | string }}"
  region: "{{ __monitoring_wanted.region }}"
  namespace: "{{ __monitoring_wanted.cloudwatch_namespace | string }}"
  gateways: "{{ __monitoring_wanted.cloudwatch_gateways }}"  # values for the metric dimension NatGatewayId
__monitoring_settings:
  pair: "{{ __monitoring_wanted.pair | string }}"
  host: "{{ inventory_hostname }}"
  region: "{{ __monitoring_wanted.region }}"
  # No result has the secrets, so convert them here: null is empty, and a list of one is its item.
  webhook: "{{ [monitoring_webhook] | flatten | join | trim }}"
  token: "{{ [monitoring_webhook_token] | flatten | join | trim | string }}"
  topic: "{{ __monitoring_wanted.topic_arn }}"
