# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check a Terraform plan before a migration step, so that it releases no egress IP and leaves no client without a NAT.

    terraform plan -out=plan
    terraform show -json plan | python3 check_plan.py

If the plan moves clients or retires a NAT, the check reads the VPC's route tables with the AWS CLI.
The exit code is 0 if the plan is safe, 1 if it is not, and 2 for bad input. docs/migration-terraform.md has the steps.
"""

from __future__ import annotations

import argparse
import gc
import ipaddress
import json
import re
import sys
from collections.abc import Sequence
from pathlib import Path

if sys.version_info < (3, 11):  # noqa: UP036 (an older one could fail with the exit code of an unsafe plan)
    print(f"This is Python {sys.version.split()[0]}. Run check_plan.py with Python 3.11 or later.", file=sys.stderr)
    sys.exit(2)

HERE = Path(__file__).resolve().parent
# Make the packages plan_check and _evernat_core importable, without writing into the checkout.
sys.path += [str(HERE), str(HERE.parent / "plugins/module_utils")]
sys.dont_write_bytecode = True

from plan_check import aws_cli, clients, moved, preconditions, servers, state_tables, steps  # noqa: E402 (the path)
from plan_check.plan import Json, Plan  # noqa: E402 (needs the path)
from plan_check.table_index import TableIndex  # noqa: E402 (needs the path)


def network(text: str) -> str:
    """Return a prefix list ID or a normalized CIDR. Raises ValueError."""
    text = text.strip()
    return text if re.fullmatch(r"pl-[0-9a-f]+", text) else str(ipaddress.IPv4Network(text, strict=False))


def argument_parser() -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--release", action="append", default=[], metavar="IP", help="accept that this address is lost")
    parser.add_argument("--outage", action="store_true", help="accept that clients have no NAT for some minutes")
    parser.add_argument(
        "--ignore",
        action="append",
        default=[],
        type=network,
        metavar="CIDR_OR_PREFIX_LIST",
        help="accept that this network behind a transit gateway has no NAT; can be repeated",
    )
    parser.add_argument("--state-only", action="store_true", help="check only the route tables in Terraform's state")
    instead = parser.add_mutually_exclusive_group()
    instead.add_argument("--moved", action="store_true", help="instead, print the moved blocks that the plan lacks")
    instead.add_argument(
        "--associations", action="store_true", help="instead, print the associations in a gateway's way"
    )
    return parser


def read_plan() -> Plan | None:
    """Return the plan on standard input, or None if there is no successful one."""
    try:
        document = {} if sys.stdin.isatty() else json.load(sys.stdin.buffer)
    except ValueError:
        return None
    if not isinstance(document, dict) or "planned_values" not in document or document.get("errored"):
        return None
    return Plan(document)


def read_tables(plan: Plan, nats: Sequence[steps.Nat]) -> list[Json]:
    """Return all route tables of these NATs' VPCs. Raises Unreadable."""
    replies: dict[clients.Place, TableIndex] = {}
    found: dict[str, list[Json]] = {}
    for nat in nats:
        place = clients.place_of(plan, nat)
        scope = place._replace(vpc_id="") if nat.spans_vpcs else place
        if scope not in replies:
            replies[scope] = TableIndex(aws_cli.route_tables(*scope))
        vpc_ids = clients.vpcs_of(plan, nat, replies[scope])
        if not vpc_ids:
            vpc = place.vpc_id or f"the VPC of {nat.name}"
            raise aws_cli.Unreadable(f"it does not find {vpc} in {place.region or 'its default Region'}")
        found.update({each: replies[scope].by_vpc[each] for each in sorted(vpc_ids)})
    return [table for tables in found.values() for table in tables]


def client_problems(plan: Plan, ignored: Sequence[str], is_state_only: bool) -> list[str]:
    nats = steps.affected_nats(plan)
    if not nats:
        return []
    reason = "--state-only is set"
    if not is_state_only:
        try:
            return clients.problems(plan, read_tables(plan, nats), ignored)
        except aws_cli.Unreadable as error:
            if not all(each.is_ordinary for each in nats):
                return [unreadable_problem(error)]
            reason = f"the AWS CLI cannot read them: {error}"
    print(
        f"Warning: route tables outside this Terraform state were not checked, because {reason}. Make sure that"
        f" none leads to {' or '.join(each.name for each in nats)}, or back to clients behind a transit gateway.",
        file=sys.stderr,
    )
    return clients.problems(plan, state_tables.current(plan), ignored)


def unreadable_problem(error: aws_cli.Unreadable) -> str:
    fix = "Install it" if isinstance(error, aws_cli.Missing) else "Use the credentials of the plan's account"
    return (
        f"The AWS CLI cannot read the VPC's route tables: {error}. {fix}, or pass --state-only to check only the"
        " state's route tables."
    )


def refuse(problems: Sequence[str]) -> int:
    print(*dict.fromkeys(problems), "Do not apply this plan.", sep="\n", file=sys.stderr)
    return 1


def check(plan: Plan, options: argparse.Namespace) -> int:
    if problems := [*preconditions.problems(plan, options.release, options.outage)]:
        return refuse(problems)
    if problems := client_problems(plan, options.ignore, options.state_only):
        return refuse(problems)
    print("The plan keeps the egress IPs and the default routes.")
    return 0


def print_associations(plan: Plan) -> int:
    """Print the associations to end. A gateway's own association ends only with the gateway."""
    if problems := [*preconditions.gateway_problems(plan)]:
        return refuse(problems)
    for each in steps.occupied_addresses(plan):
        if each.interface_id in servers.gateways_by_interface(plan):
            continue
        print(each.association_id)
        undo = f"aws ec2 associate-address --allocation-id {each.id} --network-interface-id {each.interface_id}"
        undo += f" --private-ip-address {each.private_ip}"
        print(f"To undo: {undo}", file=sys.stderr)
    return 0


def main() -> int:
    parser = argument_parser()
    options = parser.parse_args()
    plan = read_plan()
    if plan is None:
        parser.error(
            "the input is no successful plan in JSON. Pipe the output of `terraform show -json PLAN` into this."
        )
    if options.moved:
        print(*moved.blocks(plan), sep="\n\n")
        return 0
    if options.associations:
        return print_associations(plan)
    return check(plan, options)


if __name__ == "__main__":
    gc.disable()  # the plan stays in use until the end, and searching it for cycles takes a third of the time
    sys.exit(main())
