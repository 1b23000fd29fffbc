# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Add inter-AZ latency with a user-space relay, because not every kernel can delay packets.

    forward hook, after all filtering    marks inter-AZ packets
    egress hook of each interface's link redirects marked packets to the relay
    relay, a separate process            delays each frame, then sends it on that link

Segments keep their original size (virtio headers are passed through), so a bulk download needs few frames.
"""

from __future__ import annotations

import contextlib
import os
import select
import socket
import sys
import time
from collections import deque
from collections.abc import Iterable, Mapping

from lab.child import Child, module_in
from lab.vpc import namespaces

# One way. There and back others have measured 0.8 ms between zones of eu-west-1, and 0.9 to 1.1 ms in us-east-1.
DEFAULT_SECONDS = 0.0005
MARK = 90
ENTRY, EXIT = "zones", "zones-end"  # the link to the relay
START_SECONDS = 30.0
ETH_P_ALL, PACKET_OUTGOING = 0x0003, 4
SOL_PACKET, PACKET_VNET_HDR = 263, 15  # linux/if_packet.h
VNET_HEADER = 10  # bytes before each frame
ETHERTYPE = slice(VNET_HEADER + 12, VNET_HEADER + 14)
LARGEST = VNET_HEADER + 14 + 40 + 65535
SO_RCVBUFFORCE = 33
BUFFER = 64 << 20  # for bursts that a link between zones carries: a host may send all its connections at once
AT_ONCE = 64  # frames that are taken before others are sent

Links = Mapping[str, str]  # the router's device for each interface: that interface's MAC


def ruleset(zones: Mapping[str, Links]) -> str:
    """Pure: what marks packets between two or more zones and hands them to the relay, for nft -f."""
    marks = "".join(
        f"    iifname {_names(links)} oifname {_names(_elsewhere(zone, zones))} meta mark set {MARK}\n"
        for zone, links in sorted(zones.items())
    )
    devices = _names(device for links in zones.values() for device in links)
    return f"""\
table inet {ENTRY}
delete table inet {ENTRY}
table inet {ENTRY} {{
  chain crossing {{
    type filter hook forward priority filter + 10; policy accept;
{marks}  }}
}}
table netdev {ENTRY}
delete table netdev {ENTRY}
table netdev {ENTRY} {{
  chain leaving {{
    type filter hook egress devices = {devices} priority 0; policy accept;
    meta mark {MARK} fwd to "{ENTRY}"
  }}
}}
"""


def _elsewhere(zone: str, zones: Mapping[str, Links]) -> list[str]:
    return [device for other, links in zones.items() if other != zone for device in links]


def _names(devices: Iterable[str]) -> str:
    return "{ " + ", ".join(f'"{device}"' for device in sorted(devices)) + " }"


class ZoneLatency:
    """Delays packets between the zones of one VPC. `router`: its namespace. The relay runs once there are two zones."""

    def __init__(self, router: str, seconds: float) -> None:
        self._router = router
        self._seconds = seconds
        self._relay: Child | None = None

    def follow(self, zones: Mapping[str, Links]) -> None:
        """These links are in these zones from now on. Raises ChildError, NamespaceError."""
        if self._seconds <= 0 or len(zones) < 2:
            return
        if self._relay is None:
            self._relay = self._start()
        for links in zones.values():
            for device, mac in links.items():
                self._relay.say(f"{mac} {device}")
        # Also if nothing has changed: a link that was made anew has lost its hook.
        namespaces.nft(self._router, ruleset(zones))

    def _start(self) -> Child:
        lines = [f"link add {ENTRY} type veth peer name {EXIT}", f"link set {ENTRY} up", f"link set {EXIT} up"]
        namespaces.ip(self._router, lines)
        relay = Child(module_in(self._router, "lab.vpc.latency", str(self._seconds)))
        relay.prioritize()  # a starved relay cuts the AZs off from each other
        relay.line(START_SECONDS)
        return relay

    def close(self) -> None:
        """End the relay. Its link and rules go with the router's namespace."""
        if self._relay is not None:
            self._relay.end()
            self._relay = None


# --- the relay --------------------------------------------------------------------------------------------------------


def relay(seconds: float) -> None:
    """Keep each frame for so long; until standard input ends, which tells the device for each MAC."""
    entry, out = _open(ETH_P_ALL), _open(0)
    entry.setsockopt(socket.SOL_SOCKET, SO_RCVBUFFORCE, BUFFER)
    entry.bind((EXIT, ETH_P_ALL))
    entry.setblocking(False)
    devices: dict[bytes, str] = {}
    waiting: deque[tuple[float, bytes]] = deque()
    print("ready", flush=True)
    while True:
        wait = max(0.0, waiting[0][0] - time.monotonic()) if waiting else None
        readable, _, _ = select.select([entry, sys.stdin.fileno()], [], [], wait)
        if entry in readable:
            _take(entry, waiting, seconds)
        if sys.stdin.fileno() in readable:
            told = os.read(sys.stdin.fileno(), 65536)
            if not told:
                return
            devices.update(_told(told))
        while waiting and waiting[0][0] <= time.monotonic():
            _, frame = waiting.popleft()
            device = devices.get(frame[VNET_HEADER : VNET_HEADER + 6])
            if device is not None:
                with contextlib.suppress(OSError):  # the link is gone, or down: so is the frame
                    out.sendto(frame, (device, int.from_bytes(frame[ETHERTYPE], "big")))


def _take(entry: socket.socket, waiting: deque[tuple[float, bytes]], seconds: float) -> None:
    with contextlib.suppress(BlockingIOError):
        for _ in range(AT_ONCE):
            frame, address = entry.recvfrom(LARGEST)
            if address[2] != PACKET_OUTGOING:
                waiting.append((time.monotonic() + seconds, frame))


def _told(text: bytes) -> dict[bytes, str]:
    """Lines of a MAC and a device."""
    pairs = (line.split() for line in text.decode().splitlines())
    return {bytes.fromhex(mac.replace(":", "")): device for mac, device in pairs}


def _open(protocol: int) -> socket.socket:
    opened = socket.socket(socket.AF_PACKET, socket.SOCK_RAW, socket.htons(protocol))
    opened.setsockopt(SOL_PACKET, PACKET_VNET_HDR, 1)
    return opened


if __name__ == "__main__":
    relay(float(sys.argv[1]))
