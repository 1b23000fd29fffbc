# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run the commands of the README and of the Ansible tutorial verbatim on a fresh Debian system.

They run as an ordinary user with sudo, in a clone of this repository. Only the IDs from the user's VPC are substituted
into the examples.
"""

from __future__ import annotations

import os
import re
import shlex
import socket
import ssl
import subprocess
import sys
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

import pytest

from lab import ROOT
from lab.aws import tls
from lab.aws.listener import Listener, bound_socket
from lab.hosts import image
from lab.hosts.host import File, Host
from lab.lab import CHECK_IP_ADDRESS, CHECK_IP_NAME, QUICK_DELAYS, Delays, Lab, LabSettings
from lab.netns import enter
from lab.operator import amazon_tarball, changed_in
from lab.vpc.fabric import SERVER_ADDRESSES
from tests.support.acceptance import inventory
from tests.support.docs import manual, tutorial
from tests.support.e2e.new_vpc_lab import NewVpcLab
from tests.support.e2e.registries import GIT, NAMES, Registries

LIMIT = 1800.0  # seconds for one command
PYTHONS = {"bookworm": "3.11", "trixie": "3.13"}
REGISTRIES_ADDRESS = SERVER_ADDRESSES[0]
HOME = "/home/admin"
AUTHORITY = "/usr/local/share/ca-certificates/lab.crt"
INVENTORY = "playbooks/inventory/evernat.aws_ec2.yml"


def section_of(readme: str, heading: str) -> str:
    return readme.partition(f"\n## {heading}\n")[2].partition("\n## ")[0]


def blocks_of(section: str) -> list[str]:
    """Return the code blocks that name no language, as printed."""
    blocks = re.findall(r"^```([^\n]*)\n(.*?)^```$", section, re.MULTILINE | re.DOTALL)
    return [block.strip() for language, block in blocks if not language]


SECTION = section_of((ROOT / "README.md").read_text(), "Deploy with Ansible")
PREPARE, SITE = blocks_of(SECTION)
COPY = PREPARE.splitlines()[-1].strip()
(ACTIVATE,) = re.findall(r"\. \S+/activate", PREPARE)
PLAY = [SITE, *re.findall(r"^\| `(ansible-playbook [^`]+)` \|", SECTION, re.MULTILINE)]
(EXAMPLE,) = re.findall(r"(\w+)\.example\.yml", COPY)


@dataclass(frozen=True)
class Controller:
    """A Debian with a clone of this repository, into which its user has logged in."""

    host: Host
    lab: Lab

    def type(self, *lines: str) -> str:
        """Run commands in a shell that begins in the clone, and return their output. Each must succeed."""
        script = " &&\n".join(["cd evernat.aws", *lines])
        done = self.host.run(["runuser", "--login", "admin", "--command", script], timeout=LIMIT)
        assert done.returncode == 0, f"{lines[-1]}\n{done.stdout[-3000:]}\n{done.stderr[-1000:]}"
        return done.stdout

    def fill_in(self, file: str) -> str:
        """A command that gives an example the ids of this VPC in place of its own."""
        known = {
            f"{kind}-0123456789abcdef{number}": own
            for number, zone in enumerate(self.lab.account.zones)
            for kind, own in (("subnet", zone.public_subnet_id), ("rtb", zone.private_route_table_id))
        }
        return f"sed -i {shlex.quote('; '.join(f's/{old}/{new}/' for old, new in known.items()))} {file}"


def snapshot(folder: Path) -> Path:
    """A bare repository with this checkout as it is, with what is not committed."""
    names = ("AUTHOR_NAME", "AUTHOR_EMAIL", "COMMITTER_NAME", "COMMITTER_EMAIL")
    own = {"GIT_INDEX_FILE": str(folder / "index"), **{f"GIT_{name}": "tests@example.com" for name in names}}
    bare = folder / "bare"

    def git(*arguments: str, place: Path = ROOT) -> str:
        argv = ["git", "-C", str(place), *arguments]
        return subprocess.run(
            argv, check=True, capture_output=True, text=True, env={**os.environ, **own}
        ).stdout.strip()

    git("init", "--quiet", "--bare", "--initial-branch=main", str(bare))
    git("add", "--all")
    git("push", "--quiet", str(bare), f"{git('commit-tree', git('write-tree'), '-m', 'as it is')}:refs/heads/main")
    git("update-server-info", place=bare)
    return bare


def wheels(release: str, folder: Path) -> Path:
    """What `pip install` of the README fetches, for that release's Python."""
    (names,) = [found.split() for found in re.findall(r"pip install (.+) &&", PREPARE)]
    target = ["--only-binary=:all:", f"--python-version={PYTHONS[release]}", f"--dest={folder}"]
    subprocess.run([sys.executable, "-m", "pip", "download", "--quiet", *target, *names], check=True, timeout=300)
    return folder


@contextmanager
def registries(lab: Lab, release: str, folder: Path) -> Iterator[None]:
    """In the lab's internet, under their names."""
    tarballs = [amazon_tarball()]
    app = Registries(wheels(release, folder / "wheels"), tarballs, snapshot(folder))
    certificate = tls.make_cert(tls.make_ca(lab.state / "ca"), NAMES, label="registries")
    socket_ = bound_socket(REGISTRIES_ADDRESS, 443, lab.fabric.internet_netns)
    listener = Listener(socket_, app, tls.server_context(certificate))
    try:
        yield
    finally:
        listener.stop()


