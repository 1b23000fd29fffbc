# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
breaking_changes:
  - >-
    site - A ``provision_public_key`` that differs from the key of the existing key pair is refused. It had no effect. If each colleague looks up
    their own key, remove the variable. To change the key, follow "Add, rotate or revoke an SSH key" in ``docs/operations.md``.
  - >-
    site - ``provision_tags`` must leave room for the cluster's own tags, including those of a failover and a bypass. Most clusters have room for 43 to
    46. If ``site`` reports too many, remove some from the variable and from the resources.
  - >-
    A blank value in ``provision_tags`` or ``trial_tags`` is written as empty text, and ``site`` corrects existing tags. A blank value in
    ``provision_vpc_tags``, ``provision_subnet_tags`` or ``provision_route_table_tags`` matches empty text. If you depend on the text ``None``, write
    ``"None"``.
minor_changes:
  - >-
    site - ``provision_tags`` also reach existing resources, except the instances' primary ENIs. A value that you changed in AWS is set back. No tag is
    removed, and no IAM permission is new.
  - site - A missing key pair is created from ``provision_public_key`` at once, and not only when an instance is launched.
bugfixes:
  - >-
    site - A line break in a tag, a role path or policy ARN that IAM refuses, and an IAM policy that does not fit beside the role's other inline policies
    failed only after resources had been created. They are refused before any change.
  - A message about a setting no longer grows with its value. ``provision_eni_ip_count=100000`` gave a message of 5.5 MB.
