# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - >-
    If the active instance loses its path to the internet, the failover begins about 10 s sooner. A fault of only that instance's path that lasts
    about 9 s can now cause a failover, as with ``cluster_path_targets``.
  - An Elastic IP failover writes the default routes along with the address, instead of one EC2 call later.
