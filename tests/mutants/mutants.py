# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Makes each mutant of mutants.yml in a copy of the checkout, and has its test notice it: `tests/run mutants`.

`python tests/mutants/mutants.py WORD...` plays those whose text, file or test has one of these words.
"""

from __future__ import annotations

import os
import subprocess
import sys
import tempfile
from pathlib import Path
from typing import Any

import yaml

ROOT = Path(__file__).resolve().parents[2]
TEST_SECONDS = 600.0


def load() -> list[dict[str, str]]:
    return yaml.safe_load(Path(__file__).with_suffix(".yml").read_text())


def make(mutant: dict[str, str], text: str) -> str:
    """The file's text with the mutant."""
    times = text.count(mutant["old"])
    if times != 1:
        raise ValueError(
            f"{mutant['file']} has {times} times, not once: {mutant['old']!r}. The mutant: {mutant['mutant']}"
        )
    return text.replace(mutant["old"], mutant["new"])


def run_tests(copy: Path, *tests: str) -> subprocess.CompletedProcess[str]:
    environment = {**os.environ, "PYTHONPATH": str(copy), "PYTHONDONTWRITEBYTECODE": "1"}
    command = [sys.executable, "-m", "pytest", "-q", "-p", "no:cacheprovider", "--maxfail=1", *tests]
    options: dict[str, Any] = {"capture_output": True, "text": True, "timeout": TEST_SECONDS, "check": False}
    return subprocess.run(command, cwd=copy, env=environment, **options)


def notices(copy: Path, mutant: dict[str, str]) -> bool:
    file = copy / mutant["file"]
    sound = file.read_text()
    file.write_text(make(mutant, sound))
    try:
        return (
            run_tests(copy, mutant["test"]).returncode == 1
        )  # others than 1: there is no such test, or it can't be run
    except subprocess.TimeoutExpired:
        return False
    finally:
        file.write_text(sound)


def main(words: list[str]) -> int:
    mutants = [mutant for mutant in load() if any(word in str(mutant) for word in words or [""])]
    with tempfile.TemporaryDirectory(prefix="evernat-mutants-") as folder:
        copy = Path(folder)
        copy.chmod(0o755)  # a test's process may be another user's
        subprocess.run(f"git ls-files -z | xargs -0 cp --parents -t '{copy}'", shell=True, cwd=ROOT, check=True)
        sound = run_tests(copy, *sorted({mutant["test"] for mutant in mutants}))
        if sound.returncode:
            print(f"Without any mutant:\n{sound.stdout}{sound.stderr}")
            return 1
        missed = 0
        for mutant in mutants:
            noticed = notices(copy, mutant)
            missed += not noticed
            print(f"{'noticed' if noticed else 'MISSED '} {mutant['mutant']}", flush=True)
    print(f"{len(mutants)} mutants, {missed} missed")
    return int(missed > 0)


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
