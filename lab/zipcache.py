# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Cache the bytecode that Python compiles from zip files. Each Python that runs modules for the lab imports this.

Ansible sends a module and its imports as a zip file, which Python compiles again for every task. With the cache, `stat`
takes 0.20 s of CPU time instead of 0.29 s, and an amazon.aws module 0.66 s instead of 0.79 s. Behavior is otherwise
the same, even if the cache cannot be written.
"""

from __future__ import annotations

import _imp
import marshal
import os
import zipimport
from types import CodeType

FOLDER = os.path.join(os.path.dirname(os.path.abspath(__file__)), "zipcache")
_compile = zipimport._compile_source  # type: ignore[attr-defined]


def compile_source(pathname: str, source: bytes, *module: str) -> CodeType:
    """Compile a module's source as zipimport does. From Python 3.15 on, it also passes the module's name."""
    path = os.path.join(FOLDER, _imp.source_hash(0, source).hex())
    try:
        with open(path, "rb") as file:
            code: CodeType = marshal.load(file)
    except (OSError, EOFError, ValueError, TypeError):
        code = _compile(pathname, source, *module)
        _keep(path, marshal.dumps(code))
    else:
        _imp._fix_co_filename(code, pathname)  # type: ignore[attr-defined]
    return code


def _keep(path: str, data: bytes) -> None:
    """Write in one step: others read at the same time."""
    draft = f"{path}.{os.getpid()}"
    try:
        os.makedirs(FOLDER, exist_ok=True)
        with open(draft, "wb") as file:
            file.write(data)
        os.replace(draft, path)
    except OSError:
        return  # the next one compiles it again


zipimport._compile_source = compile_source  # type: ignore[attr-defined]
