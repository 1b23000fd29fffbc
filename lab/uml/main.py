# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""lab/own-kernel COMMAND...: run a command from this repository on a separate kernel (User Mode Linux).

The virtual clock skips ahead while all processes are idle, and pauses while they run. The lab therefore tolerates a
busy machine, and gets features that the machine's kernel may lack, such as flowtables. Only writes to lab/out persist.
"""

from __future__ import annotations

import os
import shlex
import subprocess
import sys
import tempfile
from collections.abc import Sequence
from pathlib import Path

from lab.hosts import image
from lab.lab import OUT
from lab.uml import kernel

MEMORY = "8G"  # at most: it takes what is used
ARGUMENTS = (
    "root=none rootfstype=hostfs rootflags=/ ro quiet loglevel=1 con=null con1=null,fd:1 time-travel=inf-cpu "
    "seccomp=on"  # processes are traced by a filter of system calls, which takes a third less time than ptrace
)


def main(command: Sequence[str]) -> int:
    if not command or command[0].startswith("-"):
        sys.exit(__doc__)
    image.ensure("trixie")  # the command has no way to Debian's packages
    linux = kernel.ensure()
    OUT.mkdir(exist_ok=True)
    with tempfile.TemporaryDirectory(prefix="own-kernel-") as folder:
        shared = Path(folder)
        (shared / "command").write_text(f"cd {shlex.quote(os.getcwd())}\nexec {shlex.join(command)}\n")
        here = Path(__file__).parent.resolve()
        own = [f"mem={MEMORY}", f"init={here}/init", f"uml_dir={shared}", f"SHARED={shared}", f"OUT={OUT.resolve()}"]
        subprocess.run([linux, *ARGUMENTS.split(), *own], env={**os.environ, "TMPDIR": "/dev/shm"}, check=False)
        code = shared / "code"
        return int(code.read_text()) if code.exists() else 1


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
