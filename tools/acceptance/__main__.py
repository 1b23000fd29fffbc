# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test evernat.aws in a disposable VPC of your AWS account, write a report, and remove everything.

Exit codes: 0 passed, 1 failed or incomplete, 2 not started, 130 interrupted.
"""

from __future__ import annotations

import argparse
import contextlib
import ipaddress
import json
import os
import re
import shlex
import shutil
import signal
import sys
import tempfile
import time
import urllib.request
from collections.abc import Callable, Sequence
from pathlib import Path
from typing import Any

try:
    import boto3
    from botocore.exceptions import BotoCoreError, ClientError
except ImportError:
    print("This needs boto3 and Ansible. In a virtualenv, run: pip install ansible-core boto3", file=sys.stderr)
    sys.exit(2)

from tools.acceptance import cleanup, network
from tools.acceptance.account import RUN_NAME, Account, Failure, new_run_name
from tools.acceptance.deployers import DEPLOYERS, terraform_program
from tools.acceptance.report import INTERRUPTED, PASSED, Report, as_data, as_markdown
from tools.acceptance.run import Run
from tools.acceptance.web_client import CHECK_IP_URL
from tools.acceptance.workspace import CLONE, Workspace

COMMAND = "python3 -m tools.acceptance"
ELASTIC_IPS = 4  # one for each node, the egress IP, and one for the trial or the bypass
NOT_STARTED, EXIT_CODES = 2, {PASSED: 0, INTERRUPTED: 130}
# The run chooses these itself, so that it cannot reach a real cluster, route table or address.
FIXED_SETTINGS = re.compile(
    r"provision_(name|region|network|hosts|failover|elastic_ips|admin_cidrs|key_name|(vpc|subnet|route_table)_.*)"
    r"|name|source|zones|failover|key_name|ssh_cidrs|subnet_ids|route_table_ids|external_nat_ip_ids"
    r"|(trial|bypass|ansible)_.*|cluster_(name|region)"
)
PLAN = """\
This tests evernat.aws with {tool} in a new VPC, and removes everything at the end.

  Account:  {account}{not_aws}
  Region:   {region}
  Quota:    1 VPC, {elastic_ips} Elastic IPs ({free} are free), 2 NAT gateways in turn, 16 On-Demand and 2 Spot vCPUs
  Time:     about an hour and a half. Your credentials must last that long
  Cost:     under $1 with the default instance types
  Report:   {report}

Ctrl-C also cleans up. If this program is killed, or your credentials expire, run:

  {cleanup_command}
