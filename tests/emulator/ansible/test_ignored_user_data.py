# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that user data that cloud-init would discard stops `site`, but not `teardown`."""

from __future__ import annotations

import pytest

from tests.support.emulator.emulated_site import Site
from tests.support.emulator.refusals import assert_refused
from tests.support.plugins.user_data_texts import INVALID_YAML, SECRET


@pytest.mark.slow
def test_it_stops_site_but_not_teardown(site: Site) -> None:
    mark = site.aws.calls.mark()
    run = site.play("evernat.aws.site", provision_user_data=INVALID_YAML, check=False)
    assert_refused(site, run, mark, "provision_user_data is not valid YAML")
    assert SECRET not in run.output
    assert site.play("evernat.aws.teardown", teardown_wait=0, provision_user_data=INVALID_YAML).rc == 0
