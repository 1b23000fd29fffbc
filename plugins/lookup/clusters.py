# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Lookup `evernat.aws.clusters`: list the hosts of a playbook's first play, and refuse a --limit that has none."""

from __future__ import annotations

DOCUMENTATION = r"""
name: clusters
short_description: (internal) List the inventory hosts that stand for clusters
version_added: 0.8.0
author:
  - evernat.aws contributors (!UNKNOWN)
description:
  - These are the members of the group C(evernat_pairs), or C(localhost).
  - The lookup fails if C(--limit) selects none of them. No task could report that, because no play would have a host.
  - PRIVATE to the collection. It may change in any release.
options:
  is_check:
    description:
      - Whether the playbook's success says that a cluster is healthy. Run by itself, it then needs a cluster.
      - Otherwise, the limit may select only hosts that have nothing to do with the clusters.
    type: bool
    default: false
  checks_tags:
    description: Whether to refuse C(--tags) and C(--skip-tags) that cannot work with the playbook C(site).
    type: bool
    default: false
"""

EXAMPLES = r"""
- name: Show the clusters
  ansible.builtin.debug:
    msg: "{{ query('evernat.aws.clusters') }}"
"""

RETURN = r"""
_list:
  description: The inventory names.
  type: list
  elements: str
"""

from typing import Any

from ansible.errors import AnsibleLookupError
from ansible.plugins.lookup import LookupBase
from ansible_collections.evernat.aws.plugins.plugin_utils import _limit, _play, _tags


class LookupModule(LookupBase):
    def run(self, terms: list[Any], variables: Any = None, **kwargs: Any) -> list[str]:
        self.set_options(direct=kwargs)
        checks_tags = self.get_option("checks_tags") and not _play.is_imported()
        if checks_tags and (
            problem := _tags.site_problem(variables["ansible_run_tags"], variables["ansible_skip_tags"])
        ):
            raise AnsibleLookupError(problem)
        groups, limit = variables["groups"], variables.get("ansible_limit") or ""
        may_skip = _play.is_imported() or not self.get_option("is_check")
        if problem := _limit.without_cluster(groups, limit, may_skip):
            raise AnsibleLookupError(problem)
        return _limit.cluster_hosts(groups)
