# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run the egress filter's rules and its unprivileged daemon on top of the NAT rules of data_path.py."""

from __future__ import annotations

import contextlib
import json
import os
import shlex
import shutil
import socket
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import jinja2
from ansible_collections.evernat.aws.plugins.plugin_utils._egress.plan import plan

from lab import ROOT
from lab.hosts import image
from tests.support.netns import data_path, egress_cases, egress_servers

SECONDS = 60.0
NOBODY = 65534
PRELUDE = """
import json, sys
sys.path.insert(0, "library")
from evernat.egress import allow_list, daemon, files, revocation
files.data_path.EGRESS_RULES_FILE = "egress.rules"
files.POLICY_FILE, files.STATUS_FILE, files.SEEN_FILE, files.NAMES_FILE = "egress.json", "status", "seen", "names"
"""
DAEMON = "sys.exit(daemon.main(lambda level, **fields: print(json.dumps(fields, default=str), flush=True)))"
UNPRIVILEGED = (
    f"setpriv --reuid {NOBODY} --regid {NOBODY} --clear-groups --inh-caps +net_admin --ambient-caps +net_admin"
)
TEMPLATES = jinja2.Environment(
    loader=jinja2.FileSystemLoader(ROOT / "roles/router/templates"), trim_blocks=True, undefined=jinja2.StrictUndefined
)
TEMPLATES.filters.update(bool=bool)


def wait_for(condition: Callable[[], object], what: str) -> None:
    deadline = time.monotonic() + SECONDS
    while not condition():
        assert time.monotonic() < deadline, f"waited {SECONDS} s for {what}"
        time.sleep(0.05)


