# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test evernat.aws in a disposable VPC of your AWS account, write a report, and remove everything.

Exit codes: 0 passed, 1 failed or incomplete, 2 not started, 130 interrupted.
"""

from __future__ import annotations

import argparse
import contextlib
import io
import json
import os
import shlex
import signal
import sys
import tempfile
import time
import urllib.request
from collections.abc import Callable, Iterator, Sequence
from pathlib import Path
from typing import Any

try:
    import boto3
except ImportError:
    print("This needs boto3 and Ansible. In a virtualenv, run: pip install ansible-core boto3", file=sys.stderr)
    sys.exit(2)

from tools.acceptance import cleanup, questions
from tools.acceptance.account import AWS_ERRORS, Account, Failure, explain, new_run_name
from tools.acceptance.deployers import DEPLOYERS, node_types
from tools.acceptance.options import COMMAND, cidr, parse, tags
from tools.acceptance.preflight import ELASTIC_IPS, Findings, Preflight
from tools.acceptance.report import INTERRUPTED, PASSED, Report, as_data, as_markdown
from tools.acceptance.run import Run
from tools.acceptance.web_client import CHECK_IP_URL
from tools.acceptance.workspace import Workspace

FAILED_CODE, NOT_STARTED, EXIT_CODES = 1, 2, {PASSED: 0, INTERRUPTED: 130}
PLAN = """\
This tests evernat.aws with {tool} in a new VPC, and removes everything at the end.

  Account:  {account}{not_aws}
  Region:   {region}
  Quota:    1 VPC, {elastic_ips}, {vcpus}, 2 Spot vCPUs, 2 NAT gateways in turn
  Time:     about an hour and a half
  Cost:     under $1 with the default instance types
  Report:   {report}

Ctrl-C also cleans up. If this program is killed, or your credentials expire, run:

  {cleanup_command}
