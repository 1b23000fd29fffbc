# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
breaking_changes:
  - >-
    ``site`` and the role ``provision`` refuse a ``router_``, ``cluster_`` or ``monitoring_`` variable that is set for ``evernat_pairs`` or ``localhost`` and
    that the nodes do not get. It had no effect on them. Delete it, or move it to ``evernat_hosts``, which turns it on. Try a ``router_egress`` that you
    move in monitor mode first. The same value in both groups still works.
  - >-
    They also refuse a ``provision_`` variable that is set only for the nodes. Delete it, or move it to ``evernat_pairs``.
  - >-
    ``site`` refuses a variable in ``group_vars`` or ``host_vars`` that Ansible does not read for it: those in the working directory, or beside a playbook that
    imports ``site``. Delete the variable, or move these folders beside your inventory.
  - >-
    The nodes of a cluster must agree on the variables that determine their IAM role, such as ``monitoring_topic_arn``, and on those that they share, such as
    ``cluster_token``. Move these from ``host_vars`` to a group. In the former, use no facts of the nodes.
  - >-
    A run that lacks a node, because of ``--limit`` or because the node is unreachable, refuses to change Corosync's key, timers or nodes, the routing table,
    the rule priority or replication, to turn on fencing, and to generate a key. Make such a change in a run with all nodes. Terraform's rollout is not affected.
  - >-
    ``site``, ``verify``, ``switchover`` and ``upgrade`` fail if ``--limit`` selects a cluster without its nodes. Write ``--limit 'nat-1a*'``. To check only the
    AWS resources, run the role ``provision`` with ``tasks_from: verify``.
  - >-
    ``verify``, and the playbooks that begin with it, fail if ``--limit`` selects no cluster. ``site``, ``teardown``, ``bypass``, ``finish_bypass`` and
    ``to_nat_gateways`` do so unless it selects unrelated hosts. These runs did nothing, and exited with 0. Add the cluster's host, or ``localhost``.
bugfixes:
  - >-
    The IAM role, the alarms and automatic replacement follow ``cluster_check_interval``, ``cluster_fencing``, ``cluster_repair_drift``,
    ``cluster_session_manager``, ``monitoring_alarm_topic_arn``, ``monitoring_cloudwatch_namespace`` and ``monitoring_topic_arn`` in the nodes' groups. If you
    have set one only there, the next ``site`` applies it in AWS too. Preview that with ``--check``.
