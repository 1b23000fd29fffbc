# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run OpenTofu and the AWS provider against an emulated account.

Debian packages neither, so both are installed from conda-forge into the cache if `micromamba` is available. When run as
a script, this module only installs them.
"""

from __future__ import annotations

import json
import os
import re
import shutil
import subprocess
import sys
import time
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from pathlib import Path
from typing import Any

from lab import ROOT
from lab.aws.access import environment
from lab.hosts.image import cache_root, locked

PACKAGES = ("opentofu=1.11", "terraform-provider-aws=6.46")
TFLINT, CHECKOV, TRIVY = "tflint=0.62", "checkov==3.4.20", "trivy=0.70"
AWS_CLI = "awscli==1.46.3"
TERRAFORM = "terraform=1.15"
OLDEST_TERRAFORM = "terraform=1.5.7"  # the module also accepts 1.4, which no test runs
MODULE_DIRECTORIES = ("agent", "meta", "playbooks", "plugins", "roles", "terraform")
PROVIDER = "plugins/registry.terraform.io/hashicorp/aws/*/*/terraform-provider-aws*"
INSTALL_SECONDS, COMMAND_SECONDS = 1800.0, 3000.0
# Otherwise the provider traces each call even without a reader, which triples the time of `validate`.
QUIET = dict.fromkeys(("TF_LOG", "TF_LOG_SDK", "TF_LOG_SDK_PROTO", "TF_LOG_SDK_FRAMEWORK"), "off")
# Both programs spend much of their CPU time on garbage collection, mostly for the provider's schema.
LAZY_GC = {"GOGC": "400", "GOMEMLIMIT": "1200MiB"}


class Missing(Exception):
    """A program is missing and cannot be installed. The message gives the reason."""


class Failed(Exception):
    """A command returned an unexpected exit code. The message ends with its output."""


def install() -> Path:
    """Return the folder that has OpenTofu and the provider. Raise Missing if they cannot be installed."""
    return _from_conda_forge("OpenTofu", PACKAGES)


def install_terraform(release: str = TERRAFORM) -> Path:
    """Return HashiCorp's program. Raise Missing if it cannot be installed."""
    return _from_conda_forge("Terraform", (release,)) / "bin/terraform"


def install_tflint() -> Path:
    """Return the program. Raise Missing if it cannot be installed."""
    return _from_conda_forge("tflint", (TFLINT,)) / "bin/tflint"


def install_checkov() -> Path:
    """Return the program. Raise Missing if it cannot be installed."""
    return _in_virtualenv(CHECKOV) / "bin/checkov"


def install_trivy() -> Path:
    """Return the program. Raise Missing if it cannot be installed."""
    return _from_conda_forge("trivy", (TRIVY,)) / "bin/trivy"


def install_aws_cli() -> Path:
    """Return the program. Raise Missing if it cannot be installed."""
    return _in_virtualenv(AWS_CLI) / "bin/aws"


def _in_virtualenv(requirement: str) -> Path:
    """Install a program that pins boto3 or botocore, and return its virtualenv."""
    folder = cache_root() / requirement.replace("==", "-")
    pip = [str(folder / "bin/pip"), "install", "-q", "--disable-pip-version-check", "--no-compile", requirement]
    return _install_once(requirement.partition("=")[0], folder, [sys.executable, "-m", "venv", str(folder)], pip)


def _from_conda_forge(name: str, packages: tuple[str, ...]) -> Path:
    folder = cache_root() / "-".join([name.lower(), *(each.partition("=")[2] for each in packages)])
    return _install_once(
        name, folder, ["micromamba", "create", "-y", "-q", "-p", str(folder), "-c", "conda-forge", *packages]
    )


