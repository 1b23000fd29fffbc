# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The files that turn a folder of packages into a signed apt repository with Debian's layout."""

from __future__ import annotations

import functools
import hashlib
import subprocess
import tempfile
import threading

from lab.hosts import image

INDEX = "main/binary-amd64/Packages"
_LOCK = threading.Lock()


def sign(release, index):
    """Return the InRelease file for an index of packages, and the public half of the new key that has signed it."""
    text = (
        f"Suite: {release}\nCodename: {release}\nDate: Thu, 01 Jan 2026 00:00:00 UTC\nArchitectures: amd64\n"
        f"Components: main\nSHA256:\n {hashlib.sha256(index).hexdigest()} {len(index)} {INDEX}\n"
    )
    with tempfile.TemporaryDirectory() as home:

        def gpg(*arguments, data=b""):
            argv = ["gpg", "--batch", "--homedir", home, "--passphrase", "", *arguments]
            return subprocess.run(argv, input=data, capture_output=True, check=True, timeout=60).stdout

        try:
            gpg("--quick-generate-key", "evernat lab", "ed25519", "sign", "never")
            return gpg("--clearsign", data=text.encode()), gpg("--armor", "--export")
        finally:
            subprocess.run(["gpgconf", "--homedir", home, "--kill", "gpg-agent"], check=False, timeout=60)


def signed_repository(root, release):
    """Return files for an instance that is booted from the image in `root`, by their paths."""
    with _LOCK:  # instances boot in parallel, and all must get the same key
        return _files(root, release)


@functools.cache
def _files(root, release):
    index = (root / image.REPOSITORY / "Packages").read_bytes()
    in_release, key = sign(release, index)
    return {
        f"/{image.REPOSITORY}/dists/{release}/InRelease": in_release,
        f"/{image.REPOSITORY}/dists/{release}/{INDEX}": index,
        "/etc/apt/trusted.gpg.d/lab.asc": key,
        "/etc/apt/sources.list": f"deb file:/{image.REPOSITORY} {release} main\n",
    }
