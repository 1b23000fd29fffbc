# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Install packages on a new NAT instance of a Terraform cluster, even while Debian's mirrors cannot be reached.

Each instance saves a partial mirror in S3: the packages that it has installed, with Debian's signed indexes.
A new instance falls back on it as an ordinary apt source. apt verifies the signatures and hashes, and installs only
what the playbook asks for, so a compromised instance cannot plant code there.
"""

from __future__ import annotations

import contextlib
import hashlib
import json
import os
import platform
import re
import shutil
import subprocess
import tarfile
import tempfile
from io import BytesIO
from pathlib import Path

from bucket import Answer, Bucket

from _evernat_core import apt_sources
from _evernat_core.apt import APT_GET, Apt, PackageError
from rollout.commands import CommandError, output_of, run
from rollout.errors import calling, with_retries

APT = [*APT_GET, "-o", "DPkg::Lock::Timeout=300"]
APT_UPDATE = [*APT, "-o", "APT::Update::Error-Mode=any", "-o", "Acquire::http::Timeout=15", "update"]
FALLBACK_MIRROR_DIR = Path("/var/cache/evernat-mirror")
KEYRING_GLOBS = ("usr/share/keyrings/debian-archive-keyring.gpg", "etc/apt/trusted.gpg.d/*.[ga][ps][gc]")


class Packages:
    """Package installation with apt, and the partial mirror in the cluster's bucket."""

    def __init__(self, bucket: Bucket, state_dir: Path, image_id: str) -> None:
        self._bucket = bucket
        # There is one mirror per AMI, because the packages to add depend on what the AMI already contains.
        self._mirror_key = f"hosts/mirror-{image_id}.tar.gz"
        self._image_packages_file = state_dir / "image.json"  # lists the packages that came with the AMI
        # Holds the hash of the configuration for which this instance last tried to upload the mirror.
        self._saved_digest_file = state_dir / "mirror-saved"

    def install_ansible(self) -> None:
        """Choose the package source, and install Ansible from it. Raises CommandError."""
        if not self._image_packages_file.exists():
            self._image_packages_file.write_text(json.dumps(sorted(_installed())))
        self.end_fallback()
        try:
            run(*APT_UPDATE)
        except CommandError as error:
            obstacle = _why_sources_do_not_suffice()
            if not obstacle:
                print("An apt source has failed. Continuing with the others.")
            elif saved := self._get_mirror():
                print("Debian's mirrors cannot be reached. Using the packages in the bucket.")
                os.environ["APT_CONFIG"] = str(unpack_mirror(saved.body, FALLBACK_MIRROR_DIR, Path("/"), _suites()))
                run(*APT_UPDATE)
            else:
                reason = f"{obstacle} The refresh of the package lists failed too: {error}"
                raise CommandError("apt", error.output, reason) from error
        run(*APT, "install", "--no-install-recommends", "ansible-core")

    def end_fallback(self) -> None:
        os.environ.pop("APT_CONFIG", None)
        shutil.rmtree(FALLBACK_MIRROR_DIR, ignore_errors=True)

    def save_mirror(self, digest: str) -> None:
        """Save the partial mirror, with one try for each applied configuration. Raises CommandError and OSError."""
        if self._saved_digest_file.exists() and self._saved_digest_file.read_text() == digest:
            return
        self._saved_digest_file.write_text(digest)
        added = _installed() - set(json.loads(self._image_packages_file.read_text()))
        names = sorted({each.partition("=")[0] for each in added if not each.startswith("linux-image")})
        with contextlib.suppress(CommandError):  # the download fails if one of Debian's own sources is down
            run(*APT_UPDATE)
        with tempfile.TemporaryDirectory(dir="/var/tmp") as name:
            mirror, archive = Path(name, "mirror"), Path(name, "mirror.tar.gz")
            _copy_indexes(mirror)
            _download(names, mirror)
            with tarfile.open(archive, "w:gz", compresslevel=1) as packed:
                packed.add(mirror, ".")
            with_retries(lambda: self._put_mirror(archive))

    @calling("S3")
    def _get_mirror(self) -> Answer | None:
        return self._bucket.get(self._mirror_key)

    @calling("S3")
    def _put_mirror(self, archive: Path) -> None:
        self._bucket.put(self._mirror_key, archive.read_bytes())


