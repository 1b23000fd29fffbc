# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""`evernat top`: parsing of conntrack messages, and per-client traffic between two dumps."""

from __future__ import annotations

import json
import random
import signal
import socket
import struct
import time
import tracemalloc
from collections import Counter
from types import SimpleNamespace
from typing import Any
from unittest.mock import Mock

import pytest

from evernat.cli import top, top_traffic
from evernat.egress import files
from evernat.kernel import conntrack
from evernat.kernel.data_path import DataPath
from evernat.kernel.netlink import NLMSG_DONE
from tests.support.node.conntrack_messages import CLIENT, NETWORKS, OTHER, SERVER, message, table

Carried = "tuple[int, int, int, int] | None"


def traffic(before: list[Any]) -> top.Traffic:
    return top.Traffic(before, lambda address: top.service_of(address, NETWORKS))


def numbers(share: top_traffic.AddressTraffic) -> tuple[int, ...]:
    return share.sent, share.received, share.packets, share.connections, share.new, share.so_far


@pytest.mark.parametrize("number_first", [True, False])
def test_the_kernels_messages_are_read(number_first: bool) -> None:
    done = struct.pack("=IHHIIi", 20, NLMSG_DONE, 2, 1, 0, 0)
    piece = message(CLIENT, 5000, (1, 100, 2, 1 << 40), 77, number_first=number_first) + message(OTHER, 1, None) + done
    one, other = conntrack.read(piece)
    assert one[1:] == (struct.pack(">I", 77), socket.inet_aton(CLIENT), socket.inet_aton(SERVER), (1, 100, 2, 1 << 40))
    assert other[4] is None
    assert conntrack._is_last_datagram(piece)
    assert not conntrack._is_last_datagram(piece[:-20])
    for size in range(0, len(piece), 7):  # cut off anywhere
        assert len(list(conntrack.read(piece[:size]))) <= 2


def test_only_what_came_between_the_readings_counts() -> None:
    seen = traffic(table((CLIENT, 1, (10, 1000, 10, 5000)), (CLIENT, 2, (1, 10, 1, 10)), ("10.9.9.9", 3, (1, 1, 1, 1))))
    seen.end(table(("10.9.9.8", 6, (1, 1, 1, 1))))  # of no client
    seen.end(table((CLIENT, 2, (3, 30, 1, 10)), (CLIENT, 4, (2, 200, 2, 300))))  # an old one, and a short one
    seen.close(table((CLIENT, 1, (15, 1500, 20, 9000)), (OTHER, 5, (1, 50, 0, 0)), ("10.9.9.9", 3, (9, 9, 9, 9))))
    assert {socket.inet_ntoa(address): numbers(share) for address, share in seen.clients.items()} == {
        CLIENT: (500 + 20 + 200, 4000 + 300, 15 + 2 + 4, 1, 1, 10500),
        OTHER: (50, 0, 1, 1, 1, 50),
    }
    assert numbers(seen.all) == numbers(seen.destinations[socket.inet_aton(SERVER)]) == (770, 4300, 22, 2, 2, 10550)
    assert seen.all.bytes == 770 + 4300


def test_a_connection_that_ends_while_the_table_is_read_counts_once() -> None:
    """An old connection that the first reading did not meet any more is none that has just begun."""
    seen = traffic(table((CLIENT, 1, (1, 10, 0, 0))))
    seen.end(table((CLIENT, 9, (1000, 10**9, 0, 0)), (CLIENT, 1, (2, 30, 0, 0))), is_early=True)
    seen.end(table((CLIENT, 2, (5, 50, 0, 0))))
    seen.close(table((CLIENT, 2, (5, 50, 0, 0)), (CLIENT, 1, (1, 7, 0, 0), 99)))  # the same ports, and a new number
    assert numbers(seen.all) == (20 + 50 + 7, 0, 1 + 5 + 1, 1, 2, 7)


def test_a_connection_with_the_ports_of_an_old_one_counts_from_nothing() -> None:
    seen = traffic(table((CLIENT, 1, (9, 900, 0, 0)), ("10.9.9.9", 2, (1, 1, 1, 1))))
    seen.close(table((CLIENT, 1, (1, 7, 0, 0), 99)))
    assert (seen.all.sent, seen.missed) == (7, 0)


