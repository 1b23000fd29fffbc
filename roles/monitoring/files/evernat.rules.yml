# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Prometheus alerting rules for NAT clusters, based on the metrics in each node's node exporter. docs/troubleshooting.md has the runbook.
# Labels: `pair` is the cluster's name, and `kind` the type of problem ("trouble") as shown by `evernat status`. With Elastic IP failover, each egress IP
# has its own alerts, and `home` names the node that normally has that IP.
groups:
  - name: evernat
    rules:
      # The delay keeps the few seconds of downtime in a switchover or failover from raising an alert.
      - alert: EvernatCritical
        expr: max by (pair, home, kind) (evernat_trouble{level="critical"}) == 1
        for: 30s
        labels:
          severity: critical
        annotations:
          summary: "NAT cluster {{ $labels.pair }}{{ with $labels.home }}, clients of {{ . }}{{ end }}: {{ $labels.kind }}"
          description: >-
            The clients of {{ or $labels.home $labels.pair }} have no NAT, or may lose it at any moment. `sudo evernat status` on its instances shows what is
            wrong and what to do.

      # The delay keeps a reboot during an upgrade from raising an alert.
      - alert: EvernatWarning
        expr: max by (pair, home, kind) (evernat_trouble{level="warning"}) == 1
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "NAT cluster {{ $labels.pair }}{{ with $labels.home }}, clients of {{ . }}{{ end }}: {{ $labels.kind }}"
          description: >-
            {{ $labels.pair }} is degraded, or its next failover is at risk. `sudo evernat status` on its instances shows what is wrong and what to do.

      - alert: EvernatMoved
        expr: time() - max by (pair, home) (evernat_last_move_timestamp_seconds) < 300
        labels:
          severity: info
        annotations:
          summary: "NAT cluster {{ $labels.pair }}: {{ with $labels.home }}the clients of {{ . }} have{{ else }}the floating ENI has{{ end }} moved"
          description: >-
            Another instance has been active for {{ or $labels.home $labels.pair }} for less than five minutes. `sudo evernat status` there shows why.

      # A node that recovers briefly restarts the delay of EvernatWarning each time. Ten changes are five outages.
      - alert: EvernatFlapping
        expr: max by (pair, name) (changes(evernat_host_ready[30m])) >= 10
        labels:
          severity: warning
        annotations:
          summary: "NAT cluster {{ $labels.pair }}: {{ $labels.name }} keeps failing and recovering"
          description: "`sudo journalctl -t evernat` on the other instances shows when, and the journal of {{ $labels.name }} shows why."

      # A node with stale metrics raises none of the alerts above. A node that fails completely is reported by its peer.
      - alert: EvernatSilent
        expr: time() - max by (pair, instance) (evernat_looked_timestamp_seconds) > 120
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "NAT cluster {{ $labels.pair }}: {{ $labels.instance }} no longer updates its metrics"
          description: "`systemctl status evernat-metrics.timer evernat-metrics.service` on {{ $labels.instance }} shows why."

      # A stopped or crashing egress daemon raises EvernatCritical or EvernatWarning. Refusals of unlisted destinations are normal.
      - alert: EvernatEgressUnverified
        expr: >-
          sum by (pair, instance) (rate(evernat_egress_connections_total{reason="unverified"}[5m])) > 0
          and on (pair, instance) evernat_egress_up{mode="enforce"}
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "NAT cluster {{ $labels.pair }}: {{ $labels.instance }} refuses listed names that it cannot verify"
          description: "DNS or the servers do not respond. `sudo journalctl -t evernat-egress --grep unverified` shows the names."

      - alert: EvernatEgressForeignAddress
        expr: >-
          sum by (pair, instance) (increase(evernat_egress_connections_total{reason="foreign_address"}[15m])) >= 5
          and on (pair, instance) evernat_egress_up{mode="enforce"}
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "NAT cluster {{ $labels.pair }}: {{ $labels.instance }} refuses listed names at addresses that are not their own"
          description: >-
            `sudo journalctl -t evernat-egress --grep foreign_address` shows the names. If the addresses are genuine, add verify=none
            to their entries in router_egress.

      - alert: EvernatEgressOverloaded
        expr: >-
          sum by (pair, instance) (rate(evernat_egress_overload_packets_total[5m])) > 0
          and on (pair, instance) evernat_egress_up{mode="enforce"}
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "NAT cluster {{ $labels.pair }}: the egress filter is overloaded on {{ $labels.instance }}"
          description: "New connections are delayed. `sudo evernat top --by connections` shows the clients."

      # A translator that stays down or keeps crashing raises EvernatCritical or EvernatWarning.
      - alert: EvernatNat64Repaired
        expr: >-
          sum by (pair, instance) (increase(evernat_nat64_restarts_total[5m]) > 0 or increase(evernat_nat64_repairs_total[5m]) > 0)
        labels:
          severity: info
        annotations:
          summary: "NAT cluster {{ $labels.pair }}: the NAT64 translator on {{ $labels.instance }} was restarted or repaired"
          description: "Connections survive a restart. `sudo journalctl -u evernat-nat64` shows the cause."
