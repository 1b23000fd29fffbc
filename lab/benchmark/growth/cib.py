# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The script that builds a cluster's CIB, run on an empty one with the Pacemaker tools that the lab's instances get."""

from __future__ import annotations

import argparse
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from lab.benchmark.growth.rows import Row, output_of, render, timed
from lab.hosts import image
from lab.lab import LabError

NODES = (2, 4, 8)
NAME_CHARS = 55  # Terraform's limit; that of `site` is 41
DIFFERS = 1  # the script's exit code if it prints a patch
# Its arguments are the lower directories of the root, the folder with the rendered files, and the command.
MOUNT = """
mount -t overlay -o "lowerdir=$1" none "$2/../root"; cd "$2/../root"
mount --rbind /dev dev; mount -t tmpfs none run; mount -t tmpfs none tmp; cp "$2/cib.sh" "$2/first_cib.xml" run
shift 2; exec "$@"
"""


def measure(options: argparse.Namespace, folder: Path) -> Iterator[Row]:
    debian = image.ensure(options.release)
    for pattern in ("lib*.deb", "pacemaker-c*.deb"):
        for package in (debian / image.REPOSITORY).glob(pattern):
            output_of("dpkg-deb", "--extract", package, folder / "packages")
    (folder / "root").mkdir()
    for count in NODES:
        out = folder / str(count)
        render(out, Path(__file__).with_suffix(".yml"), _inventory(count), {})
        mounted = ["unshare", "--net", "--mount", "sh", "-ec", MOUNT, "sh", f"{folder}/packages:{debian}", str(out)]
        command = ("env", "CIB_file=/run/first_cib.xml", "chroot", ".", "sh", "/run/cib.sh")
        if "<diff" not in output_of(*mounted, *command, code=DIFFERS):
            raise LabError(f"the script for {count} nodes printed no patch")
        samples = [timed(*command, within=mounted, code=DIFFERS) for _run in range(options.runs)]
        yield Row("The CIB's script", f"{count} nodes: {(out / 'cib.sh').stat().st_size / 1000:.0f} KB", samples)


def _inventory(count: int) -> dict[str, Any]:
    nodes = [
        {
            "name": str(number).rjust(NAME_CHARS, "n"),
            "address": f"10.0.{number}.11",
            "interface_id": f"eni-0123456789abcdef{number}",
            "mac_address": f"06:00:00:00:00:0{number}",
            "private_ips": [f"10.0.{number}.100", f"10.0.{number}.101"],
            "subnet_cidr": f"10.0.{number}.0/24",
            "public_ip": f"203.0.113.{number}",
            "allocation_id": f"eipalloc-0123456789abcdef{number}",
            "route_table_ids": [f"rtb-0123456789abcdef{number}"],
            "client_cidrs": [f"10.0.10{number}.0/24"],
        }
        for number in range(1, count + 1)
    ]
    variables = {"cluster_name": "nat", "cluster_region": "eu-west-1", "cluster_nodes": nodes}
    return {"evernat_hosts": {"hosts": {each["name"]: {} for each in nodes}, "vars": variables}}
