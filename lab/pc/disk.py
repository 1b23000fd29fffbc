# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Build the VM's disk from the lab host image, the NAT configuration from the roles, and Debian's cloud kernel.

The roles run over SSH on a lab host, as they do for a user, and the files that they write are copied into the VM. A VM
of another architecture gets that architecture's builds of the same packages.
"""

from __future__ import annotations

import hashlib
import json
import os
import shutil
import subprocess
from collections.abc import Iterable, Iterator, Mapping
from contextlib import contextmanager
from pathlib import Path
from typing import Any

from lab.account import make_key
from lab.hosts import image
from lab.hosts.host import File, Host, purge
from lab.hosts.packages import unpacked
from lab.operator import BUNDLE, Operator, install_collection
from lab.pc.pc import MACHINES

HERE = Path(__file__).parent
STATE = Path("/run/evernat-lab")
SIZE = "3G"  # of the file system: its file has holes
TIMEOUT = 1800.0  # seconds, for each step
SHUTDOWN = 20.0
HOSTS, TRIPLET = "amd64", "x86_64-linux-gnu"  # the hosts' architecture, and the name of all that is for it alone
OTHER = "/var/lib/other-rules"  # where host.yml keeps what the role wrote for other kinds of pair
WIRE = "etc/systemd/network/04-wire.network"  # to the operator: nobody else is there, so there is no DHCP
# Of the image: what stands in for a kernel of one's own, and packages.
LEFT_OUT = (
    "srv/packages",
    "etc/systemd/system/systemd-modules-load.service",
    *image.STAND_INS,
    WIRE,
)
RUNNER = """[Unit]
After=multi-user.target
[Service]
ExecStart=/usr/bin/python3 /usr/local/sbin/runner /dev/{port}
"""
FILES = {
    "etc/fstab": "",
    "usr/local/sbin/runner": (HERE / "runner.py").read_text(),
    # What netplan makes of the configuration in Debian's cloud images; and EC2's DHCP names the subnet's router, which
    # QEMU's does not where the network has no way out.
    "etc/systemd/network/10-netplan-all-en.network": "[Match]\nName=en*\n[Network]\nDHCP=ipv4\nGateway=10.0.1.1\n",
    "etc/systemd/network/10-netplan-all-eth.network": "[Match]\nName=eth*\n[Network]\nDHCP=ipv4\n",
    # The metadata service has a link of its own here.
    "etc/systemd/network/06-metadata.network": "[Match]\nName=ens4\n[Network]\nAddress=169.254.169.2/24\n",
}
STARTED = {
    "multi-user.target.wants/runner.service": "/etc/systemd/system/runner.service",
    "multi-user.target.wants/systemd-networkd.service": "/usr/lib/systemd/system/systemd-networkd.service",
    "network-online.target.wants/systemd-networkd-wait-online.service": (
        "/usr/lib/systemd/system/systemd-networkd-wait-online.service"
    ),
}


def kernel(release: str, architecture: str) -> Path:
    """Debian's cloud kernel, fetched once: a folder with boot/vmlinuz-VERSION, usr/lib/modules/VERSION and kmod."""
    cached = image.cache_root() / "cloud-kernels" / f"{release}-{architecture}"
    if not cached.is_dir():
        with unpacked(release, architecture, [f"linux-image-cloud-{architecture}", "kmod"], cached) as packages:
            draft = packages / "kernel"
            for name in ("boot", "usr/lib/modules", "usr/bin/kmod"):
                (draft / name).parent.mkdir(parents=True, exist_ok=True)
                (packages / name).rename(draft / name)
            (draft / "usr/sbin").mkdir()
            (draft / "usr/sbin/modprobe").symlink_to("../bin/kmod")  # by which the kernel asks for a module
            _run("depmod", "--basedir", str(draft / "usr"), next((draft / "usr/lib/modules").iterdir()).name)
            draft.rename(cached)
    return cached


def programs(release: str, architecture: str, packages: Iterable[str]) -> Path:
    """What packages have for one architecture alone, fetched once: a folder with usr."""
    names = sorted(packages)
    key = hashlib.sha256(" ".join(names).encode()).hexdigest()[:12]
    cached = image.cache_root() / "programs" / f"{release}-{architecture}-{key}"
    if not cached.is_dir():
        with unpacked(release, architecture, names, cached) as root:
            shutil.rmtree(root / "usr/share")
            (root / "programs").mkdir()
            (root / "usr").rename(root / "programs/usr")
            (root / "programs").rename(cached)
    return cached


def operator_key(folder: Path) -> str:
    """Make the key that opens the host; returns its public half."""
    return make_key(folder).with_suffix(".pub").read_text()