def _install_once(name: str, folder: Path, *commands: list[str]) -> Path:
    folder.parent.mkdir(parents=True, exist_ok=True)
    with locked(folder.with_suffix(".lock")):
        if not folder.joinpath("complete").exists():
            shutil.rmtree(folder, ignore_errors=True)
            for argv in commands:
                if shutil.which(argv[0]) is None:
                    raise Missing(f"{name} is not installed, and installing it needs {argv[0]}")
                done = subprocess.run(argv, capture_output=True, text=True, timeout=INSTALL_SECONDS)
                if done.returncode:
                    raise Missing(f"{name} could not be installed: {(done.stderr or done.stdout)[-2000:]}")
            folder.joinpath("complete").touch()
    return folder


class Tofu:
    """A runner of `tofu` in a root module. All commands share one provider process."""

    def __init__(self, program: list[str], folder: Path, variables: Mapping[str, str]) -> None:
        self._program, self.folder, self._environment = program, folder, variables

    def __call__(self, *arguments: str, codes: tuple[int, ...] = (0,)) -> str:
        return self._run(self._program, arguments, codes)

    def shell(self, script: str, codes: tuple[int, ...] = (0,)) -> str:
        """Run commands as a user pastes them, with `terraform` for OpenTofu, and with the AWS CLI if they need it.

        No shell option is set, so the exit code is that of the last command.
        """
        *prefix, program = self._program
        needs_aws_cli = "aws " in script or "check_plan.py" in script
        path = f'PATH="$PATH:{install_aws_cli().parent}"' if needs_aws_cli else ""
        setup = f'terraform() {{ {program} "$@"; }}; export TF_CLI_ARGS=-no-color {path}'
        setup += " AWS_DEFAULT_REGION=$AWS_REGION"
        return self._run([*prefix, "bash"], ("-c", f"{setup}\n{script}\nexit $?"), codes)

    def _run(self, program: Sequence[str], arguments: Sequence[str], codes: tuple[int, ...]) -> str:
        began = time.monotonic()
        done = subprocess.run(
            [*program, *arguments], cwd=self.folder, env=dict(self._environment), timeout=COMMAND_SECONDS,
            stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
        )  # fmt: skip
        print(f"tofu {arguments[0]}: {done.returncode}, {time.monotonic() - began:.0f} s", flush=True)
        if done.returncode not in codes:
            raise Failed(f"tofu {' '.join(arguments)} ended with {done.returncode}: {done.stdout[-6000:]}")
        return done.stdout

    def apply(self) -> str:
        return self("apply", "-auto-approve", "-no-color")

    def kill_apply(self, when: Callable[[], object]) -> None:
        """Start `apply`, and send it SIGKILL once the condition holds, as when a CI runner is lost."""
        log, deadline = self.folder / "killed.log", time.monotonic() + COMMAND_SECONDS
        with log.open("w") as output, subprocess.Popen(
            [*self._program, "apply", "-auto-approve", "-no-color"], cwd=self.folder, env=dict(self._environment),
            stdin=subprocess.DEVNULL, stdout=output, stderr=subprocess.STDOUT,
        ) as process:  # fmt: skip
            try:
                while not when():
                    if process.poll() is not None or time.monotonic() > deadline:
                        raise Failed(f"tofu apply never reached the point to be killed at: {log.read_text()[-6000:]}")
                    time.sleep(0.5)
            finally:
                process.kill()

    def destroy(self) -> str:
        return self("destroy", "-auto-approve", "-no-color")

    def changes(self) -> str:
        """Return the output of `plan`, or "" if there are no changes."""
        shown = self("plan", "-detailed-exitcode", "-no-color", codes=(0, 2))
        return "" if "\nNo changes." in shown else shown

    def planned(self) -> dict[str, list[str]]:
        """Return the actions that `plan` has for each resource that it would change."""
        self("plan", "-no-color", "-out=tfplan")
        shown = next(line for line in self("show", "-json", "tfplan").splitlines() if line.startswith("{"))
        actions = {each["address"]: each["change"]["actions"] for each in json.loads(shown).get("resource_changes", [])}
        return {address: each for address, each in actions.items() if each not in (["no-op"], ["read"])}

    def as_terraform(self, release: str = TERRAFORM) -> Tofu:
        """Return HashiCorp's program, with the same folder and provider. Raise Missing if it cannot be installed."""
        attach = self._environment["TF_REATTACH_PROVIDERS"].replace("opentofu.org", "terraform.io")
        program = [*self._program[:-1], str(install_terraform(release))]
        return Tofu(program, self.folder, {**self._environment, "TF_REATTACH_PROVIDERS": attach})

    def provider_variables(self) -> dict[str, str]:
        """Return the environment variables with which another process of OpenTofu uses this provider."""
        return {name: value for name, value in self._environment.items() if name.startswith(("TF_", "GO"))}

    def outputs(self) -> Any:
        return {name: each["value"] for name, each in json.loads(self("output", "-json")).items()}


