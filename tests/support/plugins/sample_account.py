# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The account in which the sample cluster is provisioned."""

from __future__ import annotations

import copy
from typing import Any

from ansible_collections.evernat.aws.plugins.plugin_utils._provision.model.factory import build_cluster
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.resources.account import Account, ControlNode

from tests.support.plugins.sample_pair import (
    PLACE,
    WANTED,
)

NOBODY = ControlNode()


def account(controller: ControlNode = NOBODY, place: dict[str, Any] | None = None, **wanted: Any) -> Account:
    return Account(build_cluster({**WANTED, **wanted}, {**copy.deepcopy(PLACE), **(place or {})}), controller)
