# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Input for `promtool test rules`: when each alert fires and resolves.
rule_files: [../../roles/monitoring/files/evernat.rules.yml]
evaluation_interval: 15s
tests:
  - name: a planned move is no alert, an interface that stays unserved is
    interval: 15s
    input_series:
      - series: evernat_trouble{pair="moved", kind="unserved", level="critical", instance="a"}
        values: 0 1 0x20
      - series: evernat_trouble{pair="dead", kind="unserved", level="critical", instance="a"}
        values: 0 1x10 0x10
      - series: evernat_trouble{pair="dead", kind="unserved", level="critical", instance="b"}
        values: 0 1x10 0x10
    alert_rule_test:
      - alertname: EvernatCritical
        eval_time: 15s
        exp_alerts: []
      - alertname: EvernatCritical
        eval_time: 1m
        exp_alerts:
          - exp_labels: {pair: dead, kind: unserved, severity: critical}
            exp_annotations:
              summary: "NAT cluster dead: unserved"
              description: >-
                The clients of dead have no NAT, or may lose it at any moment. `sudo evernat status` on its instances shows what is wrong and what to do.
      - alertname: EvernatCritical
        eval_time: 4m
        exp_alerts: []

  - name: a host that boots is no alert, one that stays away is
    interval: 15s
    input_series:
      - series: evernat_trouble{pair="boots", kind="host-lost", level="warning", instance="a"}
        values: 0 1x4 0x20
      - series: evernat_trouble{pair="away", kind="host-lost", level="warning", instance="a"}
        values: 0 1x14 0x10
    alert_rule_test:
      - alertname: EvernatWarning
        eval_time: 1m30s
        exp_alerts: []
      - alertname: EvernatWarning
        eval_time: 3m
        exp_alerts:
          - exp_labels: {pair: away, kind: host-lost, severity: warning}
            exp_annotations:
              summary: "NAT cluster away: host-lost"
              description: >-
                away is degraded, or its next failover is at risk. `sudo evernat status` on its instances shows what is wrong and what to do.
      - alertname: EvernatWarning
        eval_time: 5m
        exp_alerts: []

  - name: in two zones an alert names the service, and a trouble of a host comes once
    interval: 15s
    input_series:
      - series: evernat_trouble{pair="zones", kind="unserved", level="critical", instance="a"}
        values: 0x40
      - series: evernat_trouble{pair="zones", home="nat-a", kind="unserved", level="critical", instance="a"}
        values: 0x40
      - series: evernat_trouble{pair="zones", home="nat-b", kind="unserved", level="critical", instance="a"}
        values: 0 1x10 0x20
      - series: evernat_trouble{pair="zones", kind="host-lost", level="warning", instance="a"}
        values: 0 1x20 0x20
      - series: evernat_trouble{pair="zones", home="nat-a", kind="host-lost", level="warning", instance="a"}
        values: 0 1 0x40
    alert_rule_test:
      - alertname: EvernatCritical
        eval_time: 15s
        exp_alerts: []
      - alertname: EvernatCritical
        eval_time: 1m
        exp_alerts:
          - exp_labels: {pair: zones, home: nat-b, kind: unserved, severity: critical}
            exp_annotations:
              summary: "NAT cluster zones, clients of nat-b: unserved"
              description: >-
                The clients of nat-b have no NAT, or may lose it at any moment. `sudo evernat status` on its instances shows what is wrong and what to do.
      - alertname: EvernatCritical
        eval_time: 4m
        exp_alerts: []
      - alertname: EvernatWarning
        eval_time: 3m
        exp_alerts:
          - exp_labels: {pair: zones, kind: host-lost, severity: warning}
            exp_annotations:
              summary: "NAT cluster zones: host-lost"
              description: >-
                zones is degraded, or its next failover is at risk. `sudo evernat status` on its instances shows what is wrong and what to do.

  - name: in two zones both hosts serve, and that is no alert
    interval: 15s
    input_series:
      - series: evernat_holder{pair="zones", home="nat-a", instance="a"}
        values: 1x60
      - series: evernat_holder{pair="zones", home="nat-b", instance="b"}
        values: 1x60
      - series: evernat_trouble{pair="zones", home="nat-a", kind="unserved", level="critical", instance="a"}
        values: 0x60
      - series: evernat_trouble{pair="zones", home="nat-b", kind="by-hand", level="warning", instance="b"}
        values: 0x60
      - series: evernat_last_move_timestamp_seconds{pair="zones", home="nat-a", instance="a"}
        values: 0x60
      - series: evernat_last_move_timestamp_seconds{pair="zones", home="nat-b", instance="b"}
        values: 0x20 300x40
    alert_rule_test:
      - alertname: EvernatCritical
        eval_time: 10m
        exp_alerts: []
      - alertname: EvernatWarning
        eval_time: 10m
        exp_alerts: []
      - alertname: EvernatMoved
        eval_time: 7m
        exp_alerts:
          - exp_labels: {pair: zones, home: nat-b, severity: info}
            exp_annotations:
              summary: "NAT cluster zones: the clients of nat-b have moved"
              description: Another instance has been active for nat-b for less than five minutes. `sudo evernat status` there shows why.
      - alertname: EvernatMoved
        eval_time: 11m
        exp_alerts: []

  - name: a move is told for five minutes
    interval: 15s
    input_series:
      - series: evernat_last_move_timestamp_seconds{pair="nat", instance="a"}
        values: 30x60
    alert_rule_test:
      - alertname: EvernatMoved
        eval_time: 1m
        exp_alerts:
          - exp_labels: {pair: nat, severity: info}
            exp_annotations:
              summary: "NAT cluster nat: the floating ENI has moved"
              description: Another instance has been active for nat for less than five minutes. `sudo evernat status` there shows why.
      - alertname: EvernatMoved
        eval_time: 6m
        exp_alerts: []

  - name: numbers that grow old
    interval: 15s
    input_series:
      - series: evernat_looked_timestamp_seconds{pair="nat", instance="a"}
        values: 0+15x60
      - series: evernat_looked_timestamp_seconds{pair="nat", instance="b"}
        values: 0x60
    alert_rule_test:
      - alertname: EvernatSilent
        eval_time: 2m
        exp_alerts: []
      - alertname: EvernatSilent
        eval_time: 4m
        exp_alerts:
          - exp_labels: {pair: nat, instance: b, severity: warning}
            exp_annotations:
              summary: "NAT cluster nat: b no longer updates its metrics"
              description: "`systemctl status evernat-metrics.timer evernat-metrics.service` on b shows why."

  - name: what one host sees is one alert whatever the others see, and comes on time
    interval: 15s
    input_series:
      - {series: 'evernat_trouble{pair="zones", home="nat-a", kind="unserved", level="critical", instance="a"}', values: 1x20}
      - {series: 'evernat_trouble{pair="zones", home="nat-a", kind="unserved", level="critical", instance="b"}', values: 1x20}
      - {series: 'evernat_trouble{pair="zones", home="nat-a", kind="unserved", level="critical", instance="c"}', values: 0x20}
      - {series: 'evernat_trouble{pair="zones", home="nat-b", kind="by-hand", level="warning", instance="a"}', values: 1x20}
      - {series: 'evernat_trouble{pair="zones", home="nat-b", kind="by-hand", level="warning", instance="b"}', values: 1x20}
      - {series: 'evernat_trouble{pair="zones", home="nat-b", kind="by-hand", level="warning", instance="c"}', values: 0x20}
    alert_rule_test:
      - {alertname: EvernatCritical, eval_time: 15s, exp_alerts: []}
      - alertname: EvernatCritical
        eval_time: 30s
        exp_alerts:
          - exp_labels: {pair: zones, home: nat-a, kind: unserved, severity: critical}
            exp_annotations:
              summary: "NAT cluster zones, clients of nat-a: unserved"
              description: >-
                The clients of nat-a have no NAT, or may lose it at any moment. `sudo evernat status` on its instances shows what is wrong and what to do.
      - {alertname: EvernatWarning, eval_time: 1m45s, exp_alerts: []}
      - alertname: EvernatWarning
        eval_time: 2m
        exp_alerts:
          - exp_labels: {pair: zones, home: nat-b, kind: by-hand, severity: warning}
            exp_annotations:
              summary: "NAT cluster zones, clients of nat-b: by-hand"
              description: >-
                zones is degraded, or its next failover is at risk. `sudo evernat status` on its instances shows what is wrong and what to do.

  - name: the latest move counts, whichever host tells it
    interval: 15s
    input_series:
      - {series: 'evernat_last_move_timestamp_seconds{pair="nat", instance="a"}', values: 30x80}
      - {series: 'evernat_last_move_timestamp_seconds{pair="nat", instance="b"}', values: 30x39 600x40}
    alert_rule_test:
      - {alertname: EvernatMoved, eval_time: 9m45s, exp_alerts: []}
      - alertname: EvernatMoved
        eval_time: 10m
        exp_alerts: &moved
          - exp_labels: {pair: nat, severity: info}
            exp_annotations:
              summary: "NAT cluster nat: the floating ENI has moved"
              description: Another instance has been active for nat for less than five minutes. `sudo evernat status` there shows why.
      - {alertname: EvernatMoved, eval_time: 14m45s, exp_alerts: *moved}
      - {alertname: EvernatMoved, eval_time: 15m, exp_alerts: []}

  - name: a host is silent once its newest number is old, and that comes on time
    interval: 15s
    input_series:
      - {series: 'evernat_looked_timestamp_seconds{pair="nat", instance="a", job="one"}', values: 60x40}
      - {series: 'evernat_looked_timestamp_seconds{pair="nat", instance="a", job="other"}', values: 15x40}
    alert_rule_test:
      - {alertname: EvernatSilent, eval_time: 4m, exp_alerts: []}
      - alertname: EvernatSilent
        eval_time: 4m15s
        exp_alerts:
          - exp_labels: {pair: nat, instance: a, severity: warning}
            exp_annotations:
              summary: "NAT cluster nat: a no longer updates its metrics"
              description: "`systemctl status evernat-metrics.timer evernat-metrics.service` on a shows why."

  - name: the fifth short outage of a node raises an alert
    interval: 1m
    input_series:
      - {series: 'evernat_host_ready{pair="nat", instance="a", name="nat-a"}', values: 1x40}
      - {series: 'evernat_host_ready{pair="nat", instance="a", name="nat-b"}', values: 1 0 1 0 1 0 1 0 1 0 1x30}
    alert_rule_test:
      - {alertname: EvernatFlapping, eval_time: 9m, exp_alerts: []}
      - alertname: EvernatFlapping
        eval_time: 10m
        exp_alerts:
          - exp_labels: {pair: nat, name: nat-b, severity: warning}
            exp_annotations:
              summary: "NAT cluster nat: nat-b keeps failing and recovering"
              description: "`sudo journalctl -t evernat` on the other instances shows when, and the journal of nat-b shows why."
      - {alertname: EvernatFlapping, eval_time: 31m, exp_alerts: []}

  - name: lasting failures of an enforcing egress filter raise alerts, but monitor mode, a burst and refusals do not
    interval: 1m
    input_series:
      - {series: 'evernat_egress_up{pair="nat", instance="a", mode="enforce"}', values: 1x40}
      - {series: 'evernat_egress_up{pair="nat", instance="b", mode="monitor"}', values: 1x40}
      - {series: 'evernat_egress_up{pair="nat", instance="c", mode="enforce"}', values: 1x40}
      - {series: 'evernat_egress_connections_total{pair="nat", instance="a", reason="unverified"}', values: 0+5x20 100x20}
      - {series: 'evernat_egress_connections_total{pair="nat", instance="b", reason="unverified"}', values: 0+5x40}
      - {series: 'evernat_egress_connections_total{pair="nat", instance="c", reason="unverified"}', values: 0 7x40}
      - {series: 'evernat_egress_connections_total{pair="nat", instance="c", reason="not_listed"}', values: 0+9x40}
      - {series: 'evernat_egress_connections_total{pair="nat", instance="a", reason="foreign_address"}', values: 0+1x10 10x30}
      - {series: 'evernat_egress_connections_total{pair="nat", instance="b", reason="foreign_address"}', values: 0+5x40}
      - {series: 'evernat_egress_connections_total{pair="nat", instance="c", reason="foreign_address"}', values: 0 2x40}
      - {series: 'evernat_egress_overload_packets_total{pair="nat", instance="a", reason="rate"}', values: 0+5x20 100x20}
      - {series: 'evernat_egress_overload_packets_total{pair="nat", instance="b", reason="rate"}', values: 0+5x40}
      - {series: 'evernat_egress_overload_packets_total{pair="nat", instance="c", reason="rate"}', values: 0 7x40}
    alert_rule_test:
      - {alertname: EvernatEgressUnverified, eval_time: 10m, exp_alerts: []}
      - alertname: EvernatEgressUnverified
        eval_time: 12m
        exp_alerts:
          - exp_labels: {pair: nat, instance: a, severity: warning}
            exp_annotations:
              summary: "NAT cluster nat: a refuses listed names that it cannot verify"
              description: "DNS or the servers do not respond. `sudo journalctl -t evernat-egress --grep unverified` shows the names."
      - {alertname: EvernatEgressUnverified, eval_time: 26m, exp_alerts: []}
      - {alertname: EvernatEgressForeignAddress, eval_time: 3m, exp_alerts: []}
      - alertname: EvernatEgressForeignAddress
        eval_time: 8m
        exp_alerts:
          - exp_labels: {pair: nat, instance: a, severity: warning}
            exp_annotations:
              summary: "NAT cluster nat: a refuses listed names at addresses that are not their own"
              description: >-
                `sudo journalctl -t evernat-egress --grep foreign_address` shows the names. If the addresses are genuine, add verify=none
                to their entries in router_egress.
      - {alertname: EvernatEgressForeignAddress, eval_time: 26m, exp_alerts: []}
      - {alertname: EvernatEgressOverloaded, eval_time: 10m, exp_alerts: []}
      - alertname: EvernatEgressOverloaded
        eval_time: 12m
        exp_alerts:
          - exp_labels: {pair: nat, instance: a, severity: warning}
            exp_annotations:
              summary: "NAT cluster nat: the egress filter is overloaded on a"
              description: "New connections are delayed. `sudo evernat top --by connections` shows the clients."
      - {alertname: EvernatEgressOverloaded, eval_time: 26m, exp_alerts: []}

  - name: a restart of the NAT64 translator is reported for five minutes, but a reset of the counter is not
    interval: 1m
    input_series:
      - {series: 'evernat_nat64_restarts_total{pair="nat", instance="a"}', values: 0x4 1x20}
      - {series: 'evernat_nat64_restarts_total{pair="nat", instance="b"}', values: 2x4 0x20}
      - {series: 'evernat_nat64_repairs_total{pair="nat", instance="a"}', values: 0x14 1x10}
    alert_rule_test:
      - alertname: EvernatNat64Repaired
        eval_time: 6m
        exp_alerts: &repaired
          - exp_labels: {pair: nat, instance: a, severity: info}
            exp_annotations:
              summary: "NAT cluster nat: the NAT64 translator on a was restarted or repaired"
              description: "Connections survive a restart. `sudo journalctl -u evernat-nat64` shows the cause."
      - {alertname: EvernatNat64Repaired, eval_time: 12m, exp_alerts: []}
      - {alertname: EvernatNat64Repaired, eval_time: 16m, exp_alerts: *repaired}
