# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - If an action keeps failing on an instance, the webhook and the SNS topic get at most three events an hour about it.
bugfixes:
  - >-
    The cluster recovers from a failed stop without fencing. It could leave the clients without NAT beside a healthy standby, or leave NAT and the watcher
    unmonitored. The new ``evernat-recovery.timer`` has Pacemaker probe the resource again, also on a cluster that is already in this state. If that does not
    help, ``evernat status`` says to stop the instance.
  - An instance that is short of CPU time keeps forwarding. The NAT resource's monitor may take ten minutes, instead of 20 s.
  - >-
    On Debian 12, a path failure causes a failover, and a node with outdated settings is detected. The watcher could not read its peer's attributes there.
