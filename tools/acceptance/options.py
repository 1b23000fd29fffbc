# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The command line of the acceptance test."""

from __future__ import annotations

import argparse
import ipaddress
import json
import re
from collections.abc import Sequence
from pathlib import Path
from typing import Any

from tools.acceptance.account import RUN_NAME, RUN_TAG

COMMAND = "python3 -m tools.acceptance"
# The run chooses these itself, so that it cannot reach a real cluster, route table or address.
FIXED_SETTINGS = re.compile(
    r"provision_(name|region|network|hosts|failover|elastic_ips|admin_cidrs|key_name|(vpc|subnet|route_table)_.*)"
    r"|name|source|zones|failover|key_name|ssh_cidrs|subnet_ids|route_table_ids|external_nat_ip_ids"
    r"|(trial|bypass|ansible)_.*|cluster_(name|region)"
)
TAG_SETTINGS = ("provision_tags", "tags")
RESERVED_TAGS = re.compile(rf"(?i:aws:.*)|evernat:.*|{RUN_TAG}|Name")


def parse(arguments: Sequence[str], description: str) -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog=COMMAND, description=description)
    common = argparse.ArgumentParser(add_help=False)
    common.add_argument("--region", help="default: that of your AWS configuration")
    common.add_argument("--profile", help="an AWS profile")
    actions = parser.add_subparsers(dest="action", required=True)
    for tool, aliases in (("ansible", []), ("terraform", ["tofu"])):
        test = actions.add_parser(tool, aliases=aliases, parents=[common], help=f"test a cluster that {tool} deploys")
        test.set_defaults(tool=tool)
        test.add_argument("--yes", action="store_true", help="do not ask for confirmation")
        test.add_argument("--output", type=Path, default=Path(), metavar="DIRECTORY", help="for the report")
        test.add_argument("--ssh-from", type=cidr, metavar="CIDR", help="default: this machine's public address")
        test.add_argument("--skip-questions", action="store_true", help="do not ask about unconfirmed AWS behavior")
        test.add_argument(
            "--set", type=_setting, action="append", default=[], metavar="NAME=VALUE",
            help="a role variable, or an input of the Terraform module. The value is text or JSON",
        )  # fmt: skip
        test.add_argument(
            "--tag", type=_tag, action="append", default=[], metavar="KEY=VALUE",
            help="a tag for all resources, such as one that your organization requires; can be repeated",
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
        parsed = json.loads(value)
    except ValueError:
        parsed = value
    if name in TAG_SETTINGS and not isinstance(parsed, dict):
        raise argparse.ArgumentTypeError(f"{name} is no JSON object. Pass each tag as --tag KEY=VALUE")
    return name, parsed


def _tag(text: str) -> tuple[str, str]:
    key, separator, value = (part.strip() for part in text.partition("="))
    if not (key and separator):
        raise argparse.ArgumentTypeError(f"{text!r} is not KEY=VALUE, such as CostCenter=0123")
    if RESERVED_TAGS.fullmatch(key):
        raise argparse.ArgumentTypeError(f"AWS or the test sets the tag {key}. Remove it")
    return key, value


def tags(options: argparse.Namespace) -> dict[str, str]:
    """Return the user's tags: those of --tag, and those of a tool's own setting."""
    if options.action == "cleanup":
        return {}
    settings = [each for name, value in options.set if name in TAG_SETTINGS for each in value.items()]
    return {key: value if isinstance(value, str) else json.dumps(value) for key, value in (*settings, *options.tag)}


def cidr(text: str) -> str:
    try:
        return str(ipaddress.IPv4Network(text.strip(), strict=False))
    except ValueError:
        raise argparse.ArgumentTypeError(f"{text!r} is no IPv4 address or CIDR, such as 192.0.2.0/24") from None


def _run_name(text: str) -> str:
    if not RUN_NAME.fullmatch(text):
        raise argparse.ArgumentTypeError(f"{text!r} is no run's name, such as nat-test-0123abcd. See the run's report")
    return text
