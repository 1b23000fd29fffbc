# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Make `ansible_collections.evernat.aws` importable from a plain checkout, as ansible-test does from its own tree."""

from __future__ import annotations

import importlib.util
import os
import sys
import tempfile
import threading
import time
from pathlib import Path

import pytest

ROOT = Path(__file__).resolve().parent.parent
END_SECONDS = 120.0  # time for the process to exit after the last test
# Set by tests/run: the Unix time after which no test starts, and the file that lists the omitted tests.
TESTS_END, TESTS_LEFT_OUT = float(os.environ.get("TESTS_END") or "inf"), os.environ.get("TESTS_LEFT_OUT")


def _is_importable() -> bool:
    try:
        return importlib.util.find_spec("ansible_collections.evernat.aws") is not None
    except ModuleNotFoundError:
        return False


def _link_collections() -> tempfile.TemporaryDirectory[str]:
    """Create a directory `ansible_collections` with symlinks to this checkout and the virtualenv's amazon.aws."""
    tree = tempfile.TemporaryDirectory(prefix="evernat-collections-")
    collections = Path(tree.name) / "ansible_collections"
    (collections / "evernat").mkdir(parents=True)
    (collections / "evernat" / "aws").symlink_to(ROOT)
    amazon = Path(sys.prefix) / "collections" / "ansible_collections" / "amazon"
    if amazon.is_dir():
        (collections / "amazon").symlink_to(amazon)
    sys.path.insert(0, tree.name)
    return tree


@pytest.hookimpl(tryfirst=True)
def pytest_runtest_setup(item: pytest.Item) -> None:
    """Check a test's preconditions before its fixtures run, because some take minutes."""
    if item.get_closest_marker("root") and os.geteuid() != 0:
        pytest.fail("it makes namespaces or hosts: run it as root (sudo ./tests/run FILE)", pytrace=False)
    if TESTS_LEFT_OUT and time.time() >= TESTS_END:
        with open(TESTS_LEFT_OUT, "a", encoding="utf-8") as names:
            names.write(f"{item.nodeid}\n")
        pytest.skip("the minutes of TESTS_MINUTES were over")


@pytest.hookimpl(trylast=True)
def pytest_sessionfinish(exitstatus: int) -> None:
    """Force an exit after END_SECONDS, because a leaked thread would keep the process alive forever."""
    timer = threading.Timer(END_SECONDS, _end, [int(exitstatus)])
    timer.daemon = True
    timer.start()


def pytest_unconfigure() -> None:
    """Clean up explicitly, because pytest-xdist's workers skip Python's exit handlers."""
    if _TREE:
        _TREE.cleanup()


def _end(status: int) -> None:
    left = [thread.name for thread in threading.enumerate() if not thread.daemon]
    if "PYTEST_XDIST_WORKER" in os.environ and left == [threading.main_thread().name]:
        return  # a worker that waits for the others
    print(f"all tests are done, and these threads did not end: {', '.join(left)}", file=sys.stderr, flush=True)
    os._exit(status)


_TREE = None if _is_importable() else _link_collections()
if str(ROOT) not in sys.path:
    sys.path.insert(0, str(ROOT))
