# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Extract Debian packages without installing them."""

from __future__ import annotations

import os
import shutil
from collections.abc import Iterable, Iterator
from contextlib import contextmanager
from pathlib import Path

from lab.hosts import image

TIMEOUT = 1800.0  # seconds


@contextmanager
def unpacked(
    release: str, architecture: str, packages: Iterable[str], place: Path, backports: bool = False
) -> Iterator[Path]:
    """A folder beside `place` with what is in Debian packages, and in those that they need. Nothing of it is run.

    `backports`: the packages come from there, and what they need from the release. Raises ImageError. The log is beside
    `place`, too.
    """
    root = place.with_name(f".{place.name}-{os.getpid()}")
    root.mkdir(parents=True)
    merged = 'for each in bin lib sbin; do mkdir -p "$1/usr/$each" && ln -s "usr/$each" "$1/$each"; done'
    sources = image.debian_sources(release, image.index_targets())
    if backports:
        sources += [line.replace(f" {release} ", f" {release}-backports ") for line in sources[:1]]
        packages = [f"{name}/{release}-backports" for name in packages]
    log = place.with_name(f"{place.name}.log")
    log.write_text("")
    argv = [
        *["mmdebstrap", "--mode=root", "--variant=extract", f"--architectures={architecture}"],
        *[f"--setup-hook={merged}", f"--include={','.join(packages)}", release, str(root), *sources],
    ]
    try:
        image.run(argv, log, TIMEOUT)
        yield root
    finally:
        shutil.rmtree(root)
