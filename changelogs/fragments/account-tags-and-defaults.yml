# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
breaking_changes:
  - If your tags or the provider's ``default_tags`` have the key ``karpenter.sh/discovery``, the cluster's security groups now get the value ``evernat:excluded``
    for it. Karpenter may then replace the nodes that have one of these groups. Before you upgrade, check that your ``EC2NodeClass`` selects another group, and
    that your workloads tolerate the replacement.
security_fixes:
  - The tag ``karpenter.sh/discovery`` no longer makes Karpenter give its nodes the cluster's open security group, or that of ``trial``.
  - Terraform - with an enforcing egress filter, ``apply`` fails if it creates ``::/0`` or another IPv6 route around the filter before the module's second wait
    ends. Only the next plan was refused.
minor_changes:
  - If the instance metadata cannot show a tag key, such as ``Cost Center``, instances launch without tags in their metadata. An account default that enables
    these tags prevented every launch and replacement. ``site`` also disables them on a running instance before it adds such a key.
  - T8i and T9g instances get unlimited CPU credits at their next launch, like the other burstable families. So do the burstable instances of ``trial``.
  - Terraform - a plan no longer passes the invalid route table ID ``none`` to EC2.