def make(release: str, architecture: str, variables: Mapping[str, Any], folder: Path) -> Path:
    """A disk in `folder`, which has the operator's key, for a host to which the roles were applied with `variables`."""
    additions = folder / "additions"
    _add_files(additions, architecture)
    with _host(release, str(variables["router_sync_address"])) as host:
        _apply_roles(host, variables, folder)
        layers = [additions, kernel(release, architecture), host.disk, host.image]
        if architecture != HOSTS:
            _leave_out(additions, _only_for_hosts(host))
            layers.insert(2, programs(release, architecture, _packages(host)))
        (folder / "root").mkdir()
        script = 'mount -t overlay -o "lowerdir=$1" overlay "$2" && mke2fs -q -t ext4 -O ^has_journal -d "$2" "$3" "$4"'
        _run(
            *["unshare", "--mount", "--propagation", "private", "sh", "-euc", script, "sh"],
            *[":".join(map(str, layers)), str(folder / "root"), str(folder / "disk"), SIZE],
        )
    return folder / "disk"


def _add_files(root: Path, architecture: str) -> None:
    runner = {"etc/systemd/system/runner.service": RUNNER.format(port=MACHINES[architecture].orders)}
    for name, text in {**FILES, **runner}.items():
        (root / name).parent.mkdir(parents=True, exist_ok=True)
        (root / name).write_text(text)
    for name, file in STARTED.items():
        (root / "etc/systemd/system" / name).parent.mkdir(exist_ok=True)
        (root / "etc/systemd/system" / name).symlink_to(file)
    _leave_out(root, LEFT_OUT)


def _leave_out(root: Path, names: Iterable[str]) -> None:
    for name in names:
        (root / name).parent.mkdir(parents=True, exist_ok=True)
        os.mknod(root / name, 0o600 | 0o020000, 0)  # overlayfs: what is below is not there


def _only_for_hosts(host: Host) -> set[str]:
    """Files and folders that no other architecture has."""
    found = ((tree, path) for tree in (host.disk, host.image) for path in tree.glob(f"usr/**/*{TRIPLET}*"))
    return {str(path.relative_to(tree)) for tree, path in found if TRIPLET not in str(path.parent)}


def _packages(host: Host) -> list[str]:
    """Those on its disk that are not the same for all architectures."""
    packages = _run("dpkg-query", f"--admindir={host.disk}/var/lib/dpkg", "-Wf", "${Architecture} ${Package}\n")
    return [line.split()[1] for line in packages.splitlines() if line.startswith(f"{HOSTS} ")]


@contextmanager
def _host(release: str, address: str) -> Iterator[Host]:
    """A host of the lab in a network of its own, where only the operator is."""
    name = f"kernel-{os.getpid()}"
    host = Host("host", image.ensure(release), STATE / name, f"evernat-{name}", "nat-a")
    try:
        _run("ip", "netns", "add", host.netns)
        for line in (
            "link set lo up",
            "link add ens5 type veth peer name wire",
            f"address add {address}/24 dev ens5",
            "link set ens5 up",
            "link set wire up",
        ):
            _run("ip", "-n", host.netns, *line.split())
        yield host
    finally:
        purge(STATE / name)
        _run("ip", "netns", "delete", host.netns)


def _apply_roles(host: Host, variables: Mapping[str, Any], folder: Path) -> None:
    key = folder / "id_ed25519"
    public = File(key.with_suffix(".pub").read_text(), mode=0o600, owner=image.ADMIN_UID)
    address = str(variables["router_sync_address"])
    wire = f"[Match]\nName=ens5\n[Network]\nAddress={address}/24\n"
    host.boot({"/home/admin/.ssh/authorized_keys": public, f"/{WIRE}": wire})
    host.wait_running()
    install_collection(folder / "collections", BUNDLE)
    # The host has made its keys as it booted, so nobody knows them.
    ssh = {"ANSIBLE_SSH_COMMON_ARGS": f"-o StrictHostKeyChecking=accept-new -o UserKnownHostsFile={folder}/known_hosts"}
    operator = Operator(["ip", "netns", "exec", host.netns], ssh, folder, key, logs=folder / "logs")
    operator.playbook(
        str(HERE / "host.yml"), "-i", f"{address},", "-u", "admin", "-e", json.dumps({**variables, "other": OTHER})
    )
    host.shutdown(SHUTDOWN)


def _run(*argv: str) -> str:
    done = subprocess.run(argv, capture_output=True, text=True, timeout=TIMEOUT, check=False)
    assert done.returncode == 0, f"{' '.join(argv)} ended with {done.returncode}: {done.stderr[-2000:]}"
    return done.stdout
