# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - A replacement no longer installs updates without testing them. It waits for the next maintenance window, or for ``evernat patch --now``.
  - Updates that apt keeps back, for example because of a hold, make a patch run ``incomplete``, and make ``upgrade`` fail after it has installed all others.
bugfixes:
  - The maintenance window installs a fixed package on a broken standby, even if no patch run has broken it.
  - The maintenance window and ``upgrade`` remove old kernels, which would have filled the disk on Debian 13.
  - site, verify - the summary names a node that is not ready, and that node keeps its earlier image.
  - Terraform - a new cluster shows no replication warning after ``apply``.
  - The metrics timer no longer logs each start.
  - Turning the maintenance window off and on no longer restores an old result, and ``upgrade`` clears the warning ``updates`` at once.