@contextmanager
def tofu(
    folder: Path, endpoint: str, region: str, prefix: tuple[str, ...] = (), credentials: Mapping[str, str] | None = None
) -> Iterator[Tofu]:
    """Yield a runner for a root module.

    prefix: a command that enters the endpoint's network namespace.
    credentials: environment variables that replace the administrator's.
    """
    installed = install()
    [provider] = installed.glob(PROVIDER)
    # S3's tagging calls go to ACCOUNT.HOST, which does not resolve. With a proxy, no lookup is needed.
    account = {**environment(endpoint, region), "AWS_EC2_METADATA_DISABLED": "true", "HTTP_PROXY": endpoint}
    variables = {"PATH": os.environ["PATH"], "HOME": str(folder), "CHECKPOINT_DISABLE": "1", **account}
    variables.update(QUIET, **LAZY_GC, **(credentials or {}))
    with subprocess.Popen(
        [*prefix, provider, "-debug"], stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True, env=variables
    ) as process:
        try:
            assert process.stdout
            line = next(each for each in process.stdout if "TF_REATTACH_PROVIDERS=" in each)
            attach = line.split("'")[1].replace("registry.terraform.io", "registry.opentofu.org")
            program = [*prefix, str(installed / "bin/tofu")]
            yield Tofu(program, folder, {**variables, "TF_REATTACH_PROVIDERS": attach})
        finally:
            process.terminate()


def copy_module(folder: Path) -> None:
    """Copy the module and the parts of the collection that it reads, in the layout of a checkout."""
    ignored = shutil.ignore_patterns("__pycache__", ".terraform*", "*.tfstate*")
    for part in MODULE_DIRECTORIES:
        shutil.copytree(ROOT / part, folder / part, ignore=ignored)


def copy_example(folder: Path, name: str) -> Path:
    """Copy an example, with a local substitute for the VPC module. Return its directory."""
    copy_module(folder)
    shutil.copytree(ROOT / "tests/support/terraform/vpc", folder / "vpc")
    example = folder / "terraform/examples" / name
    main = example / "main.tf"
    text, count = re.subn(r'"terraform-aws-modules/vpc/aws"\n +version += .*', '"../../../vpc"', main.read_text())
    assert count == 1
    main.write_text(text)
    return example


def take_readmes_block(example: Path) -> None:
    """Replace the example's module block with that of the project's README, and adjust its source."""
    [block] = re.findall(r'^module "nat" \{\n.*?^\}\n', (ROOT / "README.md").read_text(), re.DOTALL | re.MULTILINE)
    block = re.sub(r"source( *)= .*", r'source\1= "../.."', block)
    main = example / "main.tf"
    before, _own, after = re.split(r'(^module "nat" \{\n.*?^\}\n)', main.read_text(), flags=re.DOTALL | re.MULTILINE)
    main.write_text(before + block + after)


if __name__ == "__main__":
    try:
        install()
    except Missing as why:
        sys.exit(str(why))
