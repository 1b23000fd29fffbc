# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
breaking_changes:
  - >-
    The role ``provision`` refuses to replace a working route or egress IP before the nodes are configured, and its entry point ``routes`` refuses unless
    a node forwards. Set ``provision_put_routes: false``, and run ``tasks_from: routes`` after the roles ``router`` and ``cluster``, in the same run.
  - >-
    The roles ``provision``, ``router`` and ``cluster`` refuse the strategies ``free`` and ``host_pinned``, and the last two also a ``serial`` that
    separates the nodes of a cluster. Use ``strategy: linear``, and remove ``serial``.
  - The role ``provision`` refuses to move a route table to another egress IP. Run the playbook ``site`` for that change.
minor_changes:
  - >-
    In your own playbook, the roles wait for new instances and gather their facts. Like ``site``, they suspend failback and the maintenance window,
    check forwarding before the routes change, and wait for metrics before they create alarms. See ``docs/own-playbooks.md``.
  - Without ``provision_admin_cidrs``, the role ``provision`` allows SSH from the control node, as ``site`` does.
bugfixes:
  - The role ``provision`` passes Ansible's argument validation without ``provision_failover``.
  - >-
    The role ``provision`` with ``tasks_from: replacement`` reported success and created nothing. It now enables automatic replacement.
