# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
breaking_changes:
  - eni_move - An empty or malformed ID is an error in every option and state, and so is an empty value in a filter such as ``subnet-id``.
    Where a task passes an empty string for an option that it does not need, write ``default(omit)``.
  - nat_sourcedest - A task without any ID fails instead of reporting ``ok``. If your lists may both be empty, skip the task with ``when``.
  - The playbooks wait one minute instead of five for a node that refuses the SSH key. Only ``site`` still waits five, for a new instance with
    ``provision_user_data``. If your own user data or image installs the key later than that, let it finish before you run ``configure`` or ``site``.
minor_changes:
  - In ``ansible-doc -l``, every plugin but ``eni_move``, ``nat_sourcedest`` and ``nat_pair_info`` is marked as internal.
bugfixes:
  - eni_move - With ``state=attached``, an ``instance_id`` that is null no longer detaches the network interface.
  - On Debian 13, a refused SSH key is no longer blamed on the security group.
  - The first ``site`` or ``configure`` waits for a reboot at the end of the user data.
  - The status says what ``crm_resource --move --node`` does. With ``--lifetime``, it names the node, and an expired preference no longer blocks a switchover.
  - With a stopped instance, ``site --check`` previews the other nodes and warns, instead of failing after five minutes.
