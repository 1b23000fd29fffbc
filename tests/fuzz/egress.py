# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Fuzz the egress filter's parsers, reassembly and inspector. It opens no socket.

Install tests/requirements-fuzz.txt, then run: python3 tests/fuzz/egress.py -max_total_time=600
"""

from __future__ import annotations

import sys
from pathlib import Path

import atheris

ROOT = Path(__file__).resolve().parents[2]
sys.path[:1] = [str(ROOT / folder) for folder in ("agent", "plugins/module_utils", ".")]

with atheris.instrument_imports(include=["evernat", "_evernat_core"]):
    from tests.support.node import egress_invariants as invariants
    from tests.support.node import egress_samples as samples

CORPUS = ROOT / "tests/output/fuzz-egress"
HEADER_BYTES = 7  # of an input: where to cut the data, and three pairs of offset and length
SEEDS = (
    samples.hello(b"api.example"),
    samples.hello(b"a.files.example", padding=300, record=40),
    samples.request(b"API.example.:80"),
    b"GET http://api.example/ HTTP/1.0\nhost:api.example\n\n",
    samples.tcp(samples.hello(b"bad.example")),
)


def check(given: bytes) -> None:
    header, data = given[:HEADER_BYTES].ljust(HEADER_BYTES), given[HEADER_BYTES:]
    invariants.check_parsers(data, header[0] * len(data) // 255)
    invariants.check_inspector(data, zip(header[1::2], header[2::2]))


if __name__ == "__main__":
    CORPUS.mkdir(parents=True, exist_ok=True)
    for number, seed in enumerate(SEEDS):
        (CORPUS / f"seed-{number}").write_bytes(bytes(HEADER_BYTES) + seed)
    atheris.Setup([*sys.argv, "-max_len=40000", f"-artifact_prefix={CORPUS}-", str(CORPUS)], check)
    atheris.Fuzz()