def what_a_user_has(lab: Lab) -> Mapping[str, str | bytes | File]:
    """An ssh key, credentials, names that are resolved, and a company's certificate authority."""
    key = lab.state / ".ssh" / "id_ed25519"
    own_trust = ("AWS_CA_BUNDLE", "PIP_CERT", "SSL_CERT_FILE")  # not all of them look into Debian's store
    exported = {**lab.operator_environment(), **dict.fromkeys(own_trust, "/etc/ssl/certs/ca-certificates.crt")}
    names = {REGISTRIES_ADDRESS: " ".join(NAMES), CHECK_IP_ADDRESS: CHECK_IP_NAME}
    return {
        "/etc/hosts": "127.0.0.1 localhost controller\n" + "".join(f"{ip} {name}\n" for ip, name in names.items()),
        "/etc/systemd/network/00-operator.network": "[Match]\nName=*\n[Link]\nUnmanaged=yes\n",  # the lab's own
        "/etc/cloud/cloud-init.disabled": "",  # this machine is not on EC2
        "/etc/profile.d/aws.sh": "".join(f"export {key}={shlex.quote(value)}\n" for key, value in exported.items()),
        AUTHORITY: (lab.state / "ca" / "ca.crt").read_bytes(),
        f"{HOME}/.ssh/id_ed25519": File(key.read_bytes(), mode=0o600, owner=image.ADMIN_UID),
        f"{HOME}/.ssh/id_ed25519.pub": File(key.with_suffix(".pub").read_bytes(), owner=image.ADMIN_UID),
    }


@contextmanager
def fresh(release: str, folder: Path, kind: type[Lab] = Lab, delays: Delays = QUICK_DELAYS) -> Iterator[Controller]:
    """A fresh Debian beside an account with a VPC in two zones."""
    with (
        kind(LabSettings(name=f"control{release}", delays=delays, zones=2)) as lab,
        registries(lab, release, folder),
    ):
        host = Host("controller", image.ensure(release), lab.hosts_root, lab.operator_netns, hostname="controller")
        try:
            host.boot(what_a_user_has(lab))
            host.wait_running()
            host.run(["update-ca-certificates"], timeout=60, check=True)
            clone = f"git clone --quiet https://{GIT}/evernat.aws.git"
            for line in ("apt-get update", "apt-get install --yes git", f"runuser --login admin --command '{clone}'"):
                host.run(["sh", "-c", line], timeout=300, check=True)
            yield Controller(host, lab)
        finally:
            host.destroy()


def test_the_tutorial_works_and_leaves_nothing(tmp_path: Path) -> None:
    """This runs before the module's fixture exists, so that there is one lab at a time."""
    with fresh("trixie", tmp_path, NewVpcLab, Delays(association=2.0, route=2.0)) as controller:
        empty = inventory(controller.lab.client)
        tutorial.follow("ansible", controller.type, f"{HOME}/variables")
        assert inventory(controller.lab.client) == empty


@pytest.fixture(scope="module", params=["trixie", pytest.param("bookworm", marks=pytest.mark.on_request)])
def controller(request: pytest.FixtureRequest, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Controller]:
    with fresh(request.param, tmp_path_factory.mktemp("controller")) as made:
        yield made


def seen_address(lab: Lab, client: str) -> str:
    """The address that the internet sees of a client."""
    authority = ssl.create_default_context(cafile=lab.state / "ca" / "ca.crt")

    def ask() -> bytes:
        with (
            socket.create_connection((CHECK_IP_ADDRESS, 443), timeout=10) as plain,
            authority.wrap_socket(plain, server_hostname=CHECK_IP_NAME) as connection,
        ):
            connection.sendall(f"GET / HTTP/1.0\r\nHost: {CHECK_IP_NAME}\r\n\r\n".encode())
            return b"".join(iter(lambda: connection.recv(4096), b""))

    return enter(lab.fabric.namespace(client), ask).decode().split()[-1]


def elastic_ips(lab: Lab) -> set[str]:
    return {each["PublicIp"] for each in lab.ec2.describe_addresses()["Addresses"]}


def test_the_readme_leads_to_a_pair_and_back(controller: Controller) -> None:
    controller.type(PREPARE)
    controller.type(controller.fill_in("pair.yml"))

    names = [name for line in PLAY for name in re.findall(r"(?:evernat\.aws\.|playbooks/)(\w+)", line)]
    assert names == ["site", "verify", "switchover", "upgrade", "teardown"]
    for name, line in zip(names, PLAY):
        changed = changed_in(controller.type(ACTIVATE, line))
        if name == "site":
            assert seen_address(controller.lab, controller.lab.account.zones[0].client) in elastic_ips(controller.lab)
        if name in ("site", "teardown"):
            assert changed > 0, line
            assert changed_in(controller.type(ACTIVATE, line)) == 0, line
        if name == "site":
            installed = "cd ~/.ansible/collections/ansible_collections/evernat/aws"
            found = controller.type(ACTIVATE, f"{installed} && ansible -i {INVENTORY} evernat_nat -m ping")
            assert found.count("SUCCESS") == 2, found


def test_the_other_kind_of_pair(controller: Controller) -> None:
    copy = COPY.replace(f"{EXAMPLE}.example.yml", "zones.example.yml")
    controller.type(copy, controller.fill_in("pair.yml"))
    controller.type(ACTIVATE, SITE)
    seen = {seen_address(controller.lab, zone.client) for zone in controller.lab.account.zones}
    assert len(seen) == 2
    assert seen <= elastic_ips(controller.lab)
    controller.type(ACTIVATE, PLAY[-1])


def test_a_commit_is_installed_as_documented(controller: Controller) -> None:
    lines = [line for _page, place, line in manual.commands() if place == "in-clone"]
    assert sum("ansible-galaxy collection install " in line for line in lines) == 2
    assert "evernat.aws:" in controller.type("rm -rf ~/.ansible", ACTIVATE, *lines)
