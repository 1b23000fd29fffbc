# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test which files the tools of an image build inherit."""

import socket

from lab.hosts import image


def test_a_tool_inherits_the_lock_but_no_socket_of_the_emulator(tmp_path):
    with socket.socket() as listener, image.locked(tmp_path / "lock"):
        listener.set_inheritable(True)  # as Werkzeug does
        image.run(["ls", "-l", "/proc/self/fd"], tmp_path / "log")
    inherited = (tmp_path / "log").read_text()
    assert f"{tmp_path}/lock" in inherited
    assert "socket:" not in inherited
