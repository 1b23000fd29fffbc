# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - >-
    ``verify`` and ``configure`` name all IAM permissions that a recovery needs and the instances' role lacks, in one warning. It includes
    ``ec2:DescribeInstanceStatus``, without which a node with a floating ENI does not start alone after both instances were stopped.
  - >-
    If a node waits for its peer and cannot read that peer's state or lease from EC2, the journal and ``evernat status`` give the error. They no longer report the peer
    as running or active, so a network partition with such an error is now the critical problem ``unserved``.
bugfixes:
  - >-
    With Elastic IP failover, a standby that had never been active or rebooted dropped the client packets that reached it. Until it had been active since its
    boot, it also counted the cluster's pings as martians. The upgrade corrects existing standbys.
