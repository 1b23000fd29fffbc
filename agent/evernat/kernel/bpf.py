# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Filter a socket's packets in the kernel, with classic BPF."""

from __future__ import annotations

import array
import socket
import struct

SO_ATTACH_FILTER = 26
LOAD_WORD, LOAD_BYTE, JUMP_IF_EQUAL, RETURN = 0x20, 0x30, 0x15, 0x06  # opcodes


def attach(target: socket.socket, program: list[tuple[int, int, int, int]]) -> None:
    """Attach a program. An instruction has an opcode, the jump offsets for true and false, and an operand."""
    code = array.array("B", b"".join(struct.pack("HBBI", *step) for step in program))
    target.setsockopt(socket.SOL_SOCKET, SO_ATTACH_FILTER, struct.pack("HL", len(program), code.buffer_info()[0]))
