# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Markers that choose the topologies of a test in tests/e2e/cluster. Without one, it runs on Elastic IP failover."""

from __future__ import annotations

import pytest

from lab.topologies import ELASTIC_IP, ENI

BOTH = pytest.mark.topologies(ELASTIC_IP, ENI)
ENI_ONLY = pytest.mark.topologies(ENI)