def test_a_connection_that_ends_without_an_event_is_noticed() -> None:
    """A kernel without replication tells of connections that began while somebody listened."""
    seen = traffic(table((CLIENT, 1, (1, 10, 0, 0)), (CLIENT, 2, (1, 10, 0, 0)), (CLIENT, 3, (1, 10, 0, 0))))
    seen.end(table((CLIENT, 1, (1, 10, 0, 0))))
    seen.close(table((CLIENT, 2, (1, 10, 0, 0)), (CLIENT, 4, (1, 10, 0, 0))))
    assert seen.missed == 1


def test_connections_without_counters_are_reported() -> None:
    seen = traffic(table((CLIENT, 1, None)))
    seen.close(table((CLIENT, 1, None), (CLIENT, 2, (1, 10, 1, 20))))
    assert numbers(seen.all) == (10, 20, 2, 2, 1, 30)
    assert any("1 connections are not counted" in line for line in top.format_lines(seen, 5.0, True, top.Options()))
    data = top.as_data(seen, 5.0, True, top.Options())
    assert (data["seconds"], data["uncounted"], data["all"]) == (5.0, 1, vars(seen.all))
    assert data["destinations"] == [{"address": SERVER, "name": None, **vars(seen.all)}]
    assert top.INCOMPLETE_WARNING not in top.format_lines(seen, 5.0, True, top.Options())


def test_the_clients_of_one_service_stand_without_its_name() -> None:
    """Also beside the host's own connections."""
    seen = traffic([])
    seen.close(table((CLIENT, 1, (1, 10, 1, 20)), ("192.0.2.99", 2, (1, 10, 1, 20))))
    assert list(top.format_lines(seen, 5.0, True, top.Options()))[2].startswith(f"{CLIENT}  ")


def test_the_largest_come_first() -> None:
    seen = traffic([])
    seen.close(table((CLIENT, 1, (1, 9000, 1, 1)), (OTHER, 2, (50, 100, 1, 1)), (OTHER, 3, (50, 100, 1, 1))))
    options = top._options(["--by", "packets", "--count=1", "--json", "--seconds", "3"])
    assert options is not None
    assert (options.seconds, options.as_json) == (3, True)
    data = json.loads(json.dumps(top.as_data(seen, 3.0, True, options)))
    assert [(each["address"], each["service"], each["packets"]) for each in data["clients"]] == [(OTHER, "nat-b", 102)]
    options.by, options.count = "bytes", 5
    lines = list(top.format_lines(seen, 3.0, False, options))
    assert lines[2].startswith(f"{CLIENT} (nat-a)")
    assert [lines[place].split()[0] for place in (3, 6, 8)] == [OTHER, "destination", SERVER]
    assert [each["service"] for each in top.as_data(seen, 3.0, True, options)["clients"]] == ["nat-a", "nat-b"]
    assert lines[-1] == top.INCOMPLETE_WARNING


@pytest.mark.parametrize(
    "wrong",
    ["--by size", "--by", "--bye bytes", "--seconds 0", "--seconds x", "--seconds", "--count 0", "--count", "a"],
)
def test_wrong_options_are_refused(wrong: str, capsys: pytest.CaptureFixture[str]) -> None:
    assert top.main(wrong.split()) == top.FAILED
    assert "usage: evernat top" in capsys.readouterr().err


def test_a_hundred_thousand_connections_are_read_within_two_seconds() -> None:
    """Of CPU time, as the machine has other work too."""
    piece = b"".join(message(CLIENT, port, (1, 100, 2, 200), port) for port in range(100))
    began = time.process_time()
    seen = traffic([])
    seen.close(each for _unused in range(1000) for each in conntrack.read(piece))
    assert seen.all.connections == 100_000
    assert time.process_time() - began < 2


def served(name: str) -> list[Any]:
    return [(SimpleNamespace(name=name), Mock(private_ip="10.0.1.100", data_path="router"))]


def test_a_service_has_the_clients_that_the_data_path_leads_to_it(monkeypatch: pytest.MonkeyPatch) -> None:
    told = ["10.0.2.0/24 10.0.1.100", "10.0.3.9 10.0.1.101", "half"]
    monkeypatch.setattr(DataPath, "query", lambda self, verb: {("router", "clients"): told}[self.command, verb])
    probe = (0x0A000201, 0x0A000201, None)
    assert top.networks_of(served("nat-a")) == [NETWORKS[0], probe]
    both = top.networks_of(served("nat-a") + served("nat-b"))
    assert [name for _first, _last, name in both if name] == ["nat-a", "nat-b"]
    assert top.networks_of(served("")) == [(0x0A000200, 0x0A0002FF, ""), (0x0A000309, 0x0A000309, ""), probe]
    told.clear()
    with pytest.raises(OSError, match="does not list the client networks"):
        top.networks_of(served(""))


