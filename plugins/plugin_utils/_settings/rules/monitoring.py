# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Rules for the role `monitoring`. `settings` are converted, and lack the prefix. No I/O. PRIVATE to the collection."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from typing import Any
from urllib.parse import urlsplit

from ansible_collections.evernat.aws.plugins.module_utils._evernat_core import gateway_ids, webhook
from ansible_collections.evernat.aws.plugins.plugin_utils._settings.problem import (
    Problem,
    labelled,
    malformed,
    unusable,
)
from ansible_collections.evernat.aws.plugins.plugin_utils._settings.rules import agents
from ansible_collections.evernat.aws.plugins.plugin_utils._topics import alarm_topic_problem, topic_problem

Settings = Mapping[str, Any]

LOOPBACK_HOST_PATTERN = re.compile(r"localhost|127(\.[0-9]+){3}|::1")
CLOUDWATCH_NAMESPACE_PATTERN = re.compile(r"(?!AWS/)[A-Za-z0-9_./#-][A-Za-z0-9_./#:-]{0,254}\Z")


def problems(settings: Settings) -> Iterator[Problem]:
    """Check the variables that are defined. This is possible before the nodes exist."""
    if settings["webhook"].strip():
        try:
            webhook.parse(settings["webhook"], settings.get("webhook_token", ""))
        except webhook.InvalidWebhook as error:
            yield malformed("monitoring_webhook", f"{error}.")
    region = settings.get("region") or ""
    alarm_topic = settings.get("alarm_topic_arn") or ""
    namespace = settings["cloudwatch_namespace"]
    yield from labelled("monitoring_topic_arn", [topic_problem(settings["topic_arn"])])
    yield from labelled("monitoring_alarm_topic_arn", [alarm_topic_problem(alarm_topic, region)])
    if namespace and not CLOUDWATCH_NAMESPACE_PATTERN.match(namespace):
        yield malformed(
            "monitoring_cloudwatch_namespace",
            f"monitoring_cloudwatch_namespace: {namespace} is not valid. It must have"
            " up to 255 letters, digits and ._/#-, and must not begin with AWS/.",
        )
    if region and (namespace or alarm_topic) and (reason := agents.refusal("region", region)):
        yield malformed("monitoring_region", f"monitoring_region: {reason}.")


def node_problems(settings: Settings, facts: Mapping[str, Any]) -> Iterator[Problem]:
    """Check the complete settings of a node. Without its Ansible facts, it may not exist yet and have no Region."""
    yield from problems(settings)
    if not facts:
        return
    if settings.get("alarm_topic_arn") and not (settings.get("region") and settings.get("alarm_cluster")):
        yield unusable(
            "monitoring_region",
            "monitoring_region or monitoring_alarm_cluster is missing: the alarms' metrics need both.",
            depends_on=["monitoring_alarm_cluster"],
        )
    if settings["cloudwatch_namespace"] and not settings.get("region"):
        yield unusable("monitoring_region", "monitoring_region is missing: CloudWatch endpoints are regional.")


def warnings(settings: Settings) -> list[str]:
    """Warn about credentials that are unused, or that cross a network in clear text."""
    try:
        url, login = webhook.parse(settings.get("webhook") or "")
    except webhook.InvalidWebhook:
        return []  # `problems` reports it
    found = []
    token = (settings.get("webhook_token") or "").strip()
    parts = urlsplit(url)
    if (token or login) and parts.scheme == "http" and not LOOPBACK_HOST_PATTERN.fullmatch(parts.hostname or ""):
        found.append(
            "monitoring_webhook begins with http://, so anyone on the network path can read"
            f" {'monitoring_webhook_token' if token else 'its password'}. The nodes send no event if its address is"
            f" public. Use https://, or leave the {'token' if token else 'password'} out."
        )
    if token and login:
        found.append(
            "monitoring_webhook has a user name or password, which is not sent because monitoring_webhook_token is set."
            " Remove one of them."
        )
    return found


def gateway_warnings(monitoring: Settings, cluster: Settings) -> list[str]:
    """Warn about unused keys of monitoring_cloudwatch_gateways. The arguments are a node's valid settings."""
    if not monitoring.get("cloudwatch_namespace"):
        return []
    services = [each["name"] for each in cluster.get("services") or ()] or [""]
    gateways = monitoring.get("cloudwatch_gateways", {})
    warning = gateway_ids.unused_keys_warning(gateways, monitoring.get("pair", ""), services)
    return [warning] if warning else []
