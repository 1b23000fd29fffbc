# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Keep this machine's SSH settings out of the actions that run in-process, which have no inventory."""

from __future__ import annotations

from collections.abc import Iterator

import pytest
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.model import host_access
from ansible_collections.evernat.aws.plugins.plugin_utils._settings import places
from ansible_collections.evernat.aws.plugins.plugin_utils._settings.names.misplaced import Scope
from ansible_collections.evernat.aws.plugins.plugin_utils._ssh.access import Inspection, SshAccess


@pytest.fixture(scope="module", autouse=True)
def direct_ssh() -> Iterator[None]:
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(SshAccess, "inspect", lambda access, pair: Inspection(host_access.ssh_port(pair)))
        patch.setattr(SshAccess, "entries", lambda access, hosts: hosts)
        patch.setattr(
            places, "scopes", lambda context, variables, wanted: [Scope("nat-a", [], variables, extra=variables)]
        )
        yield
