# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Select the provisioning plan for a cluster's topology. Called by the nat_pair action. PRIVATE to the collection."""

from __future__ import annotations

from ansible_collections.evernat.aws.plugins.plugin_utils._pair.model.shared_eni import SharedEniPair
from ansible_collections.evernat.aws.plugins.plugin_utils._pair.plan.base import PairPlan
from ansible_collections.evernat.aws.plugins.plugin_utils._pair.plan.per_zone import PerZonePlan
from ansible_collections.evernat.aws.plugins.plugin_utils._pair.plan.shared_eni import SharedEniPlan
from ansible_collections.evernat.aws.plugins.plugin_utils._pair.resources.account import Account


def build_plan(account: Account, user_data: str = "") -> PairPlan:
    """Return the plan that creates or updates the cluster. New instances run `user_data` at first boot.

    `account.pair` describes the cluster. Its nodes either share one ENI in a single AZ, or run in several AZs.
    """
    plan_class = SharedEniPlan if isinstance(account.pair, SharedEniPair) else PerZonePlan
    return plan_class(account, user_data)