def unpack_mirror(archive: bytes, folder: Path, root: Path, suites: list[str]) -> Path:
    """Unpack a saved mirror. Return an apt configuration with it as the only source, and the keys in root."""
    (folder / "lists/partial").mkdir(parents=True)
    (folder / "no-sources").mkdir()
    try:
        with tarfile.open(fileobj=BytesIO(archive)) as packed:
            for member in packed:  # plain files only, and none outside the folder
                path = (folder / "mirror" / member.name).resolve()
                content = packed.extractfile(member) if member.isfile() else None
                if content and path.is_relative_to(folder.resolve() / "mirror"):
                    path.parent.mkdir(parents=True, exist_ok=True)
                    path.write_bytes(content.read())
    except (tarfile.TarError, EOFError) as error:
        raise CommandError("tar", f"The packages in the bucket cannot be unpacked: {error}") from error
    keys = ",".join(str(file) for pattern in KEYRING_GLOBS for file in sorted(root.glob(pattern)))
    options = f"signed-by={keys} check-valid-until=no by-hash=no target=Packages"
    present = [suite for suite in suites if (folder / "mirror/dists" / suite).is_dir()]
    (folder / "sources.list").write_text("".join(f"deb [{options}] file:{folder}/mirror {s} main\n" for s in present))
    settings = {
        "Dir::Etc::SourceList": folder / "sources.list",
        "Dir::Etc::SourceParts": folder / "no-sources",
        "Dir::State::Lists": folder / "lists",
    }
    (folder / "apt.conf").write_text("".join(f'{name} "{value}";\n' for name, value in settings.items()))
    return folder / "apt.conf"


def _why_sources_do_not_suffice() -> str:
    """Return why apt cannot install the cluster's packages with Debian's security updates, or "" if it can."""
    try:
        run(*APT, "--simulate", "install", "--no-install-recommends", "ansible-core", "pacemaker")
        has_security = apt_sources.has_security(apt_sources.release_files(Apt(print)))
    except (CommandError, PackageError) as error:
        return f"{str(error).rstrip('.')}."
    return "" if has_security else "apt has no source of Debian's security updates."


def _suites() -> list[str]:
    codename = platform.freedesktop_os_release()["VERSION_CODENAME"]
    return [codename, f"{codename}-updates", f"{codename}-security"]


def _installed() -> set[str]:
    return set(output_of("dpkg-query", "--show", "--showformat", "${binary:Package}=${Version}\n").split())


def _copy_indexes(mirror: Path) -> None:
    fields = "$(RELEASE) $(METAKEY) $(FILENAME)"
    targets = output_of("apt-get", "indextargets", "--format", fields, "Created-By: Packages", "Component: main")
    for suite, path, file in (line.split() for line in targets.splitlines()):
        signed = Path(f"{file.partition(f'_dists_{suite}_')[0]}_dists_{suite}_InRelease")
        if suite in _suites() and signed.exists():
            index = mirror / "dists" / suite / path
            index.parent.mkdir(parents=True, exist_ok=True)
            shutil.copyfile(signed, mirror / "dists" / suite / "InRelease")
            with index.open("wb") as plain:  # apt may keep it compressed
                subprocess.run(["/usr/lib/apt/apt-helper", "cat-file", file], stdout=plain, timeout=120, check=False)
    if not mirror.exists():
        raise CommandError("apt", "apt has no signed index of Debian")


def _download(names: list[str], mirror: Path) -> None:
    """Download the current versions to the paths that the indexes name."""
    records = [
        dict(re.findall(r"^(Package|Filename|SHA256): (\S+)$", record, re.MULTILINE))
        for record in output_of("apt-cache", "show", "--no-all-versions", *names).split("\n\n")
    ]
    available = {record["SHA256"]: record for record in records if "Filename" in record}
    with tempfile.TemporaryDirectory(dir="/var/tmp") as name:
        wanted = [record["Package"] for record in available.values()]
        shutil.chown(name, "_apt")  # apt downloads as this user
        run(*APT, "download", *wanted, folder=Path(name))
        for file in Path(name).glob("*.deb"):
            path = mirror / available[hashlib.sha256(file.read_bytes()).hexdigest()]["Filename"]
            path.parent.mkdir(parents=True, exist_ok=True)
            shutil.copyfile(file, path)
