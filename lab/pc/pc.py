# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""A QEMU VM without hardware acceleration that supports network interface hot-plugging.

Its networks terminate in QEMU and reach only two loopback ports of this process.
"""

from __future__ import annotations

import json
import socket
import subprocess
import threading
import time
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from types import TracebackType

from qemu.qmp.legacy import QEMUMonitorProtocol

from lab.hosts.wait import wait_until

BOOT_SECONDS = 1800.0  # one that counts its instructions takes 60 s of a core, and a busy machine gives it few
UNPLUG_SECONDS = 60.0  # a port of PCI Express waits 5 s for somebody who changes his mind
MEMORY = 1024  # MiB
BOOT = "root=/dev/nvme0n1 rw quiet cloud-init=disabled maxcpus=1 systemd.condition_needs_update=0"
SECOND_CPU = "/sys/devices/system/cpu/cpu1/online"  # not for the boot: each PC is to take one of this machine's
# A PCI device itself, as EC2's are. Before a virtio link udev has its bus to see to, which takes longer than the agent.
PLUGGED = "vmxnet3"
SLOTS = {"disk": 3, "metadata": 4, "primary": 5, "eni": 6}  # udev names a link after its slot: ens5 and ens6, as on EC2


@dataclass(frozen=True)
class Machine:
    """How QEMU makes a PC of an architecture. `console` and `orders`: what the kernel calls two serial ports."""

    emulator: str
    console: str
    orders: str
    orders_port: str  # QEMU's option for the second port
    has_root_ports: bool  # PCI Express: each slot is a port of its own

    def slot(self, name: str) -> dict[str, str]:
        """The properties by which QEMU puts a device into its slot."""
        return {"bus": f"slot{SLOTS[name]}"} if self.has_root_ports else {"addr": str(SLOTS[name])}


MACHINES = {
    "amd64": Machine("qemu-system-x86_64 -machine pc", "ttyS0", "ttyS1", "-serial chardev:orders", False),
    # By its firmware it has ACPI and SMBIOS, as on EC2. Graviton 2 has these cores.
    "arm64": Machine(
        "qemu-system-aarch64 -machine virt -cpu neoverse-n1 -bios /usr/share/qemu-efi-aarch64/QEMU_EFI.fd",
        "ttyAMA0",
        "ttyS0",
        "-device pci-serial,chardev=orders",
        True,
    ),
}


@dataclass(frozen=True)
class Place:
    """Where the PC finds itself: an address of its own in a VPC's subnet, and what it reaches from there.

    `ec2` and `metadata`: ports on this machine's loopback.
    """

    instance_id: str
    subnet: str
    gateway: str
    address: str
    endpoint: str
    ec2: int
    metadata: int


class PcError(Exception):
    """The PC did not do what it was told, or not in time."""


class Pc:
    """A PC with power while the context lasts. `folder` takes its sockets and its console; `options` are QEMU's."""

    def __init__(self, architecture: str, kernel: Path, disk: Path, folder: Path, place: Place, *options: str) -> None:
        (file,) = kernel.glob("boot/vmlinuz-*")
        self._machine = MACHINES[architecture]
        self._argv = [*_qemu(self._machine, file, disk, folder, place), *options]
        self._folder = folder
        self._lock = threading.Lock()

    def __enter__(self) -> Pc:
        self._process = subprocess.Popen(
            self._argv, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True
        )
        try:
            self._connect()
        except BaseException:
            self._power_off()
            raise
        return self

    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        with self._lock:  # the last detach may still be pulling the interface out
            self._monitor.close()
        self._serial.close()
        self._power_off()

    def run(
        self, argv: Sequence[str], environment: Mapping[str, str] | None = None, timeout: float = 60.0
    ) -> subprocess.CompletedProcess[str]:
        """Run a command as root on the PC. Raises PcError if it has not ended after `timeout` seconds."""
        order = {"argv": list(argv), "environment": dict(environment or {}), "timeout": timeout}
        self._serial.settimeout(timeout + 30)
        self._serial.sendall(json.dumps(order).encode() + b"\n")
        answer = json.loads(self._answers.readline())
        if answer["returncode"] is None:
            raise PcError(f"{' '.join(argv)}: {answer['stderr']}")
        return subprocess.CompletedProcess(list(argv), answer["returncode"], answer["stdout"], answer["stderr"])

    def plug(self, mac: str) -> None:
        """Plug a network interface in."""
        with self._lock:
            self._monitor.cmd(
                "device_add", driver=PLUGGED, netdev="eni", id="eni", mac=mac, **self._machine.slot("eni")
            )

    def unplug(self) -> None:
        """Pull it out: returns when it has left the PC. Raises PcError."""
        with self._lock:
            self._monitor.clear_events()
            self._monitor.cmd("device_del", id="eni")
            end = time.monotonic() + UNPLUG_SECONDS
            while time.monotonic() < end:
                event = self._monitor.pull_event(wait=end - time.monotonic())
                if event and event["event"] == "DEVICE_DELETED" and event["data"].get("device") == "eni":
                    return
            raise PcError(f"the interface is still in the PC after {UNPLUG_SECONDS:g} s")

    def _connect(self) -> None:
        for name in ("monitor", "serial"):
            wait_until(f"QEMU makes its {name}", (self._folder / name).exists, 30, self._output)
        self._monitor = QEMUMonitorProtocol(str(self._folder / "monitor"))
        self._monitor.connect()
        self._serial = socket.socket(socket.AF_UNIX)
        self._serial.connect(str(self._folder / "serial"))
        self._serial.settimeout(BOOT_SECONDS)
        self._answers = self._serial.makefile("rb")
        try:
            greeting = self._answers.readline()
        except TimeoutError:
            greeting = b""
        if not greeting:
            raise PcError(f"the PC has not booted within {BOOT_SECONDS:g} s. {self._output()}")
        self.run(["sh", "-c", f"echo 1 >{SECOND_CPU}"])

    def _output(self) -> str:
        """What its console and QEMU have said last."""
        console = self._folder / "console"
        lines = console.read_text(errors="replace").splitlines()[-20:] if console.exists() else []
        if self._process.poll() is not None and self._process.stdout:
            lines += self._process.stdout.read().splitlines()
        return "\n".join(lines)

    def _power_off(self) -> None:
        self._process.kill()
        self._process.communicate()


