# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - >-
    trial - a test client that has died, or has paused during a fault, is an error. Previously, the report could show 0.0 s of downtime for it, or blame
    the cluster. No further fault is injected, and the earlier results are still printed and saved.
  - trial - a long trial no longer fills the test client's ``/run``, and the test instances no longer terminate after four hours if the plan needs more.
  - trial - the report says so if the traffic did not settle after a fault.
  - >-
    trial - the results are printed before they are saved, and also if the clean-up fails. A ``trial_folder`` that cannot be written stops the playbook
    before the confirmation, and a missing one is created.
  - trial - a test server that is short of CPU no longer falls behind with its replies, which counted as downtime.
