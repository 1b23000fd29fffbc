# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
breaking_changes:
  - >-
    With Ansible, only an explicit ``mode`` ends an enforcing egress filter. If ``router_egress`` is unset or empty, ``site``, ``configure`` and the role
    ``router`` stop instead of removing the filter. To remove it, set ``router_egress: {mode: off}`` for one complete run. Terraform is not affected.
  - >-
    ``site`` has no tags, and now refuses ``--tags``, with which it did nothing, and ``--skip-tags`` with the tags of ``configure``. Omit these options.
    A playbook of your own that imports ``site`` may still use any tags.
minor_changes:
  - An egress allow list may contain blank lines, and ``HOST/*`` means the same as ``HOST``, also in enforce mode.
  - >-
    An exporter that you remove from ``monitoring_exporters`` is stopped and disabled if the role ``monitoring`` enabled it. Earlier releases kept no record
    of that, so an exporter that they enabled counts as your own. Stop it with ``systemctl disable --now``.
  - >-
    Terraform - a sensitive route table ID, instance type, client CIDR or ``iam_path``, such as an SSM parameter, no longer causes a warning in every plan.
    ``route_table_ids`` accepts sensitive IDs too.
