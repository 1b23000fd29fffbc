# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - acceptance test - lists all obstacles before it asks, accepts ``--tag``, continues after a failed stage, asks its API questions last, and reports the duration of each EC2 write.
  - assessment - shows the length of its sample, cheaper instance types and a gateway's other routes, recommends only offered types, and accepts ``--profile``.
  - evernat measure - also times ``CreateTags`` and ``DisassociateAddress``, as ``tag`` and ``release``.
  - evernat move - says when the traffic fails back, and how to prevent that.
  - evernat trace - accepts ``HOST`` and ``HOST:PORT``.
  - site - ends with the cluster's status, and warns about values that YAML has converted and about variables that enable only half of a feature.
  - trial - the temporary resources get ``provision_tags``, or ``trial_tags``.
bugfixes:
  - acceptance test - works with any locale, SSH banner or load balancer, survives expired credentials, and no longer reports a quota as AWS's behavior.
  - evernat top - no longer lists the health check's simulated client.