class Kernel:
    """A conntrack table and its destroy events, on a clock that runs only while the command waits.

    first, second: the dumps.
    early, during, late: the events of the first dump, of the sample, and of the second dump.
    """

    def __init__(self, monkeypatch: pytest.MonkeyPatch, first: Any = (), second: Any = (), **events: Any) -> None:
        self.pieces: list[bytes] = []
        self.lost = False
        self.now = 100.0
        self.on_empty_queue = lambda: None
        self._dumps = [(first, events.get("early", ())), (second, events.get("late", ()))]
        self._during = iter(events.get("during", ()))
        self._queue: list[bytes] = []
        monkeypatch.setattr(conntrack, "Events", lambda: self)
        monkeypatch.setattr(conntrack, "dump", self._dump)
        monkeypatch.setattr(top, "time", SimpleNamespace(monotonic=lambda: self.now))
        monkeypatch.setattr(top.os, "geteuid", lambda: 0)
        monkeypatch.setattr(top.saved_config, "settings_here", list)
        monkeypatch.setattr(top, "networks_of", lambda _served: NETWORKS)

    def __enter__(self) -> Kernel:
        return self

    def __exit__(self, *_error: object) -> None:
        pass

    def unsubscribe(self) -> None:
        self._during = iter(())

    def receive(self, seconds: float = 0.0, limit: int | None = None) -> int:
        self.pieces += self._queue
        self._queue = []
        if seconds:
            for piece in self._during:
                self.pieces.append(piece)
                if len(self.pieces) == limit:
                    return limit
            self.on_empty_queue()
            self.now += seconds
        return len(self.pieces)

    def _dump(self, _family: int) -> list[bytes]:
        pieces, events = self._dumps.pop(0)
        self._queue += events
        return [*pieces]


def shown_as_json(capsys: pytest.CaptureFixture[str], *arguments: str) -> Any:
    assert top.main(["--json", *arguments]) == top.DONE
    return json.loads(capsys.readouterr().out)


@pytest.mark.parametrize("is_lost", [False, True])
def test_it_shows_what_was_carried_between_two_readings(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str], is_lost: bool
) -> None:
    """One connection stays, one ends during the first reading, one after it, and one during the second."""
    kernel = Kernel(
        monkeypatch,
        first=[message(CLIENT, 1, (1, 100, 1, 200)), message(CLIENT, 3, (1, 10, 1, 10), 3)],
        early=[message(CLIENT, 2, (9, 9000, 9, 9000), 2)],
        during=[message(CLIENT, 3, (2, 30, 2, 40), 3)],
        late=[message(CLIENT, 4, (1, 5, 1, 6), 4)],
        second=[message(CLIENT, 1, (2, 600, 2, 900)), message(CLIENT, 4, (1, 5, 0, 0), 4)],
    )
    kernel.lost = is_lost
    told = shown_as_json(capsys, "--seconds", "7")
    (client,) = told["clients"]
    assert (client["address"], client["sent"], client["received"], told["whole"]) == (CLIENT, 525, 736, not is_lost)
    assert (told["seconds"], told["max_error"]) == (7, {"clients": None, "destinations": None})


def test_the_screen_has_rates_under_their_names(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    """Of two seconds, in which a connection ends during the first reading, and another one goes unheard."""
    first = [message(CLIENT, port, (0, 0, 0, 0)) for port in (1, 2)]
    Kernel(monkeypatch, first, early=[message(CLIENT, 1, (4, 500_000, 6, 2_000_000))])
    assert top.main(["--by", "connections", "--seconds", "2"]) == top.DONE
    lines = [" ".join(line.split()) for line in capsys.readouterr().out.splitlines()]
    assert lines[:4] == [
        "client download upload packets open new so far",
        "Mbit/s Mbit/s per second per second MB",
        f"{CLIENT} 8.00 2.00 5 0 0.0 0.0",
        "all 1 8.00 2.00 5 0 0.0 0.0",
    ]
    assert (lines[-2][:18], lines[-1]) == ("Sampled for 2.0 s.", top.INCOMPLETE_WARNING)


@pytest.mark.parametrize(
    ("user", "networks", "code", "told"),
    [
        (1000, [[]], top.FAILED, "Only root"),
        (0, [[]], top.DONE, "is not active"),
        (0, OSError, top.FAILED, "could not read"),
    ],
)
def test_it_reports_why_there_is_nothing_to_show(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str], user: int, networks: Any, code: int, told: str
) -> None:
    monkeypatch.setattr(top.os, "geteuid", lambda: user)
    monkeypatch.setattr(top.saved_config, "settings_here", list)
    monkeypatch.setattr(top, "networks_of", Mock(side_effect=networks))
    assert top.main([]) == code
    assert told in "".join(capsys.readouterr())


