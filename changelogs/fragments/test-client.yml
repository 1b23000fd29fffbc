# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - >-
    The test client of ``evernat trace`` keeps its address when you add a client network, also on a replaced instance. A subnet with a lower address moved it, so
    that an allow list in ``FORWARD`` made healthy nodes look broken. If your rules block it, the message names its address.
  - '``show_status.py`` takes the time from S3. With a late local clock, it showed dead instances as healthy.'
security_fixes:
  - >-
    Credentials in a play's ``environment`` no longer reach the nodes under the names ``AWS_ACCESS_KEY``, ``AWS_SECRET_KEY`` and ``AWS_SECURITY_TOKEN``. If you
    have passed them that way to the role ``provision``, replace them: ``sudo`` has logged them on the nodes, and the nodes' images have those logs.
