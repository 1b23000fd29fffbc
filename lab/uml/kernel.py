# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Build User Mode Linux from Debian's latest kernel source, and cache it: a build takes ten minutes on two cores."""

from __future__ import annotations

import hashlib
import sys
from pathlib import Path

from lab.hosts import image
from lab.hosts.packages import unpacked

CONFIG = Path(__file__).with_name("config")
BUILD_TIMEOUT = 7200.0  # seconds
RELEASE = "trixie"
# Its clock stands while a process works. A system call takes 5 us, so that one that only asks again and again gets on.
CALLS_TAKE_TIME = r"/PT_REGS_SET_SYSCALL_RETURN(regs, ret);/a if (time_travel_mode == TT_MODE_INFCPU) um_udelay(5);"
# A process that has no memory waits until a killed one has given its own back. So that one must get the processor.
MEMORY_TAKES_TIME = (
    "/^static bool mem_cgroup_out_of_memory/,/^}/s/mutex_unlock(&oom_lock);/& schedule_timeout_killable(1);/"
)
# $1: the source's archive, $2: the configuration, $3: where the kernel goes.
BUILD = f"""
tar -xf "$1" --strip-components=1
sed -i '{CALLS_TAKE_TIME}' arch/um/kernel/skas/syscall.c
sed -i '{MEMORY_TAKES_TIME}' mm/memcontrol.c
make ARCH=um defconfig
sed -n 's/^config \\(.*\\)/CONFIG_\\1=y/p' net/netfilter/Kconfig net/*/netfilter/Kconfig net/sched/Kconfig >wanted
cat "$2" >>wanted
scripts/kconfig/merge_config.sh -m .config wanted
make ARCH=um olddefconfig
make ARCH=um -j"$(nproc)" linux
strip -o "$3.draft" linux
mv "$3.draft" "$3"
"""


def ensure() -> Path:
    """The kernel, as a program. Raises ImageError if it cannot be built."""
    folder = image.cache_root() / "uml"
    key = hashlib.sha256(CONFIG.read_bytes() + BUILD.encode()).hexdigest()[:12]
    linux = folder / f"linux-{key}"
    folder.mkdir(parents=True, exist_ok=True)
    with image.locked(folder / "lock", BUILD_TIMEOUT):
        if not linux.exists():
            print("building the kernel (ten minutes, once)", file=sys.stderr)
            _build(linux)
    return linux


def _build(linux: Path) -> None:
    with unpacked(RELEASE, "amd64", ["linux-source"], linux, backports=True) as packages:
        (source,) = packages.glob("usr/src/linux-source-*.tar.xz")
        tree = packages / "tree"
        tree.mkdir()
        script = ["sh", "-euxc", BUILD, "sh", str(source), str(CONFIG), str(linux)]
        image.run(["env", f"--chdir={tree}", *script], linux.with_name(f"{linux.name}.log"), BUILD_TIMEOUT)