def test_programs_get_json_at_once_from_a_host_without_clients(monkeypatch: pytest.MonkeyPatch, capsys: Any) -> None:
    look = Mock(return_value=(traffic([]), 0.0, True))
    monkeypatch.setattr(top, "sample_traffic", look)
    monkeypatch.setattr(top.os, "geteuid", lambda: 0)
    monkeypatch.setattr(top.saved_config, "settings_here", list)
    assert top.main(["--json"]) == top.DONE
    assert (json.loads(capsys.readouterr().out)["clients"], look.call_args.args[0]) == ([], 0)


def test_ctrl_c_ends_the_sampling_early_and_shows_the_results(monkeypatch: pytest.MonkeyPatch, capsys: Any) -> None:
    closed = [message(CLIENT, 2, (1, 7, 0, 0))]
    kernel = Kernel(monkeypatch, second=[message(CLIENT, 1, (2, 600, 2, 900))], during=closed)
    kernel.on_empty_queue = Mock(side_effect=KeyboardInterrupt)
    told = shown_as_json(capsys)
    assert (told["all"]["sent"], told["seconds"]) == (607, 0)


def test_ctrl_c_loses_no_connection_that_is_being_counted(monkeypatch: pytest.MonkeyPatch, capsys: Any) -> None:
    def interrupted(address: bytes, _networks: Any) -> str:
        if address == socket.inet_aton(OTHER):
            signal.raise_signal(signal.SIGINT)
        return "nat-a"

    Kernel(monkeypatch, during=[message(client, 1, (1, 10, 0, 0)) for client in (CLIENT, OTHER, CLIENT)])
    monkeypatch.setattr(top, "service_of", interrupted)
    previous = signal.signal(signal.SIGINT, signal.default_int_handler)
    try:
        assert shown_as_json(capsys)["all"]["sent"] == 30
    finally:
        signal.signal(signal.SIGINT, previous)


def closed_between(client: int, server: int, size: int = 10) -> bytes:
    """Return the event of a connection between the addresses 10.0.0.0 + client and 11.0.0.0 + server."""
    event = message(CLIENT, 1, (1, size, 0, 0)).replace(socket.inet_aton(CLIENT), (0x0A000000 + client).to_bytes(4))
    return event.replace(socket.inet_aton(SERVER), (0x0B000000 + server).to_bytes(4))


def test_a_longer_sample_needs_no_more_memory(monkeypatch: pytest.MonkeyPatch, capsys: Any) -> None:
    """Each connection has a new source and a new destination, and half of the sources are clients."""

    def peak_bytes(count: int) -> int:
        Kernel(monkeypatch, during=(closed_between(each, each) for each in range(count)))
        tracemalloc.start()
        try:
            assert shown_as_json(capsys)["all"]["new"] == count / 2
            return tracemalloc.get_traced_memory()[1]
        finally:
            tracemalloc.stop()

    monkeypatch.setattr(top, "BATCH", 100)
    monkeypatch.setattr(top_traffic, "MAX_ADDRESSES", 200)
    monkeypatch.setattr(top, "service_of", lambda address, _networks: "" if address[3] % 2 else None)
    assert peak_bytes(12_000) < 1.2 * peak_bytes(2000)


