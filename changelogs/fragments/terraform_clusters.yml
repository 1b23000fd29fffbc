# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - The playbooks no longer change or remove a Terraform cluster that has the same name as an Ansible cluster. ``teardown`` removes only the Ansible cluster.
    ``site`` refuses to reuse the name, a route or an Elastic IP of a Terraform cluster.
security_fixes:
  - The instances' IAM policy, ``hosts-boundary.json`` and ``operator-policy.json`` exclude resources with the tag ``evernat:owner``, which the Terraform module sets.
minor_changes:
  - The playbooks ``verify``, ``switchover``, ``trial`` and ``upgrade`` work with the output ``inventory`` of the Terraform module. Only ``trial`` needs AWS credentials.
  - The playbooks ``verify``, ``switchover`` and ``upgrade`` work with an inventory of the playbook ``configure``.
  - nat_pair_info - the option and the return value ``owner`` distinguish Terraform clusters from an Ansible cluster of the same name.
