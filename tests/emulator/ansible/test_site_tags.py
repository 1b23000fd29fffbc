# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that `site` refuses tags with which it would do nothing, unless a user's playbook imports it."""

from __future__ import annotations

import json
from pathlib import Path

from tests.support.emulator.emulated_site import Site


def test_site_refuses_a_tag_of_configure(site: Site) -> None:
    run = site.play("evernat.aws.site", "--tags", "router", check=False)
    assert run.rc != 0
    assert "--tags router would run no task. site has no tags" in " ".join(run.output.split())


def test_a_playbook_that_imports_site_may_have_the_same_tags(site: Site, tmp_path: Path) -> None:
    task = {"ansible.builtin.debug": {"msg": "the team's own router"}, "tags": ["router"]}
    plays = [
        {"ansible.builtin.import_playbook": "evernat.aws.site", "tags": ["nat"]},
        {"hosts": "localhost", "gather_facts": False, "tasks": [task]},
    ]
    (tmp_path / "site.yml").write_text(json.dumps(plays))
    assert "the team's own router" in site.play(str(tmp_path / "site.yml"), "--tags", "router").output
    assert site.play(str(tmp_path / "site.yml"), "--tags", "nat", "--skip-tags", "router", "--check").changed
