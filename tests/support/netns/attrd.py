# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Fakes of cibadmin and attrd_updater. The latter stores attributes in files and logs each write with a timestamp."""

from __future__ import annotations

from pathlib import Path

from tests.support.netns.agent_world import World

SCRIPT = r"""#!/bin/sh
# attrd_updater --name NAME --update VALUE | --delete; --refresh
[ "$1" != --refresh ] || exit 0
file=FOLDER/$2
read -r now _ </proc/uptime
case $3 in
--update) echo "$4" >"$file"; echo "$now update $4" >>"$file.log" ;;
--delete) rm -f "$file"; echo "$now delete" >>"$file.log" ;;
esac
"""
CIB_SCRIPT = r"""#!/bin/sh
# cibadmin --query --xpath PATH: the attributes of a host
cd FOLDER || exit 1
for file in *; do
    case $file in
    "*" | *.log) ;;
    *) printf '<nvpair id="%s" name="%s" value="%s"/>\n' "$file" "$file" "$(cat "$file")" ;;
    esac
done
"""


def install_attrd(world: World) -> Path:
    """Put the fakes first in the agents' PATH. Return the directory of the attributes."""
    folder = world.folder / "attributes"
    folder.mkdir(exist_ok=True)
    binaries = world.folder / "bin"
    binaries.mkdir(exist_ok=True)
    for name, script in (("attrd_updater", SCRIPT), ("cibadmin", CIB_SCRIPT)):
        (binaries / name).write_text(script.replace("FOLDER", str(folder)))
        (binaries / name).chmod(0o755)
    return folder
