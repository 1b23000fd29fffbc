# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run Debian's Pacemaker tools on a recorded CIB."""

from __future__ import annotations

import os
import re
import subprocess
from pathlib import Path

import pytest

from tests.support.debian_files import unpacked
from tests.support.netns.agent_world import install_agent

RECORDED = Path(__file__).parent / "node" / "recordings" / "cib.xml"
ITS_LIBRARIES = re.compile(
    r"^lib(?:cib|crm|lrmd|pacemaker|pe-|pils|qb|stonithd|ltdl|xslt|glib2|xml2|icu)", re.MULTILINE
)
LISTED = ["--recurse", *(f"--no-{kind}" for kind in ("recommends", "suggests", "conflicts", "breaks", "replaces"))]


@pytest.fixture(scope="module")
def host(tmp_path_factory: pytest.TempPathFactory) -> tuple[Path, dict[str, str]]:
    """The agents' library, and an environment with Pacemaker's commands in the path and with what they load."""
    asked = ["apt-cache", "depends", *LISTED, "pacemaker-cli-utils"]
    listed = subprocess.run(asked, capture_output=True, text=True, check=True, timeout=60).stdout
    names = {line for line in listed.splitlines() if ITS_LIBRARIES.match(line)}
    roots = [unpacked(name) for name in sorted(names)]
    folders = {str(library.parent) for root in roots for library in root.glob("usr/lib/**/*.so.*")}
    library = install_agent(tmp_path_factory.mktemp("host") / "ocf").parents[1] / "lib" / "evernat"
    return library, {
        "PATH": f"{unpacked('pacemaker-cli-utils')}/usr/sbin:{os.environ['PATH']}",
        "LD_LIBRARY_PATH": ":".join(sorted(folders)),
        "CIB_shadow_dir": str(tmp_path_factory.mktemp("shadow")),
        "PCMK_schema_directory": f"{unpacked('pacemaker-common')}/usr/share/pacemaker",
    }


def as_old(cib: str) -> str:
    """Convert a CIB to the schema that Pacemaker 2.1 can read."""
    cib = cib.replace("pacemaker-4.0", "pacemaker-3.8").replace("3.20.0", "3.16.2")
    cib = cib.replace('in_ccm="0" crmd="0"', 'in_ccm="false" crmd="offline"')
    return re.sub(r'in_ccm="\d+" crmd="\d+"', 'in_ccm="true" crmd="online"', cib)
