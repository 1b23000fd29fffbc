# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
breaking_changes:
  - eni_move - An empty or malformed ID is an error in every option and state, and so is an empty value in a filter such as ``subnet-id``.
    Where a task passes an empty string for an option that it does not need, write ``default(omit)``.
  - nat_sourcedest - A task without any ID fails instead of reporting ``ok``. If your lists may both be empty, skip the task with ``when``.
minor_changes:
  - In ``ansible-doc -l``, every plugin but ``eni_move``, ``nat_sourcedest`` and ``nat_pair_info`` is marked as internal.
bugfixes:
  - eni_move - With ``state=attached``, an ``instance_id`` that is null no longer detaches the network interface.
