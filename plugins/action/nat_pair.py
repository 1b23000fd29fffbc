# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The module `evernat.aws.nat_pair`: one look at AWS, one plan, and the calls that carry it out."""

from __future__ import annotations

import contextlib
import fnmatch
import itertools
import os
import re
import subprocess
import time
from collections.abc import Mapping
from typing import Any

from ansible.module_utils.urls import open_url
from ansible.plugins.action import ActionBase
from ansible_collections.evernat.aws.plugins.action.role_settings import ActionModule as RoleSettings
from ansible_collections.evernat.aws.plugins.action.role_settings import Validated, failure
from ansible_collections.evernat.aws.plugins.module_utils._aws.discovery import discover
from ansible_collections.evernat.aws.plugins.module_utils._aws.executor import Plan, Refused, execute, preview
from ansible_collections.evernat.aws.plugins.module_utils._evernat_core.api import ApiError
from ansible_collections.evernat.aws.plugins.plugin_utils import _typos
from ansible_collections.evernat.aws.plugins.plugin_utils._aws_action import QUERY_SECONDS, AwsAction
from ansible_collections.evernat.aws.plugins.plugin_utils._deadline import call_with_timeout
from ansible_collections.evernat.aws.plugins.plugin_utils._pair.checks import preflight, terraform
from ansible_collections.evernat.aws.plugins.plugin_utils._pair.checks import variables as variable_checks
from ansible_collections.evernat.aws.plugins.plugin_utils._pair.model.factory import build_pair
from ansible_collections.evernat.aws.plugins.plugin_utils._pair.model.pair import Pair, discovery_filters
from ansible_collections.evernat.aws.plugins.plugin_utils._pair.plan.base import PairPlan
from ansible_collections.evernat.aws.plugins.plugin_utils._pair.plan.factory import build_plan
from ansible_collections.evernat.aws.plugins.plugin_utils._pair.resources.account import Account, Controller

EGRESS_SECONDS = 5.0
AGENT_SECONDS = 5.0  # it may ask its user first
NOT_SERVED = "No route was put, because this run has configured none of the hosts of {0}. {1}"
FAILED = "What went wrong is said above. Correct it, and run the same command again."
LEFT_OUT = "--limit {0} leaves them out: add them, as in --limit '{1},{2}-*'."
LOOKS = 5  # EC2 may not tell at once what was made a moment ago
BETWEEN_LOOKS = 2.0
OPTIONS = {
    "routes": {"choices": ["with", "without", "only"]},
    "is_served": {"type": "bool", "default": True},
    "egress_url": {"default": ""},
    "has_own_way": {"type": "bool", "default": False},
    "public_key": {"default": ""},
    "key_files": {"type": "list", "elements": "str", "default": []},
}


