# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
breaking_changes:
  - >-
    The egress filter's enforce mode is refused if a client route table has a route for ``::/0``, another IPv6 route to the internet such as
    ``2000::/3``, or ``64:ff9b::/96`` to another NAT. Delete the route, or add ``ipv6: unfiltered`` to ``router_egress``. If Terraform manages the
    route, delete it first with ``apply -target``. Remove the key ``ipv6`` before a rollback.
  - >-
    In enforce mode, an entry of ``router_egress`` with a path or query is refused, because it allowed the whole host. Remove the path, or use a host
    name of its own, such as a bucket's.
  - >-
    ``site``, ``configure`` and the role ``router`` refuse filter settings that are not in ``router_egress``, such as unindented keys, ``egress`` or
    ``router_egress_mode``. Move them there. If such a variable is your own, rename it, or set ``router_egress: {mode: off}`` if you use no filter.
    ``site`` also refuses a filter that is set only for the cluster's inventory host. Move it to the group ``evernat_hosts``.
  - >-
    A webhook's token or password is refused with ``http://`` to a public name or address. Use ``https://``, or the server's private IP address.
minor_changes:
  - "``verify`` warns of an IPv6 route that goes around the egress filter."
  - "``router_egress`` without a value means no filter, and gets no warning."
