# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Alerts for Prometheus, out of what the hosts of NAT pairs tell by its node exporter. `kind` is the word that `evernat status` uses too;
# docs/troubleshooting.md has the runbook. With a host per zone, `home` is the home of the service that has the trouble.
groups:
  - name: evernat
    rules:
      # A planned move, or a takeover, leaves the interface unserved for some seconds: that is no alert yet.
      - alert: EvernatCritical
        expr: max by (pair, home, kind) (evernat_trouble{level="critical"}) == 1
        for: 30s
        labels:
          severity: critical
        annotations:
          summary: "NAT pair {{ $labels.pair }}{{ with $labels.home }}, clients of {{ . }}{{ end }}: {{ $labels.kind }}"
          description: >-
            The clients of {{ or $labels.home $labels.pair }} have no NAT, or may lose it at any moment. `sudo evernat status` on its hosts shows what is
            wrong and what to do.

      # A host that boots for an upgrade is none either.
      - alert: EvernatWarning
        expr: max by (pair, home, kind) (evernat_trouble{level="warning"}) == 1
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "NAT pair {{ $labels.pair }}{{ with $labels.home }}, clients of {{ . }}{{ end }}: {{ $labels.kind }}"
          description: >-
            {{ $labels.pair }} is degraded, or its next failover is at risk. `sudo evernat status` on its hosts shows what is wrong and what to do.

      - alert: EvernatMoved
        expr: time() - max by (pair, home) (evernat_last_move_timestamp_seconds) < 300
        labels:
          severity: info
        annotations:
          summary: "NAT pair {{ $labels.pair }}: {{ with $labels.home }}the clients of {{ . }} have{{ else }}the interface has{{ end }} moved"
          description: "Another host has served {{ or $labels.home $labels.pair }} for less than five minutes. `sudo evernat status` there shows why."

      # A host whose numbers are old raises nothing of the above. One that is lost altogether is told by the other one.
      - alert: EvernatSilent
        expr: time() - max by (pair, instance) (evernat_looked_timestamp_seconds) > 120
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "NAT pair {{ $labels.pair }}: {{ $labels.instance }} no longer updates its metrics"
          description: "`systemctl status evernat-metrics.timer evernat-metrics.service` on {{ $labels.instance }} shows why."
