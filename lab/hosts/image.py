# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Build root file systems that resemble Debian's EC2 images, with a repository of the packages that roles install.

The package list follows https://github.com/mozi1924/debian-cloud-images, a copy of the Debian cloud team's recipe
(config_space: SYSTEM_BOOT, CLOUD, EC2). It omits what a container does not need: kernel, boot loader, time service and
editors. cloud-init configures an instance at first boot, and disables itself on a host that no cloud launched.

The repository is inside the image and has all of apt's sources. `apt-get install` on a running host therefore needs no
network, and maintainer scripts run as on a fresh machine: Debian starts the services that it installs.
"""

from __future__ import annotations

import fcntl
import hashlib
import os
import shutil
import subprocess
import time
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path
from typing import TextIO

RELEASES = ("trixie", "bookworm")  # Debian 13, Debian 12
ADMIN_UID = 1000
BUILD_TIMEOUT = 900.0  # seconds
FIRST_INHERITED = 100  # the lowest number of a file that a builder's tools inherit
_held_locks: set[int] = set()  # the only files that they inherit: the emulator's sockets would use up the low numbers

# What a host has before any role has run.
INSTALLED = """
    systemd systemd-sysv udev dbus libpam-systemd polkitd netplan.io systemd-resolved libnss-myhostname cloud-init
    cloud-guest-utils amazon-ec2-utils ssh-import-id unattended-upgrades apt-utils python3 python3-apt sudo
    openssh-server iproute2 iptables procps iputils-ping netbase ca-certificates
"""
# Only there: what Debian 13's own images have by a recommendation (rp_filter=2 on every interface, for one).
INSTALLED_ON = {"trixie": "linux-sysctl-defaults libnss-resolve", "bookworm": ""}
ENABLED = ("systemd-networkd.service", "systemd-resolved.service")  # Debian's images do that, packages may not
# What apt can install on a host, dependencies included. Recommended packages are left out: apt goes on without them.
OFFERED = """
    corosync pacemaker pacemaker-cli-utils resource-agents conntrackd conntrack nftables libxml2-utils tcpdump
    curl awscli git keepalived python3-venv logrotate prometheus-node-exporter prometheus-hacluster-exporter
    ansible-core tayga
"""
# The same under another name: Debian 12 has all fence agents in one package.
OFFERED_ON = {"trixie": "fence-agents-aws", "bookworm": "fence-agents"}
REPOSITORY = "srv/packages"
# The other suites that Debian's images enable, with their origin and label. They are empty until a test fills them.
MIRROR = f"{REPOSITORY}/mirror"
SUITES = {
    "updates": ("Debian", "Debian"),
    "backports": ("Debian Backports", "Debian Backports"),
    "security": ("Debian", "Debian-Security"),
}

# Units that would reach for the machine's kernel (modules, debugfs, huge pages, binfmt), for a console that is not
# there, or for its disks. apt's timers run as on EC2.
MASKED = """
    systemd-modules-load.service sys-kernel-debug.mount sys-kernel-tracing.mount sys-kernel-config.mount
    sys-fs-fuse-connections.mount dev-hugepages.mount proc-sys-fs-binfmt_misc.automount systemd-binfmt.service
    systemd-firstboot.service systemd-time-wait-sync.service console-getty.service getty.target e2scrub_all.timer
    fstrim.timer
"""
# What names a hot-plugged interface on EC2 is its PCI slot. The lab's have none: the length of their queue tells it
# (see `Fabric.plug`). How long udev takes on EC2 is not published. Here it is drawn, up to 20 ms.
SLOT_RULES = """\
ACTION=="add", SUBSYSTEM=="net", ATTR{tx_queue_len}=="10[0-9][0-9]", ATTR{tx_queue_len}!="1000", NAME="%c", \\
  PROGRAM="/bin/sh -c 'sleep 0.0$$(printf %%02d $$(($$$$ %% 18))); echo ens$$(($attr{tx_queue_len} - 1000))'"