@pytest.mark.parametrize(("servers", "count", "is_exact"), [(50, 10, True), (51, 10, False), (60, 30, True)])
def test_it_reports_when_rows_are_not_exact(
    monkeypatch: pytest.MonkeyPatch, capsys: Any, servers: int, count: int, is_exact: bool
) -> None:
    monkeypatch.setattr(top_traffic, "MAX_ADDRESSES", 50)
    events = [closed_between(0x205, server) for server in range(servers)]
    Kernel(monkeypatch, during=events)
    error = shown_as_json(capsys, f"--count={count}")["max_error"]
    assert error == {"clients": None, "destinations": None if is_exact else 10}
    Kernel(monkeypatch, during=events)
    top.main([f"--count={count}"])
    screen = capsys.readouterr().out
    assert ("Each destination can lack up to 10 bytes" in screen) != is_exact
    assert ("all 1 " in screen, f"all {servers if is_exact else '(over 50)'} " in screen) == (True, True)


def test_open_connections_are_never_dropped(monkeypatch: pytest.MonkeyPatch, capsys: Any) -> None:
    monkeypatch.setattr(top_traffic, "MAX_ADDRESSES", 50)
    Kernel(monkeypatch, second=[closed_between(0x205, server) for server in range(200)])
    assert shown_as_json(capsys)["max_error"]["destinations"] is None


@pytest.mark.parametrize(("by", "column"), [("bytes", "sent"), ("packets", "packets"), ("connections", "new")])
def test_the_largest_stay_within_the_reported_error(
    monkeypatch: pytest.MonkeyPatch, capsys: Any, by: str, column: str
) -> None:
    """Among destinations that keep changing, one is large from the start, and one only in the second half."""
    chance = random.Random(1)
    traffic = [
        (chance.choice([1, 1 + (each > 2000), *chance.choices(range(3, 1500), k=8)]), chance.randint(1, 99))
        for each in range(4000)
    ]
    real = Counter[str]()
    for server, size in traffic:
        real[f"11.0.{server >> 8}.{server & 255}"] += size if by == "bytes" else 1
    monkeypatch.setattr(top, "BATCH", 20)
    monkeypatch.setattr(top_traffic, "MAX_ADDRESSES", 100)
    Kernel(monkeypatch, during=[closed_between(0x205, *each) for each in traffic])
    told = shown_as_json(capsys, "--by", by, "--count", "50")
    rows = {each["address"]: each[column] for each in told["destinations"]}
    error = told["max_error"]["destinations"]
    assert [*rows][:2] == ["11.0.0.1", "11.0.0.2"]
    assert all(0 <= real[address] - counted <= error for address, counted in rows.items())
    assert 0 < error <= real.total() / 50
    assert told["all"][column] == real.total()


def test_destinations_have_names_from_the_egress_filter(egress_filter: Any, monkeypatch: Any, capsys: Any) -> None:
    files.write_record([], [(SERVER, "api.example"), (CLIENT, "client.example")])
    seen = traffic([])
    seen.close(table((CLIENT, 1, (1, 10, 1, 20))))
    monkeypatch.setattr(top, "networks_of", lambda served: NETWORKS)
    monkeypatch.setattr(top, "sample_traffic", lambda *_arguments: (seen, 1.0, True))
    top.main([])
    (line,) = (line.split() for line in capsys.readouterr().out.splitlines() if ".example" in line)
    assert (line[0], line[-1]) == (SERVER, "api.example")
    top.main(["--json"])
    assert json.loads(capsys.readouterr().out)["destinations"][0]["name"] == "api.example"


def test_ipv6_clients_are_separate_from_ipv4_and_keep_the_columns_aligned(monkeypatch: pytest.MonkeyPatch) -> None:
    listed = {"clients": ["0.0.0.0/0 ip-a"], "ipv6-clients": ["::/0 ip-b"]}
    monkeypatch.setattr(top.translator, "is_enabled", lambda: True)
    monkeypatch.setattr(DataPath, "query", lambda self, verb: listed[verb])
    networks = top.networks_of((SimpleNamespace(name=name), Mock(private_ip=f"ip-{name}")) for name in "ab")
    ipv6 = "2001:db8:1234:5678:9abc:def0:1234:5678"
    clients = socket.inet_aton(CLIENT), socket.inet_aton("0.128.0.7"), socket.inet_pton(socket.AF_INET6, ipv6)
    seen = top.Traffic([], lambda address: top.service_of(address, networks))
    seen.close((client, b"1", client, socket.inet_aton(SERVER), (1, 1, 1, 1)) for client in clients)
    lines = list(top.format_lines(seen, 1.0, True, top.Options()))[:5]
    assert [line.split()[:2] for line in lines[2:]] == [[CLIENT, "(a)"], [ipv6, "(b)"], ["all", "2"]]
    assert len({len(line) for line in lines}) == 1
