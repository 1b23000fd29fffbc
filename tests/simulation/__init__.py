# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""A seeded simulation of Elastic IP failover on a virtual clock. `tests/simulation/run --help` shows the usage.

The product's own code runs the watcher's loop, the lease, the reconciler, the path check, failback and the resource
agent's actions.

scheduler.py  the virtual clock, with processes that can be paused and killed
sandbox.py    loads a version of the product, with models in place of the operating system
node.py       an instance and its watcher
checks.py     the watcher's periodic checks
ec2.py        the EC2 API, and how its changes reach the traffic
pacemaker.py  a model of Corosync and Pacemaker. It is approximate, so confirm a surprising result in tests/faults.
scenario.py   the faults, and how a seed selects them
injector.py   what each fault does
world.py      runs a scenario
rules.py      what must hold
sweep.py      puts a second fault at each step of a move, and limits the downtime
"""
