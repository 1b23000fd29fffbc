# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that the exporter unit names in the monitoring role match those in Debian's packages."""

from __future__ import annotations

import re
import subprocess

import pytest
import yaml

from lab import ROOT
from lab.hosts import image
from lab.hosts.image import cache_root

ROLE = ROOT / "roles" / "monitoring"
VARIABLES = yaml.safe_load((ROLE / "vars" / "main.yml").read_text())
PACKAGES = VARIABLES["__monitoring_packages"]


def files_of(release: str, package: str) -> str:
    """The list of what is in a release's package. All of the role's are fetched at once, and kept in the cache."""
    cache = cache_root() / "packages" / release
    known = cache / f"{package}.list"
    if not known.exists():
        for folder in ("lists/partial", "archives/partial"):
            (cache / folder).mkdir(parents=True, exist_ok=True)
        (cache / "status").touch()
        (cache / "sources.list").write_text("\n".join(image.debian_sources(release, image.index_targets())[:1]) + "\n")
        own = {
            "State::Lists": "lists", "State::Status": "status", "Cache": ".", "Cache::archives": "archives",
            "Etc::SourceList": "sources.list", "Etc::SourceParts": "none", "Etc::Preferences": "none",
        }  # fmt: skip
        apt = ["apt-get", "--quiet", *(f"--option=Dir::{name}={cache / path}" for name, path in own.items())]
        apt += ["--option=APT::Sandbox::User=root", "--option=Acquire::Languages=none"]
        for command in (["update"], ["download", *PACKAGES.values()]):
            done = subprocess.run([*apt, *command], cwd=cache, capture_output=True, text=True, timeout=300, check=False)
            assert done.returncode == 0, done.stderr
        for deb in cache.glob("*.deb"):
            listed = subprocess.run(["dpkg-deb", "-c", deb], capture_output=True, text=True, check=True).stdout
            (cache / f"{deb.name.partition('_')[0]}.list").write_text(listed)
    return known.read_text()


@pytest.mark.parametrize("release", ["bookworm", "trixie"])
@pytest.mark.parametrize("exporter", ["node", "hacluster"])
def test_each_exporters_service_is_that_of_its_package(release: str, exporter: str) -> None:
    units = re.findall(r"/systemd/system/(\S+\.service)$", files_of(release, PACKAGES[exporter]), re.MULTILINE)
    assert VARIABLES["__monitoring_units"][exporter] in units