"""


def main(arguments: Sequence[str]) -> int:
    options = _parse(arguments)
    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, signal.default_int_handler)
    try:
        if options.profile:
            _use_profile(options.profile)
        session = boto3.Session(region_name=options.region or os.environ.get("AWS_REGION"))
        if not session.region_name:
            raise Failure("No Region is set. Pass --region, such as --region eu-west-1.")
        account = Account(session)
        if os.environ.get("AWS_ACCESS_KEY_ID"):  # boto3 prefers the keys, and Ansible refuses to get both
            os.environ.pop("AWS_PROFILE", None)
        account_id = account.clients["sts"].get_caller_identity()["Account"]
        if options.action == "cleanup":
            return _clean_up(account, account_id, options.name)
        return _test(account, account_id, options)
    except (Failure, BotoCoreError, ClientError, OSError) as error:
        print(f"Error: {error}", file=sys.stderr)
        return NOT_STARTED
    except KeyboardInterrupt:
        print("\nInterrupted.", file=sys.stderr)
        return EXIT_CODES[INTERRUPTED]


def _parse(arguments: Sequence[str]) -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog=COMMAND, description=__doc__)
    common = argparse.ArgumentParser(add_help=False)
    common.add_argument("--region", help="default: that of your AWS configuration")
    common.add_argument("--profile", help="an AWS profile")
    actions = parser.add_subparsers(dest="action", required=True)
    for tool, aliases in (("ansible", []), ("terraform", ["tofu"])):
        test = actions.add_parser(tool, aliases=aliases, parents=[common], help=f"test a cluster that {tool} deploys")
        test.set_defaults(tool=tool)
        test.add_argument("--yes", action="store_true", help="do not ask for confirmation")
        test.add_argument("--output", type=Path, default=Path(), metavar="DIRECTORY", help="for the report")
        test.add_argument("--ssh-from", type=_cidr, metavar="CIDR", help="default: this machine's public address")
        test.add_argument("--skip-questions", action="store_true", help="do not ask about unconfirmed AWS behavior")
        test.add_argument(
            "--set", type=_setting, action="append", default=[], metavar="NAME=VALUE",
            help="a role variable, or an input of the Terraform module. The value is text or JSON",
        )  # fmt: skip
    remove = actions.add_parser("cleanup", parents=[common], help="remove what an earlier run has left")
    remove.add_argument("name", type=_run_name, help="the run's name, which is also that of its VPC")
    return parser.parse_args(arguments)


def _setting(text: str) -> tuple[str, Any]:
    name, separator, value = (part.strip() for part in text.partition("="))
    if not separator or not name.isidentifier():
        raise argparse.ArgumentTypeError(f"{text!r} is not NAME=VALUE, such as router_replication=false")
    if FIXED_SETTINGS.fullmatch(name):
        raise argparse.ArgumentTypeError(f"the test chooses {name} itself. Remove this setting")
    try:
        return name, json.loads(value)
    except ValueError:
        return name, value


def _cidr(text: str) -> str:
    try:
        return str(ipaddress.IPv4Network(text.strip(), strict=False))
    except ValueError:
        raise argparse.ArgumentTypeError(f"{text!r} is no IPv4 address or CIDR, such as 192.0.2.0/24") from None


def _run_name(text: str) -> str:
    if not RUN_NAME.fullmatch(text):
        raise argparse.ArgumentTypeError(f"{text!r} is no run's name, such as nat-test-0123abcd. See the run's report")
    return text


def _use_profile(profile: str) -> None:
    """Select a profile for this program and those that it starts. Keys in the environment would override it."""
    os.environ["AWS_PROFILE"] = profile
    for name in ("AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY", "AWS_SESSION_TOKEN", "AWS_DEFAULT_PROFILE"):
        os.environ.pop(name, None)


def _clean_up(account: Account, account_id: str, name: str) -> int:
    remaining = cleanup.remove_all(account, name, _progress())
    if remaining:
        print("Fix these errors, and repeat the command:", *remaining, sep="\n  ", file=sys.stderr)
        return 1
    print(f"Nothing of {name} is left in account {account_id}, {account.region}.")
    return 0


def _test(account: Account, account_id: str, options: argparse.Namespace) -> int:
    programs = ["ansible-playbook", "ssh", "ssh-keygen", *([terraform_program()] * (options.tool == "terraform"))]
    if missing := [program for program in programs if not shutil.which(program)]:
        raise Failure(f"This needs {' and '.join(missing)}. Install that, or activate its virtualenv.")
    free = network.free_elastic_ips(account)
    if free < ELASTIC_IPS:
        raise Failure(
            f"The test needs {ELASTIC_IPS} Elastic IPs, and the quota in {account.region} leaves {max(free, 0)}."
            " Choose another Region with --region, or request an increase."
        )
    ssh_cidr, name, overrides = options.ssh_from or _own_cidr(), new_run_name(), dict(options.set)
    path, cleanup_command = options.output / f"{name}.md", f"{COMMAND} cleanup {name} --region {account.region}"
    report = Report(name, options.tool, account.region, account.is_aws(), cleanup_command, sorted(overrides))
    if profile := os.environ.get("AWS_PROFILE"):  # not in the report, because it may name the company
        cleanup_command += f" --profile {shlex.quote(profile)}"
    plan = PLAN.format(
        tool=options.tool, account=account_id, not_aws="" if report.is_aws else " (the endpoint is not AWS)",
        region=account.region, elastic_ips=ELASTIC_IPS, free=free, report=path, cleanup_command=cleanup_command,
    )  # fmt: skip
    print(plan, flush=True)
    if not options.yes and not _is_confirmed():
        raise Failure("Nothing was created, because you did not answer yes. For unattended runs, pass --yes.")

    options.output.mkdir(parents=True, exist_ok=True)
    if not os.access(options.output, os.W_OK):
        raise Failure(f"The report cannot be written to {options.output}. Choose another directory with --output.")
    own_address = "" if ssh_cidr.endswith("/0") else ssh_cidr.removesuffix("/32")
    secrets = [account_id, own_address, f"{Path.home()}/", *account.secrets(), *_secret_settings(overrides)]
    show = _progress()

    def save() -> None:
        data = as_data(report, secrets)
        try:
            path.write_text(as_markdown(data), encoding="utf-8")
            path.with_suffix(".json").write_text(json.dumps(data, indent=2) + "\n")
        except OSError as error:  # a full disk must not prevent the cleanup
            show(f"The report could not be saved: {error}")

    with tempfile.TemporaryDirectory(prefix="evernat-") as folder:
        workspace = Workspace(Path(folder), account.region, lambda line: show(f"  {line}"))
        workspace.prepare()
        report.versions = _versions(workspace, options.tool)
        deployer = DEPLOYERS[options.tool](account, workspace, name, ssh_cidr, overrides)
        Run(deployer, report, show, save).execute(options.skip_questions)
    show(f"Result: {report.result}. Read and share {path}")
    if report.stages[-1].result != PASSED:
        show(f"Resources may remain, and cost money. Remove them with: {cleanup_command}")
    return EXIT_CODES.get(report.result, 1)


def _secret_settings(settings: Any, key: str = "") -> list[str]:
    """Return the values of the webhook's settings, which may hold a token."""
    if isinstance(settings, dict):
        return [each for name, value in settings.items() for each in _secret_settings(value, f"{key}.{name}")]
    return [settings] if "webhook" in key and isinstance(settings, str) else []


