# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - EC2 writes of up to 8 s no longer move an Elastic IP back and forth, or roll a switchover back. A request that is lost during a failover costs about 7 s more.
  - A check that fails while clients work, such as ``cluster_path_targets`` that block the egress IP, causes one failover instead of one every ten minutes.
  - After an unanswered write, the standby no longer reclaims an Elastic IP that a bypass or an operator has freed.
