# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that each block of the README and the manual is safe to paste, with a stub for every program.

After a command fails, no command that changes something may run. The shell must survive, with its options unchanged.
"""

from __future__ import annotations

import re
import shutil
import textwrap
from pathlib import Path

import pytest

from lab import ROOT
from tests.support.docs import manual
from tests.support.docs.shell import Result, paste

PAGES = [
    ROOT / "README.md",
    *sorted(ROOT.glob("terraform/**/README.md")),
    *manual.PAGES,
    *sorted(manual.DOCS.glob("tutorials/*.md")),
]
FENCE = re.compile(r"^(?P<indent> *)```(?P<language>\w*)[^\n]*\n(?P<lines>.*?)^(?P=indent)```$", re.M | re.S)
TEXT_TOOLS = ("awk", "cut", "sort", "tr", "wc", "xargs")  # the only programs that are no stubs
# The commands that may run after an error. Every other command counts as a change.
HARMLESS = re.compile(
    r"""aws\ \S+\ describe-
    | grep\b
    | python3\ \S+/(check_plan|show_status)\.py
    | terraform\ show\b
    | sudo\ journalctl\b
    | sudo\ evernat\ move\ .*--check$""",
    re.X,
)
# Logs its call, and fails if that is call number $FAIL_AT. Its responses let each block run to its end.
STUB = r"""#!/bin/bash
call=$*
if [[ -p /dev/stdin && $1 != aws ]]; then
  read -r || exit 1 # like check_plan.py and grep, it fails without input
fi
echo "${call//$'\n'/ }" >>~/calls
mapfile -t calls <~/calls
[ "${#calls[@]}" -ne "$FAIL_AT" ] || exit 1
case $call in
  *route.nat-gateway-id*) echo "$TABLES_OF_GATEWAY" ;;
  *describe-route-tables*.GatewayId*) echo igw-1 ;;
  *describe-route-tables*DestinationPrefixListId*)
    [[ ${calls[*]} == *replace-route* ]] && target=nat-1 || target=eni-1
    printf '%s\n' rtb-1 "0.0.0.0/0 $target active" rtb-2 "64:ff9b::/96 $target active" ;;
  *describe-route-tables*"contains('nat-"*) ;;
  *describe-nat-gateways*subnet-id* | *describe-addresses*--filters* | *describe-addresses*'[?AssociationId]'*) ;;
  *describe-nat-gateways* | *create-nat-gateway*) echo nat-1 ;;
  *) echo response ;;
esac
"""


def blocks() -> dict[str, str]:
    """Return the commands of each block, by page and line, and the scripts that the manual says to paste."""
    found = {path.name: path.read_text() for path in manual.SCRIPTS.values()}
    for page in PAGES:
        text = page.read_text()
        for block in FENCE.finditer(text):
            line = text.count("\n", 0, block.start()) + 1
            name = f"{page.relative_to(ROOT)}:{line}"
            if block["language"] == "console":
                found[name] = "\n".join(manual.typed(block["lines"]))
            elif block["language"] in ("", "sh", "bash", "shell"):
                found[name] = textwrap.dedent(block["lines"])
    return found


BLOCKS = blocks()


class Terminal:
    """A shell in which every program is a stub."""

    def __init__(self, home: Path) -> None:
        self.home = home
        programs = home / "bin"
        programs.mkdir()
        for name in TEXT_TOOLS:
            programs.joinpath(name).symlink_to(shutil.which(name))
        home.joinpath("nat/bin").mkdir(parents=True)
        # xargs needs a file for aws. The shell finds the other stubs through command_not_found_handle.
        files = {"bin/stub": STUB, "bin/aws": '#!/bin/bash\nexec stub aws "$@"\n', "nat/bin/activate": "activate\n"}
        for name, text in files.items():
            home.joinpath(name).write_text(text)
            home.joinpath(name).chmod(0o755)

    def paste(self, commands: str, fail_at: int = 0, tables_of_gateway: str = "") -> tuple[Result, list[str]]:
        """Return the result, and the calls of the stubs."""
        calls = self.home / "calls"
        calls.write_text("")
        variables = {"PATH": str(self.home / "bin"), "FAIL_AT": str(fail_at), "TABLES_OF_GATEWAY": tables_of_gateway}
        result = paste(f'command_not_found_handle() {{ stub "$@"; }}\n{commands}', self.home, variables)
        return result, calls.read_text().splitlines()

    def changes_after_errors(self, commands: str) -> list[tuple[str, str]]:
        """Let each call fail in turn. Return the failed call with each change that has followed it."""
        result, calls = self.paste(commands)
        assert result.status == 0, f"add the responses that this block needs to STUB:\n{result.output}"
        assert calls
        found = []
        for number, failed in enumerate(calls, 1):
            result, seen = self.paste(commands, fail_at=number)
            assert seen[:number] == calls[:number]
            assert not re.search("Bypass .* uses|is finished", result.output), failed
            found += [(failed, later) for later in seen[number:] if not HARMLESS.match(later)]
        return found


@pytest.fixture
def terminal(tmp_path: Path) -> Terminal:
    return Terminal(tmp_path)


@pytest.mark.parametrize("name", BLOCKS)
def test_nothing_changes_after_an_error(terminal: Terminal, name: str) -> None:
    assert terminal.changes_after_errors(BLOCKS[name]) == []


def test_no_gateway_is_deleted_while_a_route_leads_to_it(terminal: Terminal) -> None:
    deleting = [text for name, text in BLOCKS.items() if "migration" in name and "delete-nat-gateway" in text]
    assert len(deleting) >= 3
    for commands in deleting:
        result, calls = terminal.paste(commands, tables_of_gateway="rtb-forgotten")
        assert result.status != 0
        assert re.search("Nothing was deleted.*rtb-forgotten", result.output)
        assert not any("delete-nat-gateway" in call for call in calls)
        [checked] = re.findall(r"route\.nat-gateway-id,Values=(\S+)", commands)
        assert checked.split(",") == re.findall(r"delete-nat-gateway --nat-gateway-id (\S+)", commands)


@pytest.mark.parametrize(
    "commands",
    [
        "check\nchange",
        'change "$(check)"',
        "(set -e; for each in $(check); do :; done; change)",
        "(set -e; check; change) || echo failed",
    ],
)
def test_a_change_after_an_error_is_detected(terminal: Terminal, commands: str) -> None:
    [(failed, later)] = terminal.changes_after_errors(commands)
    assert (failed, later.split()[0]) == ("check", "change")


@pytest.mark.parametrize(("commands", "error"), [("check || exit", "closed the shell"), ("set -e; check", "options")])
def test_harm_to_the_shell_is_detected(terminal: Terminal, commands: str, error: str) -> None:
    with pytest.raises(AssertionError, match=error):
        terminal.changes_after_errors(commands)
