# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Validate, create, update and remove the AWS resources of a NAT cluster. PRIVATE to the collection.

The action plugins (nat_pair, nat_pair_removal and others) run this code on the control node. It has four layers, and
each imports only those below it:

plan       the order of the API calls that locate, create, update, bypass or remove a cluster
checks     validation of the AWS account before the first change. ../_settings checks the variables themselves
resources  one module per AWS resource type: its desired state, API calls, checks and removal
model      the cluster as configured and as found in AWS, and the role variables derived from both

Only plan/teardown.py and plan/replacement.py do I/O. Everything else works on AWS responses that the caller passes in,
or yields API calls for module_utils/_aws/executor.py to make.

Names used throughout:

pair    a cluster, in stored and documented names such as the tag evernat:pair. It has two to eight NAT instances
host    a NAT instance
wanted  the variables of the provision role, without the `provision_` prefix
found   the resources that discovery returned from AWS
"""
