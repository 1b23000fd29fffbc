# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Validate the ARNs of SNS topics. No I/O. PRIVATE to the collection."""

from __future__ import annotations

import re

SNS_TOPIC_PATTERN = re.compile(r"arn:[a-z-]+:sns:[a-z0-9-]+:[0-9]{12}:[A-Za-z0-9_.-]+\Z")


def topic_problem(topic: str) -> str:
    return f"{topic} is not the ARN of an SNS topic." if topic and not SNS_TOPIC_PATTERN.match(topic) else ""


def alarm_topic_problem(topic: str, region: str) -> str:
    """Check the topic of the CloudWatch alarms. `region` is the cluster's, if it is known."""
    if topic_problem(topic) or topic.endswith(".fifo"):
        return (
            f"{topic} is not the ARN of a standard SNS topic. Use a form such as"
            " arn:aws:sns:eu-west-1:123456789012:alerts."
        )
    if topic and region not in ("", topic.split(":")[3]):
        return (
            f"{topic} is not in {region}. Use a topic in the Region of the alarms (monitoring_region, by default the"
            " cluster's)."
        )
    return ""