def _own_cidr() -> str:
    try:
        with urllib.request.urlopen(CHECK_IP_URL, timeout=20) as response:
            return _cidr(response.read().decode())
    except (OSError, argparse.ArgumentTypeError) as error:
        raise Failure(f"{CHECK_IP_URL} did not return your address: {error}. Pass it with --ssh-from.") from None


def _is_confirmed() -> bool:
    try:
        return input("Type yes to begin: ").strip().lower() in ("y", "yes")
    except EOFError:
        return False


def _versions(workspace: Workspace, tool: str) -> dict[str, str]:
    def version(name: str, *argv: str) -> str:
        match = re.search(rf"^(?:{name}) v?(\d[\w.]+)", workspace.run(*argv), re.MULTILINE)  # warnings may precede it
        return match[1] if match else "unknown"

    [release] = re.findall(r"^version: (\S+)", (CLONE / "galaxy.yml").read_text(), re.MULTILINE)
    with contextlib.suppress(Failure, OSError):  # an archive has no commit
        release += f" ({workspace.run('git', '-C', str(CLONE), 'describe', '--always', '--dirty').strip()})"
    versions = {"evernat.aws": release, "boto3": boto3.__version__}
    versions["ansible-core"] = version(r"ansible-playbook \[core", "ansible-playbook", "--version")
    if tool == "terraform":
        versions[terraform_program()] = version("Terraform|OpenTofu", terraform_program(), "version")
    return versions


def _progress() -> Callable[[str], None]:
    began = time.monotonic()

    def show(line: str) -> None:
        minutes, seconds = divmod(round(time.monotonic() - began), 60)
        with contextlib.suppress(OSError):  # the cleanup must go on after the terminal has closed
            print(f"{minutes:3}:{seconds:02} {line}".rstrip(), flush=True)

    return show


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
