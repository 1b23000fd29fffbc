# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Carry out the code blocks of the manual in a lab. A step is the blocks after `<!-- migration: NAME -->`."""

from __future__ import annotations

import re
import sys
import textwrap
from pathlib import Path
from typing import Any

import yaml

from lab import ROOT
from lab.lab import Lab
from lab.operator import PLAYBOOK_SECONDS
from tests.support.docs import manual
from tests.support.terraform.tofu import install_aws_cli

PAGES = [ROOT / "docs/migration.md", ROOT / "docs/own-instances.md", ROOT / "docs/troubleshooting.md"]
BLOCK = r" *```(\w+).*\n((?:(?! *```).*\n)+) *```\n"
ADDRESS, GATEWAY = "203.0.113.7", "nat-0123456789abcdef0"


class Manual:
    """A user who follows the manual. `values` maps its example values to the user's own."""

    def __init__(self, lab: Lab) -> None:
        self.lab = lab
        self.output = ""  # of the latest block
        self.values: dict[str, str] = {}
        for index, zone in enumerate(lab.account.zones):
            self.values[f"subnet-0123456789abcdef{index}"] = zone.public_subnet_id
            self.values[f"rtb-0123456789abcdef{index}"] = zone.private_route_table_id

    def follow(self, step: str, **settings: Any) -> None:
        """Write the step's files, with the user's other `settings`, and run its commands."""
        found = re.search(rf"<!-- migration: {step} -->\n(?:{BLOCK})+", "".join(page.read_text() for page in PAGES))
        assert found, f"the manual has no step {step}"
        text = re.sub("|".join(map(re.escape, self.values)), lambda example: self.values[example[0]], found[0])
        for language, body in re.findall(BLOCK, text):
            if language == "yaml":
                self._write(textwrap.dedent(body), settings)
            else:
                [chain] = manual.typed(body)  # with several prompts, the exit code would hide an error
                self._run(chain)

    def _write(self, block: str, settings: dict[str, Any]) -> None:
        heading = block.splitlines()[0]
        file = self.lab.state / re.search(r"\w+\.yml", heading)[0]
        kept = yaml.safe_load(file.read_text()) if heading.startswith("# add to") else {}
        file.write_text(yaml.safe_dump({**kept, **yaml.safe_load(block), **settings}))

    def _run(self, chain: str) -> None:
        """Run a block as printed, in one bash with its default options."""
        operator = self.lab.operator
        path = f"{Path(sys.executable).parent}:{install_aws_cli().parent}:{operator.environment['PATH']}"
        variables = [f"PATH={path}", f"AWS_DEFAULT_REGION={self.lab.aws.settings.region}"]
        script = f"exec </dev/null 2>&1\n{chain}"
        done = operator.run(["env", *variables, "bash", "-c", script], timeout=PLAYBOOK_SECONDS, check=False)
        self.output = done.stdout
        print(f"$ {chain}\n{self.output}", flush=True)
        assert done.returncode == 0, f"{chain}\n{self.output[-3000:]}{done.stderr}"
