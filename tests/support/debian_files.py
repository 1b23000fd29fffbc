# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Files from Debian packages that the tests read. The packages are extracted into the cache, not installed."""

from __future__ import annotations

import subprocess
from pathlib import Path

from lab.hosts.image import cache_root, locked


def unpacked(package: str) -> Path:
    """Return the root of an extracted Debian package. Download it with apt unless it is cached."""
    cache = cache_root() / "packages"
    root = cache / package
    if (root / "complete").exists():
        return root
    root.mkdir(parents=True, exist_ok=True)
    with locked(cache / f"{package}.lock"):  # parallel suites share the cache
        if not (root / "complete").exists():
            _extract(package, root)
            (root / "complete").touch()
    return root


def _extract(package: str, root: Path) -> None:
    download = subprocess.run(
        ["apt-get", "download", "-q", package], cwd=root, capture_output=True, text=True, timeout=120, check=False
    )
    files = sorted(root.glob("*.deb"))
    assert files, f"the Debian package {package} could not be fetched: {download.stderr}"
    subprocess.run(["dpkg-deb", "-x", files[-1], root], check=True, timeout=60)
