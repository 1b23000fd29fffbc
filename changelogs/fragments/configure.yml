# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - The playbook ``configure`` and the roles ``router`` and ``cluster`` compare a changed ID, MAC address or private address of an ENI with EC2 before they
    change a node. A mistyped value used to take NAT down. Such a change now stops if EC2 does not answer.
bugfixes:
  - Check mode works on new instances, whose package lists are empty. It reports missing packages without running apt.
  - The playbook ``verify`` no longer reports that an admitted subnet has no internet because its route table is not listed. It warns if a network ACL blocks
    such a subnet.
  - Error messages name the cause for a misspelled ``provision_instance_type``, a missing ``cluster_egress_ip``, and the source/destination check of the
    floating ENI. Without ``cluster_egress_ip``, a URL that does not answer no longer passes the verification.
