# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
breaking_changes:
  - >-
    Terraform - The module requires AWS provider 5.42 or later, which never lets two resources manage one route. If your
    lock file has an earlier version, run ``terraform init -upgrade``.
  - >-
    Terraform - If a resource with ``create_before_destroy`` depends on the module, giving a route table another key or zone
    needs a ``moved`` block. Without one, ``apply`` fails with ``RouteAlreadyExists``, and the table keeps its route. It could
    succeed and leave the table without a route. If your last ``apply`` with an earlier release failed while it deleted a route,
    apply until the plan is empty before you upgrade.
minor_changes:
  - >-
    Terraform - ``apply`` reads the default and NAT64 routes back at its end, and fails if a listed table lacks one.
  - >-
    Terraform - New tag keys no longer fail with ``AlreadyExistsException`` if a resource with ``create_before_destroy``
    depends on the module. After a failure, the next ``apply`` also waits for the routes.
