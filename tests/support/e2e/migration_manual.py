# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Carry out the code blocks of docs/migration.md in a lab. A step is the blocks after `<!-- migration: NAME -->`."""

from __future__ import annotations

import re
import shlex
import textwrap
from typing import Any

import yaml

from lab import ROOT
from lab.lab import Lab
from tests.support.e2e.existing_objects import OFTEN

PAGE = ROOT / "docs/migration.md"
BLOCK = r" *```(\w+).*\n((?:(?! *```).*\n)+) *```\n"
ADDRESS, GATEWAY = "203.0.113.7", "nat-0123456789abcdef0"


class Manual:
    """A user who follows the manual. `values` maps its example values to the user's own."""

    def __init__(self, lab: Lab) -> None:
        self.lab = lab
        self.values: dict[str, str] = {}
        for index, zone in enumerate(lab.account.zones):
            self.values[f"subnet-0123456789abcdef{index}"] = zone.public_subnet_id
            self.values[f"rtb-0123456789abcdef{index}"] = zone.private_route_table_id

    def follow(self, step: str, **settings: Any) -> None:
        """Write the step's files, with the user's other `settings`, and run its commands."""
        found = re.search(rf"<!-- migration: {step} -->\n(?:{BLOCK})+", PAGE.read_text())
        assert found, f"{PAGE} has no step {step}"
        text = re.sub("|".join(map(re.escape, self.values)), lambda example: self.values[example[0]], found[0])
        for language, body in re.findall(BLOCK, text):
            if language == "yaml":
                self._write(textwrap.dedent(body), settings)
            for command in re.findall(r"^ *\$ (.+)", body, re.M):
                self._run(*shlex.split(command))

    def _write(self, block: str, settings: dict[str, Any]) -> None:
        heading = block.splitlines()[0]
        file = self.lab.state / heading.split()[-1]
        kept = yaml.safe_load(file.read_text()) if heading.startswith("# add to") else {}
        file.write_text(yaml.safe_dump({**kept, **yaml.safe_load(block), **settings}))

    def _run(self, program: str, *arguments: str) -> None:
        """Run a command. The lab has no AWS CLI, so boto3 makes the same calls."""
        ec2, command = self.lab.ec2, " ".join([program, *arguments[:-1]])
        if program == "ansible-playbook":
            self.lab.operator.playbook(*arguments)
        elif command == "aws ec2 delete-nat-gateway --nat-gateway-id":
            ec2.delete_nat_gateway(NatGatewayId=arguments[-1])
        elif command == "aws ec2 wait nat-gateway-deleted --nat-gateway-ids":
            ec2.get_waiter("nat_gateway_deleted").wait(NatGatewayIds=[arguments[-1]], WaiterConfig=OFTEN)
        else:
            self.lab.operator.run([program, *arguments], timeout=60)
