# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - A security group that you or AWS Firewall Manager add to the cluster's ENIs is no longer drift, so it does not stop updates or switchovers.
    ``site`` leaves it. ``terraform apply`` still removes it.
security_fixes:
  - The playbook ``bypass`` and ``tools/bypass.sh`` ask before clients leave AWS's Automated Internet Firewall, if your botocore or AWS CLI supports it.
    The playbook prefers gateways that this firewall inspects.
bugfixes:
  - "``site`` restores the cluster's security group on every ENI that has lost it, with both failover methods. It removes that ENI's other groups."
  - "``site`` associates a disassociated egress IP again with Elastic IP failover, and turns off ``DeleteOnTermination`` of a floating ENI."
  - "``evernat status`` names the steps that a deployment leaves to you, for a route to another target, an extra route to the cluster, a deleted route
    table and a misplaced Elastic IP."
