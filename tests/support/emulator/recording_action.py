# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""An action plugin that only appends its task's arguments to $RECORD_FILE. It works with every ansible-core."""

from __future__ import annotations

import json
import os
from collections.abc import Mapping
from typing import Any

from ansible.plugins.action import ActionBase


def as_text(value: Any) -> Any:
    """Convert each scalar to text, because a module takes 5 and "5" alike."""
    if isinstance(value, Mapping):
        return {name: as_text(each) for name, each in value.items()}
    if isinstance(value, list):
        return [as_text(each) for each in value]
    return str(value)


class ActionModule(ActionBase):
    def run(self, tmp: Any = None, task_vars: Any = None) -> dict[str, Any]:
        with open(os.environ["RECORD_FILE"], "a", encoding="utf-8") as record:
            record.write(json.dumps(as_text(self._task.args)) + "\n")
        return {"changed": False, "files": [], "services": [], "found": []}
