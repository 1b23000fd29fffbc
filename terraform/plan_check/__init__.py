# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The parts of check_plan.py. Only `aws_cli` does I/O.

- `plan` reads Terraform's JSON, and `clusters` finds the calls of the NAT module in it.
- `servers` finds the ENIs and addresses of each server in the state, and `claims` those that a resource would get.
- `disruptions` finds the changes that can take either away, and `doubts` those whose target the plan does not show.
- `steps` finds the NATs that the plan retires, and the clients that it moves.
- `preconditions` has the checks that need only the plan.
- `clients` has the checks that also need the VPC's route tables, from `aws_cli` or from `state_tables`.
  `table_index` searches them.
- `moved` finds the moved blocks that a plan lacks.
"""
