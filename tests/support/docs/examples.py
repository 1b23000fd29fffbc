# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Extract the YAML examples from the manual, the READMEs and the modules' documentation, as they are printed."""

from __future__ import annotations

import json
import re
from collections.abc import Mapping
from typing import Any

import yaml
from ansible.utils.vars import merge_hash

from lab import ROOT

PAGE = "docs/own-playbooks.md"


def blocks(page: str) -> list[str]:
    """Return the YAML blocks of a page, whose path is relative to the repository."""
    return re.findall(r"^```yaml\n(.*?)^```$", (ROOT / page).read_text(), re.M | re.S)


def of_role(role: str) -> str:
    (example,) = blocks(f"roles/{role}/README.md")
    return example


def of_public_modules() -> dict[str, str]:
    """Return the examples of each module that ansible-doc does not mark as internal or deprecated."""
    texts = {path.stem: path.read_text() for path in (ROOT / "plugins/modules").glob("*.py")}
    return {
        name: text.partition('EXAMPLES = r"""')[2].partition('"""')[0]
        for name, text in texts.items()
        if not re.search(r"^short_description: \W*(internal|deprecated)", text, re.M | re.I)
    }


def filled(example: str, values: Mapping[str, str]) -> str:
    """Replace an example's sample IDs and addresses with real ones, as its reader does."""
    return re.sub("|".join(map(re.escape, values)), lambda sample: values[sample[0]], example)


def policy_statements(page: str, values: Mapping[str, str]) -> list[dict[str, Any]]:
    """Return the statements of a page's IAM policy, with real IDs in place of the samples."""
    [policy] = re.findall(r'^```json\n(\{\n  "Version".*?)^```$', (ROOT / page).read_text(), re.M | re.S)
    return json.loads(filled(policy, values))["Statement"]


def with_keywords(playbook: str, hosts: str, **keywords: Any) -> str:
    """Return a playbook whose plays for `hosts` have these keywords. `vars` adds to a play's own variables."""
    plays = [merge_hash(play, keywords) if play["hosts"] == hosts else play for play in yaml.safe_load(playbook)]
    return yaml.safe_dump(plays, sort_keys=False)


MODULES_PLAYBOOK, BUILD_PLAYBOOK, OWN_TASKS_PLAYBOOK = blocks(PAGE)
