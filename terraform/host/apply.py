# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Entry point that configures a NAT instance of the Terraform module from the cluster's S3 bucket.

Usage: apply.py BUCKET_URL REGION NODE_NAME

A systemd timer on the instance runs bucket.py, which downloads the collection and runs this script. The package
`rollout` does the work.
"""

from __future__ import annotations

import sys
from pathlib import Path

COLLECTION_ROOT = Path(__file__).resolve().parents[2]
# Make signature.py and the packages evernat, _evernat_core and plugin_utils importable.
sys.path += [str(COLLECTION_ROOT / each) for each in ("agent/evernat/aws", "agent", "plugins/module_utils", "plugins")]

if __name__ == "__main__":
    from rollout import loop

    sys.exit(loop.main(*sys.argv[1:]))
