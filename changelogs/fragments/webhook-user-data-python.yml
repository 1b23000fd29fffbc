# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
breaking_changes:
  - >-
    ``site`` and Terraform's plan refuse a ``provision_user_data`` or ``cloud_init`` that cloud-init would ignore, such as one with a comment before
    ``#cloud-config`` or with invalid YAML. Your instances lack what that text installs, which may be firewall rules. Correct it, or remove it.
    With Terraform, a corrected ``cloud_init`` replaces the instances one at a time. With Ansible, it applies only to instances that you rebuild.
    The check does not stop ``teardown``, ``hand_over`` or ``destroy``.
  - >-
    Over ``http://``, a node sends a webhook's token or password only to a private address or to one in its VPC, whatever the server's name.
    If a name such as ``hooks.internal`` resolves to a public address, the node drops the events and reports the problem ``events``.
    Change such a ``monitoring_webhook`` to ``https://``, and check it with ``sudo evernat events --test``.
  - >-
    ``site``, ``configure`` and the roles ``router``, ``cluster`` and ``monitoring`` refuse a node with a Python older than 3.11, such as Ubuntu 22.04's,
    before they change it. Rebuild such nodes on Debian before you upgrade, or move the clients to a new cluster.
minor_changes:
  - >-
    A deployment no longer refuses an ``http://`` webhook with a secret for its name, so an internal load balancer or a private DNS zone works.
    It warns about each such webhook, except on loopback. The Terraform module also has the warning in its output ``webhook_warnings``.
