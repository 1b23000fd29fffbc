# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - "``evernat measure`` attaches the interface again if you interrupt it during a detach. The clients had no NAT for up to two minutes before."
  - "``evernat measure`` puts all back if the ssh connection is lost. Before, the clients could stay without NAT, and Pacemaker in maintenance mode."
  - "``evernat measure`` takes ``--runs=3``, and refuses a wrong folder for ``--out`` before any client loses NAT."
  - "``evernat measure`` puts each Elastic IP back, even if EC2 refuses a call for another one."
