# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Find --tags and --skip-tags with which `site` would succeed without doing what they ask. PRIVATE to the collection.

`site` has no tags. A user's playbook may import it among other plays, or give it tags, so such a run is not checked.
"""

from __future__ import annotations

from collections.abc import Collection

CONFIGURE_TAGS = ("check", "router", "cluster", "monitoring", "verify")
MATCH_UNTAGGED = ("all", "untagged")  # Ansible's special tags that match a task without tags
ADVICE = "site has no tags: it changes only what differs from the settings. Omit {0}, and use --check for a preview."


def site_problem(run_tags: Collection[str], skip_tags: Collection[str]) -> str:
    """Return an error for the tags of a run that imports nothing, or ""."""
    if not any(tag in MATCH_UNTAGGED for tag in run_tags):
        return f"{_option('--tags', run_tags)} would run no task. {ADVICE.format('--tags')}"
    if any(tag in MATCH_UNTAGGED for tag in skip_tags):
        return f"{_option('--skip-tags', skip_tags)} would run no task. {ADVICE.format('--skip-tags')}"
    if any(tag in CONFIGURE_TAGS for tag in skip_tags):
        return f"{_option('--skip-tags', skip_tags)} would skip no task. {ADVICE.format('--skip-tags')}"
    return ""


def _option(name: str, tags: Collection[str]) -> str:
    return f"{name} {','.join(sorted(tags))}"
