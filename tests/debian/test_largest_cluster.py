# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Configure the largest cluster with the module nat_cluster and Debian's Pacemaker tools, on a file.

Linux limits one argument to 131,072 bytes. The script exceeds that with names of 41 characters, and the XML in it with
longer ones.
"""

from __future__ import annotations

from pathlib import Path
from xml.etree import ElementTree

import pytest

from tests.support import local_playbook

EMPTY_CIB = """<cib crm_feature_set="3.15.0" validate-with="pacemaker-3.8" admin_epoch="0" epoch="0" num_updates="0"
dc-uuid="1"><configuration><crm_config/><nodes/><resources/><constraints/></configuration><status/></cib>"""
SCRIPT = "{{ lookup('ansible.builtin.template', 'cib.sh.j2') | replace('/run/evernat-cib', playbook_dir ~ '/cib') }}"


@pytest.mark.parametrize("length", [41, 253], ids=["the longest names of site", "the longest DNS names"])
def test_eight_nodes_get_their_resources(host: tuple[Path, dict[str, str]], tmp_path: Path, length: int) -> None:
    names = [letter.rjust(length, "n") for letter in "abcdefgh"]
    cib = tmp_path / "cib.xml"
    cib.write_text(EMPTY_CIB)
    configure = {
        "evernat.aws.nat_cluster": {"patch": SCRIPT, "timeout": 1},
        "environment": {**host[1], "CIB_file": str(cib)},
        "register": "result",
    }
    tasks = [
        local_playbook.entry_point("cluster", "check_settings"),
        {**configure, "failed_when": "result is failed or result is not changed"},
        {**configure, "failed_when": "result is failed or result is changed"},
    ]
    local_playbook.run(tmp_path, local_playbook.multi_az(names), tasks)
    written = ElementTree.parse(cib)
    assert [each.get("id") for each in written.iterfind(".//resources/primitive")] == [f"eip-{name}" for name in names]
    assert [each.get("node") for each in written.iterfind(".//rsc_location[@score='1']")] == names
