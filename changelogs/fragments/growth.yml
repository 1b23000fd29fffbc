# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - >-
    evernat top - its memory no longer grows with the length of the sample. It kept about 490 bytes for each closed connection. Beyond 10,000 clients or
    destinations of closed connections, it drops the smallest and reports the possible error, in JSON as ``max_error``.
  - >-
    egress filter - entries with an inner wildcard, such as ``bucket.s3.*.amazonaws.com``, no longer slow down each connection to their domain. A lookup among
    10,000 took 6 ms.
  - check_plan.py - its time now grows only linearly with the numbers of resources, NAT gateways and VPCs. A state of 30,000 resources took 36 s.
