# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Set up the imports, the markers and the time limits of all tests, and report what a test needs but lacks."""

from __future__ import annotations

import os
import shutil
import sys
import threading
import time
from pathlib import Path

import pytest

from tests.support import import_paths
from tests.support.import_paths import ROOT

MARKERS = (
    "root: needs root, for namespaces, mounts and cgroups",
    "ci: runs in CI. This is the default, except in SLOW_DIRECTORIES",
    "slow: does not run in CI. CONTRIBUTING.md lists the changes that call for it",
    "on_request: does not run in the suites either. Select it with -m on_request",
    "topologies(*names): the topologies of the shared cluster on which a test runs",
)
ROOT_DIRECTORIES = ("netns", "e2e", "kernel")
SLOW_DIRECTORIES = ("e2e", "kernel", "harness/lab")
# The programs that tests with the marker `root` need, and their Debian packages.
PROGRAMS = {
    "ip": "iproute2", "nft": "nftables", "iptables": "iptables", "conntrack": "conntrack", "mmdebstrap": "mmdebstrap",
}  # fmt: skip
END_SECONDS = 120.0  # time for the process to exit after the last test
# Set by tests/run: the Unix time after which no test starts, and the file that lists the omitted tests.
TESTS_END, TESTS_LEFT_OUT = float(os.environ.get("TESTS_END") or "inf"), os.environ.get("TESTS_LEFT_OUT")


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption(
        "--topology", choices=("elastic_ip", "eni"), help="run tests/e2e/cluster on this topology only; default: both"
    )


def pytest_configure(config: pytest.Config) -> None:
    """Register the markers here, because ansible-test does not read pytest.ini."""
    for marker in MARKERS:
        config.addinivalue_line("markers", marker)


@pytest.hookimpl(tryfirst=True)
def pytest_collection_modifyitems(items: list[pytest.Item]) -> None:
    """Add the markers that follow from a test's directory, before -m selects by them."""
    for item in items:
        if _is_in(item, ROOT_DIRECTORIES):
            item.add_marker("root")
        if not any(map(item.get_closest_marker, ("ci", "slow", "on_request"))):
            item.add_marker("slow" if _is_in(item, SLOW_DIRECTORIES) else "ci")


@pytest.hookimpl(tryfirst=True)
def pytest_runtest_setup(item: pytest.Item) -> None:
    """Check a test's preconditions before its fixtures run, because some take minutes."""
    if item.get_closest_marker("root"):
        file = item.nodeid.partition("::")[0]
        if os.geteuid() != 0:
            pytest.fail(f"This test needs root, to create namespaces. Run: sudo ./tests/run {file}", pytrace=False)
        if missing := [package for program, package in PROGRAMS.items() if not shutil.which(program)]:
            pytest.fail(f"This test needs {', '.join(missing)} from Debian. Run: ./tests/run {file}", pytrace=False)
    if TESTS_LEFT_OUT and time.time() >= TESTS_END:
        with open(TESTS_LEFT_OUT, "a", encoding="utf-8") as names:
            names.write(f"{item.nodeid}\n")
        pytest.skip("the time limit TESTS_MINUTES has expired")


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


def _is_in(item: pytest.Item, directories: tuple[str, ...]) -> bool:
    return any(item.path.is_relative_to(ROOT / "tests" / name) for name in directories)


def _end(status: int) -> None:
    left = [thread.name for thread in threading.enumerate() if not thread.daemon]
    if "PYTEST_XDIST_WORKER" in os.environ and left == [threading.main_thread().name]:
        return  # a worker that waits for the others
    print(f"all tests are done, and these threads did not end: {', '.join(left)}", file=sys.stderr, flush=True)
    os._exit(status)


def _prepend(variable: str, folder: Path) -> None:
    folders = os.environ[variable].split(os.pathsep) if os.environ.get(variable) else []
    if str(folder) not in folders:
        os.environ[variable] = os.pathsep.join([str(folder), *folders])


try:
    _TREE = import_paths.link_collections()
except LookupError as missing_collection:
    raise pytest.UsageError(str(missing_collection)) from None
import_paths.add_node_programs()
# The tests start programs of this checkout and of this virtualenv, which need not be activated.
_prepend("PYTHONPATH", ROOT)
_prepend("PATH", Path(sys.executable).parent)
