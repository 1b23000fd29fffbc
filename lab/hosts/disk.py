# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""A small file system for selected directories of a host, which tests can fill, make read-only or freeze.

The host's root disk cannot be used for this, because it is on the machine's file system.
"""

from __future__ import annotations

import os
import subprocess
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path

from lab.hosts.errors import HostError
from lab.hosts.host import Host

SIZE = 64 << 20  # bytes
DEVICE, STAGE, BENEATH = "/dev/evernat-small", "/run/evernat-small", "/run/evernat-beneath"  # on the host
# By its name, how a trouble is made on the file system of the folder $1, and how it is ended.
TROUBLES = {
    # Large writes leave a little room, small ones take it.
    "full": (
        'for size in 128k 1k; do dd if=/dev/zero of="$1/filler.$size" bs=$size 2>/dev/null || true; done',
        'rm "$1"/filler.*',
    ),
    "read-only": ('mount -o remount,ro "$1"', 'mount -o remount,rw "$1"'),
    "frozen": ('fsfreeze --freeze "$1"', 'fsfreeze --unfreeze "$1"'),
}
# A daemon may rename one of its files as it is copied.
COPY = 'copy() { for try in 1 2 3 4 5; do ! cp -a "$1" "$2" || return 0; done; return 1; }'
MAKE = f"""
{COPY}
mknod {DEVICE} b "$1" "$2"
mkdir {STAGE}
mount -t ext4 {DEVICE} {STAGE}
shift 2
for folder; do
    copy "$folder" {STAGE}/
    mount --bind "{STAGE}/${{folder##*/}}" "$folder"
done
"""
# The same disk, for who has mounts of his own.
SHOW = f"""
mountpoint --quiet {STAGE} || mount -t ext4 {DEVICE} {STAGE}
for folder; do mountpoint --quiet "$folder" || mount --bind "{STAGE}/${{folder##*/}}" "$folder"; done
"""
HIDE = 'for folder; do ! mountpoint --quiet "$folder" || umount --lazy "$folder"; done'
# What was written meanwhile stays. It goes beneath the mounts while they are still there: a daemon writes on, and
# Pacemaker takes a file that is older than its signature for a manipulation, and writes no more.
KEEP = f"""
{COPY}
mkdir {BENEATH}
mount --bind / {BENEATH}
for folder; do copy "{STAGE}/${{folder##*/}}/." "{BENEATH}$folder/"; done
umount {BENEATH}
rmdir {BENEATH}
"""
UNMAKE = f"""
umount {STAGE}
rmdir {STAGE}
rm {DEVICE}
"""


@contextmanager
def trouble(host: Host, name: str, folders: Sequence[str], apart: Sequence[str] = ()) -> Iterator[None]:
    """The block in which a disk with these folders is in trouble, one of TROUBLES. Raises HostError.

    `apart`: daemons that have mounts of their own. A host whose power is cut in the block has the folders of before.
    """
    make, end = TROUBLES[name]
    with _small_disk(host, folders, apart):
        _script(host, make, folders[0])
        try:
            yield
        finally:
            if host.is_on():
                _script(host, end, folders[0])


@contextmanager
def _small_disk(host: Host, folders: Sequence[str], apart: Sequence[str]) -> Iterator[None]:
    """The folders lie on a disk of their own while the block lasts, with what is in them."""
    image = host.state / "small.img"
    with image.open("wb") as file:
        file.truncate(SIZE)
    _run("mkfs.ext4", "-q", "-F", "-m", "0", str(image))  # nothing kept back for root
    loop = _run("losetup", "--find", "--show", str(image)).strip()
    number = os.stat(loop).st_rdev
    try:
        _script(host, MAKE, str(os.major(number)), str(os.minor(number)), *folders)
        for place in _places(host, apart):
            _script(host, SHOW, *folders, place=place)
    finally:
        _run("losetup", "--detach", loop)  # it stays until nobody has it mounted, whatever happens to this program
    try:
        yield
    finally:
        if host.is_on():
            _script(host, KEEP, *folders)
            for place in _places(host, apart):
                _script(host, HIDE, *folders, STAGE, place=place)
            _script(host, HIDE, *folders)
            _script(host, UNMAKE)
        image.unlink(missing_ok=True)


def _places(host: Host, daemons: Sequence[str]) -> Iterator[list[str]]:
    """What leads a command to the mounts of those daemons that run."""
    for name in daemons:
        try:
            pid = host.daemon_pid(name)
        except HostError:  # it is gone, and its mounts with it
            continue
        yield ["nsenter", f"--target={_pid_inside(pid)}", "--mount"]


def _script(host: Host, script: str, *arguments: str, place: Sequence[str] = ()) -> None:
    host.run([*place, "sh", "-euc", script, "sh", *arguments], check=True)


def _pid_inside(pid: int) -> int:
    """By which number a host knows a process that the machine knows by `pid`."""
    for line in Path(f"/proc/{pid}/status").read_text().splitlines():
        if line.startswith("NSpid:"):
            return int(line.split()[-1])
    raise HostError(f"the kernel does not tell which number process {pid} has on its host")


def _run(*argv: str) -> str:
    done = subprocess.run(argv, capture_output=True, text=True, timeout=30, check=False)
    if done.returncode:
        raise HostError(f"{' '.join(argv)} ended with {done.returncode}: {done.stderr.strip()}")
    return done.stdout
