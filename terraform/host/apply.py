# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Bring this instance in line with the configuration in the cluster's bucket.

apply.py URL REGION HOST, as bucket.py runs it. The package `rollout` does the work.
"""

from __future__ import annotations

import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]  # of the collection
# For signature.py and the packages evernat, _evernat_core and plugin_utils.
sys.path += [str(ROOT / each) for each in ("agent/evernat/aws", "agent", "plugins/module_utils", "plugins")]

if __name__ == "__main__":
    from rollout import loop

    sys.exit(loop.main(*sys.argv[1:]))
