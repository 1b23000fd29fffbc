# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
breaking_changes:
  - Every duration and count has a range, which the settings reference states. Before you upgrade, correct a value of 0 or less in
    ``cluster_monitor_interval``, ``cluster_start_timeout``, ``cluster_stop_timeout``, ``cluster_timeout``, ``cluster_boot_timeout`` or ``provision_timeout``.
    Replace a negative ``cluster_consensus``, ``cluster_failure_timeout``, ``cluster_migration_threshold`` or ``cluster_knet_ping`` entry with 0.
    Lower a ``cluster_stickiness`` above 249998, which prevented switchovers. With Terraform, ``apply`` fails with the setting's name, and the instances keep
    their last working release and settings.
  - A ``router_sync_port`` that is no port, or that collides with Corosync's UDP ports 5405 and 5406, is refused. So is a ``monitoring_region`` that is no
    Region's name, if CloudWatch is used. Correct the value, or remove it.
bugfixes:
  - A value that the resource agents refuse no longer reaches Pacemaker, where it stopped NAT or the watchers on all nodes. Examples are a
    ``cluster_endpoint`` without ``https://``, a relative ``cluster_data_path``, and a ``cluster_path_targets`` entry with a trailing dot.
    A deployment now fails before it changes the cluster.
  - With Terraform, ``hand_over`` takes effect even if the instances refuse another setting of the same ``apply``.