class ActionModule(RoleSettings, AwsAction):
    def run(self, tmp: Any = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        result: dict[str, Any] = ActionBase.run(self, tmp, task_vars)
        variables = task_vars or {}
        judged = self.pair_settings(variables)
        result["warnings"] = judged.warnings
        if not judged.settings:
            return {**result, **failure(judged.problems)}
        wanted = judged.settings
        options = self.options(OPTIONS)
        options["routes"] = options["routes"] or ("with" if wanted["put_routes"] else "without")
        options["asks"] = bool(wanted["public_addresses"] and options["egress_url"])
        try:
            self._refuse(judged, options, variables)
            made = self._make(wanted, options, variables, result["warnings"])
        except Refused as refused:
            return {**result, **failure([str(refused)])}
        more = {"pair": variables.get("inventory_hostname"), "ssh_user": wanted["ssh_user"]}
        return {**result, **made, "hosts": [{**host, **more} for host in made["hosts"]]}

    def _refuse(self, judged: Validated, options: Mapping[str, Any], variables: Mapping[str, Any]) -> None:
        """Raise Refused if the description is wrong: with all that is wrong, also by what AWS tells of the rest."""
        wanted, only_routes = judged.settings, options["routes"] == "only"
        knows_admins = options["asks"] or only_routes  # then the hosts are there, and were configured from here
        told = [
            *variable_checks.problems(wanted, knows_admins),
            *variable_checks.conflicts_between_pairs(self._pairs(variables)),
        ]
        problems = [*judged.problems, *_typos.additional_problems(judged.problems, told)]
        if not options["is_served"] and not self._task.check_mode:
            problems.append(unconfigured_message(wanted, variables))
        elif problems and not only_routes and wanted["region"] is not None:
            known = variable_checks.without_invalid(wanted, _typos.invalid_variables(problems))
            try:
                refused, _warned = self._judge(self._account(known, options, looks=1))
            except Refused as refusal:
                refused = [str(refusal)]
            problems += _typos.additional_problems(problems, refused)
        if problems:
            raise Refused("\n".join(problems))

    def _say(self, pair: str, text: str) -> None:
        self._display.display(f"{pair}: {text}")

    def _account(self, wanted: Mapping[str, Any], options: Mapping[str, Any], looks: int = LOOKS) -> Account:
        """The pair beside what AWS tells, and beside this controller."""
        pair = self._discover(wanted, looks)
        needs_address = options["routes"] != "only" and (not wanted["admin_cidrs"] or not pair.is_complete())
        address = controller_public_ip(options["egress_url"]) if options["asks"] and needs_address else ""
        key, files = options["public_key"], options["key_files"]
        if os.environ.get("SSH_AUTH_SOCK") and not (key or pair.found["keys"] or wanted["public_key"]):
            key, files = ssh_agent_key(), [*files, "the ssh agent"]
        return Account(pair, Controller(address, options["egress_url"], options["has_own_way"], key, files))

    def _judge(self, account: Account) -> tuple[list[str], list[str]]:
        """What keeps the pair from being made, and what else is to be known."""
        refused, warned = preflight.problems(account)
        return [*refused, *self._absent_tables(account.pair, account.region)], warned

    def _absent_tables(self, pair: Pair, region: str) -> list[str]:
        """A sentence for each route table that isn't there. In a VPC that is known, they have been judged."""
        by_host = [table for host in pair.wanted["hosts"] for table in host.get("route_table_ids") or []]
        named = by_host or pair.wanted["route_table_ids"]
        if pair.vpc_id or pair.wanted["network"] or not named:
            return []
        try:
            shown = self._apis["ec2"].with_deadline(QUERY_SECONDS).route_tables({"route-table-id": named})
        except ApiError:
            return []
        found = [each["RouteTableId"] for each in shown]
        variable = f"provision_{'hosts' if by_host else 'route_table_ids'}"
        return [f"There is no route table {each} ({variable}) in {region}." for each in named if each not in found]

    def _make(
        self, wanted: Mapping[str, Any], options: Mapping[str, Any], variables: Mapping[str, Any], warnings: list[str]
    ) -> dict[str, Any]:
        account = self._account(wanted, options)
        pair, controller = account.pair, account.controller
        data = self._templar.template(variables.get("provision_user_data", ""))
        plan = build_plan(account, data)
        if options["routes"] == "only":
            conflicts = terraform.conflicts(pair)
            if conflicts:
                raise Refused("\n".join(conflicts))
            return self._put_routes(plan, warnings)
        refused, warned = self._judge(account)
        warnings += warned
        if not refused and account.missing and not wanted["network"]:
            _steps, refused = execute(plan.hosts.dry_run(), self._apis)
        if refused:
            raise Refused("\n".join(refused))
        if pair.leaving_in_service and not self._task.check_mode:
            as_it_is = build_pair(
                {**wanted, "hosts": [{**host, "state": "present"} for host in wanted["hosts"]]}, pair.found
            )
            others = [host for host in as_it_is.hosts() if host["name"] in pair.host_names]
            return {"changed": False, "steps": [], "hosts": others, "leaving": pair.leaving_in_service}
        steps = self._carry_out(plan, build_plan(account, data))
        if not self._task.check_mode and (steps or len(pair.hosts()) < len(pair.host_names)):  # one was starting, say
            pair = self._discover(wanted, LOOKS, made=plan)
        if options["routes"] == "with":
            routes = self._put_routes(build_plan(Account(pair, controller)), warnings)
            return {**routes, "changed": bool(steps) or routes["changed"], "steps": [*steps, *routes["steps"]]}
        return {"changed": bool(steps), "steps": steps, "hosts": pair.hosts()}

    def _pairs(self, variables: Mapping[str, Any]) -> dict[str, Any]:
        """What each pair of this run claims for itself, by its name in the inventory."""
        added = variables["groups"].get("evernat_hosts", [])  # to the inventory, and so to this play
        hosts = [host for host in variables["ansible_play_hosts"] if host not in added]
        known = {host: variables["hostvars"][host] for host in hosts} if len(hosts) > 1 else {}
        return {host: {"name": host, **self.exclusive_settings(of_host)} for host, of_host in known.items()}

    def _discover(self, wanted: Mapping[str, Any], looks: int, made: PairPlan | None = None) -> Pair:
        """What AWS tells of the pair and of the place where it is to be. made: a plan whose outcome is to be seen."""
        for left in reversed(range(looks)):
            found = self.request(
                wanted["region"], lambda apis: discover(wanted["name"], discovery_filters(wanted), apis)
            )
            pair = build_pair(wanted, found)
            is_shown = (
                pair.is_settled(made.obtained) if made else len(pair.user_elastic_ips) == len(wanted["elastic_ips"])
            )
            if is_shown or not left:
                break
            time.sleep(BETWEEN_LOOKS)
        return pair

    def _carry_out(self, plan: PairPlan, rehearsed: PairPlan) -> list[str]:
        """Returns what was done, or in check mode what would be."""
        try:
            return self._take(plan.pair.name, rehearsed.steps(), plan.steps())
        except Refused as refused:
            with contextlib.suppress(Refused):
                execute(plan.wait_for_elastic_ips(), self._apis)
            paid = " and ".join(plan.obtained)
            told = f" This run got the Elastic IP {paid}, which AWS charges for." if paid else ""
            more = " The next run uses it, and teardown removes it." if paid else ""
            raise Refused(f"{refused}{told}{more}") from refused

    def _take(self, pair: str, rehearsed: Plan, plan: Plan) -> list[str]:
        """Take the steps of a plan, or in check mode tell them. Returns them."""
        steps, places = preview(rehearsed), itertools.count(1)
        if self._task.check_mode:
            for text in steps:
                self._say(pair, f"would {text}")
        else:
            execute(plan, self._apis, lambda text: self._say(pair, f"{next(places)}/{len(steps)} {text}"))
        return steps

    def _put_routes(self, plan: PairPlan, warnings: list[str]) -> dict[str, Any]:
        """The clients' default routes, which only the owner of the VPC may change."""
        steps = self._take(plan.pair.name, plan.routes(), plan.routes())
        asked, part = plan.tables_for_vpc_owner(), ""
        if asked:
            part = (
                f"{plan.pair.vpc_id} belongs to account {plan.pair.owner}, which alone can put the routes of the"
                f" clients. Ask its owner to lead 0.0.0.0/0 of {' and '.join(asked)} to"
                f" {next(iter(plan.pair.interface_ids), 'the interface')}."
            )
            warnings.append(part)
        told = {"asked_route_table_ids": asked, "owners_part": part}
        return {"changed": bool(steps), "steps": steps, "hosts": plan.pair.hosts(), **told}


def unconfigured_message(wanted: Mapping[str, Any], variables: Mapping[str, Any]) -> str:
    """Why the routes can't lead to the pair yet, and what to do."""
    pair, limit = wanted["name"], variables.get("ansible_limit") or ""
    names = [f"{pair}-{host['name']}" for host in wanted["hosts"]]
    selected = [*names, "all", "evernat_hosts", f"evernat_{pair.replace('-', '_')}"]
    patterns = re.split("[,:]", limit)
    is_left_out = limit and not any(fnmatch.filter(selected, pattern) for pattern in patterns)
    why = LEFT_OUT.format(limit, variables["inventory_hostname"], pair) if is_left_out else FAILED
    return NOT_SERVED.format(pair, why)


def controller_public_ip(url: str) -> str:
    """The address that the internet sees of this controller, or an empty text. ssh takes no proxy either."""

    def ask() -> str:
        with open_url(url, timeout=EGRESS_SECONDS, use_proxy=False) as answer:
            return str(answer.read(100).decode(errors="replace")).strip()

    found = call_with_timeout(EGRESS_SECONDS, ask) or ""
    return found if re.fullmatch(r"[0-9]{1,3}([.][0-9]{1,3}){3}", found) else ""


def ssh_agent_key() -> str:
    """The first public key that EC2 takes of those that the ssh agent has, or an empty text."""

    def ask() -> str:
        listed = subprocess.run(["ssh-add", "-L"], capture_output=True, text=True, timeout=AGENT_SECONDS, check=False)
        return listed.stdout

    lines = (call_with_timeout(AGENT_SECONDS, ask) or "").splitlines()
    return next((line for line in lines if re.match("(ssh-ed25519|ssh-rsa) AAAA", line)), "")
