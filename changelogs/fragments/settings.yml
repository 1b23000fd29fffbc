# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
breaking_changes:
  - >-
    ``site`` and ``configure`` refuse every setting in a ``group_vars`` or ``host_vars`` folder that Ansible does not read for them: in the working
    directory, or beside a playbook that imports them. ``teardown`` refuses ``provision_elastic_ips`` there. Such a setting was ignored. Move the folders
    beside your inventory, and pass that to every playbook with ``-i``.
  - >-
    ``provision_system: ubuntu-22.04`` can no longer be deployed, because its Pacemaker cannot recover from a split brain. Build a new cluster, and move the
    clients as in "Change the topology" in the manual. The value does not stop ``teardown``, ``switchover``, ``to_nat_gateways`` or a bypass.
  - >-
    An EKS address in the nodes' ``cluster_endpoint`` is refused, because every failover would go there. Remove it from the group ``evernat_hosts`` or from
    ``pair.yml``. It may stay in any other group.
bugfixes:
  - >-
    ``teardown``, ``switchover``, ``verify``, ``upgrade``, ``trial`` and ``to_nat_gateways`` fail only on the variables that they use, and warn of other
    problems. An invalid ``router_conntrack`` or ``cluster_maintenance_window`` stopped them.
  - >-
    Your own variables with names that other tools use too, such as a Kubernetes ``cluster_name`` or ``cluster_endpoint``, no longer stop ``site`` or the
    role ``provision``. The nodes no longer inherit an EKS or RDS endpoint from the group ``all``, and a bypass no longer takes its Region from such a
    ``cluster_region``.
  - Variables such as ``egress_allow`` are accepted if a later play's or another cluster's ``router_egress`` uses them.
  - The checks of the settings no longer run the lookups in your own variables.
  - A playbook that imports ``verify``, ``switchover``, ``upgrade`` or ``trial`` works with a ``--limit`` that selects only other hosts.
  - An empty text means the default also for ``provision_instance_type``, ``provision_failover``, ``provision_client_cidrs`` and the others that refused it.
  - With the inventory of ``configure``, ``teardown`` and ``trial`` say that they do not support such a cluster.
