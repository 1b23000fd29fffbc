# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - An instance no longer writes a lease for an Elastic IP that it has just lost. That lease delayed its own failover by
    up to 12 s if the other instance failed during a switchover, after a rollback or after a pause.
  - If the source of a switchover fails after a rollback, the target takes over without waiting for the rollback to take
    effect.
  - Replacing the watcher on the target of a switchover no longer stops NAT on both instances.
  - A lost probe, followed by a network partition at the end of a switchover, no longer moves the Elastic IP back.
  - One lost request to a slow EC2 API no longer delays a failover by 30 s, and tags that arrive out of order no longer
    delay it by 12 s.
