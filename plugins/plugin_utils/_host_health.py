# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What is wrong with a host of a pair, by its answers. No I/O. PRIVATE to the collection."""

from __future__ import annotations

import json
from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

from ansible_collections.evernat.aws.plugins.module_utils._impl.host_verify import Answer, faults, parse_status, serves

LOST = "host-lost"  # such a host may say nothing
UNTRIED = 3  # exit code of `evernat trace`, and of an earlier release that doesn't know it
# Problems of Terraform's rollout. They are warnings here: the run that fixes them includes a verification.
OF_ROLLOUT = ("change-failed", "not-syncing")
# How to restore a missing file, by cluster_managed_by.
RESTORE = {
    "site": "Run the playbook site to have it again.",
    "configure": "Run the playbook configure to restore it.",
    "terraform": "Terminate this instance while it is a standby: its Auto Scaling group replaces it.",
}


@dataclass
class Verdict:
    """Each text is a sentence or more."""

    findings: list[str] = field(default_factory=list)
    passed: list[str] = field(default_factory=list)
    unverified: list[str] = field(default_factory=list)


def dry_run_command(agent: Mapping[str, Any], ocf: str) -> dict[str, Any]:
    """The command that asks an agent, which gets its parameters as from Pacemaker. ocf: the folder of all agents."""
    given = {f"OCF_RESKEY_{name}": str(value) for name, value in agent["parameters"].items() if value != ""}
    call = {
        "OCF_ROOT": ocf,
        "OCF_CHECK_LEVEL": "10",
        "OCF_RESOURCE_INSTANCE": agent["instance"],
        "OCF_RESKEY_CRM_meta_timeout": "60000",
    }
    argv = [f"{ocf}/resource.d/evernat/{agent['agent']}", "validate-all"]
    return {"argv": argv, "environment": {**given, **call}}


def evaluate(questions: Mapping[str, Any], answers: Mapping[str, Answer], others: Collection[str]) -> Verdict:
    """others: the hosts that are asked too. A host says more of itself than the other one can say of it."""
    verdict, pair = Verdict(), parse_status(answers.get("status", {}))
    for trouble in faults(pair):
        if trouble["kind"] not in OF_ROLLOUT and (trouble["host"] not in others or trouble["kind"] == LOST):
            verdict.findings.append(_with_fix(trouble))
    verdict.unverified += [_with_fix(each) for each in pair.get("troubles") or () if each["kind"] in OF_ROLLOUT]
    judged = [*_status(questions, answers, pair), *_agents(questions, answers), *_others(questions, answers, pair)]
    for is_good, fine, trouble in judged:
        (verdict.passed if is_good else verdict.findings).append(fine if is_good else trouble)
    verdict.unverified += _unverified(questions, answers, pair)
    return verdict


def _with_fix(trouble: Mapping[str, Any]) -> str:
    return f"{trouble['text'].removesuffix('.')}. To end that: {trouble['remedy']}."


Judged = Iterator[tuple[bool, str, str]]  # whether it is good, and what to say if it is and if it is not


def _status(questions: Mapping[str, Any], answers: Mapping[str, Answer], pair: Mapping[str, Any]) -> Judged:
    if "status" in answers:
        unknown = f"`evernat status` does not know the pair. {answers['status']['stderr']}"
        yield len(pair.get("hosts") or ()) > 1, _part(pair, questions["host"]), unknown


def _part(pair: Mapping[str, Any], host: str) -> str:
    """What a host is to its pair."""
    if "services" in pair:
        served = " and ".join(each["name"] for each in pair["services"] or () if each["holder"] == host)
        return f"serves {f'the clients of {served}' if served else 'nobody'}, and could take over the others."
    holder = pair.get("holder")
    return "serves the interface." if holder == host else f"could take the interface from {holder}."


