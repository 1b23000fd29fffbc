# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Load a script that belongs to no package, such as the programs that the roles install."""

from __future__ import annotations

import importlib.util
from pathlib import Path
from typing import Any


def load_script(path: Path, name: str = "script") -> dict[str, Any]:
    """Run the file as the module `name`, and return its globals.

    Under ansible-test's import hook, `runpy.run_path` runs the wrong file: any `__main__.py` on the path.
    """
    spec = importlib.util.spec_from_file_location(name, path)
    module = importlib.util.module_from_spec(spec)
    spec.loader.exec_module(module)
    return vars(module)
