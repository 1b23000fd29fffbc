# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A NAT pair as its variables describe it, beside what AWS tells of it. No I/O, but for removal.py and lost_hosts.py.

The pair:
description.py  what is wrong with the variables themselves
kinds.py        the two kinds of pair; facts.py has what both have in common, interface.py and services.py the rest
parts.py        the document that describes a pair, and what each host is told of it. facts.py makes it of what AWS
                tells, and existing.py judges what a user has written of objects of his own

What is done with it:
preflight.py    what keeps it from being made in an account (account.py); network.py, other_routes.py and zones.py judge
                parts of that
plans.py        the steps that make it, in their order; plan.py has what both kinds have in common, *_plan.py the rest
lost_hosts.py   has AWS replace lost hosts
removal.py      removes it; removable.py has what that finds
terraform.py    keeps `site` and `teardown` away from the clusters of the Terraform module

Its objects in AWS. A module has all of a kind: what it should be, how it is found, made, changed and removed, and what
is wrong with it.
addresses.py    Elastic IPs
groups.py       security groups; open_ports.py judges the rules that the user adds
hosts.py        instances
interfaces.py   the interfaces that forward
keys.py         the key pair
own_network.py  the network of a pair that has one of its own
replacement.py  images, launch templates and Auto Scaling groups, by which AWS replaces lost hosts
role.py         the hosts' role; policy.py has its rights, and further_policies.py remembers those that the user adds
routes.py       the clients' default routes
"""