def _qemu(machine: Machine, kernel: Path, disk: Path, folder: Path, place: Place) -> list[str]:
    def network(name: str, net: str, host: str, *more: str) -> list[str]:
        options = ["user", f"id={name}", "restrict=on", "ipv6=off", f"net={net}", f"host={host}", *more]
        return ["-netdev", ",".join(options)]

    def forward(address: str, port: int) -> str:
        return f"guestfwd=tcp:{address}:80-cmd:socat - TCP4:127.0.0.1:{port}"

    def device(name: str, kind: str) -> list[str]:
        return ["-device", ",".join([kind, *map("=".join, machine.slot(name).items())])]

    def root_port(number: int) -> list[str]:
        return ["-device", f"pcie-root-port,id=slot{number},addr={number},chassis={number},slot={number}"]

    return [
        *["setpriv", "--pdeathsig", "KILL"],  # no PC outlives the tests
        *f"{machine.emulator} -accel tcg -smp 2 -m {MEMORY} -nodefaults -display none -no-reboot".split(),
        *["-smbios", f"type=2,asset={place.instance_id}"],
        *["-kernel", str(kernel), "-append", f"{BOOT} console={machine.console}"],
        *(argument for number in SLOTS.values() if machine.has_root_ports for argument in root_port(number)),
        *["-drive", f"file={disk},format=raw,if=none,id=disk,cache=unsafe"],
        *device("disk", "nvme,drive=disk,serial=disk"),
        *["-serial", f"file:{folder / 'console'}"],
        *["-chardev", f"socket,id=orders,path={folder / 'serial'},server=on,wait=off", *machine.orders_port.split()],
        *["-qmp", f"unix:{folder / 'monitor'},server=on,wait=off"],
        *network(
            "primary", place.subnet, place.gateway, f"dhcpstart={place.address}", forward(place.endpoint, place.ec2)
        ),
        *device("primary", "virtio-net-pci,netdev=primary"),
        *network("metadata", "169.254.169.0/24", "169.254.169.1", forward("169.254.169.254", place.metadata)),
        *device("metadata", "virtio-net-pci,netdev=metadata"),
        *network("eni", place.subnet, place.gateway),
    ]
