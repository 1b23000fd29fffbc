# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Mock servers for the README's commands: a Python package index, a collection registry and a Git remote.

The mock registries use the real host names. They serve local directories, and implement only the requests that
`pip install` and `ansible-galaxy collection install` make.
"""

from __future__ import annotations

import hashlib
import json
import re
import tarfile
from collections.abc import Callable
from pathlib import Path
from urllib.parse import urlsplit

from ansible import constants
from pip._internal.models.index import PyPI

GALAXY_URL = constants.config.get_configuration_definition("GALAXY_SERVER")["default"]
GIT = "git.example.com"
NAMES = (PyPI.netloc, urlsplit(GALAXY_URL).netloc, GIT)
FILES = "/files/"


class Registries:
    """A WSGI application that serves a directory of wheels, collection tarballs and a bare Git repository."""

    def __init__(self, wheels: Path, collections: list[Path], repository: Path) -> None:
        self._wheels = wheels
        self._repository = repository
        self._collections = {_manifest(path)["name"]: path for path in collections}
        self._files = {path.name: path for path in (*wheels.iterdir(), *collections)}

    def __call__(self, environ: dict[str, str], start_response: Callable[..., object]) -> list[bytes]:
        path = environ["PATH_INFO"]
        if environ["HTTP_HOST"] == GIT:
            file = self._repository / path.partition(".git/")[2]
            if not file.is_file():
                start_response("404 Not Found", [("Content-Length", "0")])
                return []
            kind, body = "application/octet-stream", file.read_bytes()
        elif path.startswith(FILES):
            kind, body = "application/octet-stream", self._files[path.removeprefix(FILES)].read_bytes()
        elif path.startswith("/simple/"):
            kind, body = "text/html", self._links(path.split("/")[2]).encode()
        else:
            kind, body = "application/json", json.dumps(self._galaxy(path)).encode()
        start_response("200 OK", [("Content-Type", kind), ("Content-Length", str(len(body)))])
        return [body]

    def _links(self, package: str) -> str:
        """Return a package's page in the simple index."""
        found = [path.name for path in self._wheels.iterdir() if _normal(path.name.split("-")[0]) == package]
        return "<!DOCTYPE html>" + "".join(f'<a href="{FILES}{name}">{name}</a>\n' for name in found)

    def _galaxy(self, path: str) -> dict[str, object]:
        """Return a response of the Galaxy API, version 3. Each collection has one version."""
        asked = re.search(r"/collections/\w+/(\w+)/(versions/)?([\d.]+)?", path)
        if asked is None:
            return {"available_versions": {"v3": "v3/"}}
        file = self._collections[asked[1]]
        about = _manifest(file)
        version = {
            "version": about["version"],
            "href": path,
            "namespace": {"name": about["namespace"]},
            "collection": {"name": about["name"]},
            "download_url": f"https://{NAMES[1]}{FILES}{file.name}",
            "artifact": {"sha256": hashlib.sha256(file.read_bytes()).hexdigest()},
            "metadata": {"dependencies": about["dependencies"]},
            "signatures": [],
        }
        return version if asked[3] else {"data": [version], "meta": {"count": 1}, "links": {"next": None}}


def _normal(package: str) -> str:
    return re.sub(r"[-_.]+", "-", package).lower()


def _manifest(tarball: Path) -> dict[str, str]:
    with tarfile.open(tarball) as archive:
        member = archive.extractfile("MANIFEST.json")
        assert member is not None
        return json.load(member)["collection_info"]
