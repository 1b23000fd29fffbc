# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
major_changes:
  - Terraform and OpenTofu make a pair with one ``module`` block. It is in the folder ``terraform``, and needs no Ansible, no ssh, and nothing that is published anywhere.
minor_changes:
  - Terraform module - the input ``zones`` takes subnets and route tables by name, so changing one affects no other. You can add an Availability Zone under traffic.
    ``subnet_ids`` and ``route_table_ids`` still work.
  - Terraform module - ``apply`` ends when the NAT works, or fails with the reason. It needs CloudFormation permissions for that, unless ``rollout_timeout`` is 0.
  - Terraform module - ``plan`` refuses unknown names in ``settings``. If a value fails, the instances and their replacements keep the last working configuration.
  - Terraform module - changing the image or the instance type replaces the instances one at a time, standby first.
  - Terraform module - new inputs ``image_id``, ``kms_key_id``, ``cloud_init``, ``ssh_cidrs``, ``untracked_flows``, ``iam_policy_arns``, ``iam_permissions_boundary`` and
    ``iam_path``, and new outputs ``instance_addresses`` and ``inventory``. The provider's ``default_tags`` reach instances and volumes.
  - Terraform module - a migration from a NAT gateway switches each route once and can be reversed. See ``docs/terraform.md``.
breaking_changes:
  - Terraform module - it requires AWS provider 5.24 or later, and more permissions. Follow "Upgrade from the earlier module" in ``docs/terraform.md``.
  - Terraform module - the default of ``instance_types`` is only ``t4g.small``. An instance that runs a former fallback type is replaced, unless you list that type.
  - Terraform module - with several Availability Zones, all subnets of the route tables get NAT, including those that ``client_cidrs`` omits.
bugfixes:
  - Terraform module - with three or more Availability Zones, connections survive a failover. Only one of the replication ports was open.
  - Terraform module - ``depends_on`` no longer causes replacements, a failed first launch no longer taints the Auto Scaling groups, and ``destroy`` leaves no blackhole route.
  - Terraform module - secondary CIDR blocks of the VPC get NAT, and one route table for all Availability Zones works.
security_fixes:
  - Terraform module - a compromised instance can no longer plant packages or code in the bucket, or act on another cluster of the same name.
  - Terraform module - root volumes of new instances are encrypted, the bucket requires TLS, and plans hide secrets in ``settings``.
