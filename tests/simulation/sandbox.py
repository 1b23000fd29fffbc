# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Load a private copy of the node library whose clock, files, kernel and network are those of the simulation.

Nothing global is patched, so two versions can run in one cluster. Each model acts on the node of the calling task.
"""

from __future__ import annotations

import builtins
import contextlib
import functools
import io
import queue
import socket
import tempfile
from pathlib import Path
from types import ModuleType
from types import SimpleNamespace as Model

from greenlet import getcurrent

from lab import ROOT, released
from tests.simulation.ec2 import Connection

from . import scheduler

SOURCE_DIRS = {"evernat": "agent", "_evernat_core": "plugins/module_utils"}
CURRENT = "current"  # the working tree, as opposed to a commit
FULLY_MODELED = (CURRENT, "0a3eb19e")  # earlier releases run without NAT64, the path checks and the incidents


def node():
    return getcurrent().process.node


def nothing(*_arguments, **_options):
    return None


class File(io.StringIO):
    def __init__(self, path, mode="r", **_options):
        self.files, self.path = node().files, path
        if mode == "w":
            self.files[path] = ""
        if path not in self.files:
            raise FileNotFoundError(path)
        super().__init__(self.files[path])

    def write(self, text):
        self.files[self.path] += text


@contextlib.contextmanager
def lock(service_id, _deadline, _action=""):
    member = node().members[service_id]
    member.lock_owner = getcurrent().process
    yield True
    member.lock_owner = None


class Link:
    """The kernel state of one service: it is either fully configured or absent."""

    def __init__(self, _mac, ip, *_rest, **_options):
        self.member = next(each for each in node().members.values() if each.private_ip == ip)

    def is_up(self, _kernel):
        return self.member.is_active


def connect_from(server, timeout, source):
    member = Link(None, source[0]).member
    if not member.carries_traffic() or (server[0].startswith("ec2.") and not node().reaches_ec2()):
        scheduler.sleep(timeout)
        raise TimeoutError
    return contextlib.nullcontext(Model(getpeername=lambda: ("192.0.2.1", 443)))


def ping_peer(settings):
    member = node().members[settings.service_id]
    if not member.peer_answers():
        scheduler.sleep(0.2)
    return member.peer_answers()


MODELS = {
    "time": scheduler,
    "threading": scheduler,
    "queue": Model(SimpleQueue=scheduler.SimpleQueue, Empty=queue.Empty),
    "random": Model(Random=lambda: node().world.dice),
    "subprocess": Model(),
    "socket": Model(create_connection=connect_from, inet_aton=socket.inet_aton),
    "os": Model(
        path=Model(exists=lambda path: path in node().files, isdir=lambda _path: True),
        unlink=lambda path: node().files.pop(path, ""),
        stat=File,  # only asked for files that do not exist
    ),
    "evernat.aws.imds": Model(Metadata=nothing, find_instance_id=lambda _metadata, _timeout: node().name),
    "evernat.aws.own_interface": Model(why_unfit=lambda *_arguments, **_options: ""),
    "evernat.aws.resolver": Model(connect=lambda name, port, timeout, ip: connect_from((name, port), timeout, (ip, 0))),
    "evernat.aws.session": Model(ec2_client=lambda *_arguments, **_options: Connection(node())),
    "evernat.egress.condition": Model(is_stalled=nothing),
    "evernat.kernel.data_path": Model(DataPath=lambda *_arguments: Model(answer=lambda _verb: [])),
    "evernat.kernel.icmp": Model(),
    "evernat.kernel.netlink": Model(Netlink=lambda: contextlib.nullcontext(Model(links=nothing))),
    "evernat.kernel.netconfig": Model(
        HostError=type("HostError", (Exception,), {}),
        LinkConfig=None,
        find_link=lambda _mac, _links: True,
        PermanentLinkConfig=type("Config", (Link,), {"mac": "", "ip": ""}),
        Netlink=contextlib.nullcontext,
        read_view=lambda _config: Model(link=True),
        wait_for_link=lambda _mac, _deadline: True,
        faults=lambda _view, config: [] if config.member.is_active else ["no address"],
        missing_for_start=nothing,
        prepare=nothing,
        configure=lambda config: config.member.set_active(True),
        tear_down=lambda config: config.member.set_active(False),
    ),
    "evernat.kernel.syn_probe": Model(client_address=nothing, ProbeUnavailable=OSError),
    "evernat.pacemaker.maintenance": Model(is_on=lambda _resource: node().world.pacemaker.is_in_maintenance),
    "evernat.replication.commit": Model(Commit=nothing),
    "evernat.replication.conntrackd": Model(ReplicaError=type("Error", (Exception,), {}), run_in_background=None),
    "evernat.replication.follower": Model(MultiServiceFollower=nothing),
    "evernat.resources.eip.mirror": Model(enable=nothing, disable=nothing),
    "evernat.resources.eip.resend": Model(),
    "evernat.resources.guard": Model(answers=ping_peer),
    "evernat.resources.monitor": Model(monitor=None, reload_agent=None),
    "evernat.resources.repair": Model(),
    "evernat.state.findings": Model(write=nothing, NOT_FORWARDING=""),
    "evernat.state.moves": Model(record=nothing),
    "evernat.util.lock": Model(Lock=lock, is_locked=lambda service_id: node().members[service_id].is_locked()),
    "evernat.util.process": Model(
        NOT_RUN=127, TIMED_OUT=-1, run=lambda argv, _seconds: node().world.pacemaker.command(node(), argv)
    ),
    "evernat.watcher.tcp_probe": Model(TcpProbe=None),
}


class Library:
    """One version of the node library. `library["evernat.watcher.loop"]` imports a module."""

    def __init__(self, root):
        self._sources = {
            ".".join(path.relative_to(root / folder).with_suffix("").parts).removesuffix(".__init__"): (
                path.read_text(),
                str(path),
            )
            for package, folder in SOURCE_DIRS.items()
            for path in (root / folder / package).rglob("*.py")
        }
        self._modules = dict(MODELS)
        self._builtins = {**vars(builtins), "__import__": self._import, "open": File}

    def __getitem__(self, name):
        if name not in self._modules:
            module = self._modules[name] = ModuleType(name)
            module.__builtins__ = self._builtins
            exec(compile(*self._sources[name], "exec"), vars(module))
        return self._modules[name]

    def _import(self, name, importer=None, _locals=None, fromlist=(), level=0):
        if level:
            name = f"{importer['__name__'].rsplit('.', level)[0]}.{name}".rstrip(".")
        if name not in self._sources and name not in MODELS:
            return __import__(name, fromlist=fromlist or ())
        for child in fromlist or ():
            if f"{name}.{child}" in self._sources:
                setattr(self[name], child, self[f"{name}.{child}"])
        return self[name]


@functools.cache
def load(version):
    """Return the library of the working tree (CURRENT) or of a commit."""
    if version == CURRENT:
        return Library(ROOT)
    with tempfile.TemporaryDirectory() as folder:
        released.unpack(version, Path(folder))
        return Library(Path(folder))