def _agents(questions: Mapping[str, Any], answers: Mapping[str, Answer]) -> Judged:
    """Of several services, the first whose rehearsal failed speaks for all."""
    for what, may in (("move", "attach and detach the interface"), ("check", "check the interface in EC2")):
        asked = [answers[agent["instance"]] for agent in questions.get("agents", ()) if agent["what"] == what]
        failed = next((answer for answer in asked if answer["rc"] != 0), None)
        if asked:
            fine = may.replace(" in EC2", " there")
            why = _said(failed) if failed else ""
            yield failed is None, f"reaches EC2, and may {fine}.", f"may not, or cannot, {may}: {why}"


def _others(questions: Mapping[str, Any], answers: Mapping[str, Answer], pair: Mapping[str, Any]) -> Judged:
    if "fencing" in answers:
        trouble = "may not, or cannot, fence the other host, so a failover from it would never end"
        yield answers["fencing"]["rc"] == 0, "may fence the other host.", f"{trouble}: {_said(answers['fencing'])}"
    if "data_path" in answers:
        answer = answers["data_path"]
        lost = f"{answer['stderr']}. {RESTORE[questions.get('managed_by', 'site')]}"
        told = "; ".join(answer["stdout"].splitlines()) or (lost if answer["rc"] == 127 else answer["stderr"])
        yield answer["rc"] == 0, "rules, routes and kernel switches are as the files say.", f"the data path: {told}"
    traced = _traced(answers)
    # What the host has noticed itself is among its troubles.
    if traced and "not-forwarding" not in [each["kind"] for each in faults(pair)]:
        blocked = [each for each in traced if not each["passes"]]
        texts, remedies = ("; ".join(dict.fromkeys(each[key] for each in blocked)) for key in ("text", "remedy"))
        yield not blocked, "forwards what clients ask, and the answers.", f"{texts}. To end that: {remedies}."
    if "egress" in answers:
        address, answer = questions["egress"]["address"], answers["egress"]
        trouble = f"the internet should see {address}, the Elastic IP. {questions['egress']['url']} answered"
        yield (
            answer["stdout"] == address,
            f"the internet sees {address}, the Elastic IP.",
            f"{trouble}: {_said(answer)}",
        )


def _traced(answers: Mapping[str, Answer]) -> list[dict[str, Any]]:
    """What became of a connection that was begun as by a client, for each service here."""
    said = answers.get("clients", {}).get("stdout", "")
    return list(json.loads(said)) if said.startswith("[") else []


def _unverified(questions: Mapping[str, Any], answers: Mapping[str, Answer], pair: Mapping[str, Any]) -> Iterator[str]:
    clients = answers.get("clients", {})
    if clients.get("rc") == UNTRIED:
        why = next(iter(clients["stderr"].splitlines()), "")
        yield f"whether this host forwards what clients ask was NOT verified: {why}"
    if "status" in answers and not questions.get("egress") and serves(pair, questions["host"]):
        yield "verify_egress_url is empty: whether the internet sees the Elastic IP was NOT verified."


def summary(pair: Mapping[str, Any], hosts: Sequence[Mapping[str, Any]]) -> str:
    """How a sound pair stands, and how to log in. pair: as a host tells of it. hosts: the variables of all."""
    first = hosts[0]
    shared = {"elastic_ip": first.get("cluster_egress_ip", ""), "holder": pair.get("holder", "")}
    served = ", ".join(f"{each['elastic_ip']} is served by {each['holder']}" for each in pair.get("services", [shared]))
    logins = " or ".join(map(_login, hosts))
    return (
        f"{first['cluster_name']} is healthy: {served}, and {'the other' if len(hosts) == 2 else 'another'} host could"
        f" take over. To log in: {'. '.join(filter(None, [logins, first.get('evernat_owners_part')]))}"
    )


def _login(host: Mapping[str, Any]) -> str:
    port = int(host.get("ansible_port") or 22)
    return f"ssh {f'-p {port} ' if port != 22 else ''}{host.get('ansible_user', 'admin')}@{host.get('ansible_host')}"


def _said(answer: Answer) -> str:
    return str(answer["stderr"] or answer["stdout"])
