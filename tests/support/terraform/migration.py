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
import shutil
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import TYPE_CHECKING

from lab import ROOT

if TYPE_CHECKING:  # a unit test imports this module, and ansible-test runs it without the lab
    from tests.support.terraform.tofu import Tofu

PAGE = ROOT / "docs/migration-terraform.md"
SOURCE = "./evernat/terraform"  # of the NAT module in the documented blocks, relative to the root module
EGRESS_IP = "203.0.113.7"  # stands for the reader's address
AZS = [f"eu-west-1{letter}" for letter in "abc"]
LEAVING = ("leave", "leave_shared")  # the steps that give the addresses to gateways
NAT_HEADER = 'module "nat"'
ELISION = "  # ...\n"
DELETION = "  # Delete this block.\n"
FLOATING_ENI = '  failover = "floating_eni"\n'

# The single-AZ cluster from which "Change the topology" starts.
OLD_CLUSTER = """
module "nat" {
  source = "./evernat/terraform"
  zones = {
    a = {
      subnet_id    = module.vpc.public_subnets[0]
      route_tables = { for number, id in module.vpc.private_route_table_ids : "old-${number}" => id }
    }
  }
}
"""
# A cluster with fewer addresses than route tables.
ONE_ADDRESS = """
resource "aws_eip" "egress" {
  domain = "vpc"
  lifecycle {
    ignore_changes = [tags]
  }
}

module "nat" {
  source = "./evernat/terraform"
  zones = {
    a = {
      subnet_id          = module.vpc.public_subnets[0]
      eip_allocation_ids = [aws_eip.egress.id]
      route_tables       = { for number, id in module.vpc.private_route_table_ids : "old-${number}" => id }
    }
    b = { subnet_id = module.vpc.public_subnets[1], standby = true }
  }
}

output "vpc" {
  value = { tables = module.vpc.private_route_table_ids, addresses = [aws_eip.egress.public_ip] }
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
  route_tables_ids    = { for number, id in module.vpc.private_route_table_ids : "old-${number}" => id }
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
# With vpc/gateways.tf, this is terraform-aws-modules/vpc for the VPC that the test has created.
VPC_OUTPUTS = """
output "azs" { value = local.azs }
output "public_subnets" { value = local.public_subnet_ids }
output "private_route_table_ids" { value = local.private_table_ids }
"""
VPC = 'module "vpc" {\n  source = "../vpc"\n}\n'
VPC_WITH_GATEWAYS = VPC.replace("}", "  enable_nat_gateway = true\n}")


def write_stand_ins(folder: Path, subnets: Sequence[str], tables: Sequence[str]) -> None:
    """Write the third-party modules, for an existing VPC with these public subnets and private route tables."""
    for name, text in (("vpc", VPC_OUTPUTS), ("fck-nat", FCK_NAT_MODULE)):
        (folder / name).mkdir()
        (folder / name / "main.tf").write_text(text)
    shutil.copy(Path(__file__).parent / "vpc/gateways.tf", folder / "vpc")
    facts = {"azs": AZS[: len(subnets)], "public_subnet_ids": subnets, "private_table_ids": tables}
    facts |= {"tables": len(tables), "tags": {"Name": "example"}}
    (folder / "vpc/facts.tf.json").write_text(json.dumps({"locals": facts}))


def documented() -> dict[str, str]:
    """Return the page's HCL by the name of its step."""
    return dict(re.findall(r"^<!-- migration: (\w+) -->\n```hcl\n(.*?)^```$", PAGE.read_text(), re.M | re.S))


def commands(step: str, check_options: str = "") -> str:
    """Return a step's command with its continuation lines. `check_options` are added to the plan check."""
    block = re.search(rf"^<!-- migration: {step} -->\n```console.*?\n(.*?)^```$", PAGE.read_text(), re.M | re.S)
    assert block, f"{PAGE} has no commands for {step}"
    [script] = re.findall(r"^\$ (.+(?:\n  .+)*)", block[1], re.M)
    if not check_options:
        return script
    script, count = re.subn(r"check_plan.py( --outage)? &&", rf"check_plan.py\1 {check_options} &&", script)
    assert count == 1, f"{step} has no plan check"
    return script


def apply_safely(run: Tofu, last_step: str, check_options: str = "") -> None:
    """Plan and apply the root module with the manual's commands. `evernat` in its folder must be the checkout."""
    run.shell(commands("plan"))
    run.shell(commands("leave_apply" if last_step in LEAVING else "apply", check_options))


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
