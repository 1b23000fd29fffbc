# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The egress filter's daemon, which allows or refuses a connection by the server name in its first data.

The firewall rules (roles/router/templates/egress.rules.j2) decide everything else, and carry accepted connections.

    netfilter -> packet -> inspector -> reassembly -> tls, http
                                     -> policy -> name_index
                                     -> verifier -> lookups -> resolver -> dns
                                                 -> workers -> proof
                           decision  -> journal, seen -> allow_list

When the lists change, `revocation` checks each open connection's `fingerprint`.
Other commands read the daemon's state through `files` and `condition`.
"""
