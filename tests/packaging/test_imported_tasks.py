# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that each import_tasks of a role has an absolute path.

For a relative path in a nested import, Ansible looks in the folder tasks/ of the current directory before it looks in
the role. A user's tasks/setup.yml would run in place of ours. ansible-core 2.18 also crashes on a relative path below
an include_role, unless the file is beside the importing one.
"""

from __future__ import annotations

import yaml

from lab import ROOT
from tests.support.role_expressions import entries

OWN_TASKS = "{{ role_path }}/tasks/"


def test_a_role_imports_its_tasks_by_their_absolute_path() -> None:
    imports = [
        (str(path.relative_to(ROOT)), value)
        for path in ROOT.glob("roles/*/tasks/**/*.yml")
        for key, value in entries(yaml.safe_load(path.read_text()))
        if key == "ansible.builtin.import_tasks" and value
    ]
    assert imports
    assert [(path, name) for path, name in imports if not name.startswith(OWN_TASKS)] == []