"""
# cloud-init is called for EC2's network cards alone, and knows them by their driver.
DRIVER_RULES = 'SUBSYSTEM=="net", ENV{ID_NET_DRIVER}=="veth", ENV{ID_NET_DRIVER}="ena"\n'
# netplan has udev and networkd find a link by its permanent MAC address. The lab's links have a plain one alone.
NETPLAN, NETPLAN_ITSELF = "usr/libexec/netplan/generate", "usr/libexec/netplan/generate-itself"
GENERATE = f"""\
#!/bin/bash
(exec -a "$0" /{NETPLAN_ITSELF} "$@") || exit
shopt -s nullglob
files=(/run/systemd/network/*.network /run/systemd/network/*.link)
[ ${{#files[@]}} -eq 0 ] || sed -i s/^PermanentMACAddress=/MACAddress=/ "${{files[@]}}"
"""
# Files that do what a container can't: a host with a kernel of its own is better without them.
STAND_INS = {
    "etc/udev/rules.d/76-slot.rules": SLOT_RULES,
    "etc/udev/rules.d/81-driver.rules": DRIVER_RULES,
    # A host's links are its own, all other devices are the machine's.
    "etc/systemd/system/systemd-udev-trigger.service.d/links.conf": (
        "[Service]\nExecStart=\nExecStart=udevadm trigger --action=add --subsystem-match=net\n"
    ),
}
# Of Debian's cloud images for EC2.
CLOUD = """\
apt:
  generate_mirrorlists: true

system_info:
  default_user:
    name: admin
    sudo: ALL=(ALL) NOPASSWD:ALL
    shell: /bin/bash
    lock_passwd: True
    gecos: Debian
    groups: [adm, audio, cdrom, dialout, dip, floppy, plugdev, sudo, video]
    sudo: ["ALL=(ALL) NOPASSWD:ALL"]
    shell: /bin/bash

  package_mirrors:
  - arches: [default]
    failsafe:
      primary: https://cdn-aws.deb.debian.org/debian
      security: https://cdn-aws.deb.debian.org/debian-security
"""
FILES = {
    "etc/cloud/cloud.cfg.d/01_debian_cloud.cfg": CLOUD,
    "etc/apt/sources.list": f"deb [trusted=yes] file:/{REPOSITORY} ./\n",
    "etc/default/locale": "LANG=C.UTF-8\n",
    "etc/hosts": "127.0.0.1 localhost\n",
    "etc/hostname": "",
    # Empty: systemd gives each host its own at the first boot ("uninitialized" would also enable every unit).
    "etc/machine-id": "",
    "etc/sudoers.d/admin": "admin ALL=(ALL) NOPASSWD: ALL\n",
    "etc/ssh/sshd_config.d/10-key-only.conf": "PasswordAuthentication no\nKbdInteractiveAuthentication no\n",
    # Host keys are made at the first boot, before Debian's own check of the configuration, which wants them.
    "etc/systemd/system/ssh.service.d/host-keys.conf": (
        "[Service]\nExecStartPre=\nExecStartPre=/usr/bin/ssh-keygen -A\nExecStartPre=/usr/sbin/sshd -t\n"
    ),
}
RESOLVER = "../run/systemd/resolve/stub-resolv.conf"
ZIPCACHE = Path(__file__).parent.parent / "zipcache.py"
PYTHON_PACKAGES = "usr/lib/python3/dist-packages"
DIRECTORIES = ("var/log/journal",)  # makes the journal persistent: it can be read after a power cut


class ImageError(Exception):
    """An image could not be built; the message names the step and ends with the tool's last lines."""


def cache_root() -> Path:
    """Return the directory for images and tools: `$EVERNAT_CACHE`, with the same defaults as lab/bootstrap.sh."""
    of_user = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache")
    return Path(os.environ.get("EVERNAT_CACHE") or (of_user if os.geteuid() else Path("/var/cache")) / "evernat-lab")


def ensure(release: str) -> Path:
    """The root file system of a Debian `release` ("trixie" or "bookworm"), built now if the cache has none. Needs root.

    Never write to it: hosts use it as the lower layer of their disks. Raises ImageError.
    """
    if release not in RELEASES:
        raise ImageError(f"no recipe for Debian release {release!r}, only for {', '.join(RELEASES)}")
    images = cache_root() / "images"
    image = images / f"{release}-{recipe_key(release)}"
    if image.is_dir():
        return image
    images.mkdir(parents=True, exist_ok=True)
    with locked(images / f"{release}.lock"):
        if not image.is_dir():  # another builder may have finished while this one waited
            _build(release, image)
    return image


def recipe_key(release: str) -> str:
    """A short hash of everything that decides what is in the image, but for the day's versions of the packages.

    That is this file and the one it copies, so that no part of the recipe can be forgotten. A needless build costs half
    a minute.
    """
    return hashlib.sha256(release.encode() + Path(__file__).read_bytes() + ZIPCACHE.read_bytes()).hexdigest()[:12]


def debian_sources(release: str, targets: str) -> list[str]:
    """Lines of sources.list for `release` at the sites that the machine itself uses.

    `targets` has a line "ORIGIN RELEASE URI" for each of the machine's package indices. Empty if none is Debian's.
    """
    rows = [line.split() for line in targets.splitlines()]
    debian = [(row[1], row[2]) for row in rows if len(row) == 3 and row[0] == "Debian"]
    main = [uri for suite, uri in debian if "-" not in suite]
    security = [uri for suite, uri in debian if suite.endswith("-security")]
    lines = [f"{main[0]} {release} main", f"{main[0]} {release}-updates main"] if main else []
    if main and security:
        lines.append(f"{security[0]} {release}-security main")
    keyring = "/usr/share/keyrings/debian-archive-keyring.gpg"
    option = f"[signed-by={keyring}] " if Path(keyring).exists() else ""
    return [f"deb {option}{line}" for line in lines]


@contextmanager
def _inherited(file: TextIO) -> Iterator[None]:
    """Child processes have `file` open, too, with a high number.

    mmdebstrap names files of its own in commands for /bin/sh, and dash reads numbers of one digit only.
    """
    copy = fcntl.fcntl(file, fcntl.F_DUPFD, FIRST_INHERITED)
    _held_locks.add(copy)
    try:
        yield
    finally:
        _held_locks.remove(copy)
        os.close(copy)


@contextmanager
def locked(path: Path, timeout: float = BUILD_TIMEOUT) -> Iterator[None]:
    """One builder at a time has `path`. Raises ImageError if another one has it for longer than `timeout` seconds."""
    deadline = time.monotonic() + timeout
    with path.open("w") as lock, _inherited(lock):  # a builder that is killed holds it until its tools are gone, too
        while True:
            try:
                fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
                break
            except BlockingIOError:
                if time.monotonic() > deadline:
                    raise ImageError(f"{path} is still locked by another builder after {timeout:g} s") from None
                time.sleep(0.2)
        yield


def _build(release: str, image: Path) -> None:
    """Build beside the final place and rename: an image that has its name is complete. The caller holds the lock."""
    if shutil.which("mmdebstrap") is None:
        raise ImageError("mmdebstrap is missing: apt-get install mmdebstrap")
    for left in image.parent.glob(f".{release}-*"):
        shutil.rmtree(left)
    draft = image.parent / f".{image.name}"
    log = image.parent / f"{release}.log"
    log.write_text("")
    run(_mmdebstrap(release, draft), log)
    run(["chroot", draft, "useradd", "--create-home", "--uid", str(ADMIN_UID), "--shell", "/bin/bash", "admin"], log)
    run(["chroot", draft, "systemctl", "enable", *ENABLED], log)
    _configure(draft)
    _add_suites(draft, release)
    draft.rename(image)


def _mmdebstrap(release: str, target: Path) -> list[str | Path]:
    """The command that unpacks a release into `target`, with the packages that apt will offer in it."""
    fetch = (
        f'mkdir -p "$1/{REPOSITORY}/partial" && APT_CONFIG="$MMDEBSTRAP_APT_CONFIG" apt-get --yes --download-only '
        f'-o Dir::Cache::archives="$1/{REPOSITORY}" install {" ".join([*OFFERED.split(), OFFERED_ON[release]])}'
    )
    included = INSTALLED.split() + INSTALLED_ON[release].split()
    return [
        # In namespaces that end with the builder: if it is killed, no process and no mount stays in the half-made tree.
        *["setpriv", "--pdeathsig", "KILL", "unshare", "--pid", "--fork", "--kill-child", "--mount-proc"],
        *["mmdebstrap", "--mode=root", "--variant=minbase", f"--include={','.join(included)}"],
        *(f"--dpkgopt=path-exclude=/usr/share/{name}/*" for name in ("man", "locale", "doc")),
        "--dpkgopt=path-include=/usr/share/doc/*/examples/*",
        '--aptopt=Acquire::Languages "none"',
        f"--customize-hook={fetch}",
        release,
        target,
        *debian_sources(release, index_targets()),
    ]


def index_targets() -> str:
    argv = ["apt-get", "indextargets", "--format", "$(ORIGIN) $(RELEASE) $(REPO_URI)", "Created-By: Packages"]
    done = subprocess.run(argv, capture_output=True, text=True, timeout=30)
    return done.stdout if done.returncode == 0 else ""


def run(argv: Sequence[str | Path], log: Path, timeout: float = BUILD_TIMEOUT) -> None:
    """Run a builder's tool, which adds its output to `log`. Raises ImageError with the last lines."""
    with log.open("a") as output:
        try:
            done = subprocess.run(
                argv,
                stdin=subprocess.DEVNULL,
                stdout=output,
                stderr=output,
                timeout=timeout,
                pass_fds=tuple(_held_locks),
            )
        except subprocess.TimeoutExpired:
            raise ImageError(f"{argv[0]} took longer than {timeout:g} s (see {log})") from None
    if done.returncode:
        last = "\n".join(log.read_text(errors="replace").splitlines()[-15:])
        raise ImageError(f"{' '.join(map(str, argv))} ended with code {done.returncode} (see {log}):\n{last}")


def _configure(root: Path) -> None:
    """Everything that is done to the unpacked system from outside."""
    for unit in MASKED.split():
        _fresh(root / "etc/systemd/system" / unit).symlink_to("/dev/null")
    for name, text in {**FILES, **STAND_INS}.items():
        _fresh(root / name).write_text(text)
    (root / NETPLAN).rename(root / NETPLAN_ITSELF)
    (root / NETPLAN).write_text(GENERATE)
    (root / NETPLAN).chmod(0o755)
    _fresh(root / "etc/resolv.conf").symlink_to(RESOLVER)
    _fresh(root / PYTHON_PACKAGES / "zipcache.py").write_bytes(ZIPCACHE.read_bytes())
    _fresh(root / PYTHON_PACKAGES / "zipcache.pth").write_text("import zipcache\n")
    (root / "etc/sudoers.d/admin").chmod(0o440)
    for name in DIRECTORIES:
        (root / name).mkdir(parents=True, exist_ok=True)
    for key in (root / "etc/ssh").glob("ssh_host_*"):
        key.unlink()
    keys = root / "home/admin/.ssh"
    keys.mkdir(mode=0o700)
    os.chown(keys, ADMIN_UID, ADMIN_UID)
    repository = root / REPOSITORY
    for name in ("partial", "lock"):
        left = repository / name
        left.rmdir() if left.is_dir() else left.unlink(missing_ok=True)
    index = _package_index(repository)
    (repository / "Packages").write_text(index)
    (repository / "Release").write_text(_release_file(index))
    # No package lists, and none of late: a role that forgets to update them fails here as it would on a new instance.
    os.utime(root / "var/lib/apt/lists", (0, 0))


def _add_suites(root: Path, release: str) -> None:
    """Add an empty source for each of SUITES."""
    for suffix, (origin, label) in SUITES.items():
        suite = f"{release}-{suffix}"
        directory = root / MIRROR / suffix
        _fresh(directory / "Packages").write_text("")
        header = f"Origin: {origin}\nLabel: {label}\nSuite: {suite}\nCodename: {suite}\n"
        (directory / "Release").write_text(_release_file("", header))
    sources = "".join(f"deb [trusted=yes] file:/{MIRROR}/{suffix} ./\n" for suffix in SUITES)
    _fresh(root / "etc/apt/sources.list.d/suites.list").write_text(sources)


def _fresh(path: Path) -> Path:
    """`path` with its parents made and nothing in its place, so that a write cannot follow a link out of the image."""
    path.parent.mkdir(parents=True, exist_ok=True)
    path.unlink(missing_ok=True)
    return path


def _package_index(repository: Path) -> str:
    """The text of a `Packages` file for the .deb files of a folder."""
    entries = []
    for package in sorted(repository.glob("*.deb")):
        control = subprocess.run(
            ["dpkg-deb", "--field", package], capture_output=True, text=True, check=True, timeout=30
        ).stdout
        digest = hashlib.sha256(package.read_bytes()).hexdigest()
        entries.append(
            f"{control.rstrip()}\nFilename: ./{package.name}\nSize: {package.stat().st_size}\nSHA256: {digest}\n"
        )
    return "\n".join(entries)


def _release_file(index: str, header: str = "Label: hosts of the lab\n") -> str:
    """The text of a `Release` file: with it apt asks for `Packages` alone, not for every packed form of it."""
    content = index.encode()
    return f"{header}SHA256:\n {hashlib.sha256(content).hexdigest()} {len(content)} Packages\n"