"""
REMOVAL_HINT = "Resources may remain, and cost money. Remove them with: {}"


class NotStarted(Exception):
    """The command has changed nothing."""


def main(arguments: Sequence[str]) -> int:
    options = parse(arguments, __doc__)
    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, signal.default_int_handler)
    if isinstance(sys.stdout, io.TextIOWrapper):
        sys.stdout.reconfigure(errors="replace")  # the locale may lack characters of the tools' messages
    try:
        return _clean_up(options) if options.action == "cleanup" else _test(options)
    except NotStarted as error:
        print(error, file=sys.stderr)
        return NOT_STARTED
    except KeyboardInterrupt:  # what exists has been reported
        return EXIT_CODES[INTERRUPTED]


@contextlib.contextmanager
def _before_changes(ending: str) -> Iterator[None]:
    """Report an error or an interruption, followed by a line about the state of the account."""
    try:
        yield
    except (Failure, OSError, ValueError, *AWS_ERRORS) as error:
        raise NotStarted(f"Error: {explain(error)}\n{ending}") from error
    except KeyboardInterrupt:
        print(f"\nInterrupted. {ending}", file=sys.stderr)
        raise


def _connect(options: argparse.Namespace) -> tuple[Account, str]:
    """Return the account and its ID."""
    if options.profile:
        _use_profile(options.profile)
    session = boto3.Session(region_name=options.region or os.environ.get("AWS_REGION"))
    if not session.region_name:
        raise Failure("No Region is set. Pass --region, such as --region eu-west-1.")
    account = Account(session, tags(options))
    if os.environ.get("AWS_ACCESS_KEY_ID"):  # boto3 prefers the keys, and Ansible refuses to get both
        os.environ.pop("AWS_PROFILE", None)
    return account, account.id


def _use_profile(profile: str) -> None:
    """Select a profile for this program and those that it starts. Keys in the environment would override it."""
    os.environ["AWS_PROFILE"] = profile
    for name in ("AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY", "AWS_SESSION_TOKEN", "AWS_DEFAULT_PROFILE"):
        os.environ.pop(name, None)


def _cleanup_command(name: str, region: str | None, profile: str | None = None) -> str:
    words = ["cleanup", name]
    if region:
        words += ["--region", region]
    if profile:
        words += ["--profile", profile]
    return f"{COMMAND} {shlex.join(words)}"


def _clean_up(options: argparse.Namespace) -> int:
    command = _cleanup_command(options.name, options.region, options.profile)
    with _before_changes(REMOVAL_HINT.format(command)):
        account, account_id = _connect(options)
    show, is_clean = _progress(), False
    try:
        remaining = cleanup.remove_all(account, options.name, show)
        is_clean = not remaining
        if remaining:
            show("\n  ".join(["Fix these errors, and repeat the command:", *remaining]))
    finally:
        _show_ending(account, account_id, options.name, is_clean, command, show)
    return 0 if is_clean else FAILED_CODE


def _show_ending(
    account: Account, account_id: str, name: str, is_clean: bool, command: str, show: Callable[[str], None]
) -> None:
    """Show what still exists, and the command that removes it."""
    if is_clean:
        show(f"Nothing of {name} is left in account {account_id}, {account.region}. No other Region was searched.")
        return
    try:
        for line in cleanup.describe_leftovers(cleanup.find(account, name)):
            show(line)
    finally:
        show(REMOVAL_HINT.format(command))


def _test(options: argparse.Namespace) -> int:
    name, overrides, show = new_run_name(), dict(options.set), _progress()
    path = options.output / f"{name}.md"
    with contextlib.ExitStack() as stack:
        with _before_changes("Nothing was created."):
            account, account_id = _connect(options)
            folder = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="evernat-")))
            workspace = Workspace(folder, account.region, lambda line: show(f"  {line}"))
            found, ssh_cidr = _check(account, workspace, name, options)
            command = _cleanup_command(name, account.region, os.environ.get("AWS_PROFILE"))
            _confirm(_plan(account, account_id, found, options.tool, path, command), options.yes)
            options.output.mkdir(parents=True, exist_ok=True)
            secrets = [account_id, f"{Path.home()}/", *account.secrets(), *_secret_settings(overrides)]
        # The report omits the profile, which may name the company.
        shared_command = _cleanup_command(name, account.region)
        report = Report(
            name, options.tool, account.region, account.is_aws(), shared_command, sorted(overrides), found.versions
        )
        deployer = DEPLOYERS[options.tool](account, workspace, name, ssh_cidr, overrides)
        run = Run(deployer, report, show, lambda: _save(report, secrets, path, show))
        try:
            run.execute(node_types(options.tool, overrides), 0 if options.skip_questions else _at_once(found))
        finally:
            show(f"Result: {report.result}. Read and share {path}")
            _show_ending(account, account_id, name, report.stages[-1].result == PASSED, command, show)
    return EXIT_CODES.get(report.result, FAILED_CODE)


def _check(account: Account, workspace: Workspace, name: str, options: argparse.Namespace) -> tuple[Findings, str]:
    """Return the findings and the CIDR that may use SSH. Raise Failure with all obstacles."""
    print("Checking this machine and the account.", flush=True)
    types = node_types(options.tool, dict(options.set))
    found = Preflight(account, workspace, options.tool, types, options.output).check(name)
    ssh_cidr = options.ssh_from
    try:
        ssh_cidr = ssh_cidr or _own_cidr()
    except Failure as error:
        found.obstacles.append(str(error))
    for line in found.unchecked:
        print(f"Warning: {line}", flush=True)
    if found.obstacles:
        raise Failure("\n- ".join(["The test cannot start.", *found.obstacles]))
    return found, ssh_cidr


def _plan(account: Account, account_id: str, found: Findings, tool: str, path: Path, command: str) -> str:
    def amount(needed: int, what: str, free: int | None) -> str:
        return f"{needed} {what}" if free is None else f"{needed} {what} ({free} are free)"

    return PLAN.format(
        tool=tool,
        account=account_id,
        not_aws="" if account.is_aws() else " (the endpoint is not AWS)",
        region=account.region,
        elastic_ips=amount(ELASTIC_IPS, "Elastic IPs", found.free_elastic_ips),
        vcpus=amount(found.vcpus, "On-Demand vCPUs", found.free_vcpus),
        report=path,
        cleanup_command=command,
    )


def _confirm(plan: str, is_confirmed: bool) -> None:
    print(plan, flush=True)
    with contextlib.suppress(EOFError):
        is_confirmed = is_confirmed or input("Type yes to begin: ").strip().lower() in ("y", "yes")
    if not is_confirmed:
        raise Failure("You did not answer yes. For unattended runs, pass --yes.")


def _at_once(found: Findings) -> int:
    """Return how many questions the vCPU quota allows at the same time."""
    vcpus = found.vcpus if found.free_vcpus is None else found.free_vcpus
    return max(1, min(questions.AT_ONCE, vcpus // questions.VCPUS))


def _save(report: Report, secrets: list[str], path: Path, show: Callable[[str], None]) -> None:
    data = as_data(report, secrets)
    try:
        path.write_text(as_markdown(data), encoding="utf-8")
        path.with_suffix(".json").write_text(json.dumps(data, indent=2) + "\n")
    except OSError as error:  # a full disk must not prevent the cleanup
        show(f"The report could not be saved: {error}")


def _secret_settings(settings: Any, key: str = "") -> list[str]:
    """Return the values of the webhook's settings, which may hold a token."""
    if isinstance(settings, dict):
        return [each for name, value in settings.items() for each in _secret_settings(value, f"{key}.{name}")]
    return [settings] if "webhook" in key and isinstance(settings, str) else []


def _own_cidr() -> str:
    try:
        with urllib.request.urlopen(CHECK_IP_URL, timeout=20) as response:
            return cidr(response.read().decode())
    except (OSError, argparse.ArgumentTypeError) as error:
        raise Failure(f"{CHECK_IP_URL} did not return your address: {error}. Pass it with --ssh-from.") from None


def _progress() -> Callable[[str], None]:
    began = time.monotonic()

    def show(line: str) -> None:
        minutes, seconds = divmod(round(time.monotonic() - began), 60)
        with contextlib.suppress(OSError):  # the cleanup must go on after the terminal has closed
            print(f"{minutes:3}:{seconds:02} {line}".rstrip(), flush=True)

    return show


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