class World:
    """A client, a NAT node and the servers. All files are in `folder`."""

    def __init__(self, path: data_path.DataPath, folder: Path, address: str, cleanup: contextlib.ExitStack) -> None:
        self.path, self.folder, self._cleanup = path, folder, cleanup
        self.services = [{"address": address, "client_cidrs": ["10.0.2.0/24"]}]
        if address == data_path.SERVICE_ADDRESS:
            self.services = [data_path.SERVICE]
        self.daemon: subprocess.Popen[bytes] | None = None

    def command(self, part: str, argv: list[str]) -> list[str]:
        """Return a command that runs in a namespace, with the test's resolver and its own /run."""
        mounts = f"mount --bind {self.folder}/resolv.conf /etc/resolv.conf; mount -t tmpfs none /run"
        # If /etc/resolv.conf is a link into /run, the second mount has hidden its target.
        relink = '[ -e /etc/resolv.conf ] || install -D resolv.conf "$(readlink -m /etc/resolv.conf)"'
        script = f"cd {self.folder}; {mounts}; {relink}; exec {shlex.join(argv)}"
        return ["ip", "netns", "exec", self.path.namespace(part), "sh", "-ec", script]

    def spawn(self, part: str, argv: list[str], output: str) -> subprocess.Popen[bytes]:
        with open(self.folder / output, "ab") as file:
            process = subprocess.Popen(self.command(part, argv), stdout=file)
        self._cleanup.callback(process.wait, SECONDS)
        self._cleanup.callback(process.kill)
        return process

    def python(self, code: str) -> list[str]:
        environment = ["env", "SSL_CERT_FILE=ca.pem", "NOTIFY_SOCKET=notify", "MALLOC_ARENA_MAX=1"]
        return [*UNPRIVILEGED.split(), *environment, "/usr/bin/python3", "-IS", "-c", PRELUDE + code]

    def start(self) -> None:
        if self.daemon is None or self.daemon.poll() is not None:
            (self.folder / "status").unlink(missing_ok=True)
            self.daemon = self.spawn("host", self.python(DAEMON), "log")
        mtime = (self.folder / "egress.json").stat().st_mtime_ns
        wait_for(lambda: self.daemon.poll() is not None or self.status().get("policy_mtime") == mtime, "the policy")
        assert self.daemon.poll() is None

    def configure(self, mode: str = "enforce", allow: list[str] = egress_cases.ALLOW, **more: Any) -> None:
        """Apply a value of router_egress in the role's order."""
        self.install(mode, allow, **more)
        self.start()
        self.host("load_egress")

    def install(self, mode: str, allow: list[str], **more: Any) -> None:
        """Write the files for a value of router_egress."""
        egress = plan({"mode": mode, "allow": allow, **more}, self.services)
        revoke = ["env", "-C", str(self.folder), *self.python("sys.exit(revocation.main())")]
        variables = {
            "__router_egress": egress,
            "__router_egress_rules": self.folder / "egress.rules",
            "__router_egress_exemption": self.folder / "exemption",
            "__router_egress_revoke": shlex.join(revoke),
            "__router_wanted": {"replication": True, "mark": 0x45},
            "family": "ip",
        }
        for name in ("egress.rules", "egress.sh", "iptables.sh"):
            (self.folder / "next").write_text(TEMPLATES.get_template(f"{name}.j2").render(variables) + "\n")
            (self.folder / "next").replace(self.folder / name)
        if not (self.folder / "egress.json").exists():
            (self.folder / "egress.json").write_text(egress["policy_text"] + "\n")

    def host(self, script: str) -> str:
        """Run a script on the node, with the functions of egress.sh.j2."""
        functions = f'missing() {{ echo "$1"; }}; . {self.folder}/iptables.sh; . {self.folder}/egress.sh'
        return self.path.shell("host", f"{functions}; {script}").stdout

    def attempt(self, argv: list[str], http3: bool = False) -> str:
        root = ["chroot", str(image.ensure("trixie"))] if http3 else []
        done = data_path.run(*self.command("client", [*root, *argv]), check=False)
        return egress_cases.outcome(done.returncode, done.stderr)

    def connect(self, address: str, port: int = 443, client: str = data_path.CLIENTS[0]) -> socket.socket:
        connection = self.path.tcp("client", client)
        connection.settimeout(SECONDS)
        connection.connect((address, port))
        return connection

    def tls(self, name: str, port: int = 443, client: str = data_path.CLIENTS[0]) -> socket.socket:
        plain = self.connect(egress_servers.GOOD, port, client)
        return self._cleanup.enter_context(egress_cases.client_context().wrap_socket(plain, server_hostname=name))

    def status(self) -> dict[str, Any]:
        file = self.folder / "status"
        return json.loads(file.read_text()) if file.exists() else {}

    def logged(self, **fields: object) -> list[dict[str, Any]]:
        lines = map(json.loads, (self.folder / "log").read_text().split("\n")[:-1])
        return [line for line in lines if fields.items() <= line.items()]

    def wait_for_log(self, **fields: object) -> None:
        wait_for(lambda: self.logged(**fields), f"a log line with {fields}")

    def allow_list(self) -> str:
        """Stop the daemon, which saves its record, and return what `evernat egress list` prints."""
        self.daemon.terminate()
        assert self.daemon.wait(SECONDS) == 0
        render = self.python("print(allow_list.render(files.read_seen(), files.read_policy()))")
        return data_path.run(*self.command("host", render)).stdout


@contextlib.contextmanager
def world(kind: str, router: Path, servers: str = egress_servers.__file__) -> Iterator[World]:
    """Yield a node with the NAT rules of one of data_path.KINDS. The filter is still off."""
    with contextlib.ExitStack() as cleanup:
        folder = Path(cleanup.enter_context(tempfile.TemporaryDirectory(prefix="evernat-egress-")))
        cleanup.callback(os.umask, os.umask(0o022))
        shutil.copytree(ROOT / "agent", folder / "library")
        shutil.copytree(ROOT / "plugins/module_utils/_evernat_core", folder / "library/_evernat_core")
        data_path.run("chown", "-R", str(NOBODY), str(folder))
        (folder / "resolv.conf").write_text(f"nameserver {egress_servers.RESOLVER}\n")
        path = cleanup.enter_context(data_path.data_path(folder.name))
        path.load(router)
        path.ip("client", "link set eth0 gso_max_segs 1")  # segments as on a wire
        path.ip("internet", f"route add local {egress_servers.NETWORK} dev lo")
        # As on EC2, a reset that follows the main routing table never reaches the client.
        path.ip("host", "link add primary up type veth peer name nowhere", "route add 10.0.2.4/30 dev primary")
        made = World(path, folder, data_path.SERVICE_ADDRESS if kind == "services" else data_path.ENI_ADDRESS, cleanup)
        made.spawn("internet", [sys.executable, servers, "."], "servers")
        wait_for((folder / "servers").read_text, "the servers")
        yield made
