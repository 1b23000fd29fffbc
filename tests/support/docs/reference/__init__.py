# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Generate docs/reference/ from the code and the templates in docs/reference/templates/.

tests/snapshots/test_reference.py compares the pages with this output, and tests/snapshots/write rewrites them.
"""

from __future__ import annotations

import re

import jinja2

from lab import ROOT
from tests.support.docs.reference import commands, iam, metrics, problems, settings

FOLDER = ROOT / "docs/reference"
PAGES = sorted(path.stem for path in (FOLDER / "templates").glob("*.j2"))
NOTICE = "Generated from the code and templates/{}.j2. Edit those, and run tests/snapshots/write."


def render(page: str) -> str:
    environment = jinja2.Environment(
        loader=jinja2.FileSystemLoader(FOLDER / "templates"),
        undefined=jinja2.StrictUndefined,
        keep_trailing_newline=True,
    )
    sources = {"commands": commands, "iam": iam, "metrics": metrics, "problems": problems, "settings": settings}
    text = environment.get_template(f"{page}.j2").render(**sources)
    text = text.replace("\n-->\n", f"\n\n{NOTICE.format(page)}\n-->\n", 1)
    return re.sub(r"\n{3,}", "\n\n", text).rstrip() + "\n"
