# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The migrations as docs/migration-terraform.md gives them: a root module for each step.

Each documented block follows a comment `<!-- migration: NAME -->`. It is edited into the configuration as a reader
would: a block with the line `# ...` sets arguments, one with `# Delete this block.` is deleted, and any other block
replaces the one with the same header.
"""

from __future__ import annotations

import json
import re
from collections.abc import Iterator, Sequence
from pathlib import Path

from lab import ROOT

PAGE = ROOT / "docs/migration-terraform.md"
SOURCE = "./evernat/terraform"  # of the NAT module in the documented blocks, relative to the root module
EGRESS_IP = "203.0.113.7"  # stands for the reader's address
NAT_HEADER = 'module "nat"'
ELISION = "  # ...\n"
DELETION = "  # Delete this block.\n"
FLOATING_ENI = '  failover = "floating_eni"\n'

# The documented blocks that are in effect after each step.
ADDED = ("add",)
SWITCHED = (*ADDED, "switch")
SWITCHED_BACK = (*SWITCHED, "add", "back")
REMOVED = (*SWITCHED, "remove", "keep")
REUSED = (*REMOVED, "reuse")

# The single-AZ cluster from which "Change the topology" starts.
OLD_CLUSTER = """
module "nat" {
  source = "./evernat/terraform"
  zones = {
    a = {
      subnet_id    = module.vpc.public_subnets[0]
      route_tables = zipmap(["private-a", "private-b"], module.vpc.private_route_table_ids)
    }
  }
}
"""
OLD_INSTANCE = """
resource "aws_eip" "egress" {
  domain = "vpc"
}

module "fck_nat" {
  source              = "../fck-nat"
  interface_id        = "%s"
  eip_allocation_ids  = [aws_eip.egress.id]
  update_route_tables = true
  route_tables_ids    = zipmap(["private-a", "private-b"], module.vpc.private_route_table_ids)
}

output "allocation_id" {
  value = aws_eip.egress.id
}
"""
# The routes of fck-nat's module, at its resource addresses. There, too, Terraform does not associate the Elastic IP.
FCK_NAT_MODULE = """
variable "interface_id" {}
variable "eip_allocation_ids" {}
variable "update_route_tables" {}
variable "route_tables_ids" {}
variable "auto_rollout" { default = false }

resource "aws_route" "main" {
  for_each               = { for key, id in var.route_tables_ids : key => id if var.update_route_tables }
  route_table_id         = each.value
  destination_cidr_block = "0.0.0.0/0"
  network_interface_id   = var.interface_id
}
"""
# The gateways of terraform-aws-modules/vpc, at its resource addresses, in the VPC that the test has created.
VPC_MODULE = """
variable "enable_nat_gateway" { default = false }
variable "create_private_nat_gateway_route" { default = true }

resource "aws_eip" "nat" {
  count  = var.enable_nat_gateway ? length(local.tables) : 0
  domain = "vpc"
}

resource "aws_nat_gateway" "this" {
  count         = length(aws_eip.nat)
  allocation_id = aws_eip.nat[count.index].id
  subnet_id     = local.subnets[count.index]
}

resource "aws_route" "private_nat_gateway" {
  count                  = var.create_private_nat_gateway_route ? length(aws_eip.nat) : 0
  route_table_id         = local.tables[count.index]
  destination_cidr_block = "0.0.0.0/0"
  nat_gateway_id         = aws_nat_gateway.this[count.index].id
}

output "azs" { value = local.azs }
output "public_subnets" { value = local.subnets }
output "private_route_table_ids" { value = local.tables }
"""
VPC = 'module "vpc" {\n  source = "../vpc"\n}\n'
VPC_WITH_GATEWAYS = VPC.replace("}", "  enable_nat_gateway = true\n}")


def write_stand_ins(folder: Path, subnets: Sequence[str], tables: Sequence[str]) -> None:
    """Write the third-party modules, for an existing VPC with these public subnets and private route tables."""
    for name, text in (("vpc", VPC_MODULE), ("fck-nat", FCK_NAT_MODULE)):
        (folder / name).mkdir()
        (folder / name / "main.tf").write_text(text)
    facts = {"azs": ["eu-west-1a", "eu-west-1b"], "subnets": subnets, "tables": tables}
    (folder / "vpc/facts.tf.json").write_text(json.dumps({"locals": facts}))


def documented() -> dict[str, str]:
    """Return the page's HCL by the name of its step."""
    return dict(re.findall(r"^<!-- migration: (\w+) -->\n```hcl\n(.*?)^```$", PAGE.read_text(), re.M | re.S))


def configuration(start: str, steps: tuple[str, ...], nat_arguments: str = "") -> str:
    """Return a root module after some steps.

    start: the root module before the migration. It has `module "vpc"`, and each block ends on a line of its own.
    nat_arguments: lines that set arguments of `module "nat"`.
    """
    blocks = {_identity(header, body): (header, body) for header, body in _blocks(start)}
    for step in steps:
        for header, body in _blocks(documented()[step]):
            key = _identity(header, body)
            if ELISION in body:
                body = _with_arguments(blocks[key][1], body.replace(ELISION, ""))
            blocks[key] = header, body
    return "\n".join(
        f"{header} {{\n{_with_arguments(body, nat_arguments) if header == NAT_HEADER else body}}}\n"
        for header, body in blocks.values()
        if body != DELETION
    )


def _blocks(text: str) -> Iterator[tuple[str, str]]:
    for found in re.finditer(r"^(\w[^\n]*) \{\n(.*?)^\}$", text, re.M | re.S):
        yield found[1], found[2]


def _identity(header: str, body: str) -> str:
    """Return a key for a block. A moved block and its reverse have the same."""
    return " ".join(sorted(re.findall(r"= (.+)", body))) if header == "moved" else header


def _with_arguments(body: str, arguments: str) -> str:
    for name in re.findall(r"^  (\w+) *=", arguments, re.M):
        body = re.sub(rf"^  {name} *=.*\n", "", body, flags=re.M)
    return body + arguments
