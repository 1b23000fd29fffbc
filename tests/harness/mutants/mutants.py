# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Apply each mutant in mutants.yml to a copy of the checkout and check that its test fails: `tests/run mutants`.

`python tests/harness/mutants/mutants.py WORD...` runs only the mutants whose entry contains one of the words.
"""

from __future__ import annotations

import os
import subprocess
import sys
import tempfile
from pathlib import Path
from typing import Any

import yaml

ROOT = Path(__file__).resolve().parents[3]
TEST_SECONDS = 600.0


def load() -> list[dict[str, str]]:
    return yaml.safe_load(Path(__file__).with_suffix(".yml").read_text())


def mutate(mutant: dict[str, str], text: str) -> str:
    """Return `text` with the mutant applied. Raise ValueError unless its `old` snippet occurs exactly once."""
    times = text.count(mutant["old"])
    if times != 1:
        raise ValueError(
            f"{mutant['old']!r} occurs {times} times in {mutant['file']}, expected once. Mutant: {mutant['mutant']}"
        )
    return text.replace(mutant["old"], mutant["new"])


def run_tests(copy: Path, *tests: str) -> subprocess.CompletedProcess[str]:
    environment = {**os.environ, "PYTHONPATH": str(copy), "PYTHONDONTWRITEBYTECODE": "1"}
    command = [sys.executable, "-m", "pytest", "-q", "-p", "no:cacheprovider", "--maxfail=1", *tests]
    options: dict[str, Any] = {"capture_output": True, "text": True, "timeout": TEST_SECONDS, "check": False}
    return subprocess.run(command, cwd=copy, env=environment, **options)


def is_detected(copy: Path, mutant: dict[str, str]) -> bool:
    file = copy / mutant["file"]
    original = file.read_text()
    file.write_text(mutate(mutant, original))
    try:
        # Only exit code 1 is a test failure. Higher codes mean that the test is missing or could not run.
        return run_tests(copy, mutant["test"]).returncode == 1
    except subprocess.TimeoutExpired:
        return False
    finally:
        file.write_text(original)


def main(words: list[str]) -> int:
    mutants = [mutant for mutant in load() if any(word in str(mutant) for word in words or [""])]
    with tempfile.TemporaryDirectory(prefix="evernat-mutants-") as folder:
        copy = Path(folder)
        copy.chmod(0o755)  # a test may run a process as another user
        subprocess.run(f"git ls-files -z | xargs -0 cp --parents -t '{copy}'", shell=True, cwd=ROOT, check=True)
        baseline = run_tests(copy, *sorted({mutant["test"] for mutant in mutants}))
        if baseline.returncode:
            print(f"The tests fail without any mutant:\n{baseline.stdout}{baseline.stderr}")
            return 1
        missed = 0
        for mutant in mutants:
            detected = is_detected(copy, mutant)
            missed += not detected
            print(f"{'detected' if detected else 'MISSED  '} {mutant['mutant']}", flush=True)
    print(f"{len(mutants)} mutants, {missed} missed")
    return int(missed > 0)


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
