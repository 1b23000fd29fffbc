# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test which network states count as running, stopped or faulty."""

from __future__ import annotations

import errno
from collections.abc import Callable
from pathlib import Path
from typing import Any
from unittest.mock import MagicMock, Mock, call

import pytest

from evernat.kernel import conntrack_stats, netconfig, netlink, procfs, udev
from evernat.kernel.netconfig import LinkConfig, View
from evernat.kernel.netlink import Address, Link, Route, Rule
from evernat.util.deadline import Deadline
from tests.support.node.fixtures import but

MAC = "02:00:00:00:00:01"
SYSCTLS = {
    "ip_forward": "1",
    "conf/ens6/forwarding": "1",
    "conf/all/rp_filter": "2",
    "conf/ens6/rp_filter": "2",
}


@pytest.fixture
def wanted(settings: Any) -> LinkConfig:
    return settings.link_config()


def view(**changes: Any) -> View:
    """A host where the ENI is in service, with changes."""
    parts: dict[str, Any] = {
        "link": Link(3, "ens6", MAC, up=True, carrier=True),
        "addresses": [Address(3, "10.0.1.100", 32)],
        "routes": [
            Route(100, "0.0.0.0", 0, index=3, gateway="10.0.1.1"),
            Route(100, "0.0.0.0", 0, netlink.RTN_BLACKHOLE, metric=9999),
        ],
        "rules": [Rule(100, 100, source="10.0.1.100"), Rule(100, 100, link="ens6"), Rule(254, 32766)],
        "sysctls": SYSCTLS,
        "snat": True,
    }
    return View(**{**parts, **changes})


def test_a_host_in_service_has_no_faults(wanted: LinkConfig) -> None:
    assert netconfig.faults(view(), wanted) == []
    assert netconfig.warnings(view(), wanted) == []
    assert not netconfig.is_stopped(view(), wanted)


@pytest.mark.parametrize(
    ("changes", "reason"),
    [
        ({"link": Link(3, "ens6", MAC, up=False, carrier=False)}, "link ens6 is down"),
        ({"link": Link(3, "ens6", MAC, up=True, carrier=False)}, "link ens6 has no carrier"),
        ({"addresses": []}, "address 10.0.1.100 is not on ens6"),
        ({"addresses": [Address(3, "10.0.1.101", 32)]}, "address 10.0.1.100 is not on ens6"),
        ({"routes": []}, "table 100 has no default route via 10.0.1.1 on ens6"),
        ({"routes": [Route(100, "0.0.0.0", 0, index=2, gateway="10.0.1.1")]}, "has no default route"),
        ({"routes": [Route(100, "0.0.0.0", 0, index=3, gateway="10.0.1.9")]}, "has no default route"),
        ({"link": None}, f"no link has the MAC {MAC}"),
        ({"routes": [Route(100, "192.0.2.0", 24, index=3, gateway="10.0.1.1")]}, "has no default route"),
        ({"rules": [Rule(100, 100, source="10.0.1.100")]}, "routing rule iif ens6 lookup 100 is missing"),
        ({"rules": [Rule(100, 100, link="ens6")]}, "routing rule from 10.0.1.100 lookup 100 is missing"),
        ({"rules": [Rule(100, 100, source="10.0.1.100"), Rule(100, 100, link="ens6", plain=False)]}, "iif ens6"),
        ({"sysctls": {**SYSCTLS, "ip_forward": "0"}}, "net.ipv4.ip_forward is 0"),
        ({"sysctls": {**SYSCTLS, "conf/ens6/forwarding": "0"}}, "net.ipv4.conf/ens6/forwarding is 0"),
        (
            {"sysctls": {**SYSCTLS, "conf/ens6/rp_filter": "0", "conf/all/rp_filter": "1"}},
            "rp_filter is strict on ens6",
        ),
        ({"sysctls": {**SYSCTLS, "conf/ens6/rp_filter": "1", "conf/all/rp_filter": "0"}}, "rp_filter is strict"),
        ({"rules": [Rule(100, 100, source="10.0.1.100"), Rule(200, 100, link="ens6")]}, "iif ens6 lookup 100"),
        ({"rules": [Rule(100, 100, source="10.0.1.100"), Rule(100, 100, link="ens6", mark=7)]}, "iif ens6"),
        ({"rules": [Rule(100, 100, source="10.0.1.101"), Rule(100, 100, link="ens6")]}, "from 10.0.1.100"),
        ({"snat": False}, "no SNAT rule to 10.0.1.100"),
    ],
)
def test_each_thing_that_is_missing_is_a_fault(wanted: LinkConfig, changes: dict[str, Any], reason: str) -> None:
    found = netconfig.faults(view(**changes), wanted)
    assert len(found) == 1
    assert reason in found[0]


@pytest.mark.parametrize(
    ("changes", "stopped"),
    [
        ({"link": None, "addresses": []}, True),
        ({"link": Link(3, "ens6", MAC, up=False, carrier=False), "addresses": []}, True),
        ({"link": Link(3, "ens6", MAC, up=False, carrier=False)}, False),
        ({"addresses": []}, False),
        ({"link": Link(3, "ens6", MAC, up=True, carrier=False), "addresses": []}, False),
    ],
)
def test_stopped_means_no_link_or_down_without_address(
    wanted: LinkConfig, changes: dict[str, Any], stopped: bool
) -> None:
    assert netconfig.is_stopped(view(**changes), wanted) is stopped


@pytest.mark.parametrize("routes", [view().routes[:1], [Route(100, "192.0.2.0", 24, netlink.RTN_BLACKHOLE)]])
def test_a_missing_blackhole_is_a_warning(wanted: LinkConfig, routes: list[Route]) -> None:
    assert "no blackhole default" in netconfig.warnings(view(routes=routes), wanted)[0]


def test_only_a_link_that_is_up_can_lack_its_other_end() -> None:
    """One that is down is for a repair to mend."""
    links = [None, *(Link(3, "ens6", MAC, *state) for state in ((False, False), (True, True), (True, False)))]
    assert [netconfig.has_carrier(view(link=link)) for link in links] == [True, True, True, False]


def test_the_drops_of_all_processors_are_added_up(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    monkeypatch.setattr(conntrack_stats, "STATISTICS_FILE", str(tmp_path / "counted"))
    assert conntrack_stats.dropped() == {}
    (tmp_path / "counted").touch()
    assert conntrack_stats.dropped() == {}
    (tmp_path / "counted").write_text(
        "entries insert_failed drop early_drop\n00ff 0010 000a 0000\n00ff 0001 0001 0002\n"
    )
    assert conntrack_stats.dropped() == {"insert_failed": 17, "drop": 11, "early_drop": 2}


@pytest.mark.parametrize(
    ("count", "most", "is_told"), [(0, 1000, False), (899, 1000, False), (900, 1000, True), (5, 0, False)]
)
def test_a_full_conntrack_table_is_reported(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path, count: int, most: int, is_told: bool
) -> None:
    monkeypatch.setattr(conntrack_stats, "SYSCTL_PATH_PREFIX", f"{tmp_path}/nf_conntrack_")
    assert conntrack_stats.capacity_warnings() == []  # nothing is tracked yet
    (tmp_path / "nf_conntrack_count").write_text(f"{count}\n")
    (tmp_path / "nf_conntrack_max").write_text(f"{most}\n")
    told = [f"the conntrack table is nearly full (nf_conntrack_max is {most}): new connections may be dropped"]
    assert conntrack_stats.capacity_warnings() == (told if is_told else [])


def test_the_gateway_is_the_subnets_first_address(settings: Any) -> None:
    assert settings.link_config().gateway == "10.0.1.1"
    assert but(settings, gateway="10.0.1.254").link_config().gateway == "10.0.1.254"
    assert netconfig.first_address(("10.0.255.128", 25)) == "10.0.255.129"


def test_the_lowest_of_several_links_with_the_mac_is_taken() -> None:
    links = [Link(9, "br0", MAC, True, True), Link(3, "ens6", MAC, True, True), Link(1, "lo", "", True, True)]
    found = netconfig.find_link(MAC, links)
    assert found is not None
    assert found.name == "ens6"
    assert netconfig.find_link("02:00:00:00:00:02", links) is None


def test_the_primary_is_the_best_default_route_without_the_eni() -> None:
    links = [
        Link(2, "ens5", "02:aa", True, True),
        Link(3, "ens6", MAC, True, True),
        Link(4, "ens7", "02:bb", True, True),
    ]
    addresses = [Address(3, "10.0.1.100", 32), Address(2, "10.0.1.11", 24), Address(4, "10.0.9.9", 24)]
    routes = [
        Route(254, "0.0.0.0", 0, index=3),
        Route(254, "0.0.0.0", 0, index=4, metric=200),
        Route(254, "0.0.0.0", 0, index=2, metric=100),
        Route(254, "10.0.1.0", 24, index=2),
        Route(254, "10.0.9.0", 24, index=4),
    ]
    found = netconfig.primary(links, addresses, routes, MAC)
    assert found is not None
    assert (found.link, found.ip) == ("ens5", "10.0.1.11")
    assert netconfig.primary(links, addresses, routes[:1], MAC) is None
    assert vars(netconfig.primary(links, addresses[::2], routes, MAC)) == {
        "link": "ens7",
        "ip": "10.0.9.9",
    }  # ens5 has none
    routes[1].metric = 50
    assert vars(netconfig.primary(links, addresses, routes, MAC))["link"] == "ens7"


def test_an_unreadable_kernel_is_no_evidence(wanted: LinkConfig, monkeypatch: pytest.MonkeyPatch) -> None:
    def broken(*asked: object) -> list[Link]:
        raise OSError(12, "Cannot allocate memory")

    monkeypatch.setattr(netlink.Netlink, "links", broken)
    monkeypatch.setattr(netlink.Netlink, "replace_route", broken)
    monkeypatch.setattr(netlink, "has_snat_to", broken)
    with pytest.raises(netconfig.HostError, match="Cannot allocate memory"):
        netconfig.wait_until_gone(MAC, Deadline(0.0))
    for read in (
        netconfig.read_view,
        netconfig.configure,
        netconfig.tear_down,
        netconfig.prepare,
        netconfig.missing_for_start,
    ):
        with pytest.raises(netconfig.HostError, match="Cannot allocate memory"):
            read(wanted)


class Vanishing:
    """A kernel whose link goes when it is touched, as when another host detaches the ENI at that moment."""

    def __init__(self, code: int) -> None:
        self.code = code

    def __enter__(self) -> Vanishing:
        return self

    def __exit__(self, *exc: object) -> None:
        pass

    def links(self) -> list[Link]:
        return [Link(3, "ens6", MAC, up=True, carrier=True)]

    def addresses(self) -> list[Address]:
        return [Address(3, "10.0.1.100", 32)]

    def routes(self, table: int) -> list[Route]:
        return []

    def set_link(self, index: int, up: bool) -> None:
        raise OSError(self.code, "set_link")

    def delete_address(self, address: Address) -> None:
        raise OSError(self.code, "delete_address")


@pytest.mark.parametrize("code", [errno.ENODEV, errno.EADDRNOTAVAIL])
def test_a_link_that_goes_while_it_is_taken_down_is_no_failed_stop(
    wanted: LinkConfig, monkeypatch: pytest.MonkeyPatch, code: int
) -> None:
    monkeypatch.setattr(netconfig, "Netlink", lambda: Vanishing(code))
    assert netconfig.tear_down(wanted)


class Renaming:
    """A kernel in which udev renames the ENI's link `eth0` to `ens6` just before one of the calls."""

    def __init__(self, before_call: int) -> None:
        self.before_call = before_call
        self.calls = 0
        self.link = Link(3, "eth0", MAC, up=False, carrier=False, switches={"forwarding": 0, "rp_filter": 2})
        self.primary = Link(2, "ens5", "02:00:00:00:00:05", True, True)
        self.held: dict[str, list[Any]] = {"addresses": [], "routes": [], "rules": []}

    def __getattribute__(self, name: str) -> Any:
        """Counts what is asked of it."""
        found = object.__getattribute__(self, name)
        if name.startswith("__") or name not in vars(Renaming):
            return found
        self.calls += 1
        if self.calls == self.before_call:
            self.link.name = "ens6"
        return found

    def __enter__(self) -> Renaming:
        return self

    def __exit__(self, *exc: object) -> None:
        pass

    def links(self) -> list[Link]:
        return [self.primary, Link(**vars(self.link))]

    def addresses(self) -> list[Address]:
        return self.held["addresses"]

    def routes(self, table: int) -> list[Route]:
        return self.held["routes"]

    def rules(self) -> list[Rule]:
        return list(self.held["rules"])

    def set_mtu(self, index: int, mtu: int) -> None:
        self.link.mtu = mtu

    def set_link(self, index: int, up: bool) -> None:
        self.link.up = self.link.carrier = up

    def set_sysctls(self, index: int, values: dict[str, int]) -> None:
        self.link.switches = values

    def add_address(self, address: Address) -> None:
        self.held["addresses"] = [address]

    def delete_address(self, address: Address) -> None:
        self.held["addresses"] = []

    def replace_route(self, route: Route) -> None:
        self.held["routes"].append(route)

    def add_rule(self, rule: Rule) -> None:
        self.held["rules"].append(rule)

    def delete_rule(self, rule: Rule) -> None:
        self.held["rules"] = [other for other in self.held["rules"] if other.link != rule.link]


@pytest.fixture
def renaming(monkeypatch: pytest.MonkeyPatch) -> Callable[[int], Renaming]:
    """Makes the kernel that `host` works with; forwarding and SNAT are there."""

    def make(before_call: int) -> Renaming:
        kernel = Renaming(before_call)
        monkeypatch.setattr(netconfig, "Netlink", lambda: kernel)
        return kernel

    monkeypatch.setattr(netlink, "has_snat_to", lambda ip: True)
    monkeypatch.setattr(procfs, "read", lambda path: "1" if path.endswith("ip_forward") else "0")
    return make


def moments(renaming: Callable[[int], Renaming], action: Callable[[], object]) -> int:
    """How many calls an action makes while nothing is renamed."""
    kernel = renaming(0)
    action()
    return kernel.calls


def test_a_start_lives_through_a_rename_at_each_moment(wanted: LinkConfig, renaming: Callable[[int], Renaming]) -> None:
    def start() -> View:
        netconfig.configure(wanted)
        return netconfig.read_view(wanted)

    calls = moments(renaming, lambda: netconfig.configure(wanted))
    assert calls > 10
    for moment in range(1, calls + 1):
        kernel = renaming(moment)
        seen = start()
        assert netconfig.faults(seen, wanted) == [], f"renamed before call {moment}"
        assert [rule.link for rule in kernel.rules()] == [None, "ens6"], f"renamed before call {moment}"


def test_a_monitor_sees_one_name_whenever_the_link_is_renamed(
    wanted: LinkConfig, renaming: Callable[[int], Renaming]
) -> None:
    for moment in range(1, moments(renaming, lambda: netconfig.read_view(wanted)) + 1):
        kernel = renaming(0)
        netconfig.configure(wanted)
        kernel.before_call = kernel.calls + moment
        seen = netconfig.read_view(wanted)
        assert seen.link is not None
        missing = [] if seen.link.name == "eth0" else ["routing rule iif ens6 lookup 100 is missing"]
        assert netconfig.faults(seen, wanted) == missing
        netconfig.configure(wanted)  # what a repair does
        assert netconfig.faults(netconfig.read_view(wanted), wanted) == []


def test_a_stop_lives_through_a_rename_at_each_moment(wanted: LinkConfig, renaming: Callable[[int], Renaming]) -> None:
    for moment in range(1, moments(renaming, lambda: netconfig.tear_down(wanted)) + 4):
        kernel = renaming(0)
        netconfig.configure(wanted)
        kernel.before_call = kernel.calls + moment
        assert netconfig.tear_down(wanted)
        assert netconfig.is_stopped(netconfig.read_view(wanted), wanted)


def test_a_link_that_keeps_being_renamed_is_an_error(
    wanted: LinkConfig, renaming: Callable[[int], Renaming], monkeypatch: pytest.MonkeyPatch
) -> None:
    kernel = renaming(0)
    names = iter(f"eth{number}" for number in range(100))
    monkeypatch.setattr(Renaming, "links", lambda self: [Link(3, next(names), MAC, up=True, carrier=True)])
    with pytest.raises(netconfig.HostError, match="was renamed 5 times"):
        netconfig.configure(wanted)
    assert kernel.link.up


@pytest.mark.parametrize(("of_vpc", "before", "after"), [(9001, 1500, 9001), (1500, 1500, 1500), (1500, 9001, 9001)])
def test_the_link_takes_the_packets_of_the_vpc(
    wanted: LinkConfig, renaming: Callable[[int], Renaming], of_vpc: int, before: int, after: int
) -> None:
    """The route to the internet has 1500 in any case."""
    kernel = renaming(0)
    kernel.primary.mtu, kernel.link.mtu = of_vpc, before
    kernel.held["routes"] = [Route(netlink.MAIN_TABLE, "0.0.0.0", 0, index=2, source="10.0.1.4")]
    netconfig.configure(wanted)
    assert kernel.link.mtu == after
    assert kernel.link.switches == {"forwarding": 1, "rp_filter": 2, "send_redirects": 0}
    assert [(route.index, route.source) for route in kernel.routes(100)[1:]] == [(3, "10.0.1.100")] * 2
    assert [(route.prefix, route.mtu or None) for route in kernel.routes(100)[1:]] == [(24, None), (0, 1500)]


def test_rules_of_others_stay(wanted: LinkConfig, renaming: Callable[[int], Renaming]) -> None:
    """By another priority, into another table, or by a link that is here."""
    kernel = renaming(0)
    others = [Rule(100, 99, link="wg0"), Rule(200, 100, link="wg0"), Rule(100, 100, link="ens5")]
    others.append(Rule(100, 100, link="wg1", plain=False))
    kernel.held["rules"] = [*others, Rule(100, 100, link="ens7")]
    netconfig.configure(wanted)
    assert kernel.rules()[:4] == others
    assert [rule.link for rule in kernel.rules()[4:]] == [None, "eth0"]


def test_a_link_that_cannot_be_taken_down_is_a_failed_stop(wanted: LinkConfig, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(netconfig, "Netlink", lambda: Vanishing(errno.EPERM))
    with pytest.raises(netconfig.HostError, match="could not be taken down"):
        netconfig.tear_down(wanted)


@pytest.fixture
def kernel(monkeypatch: pytest.MonkeyPatch, renaming: object) -> Mock:
    """One with the link ens6 and nothing else. It keeps what it is asked for."""
    made = MagicMock()
    made.return_value = made.__enter__.return_value = made
    made.links.return_value = [Link(3, "ens6", MAC, True, True, switches={"forwarding": 0})]
    made.addresses.return_value = made.routes.return_value = made.rules.return_value = []
    monkeypatch.setattr(netconfig, "Netlink", made)
    return made


@pytest.mark.parametrize(
    ("forward", "snat", "missing"),
    [("1", True, []), ("0", True, ["ip_forward is 0"]), ("0", False, ["ip_forward is 0", "rule to 10.0.1.100"])],
)
def test_a_start_names_all_that_the_host_lacks(
    wanted: LinkConfig, monkeypatch: pytest.MonkeyPatch, forward: str, snat: bool, missing: list[str]
) -> None:
    monkeypatch.setattr(netlink, "has_snat_to", {"10.0.1.100": snat}.get)
    monkeypatch.setattr(procfs, "read", {"/proc/sys/net/ipv4/ip_forward": forward}.get)
    found = netconfig.missing_for_start(wanted)
    assert len(found) == len(missing)
    assert all(map(str.endswith, found, missing))


def test_nothing_leaves_without_nat_before_the_link_is_here(wanted: LinkConfig, kernel: Mock) -> None:
    netconfig.prepare(wanted)
    blackhole = Route(100, "0.0.0.0", 0, netlink.RTN_BLACKHOLE, metric=9999)
    assert vars(kernel.replace_route.call_args.args[0]) == vars(blackhole)
    assert [each.args[0].source for each in kernel.add_rule.call_args_list] == ["10.0.1.100"]


def test_a_monitor_checks_the_links_own_address_and_sysctl_settings(wanted: LinkConfig, kernel: Mock) -> None:
    kernel.addresses.return_value = [Address(2, "10.0.1.100", 32)]
    found = netconfig.faults(netconfig.read_view(wanted), wanted)
    assert {"address 10.0.1.100 is not on ens6", "net.ipv4.conf/ens6/forwarding is 0"} <= {*found}
    assert netconfig.read_view(wanted).sysctls["ip_forward"] == "1"
    assert netconfig.read_view(wanted).sysctls["conf/all/rp_filter"] == "0"
    assert wanted.is_up(kernel)


def test_a_link_that_is_renamed_meanwhile_is_read_once_more(wanted: LinkConfig, kernel: Mock) -> None:
    kernel.links.side_effect = [[Link(3, "eth0", MAC, True, True)], kernel.links(), kernel.links()]
    assert netconfig.read_view(wanted).link.name == "ens6"


def test_a_link_that_is_up_without_its_address_is_still_stopped(wanted: LinkConfig, kernel: Mock) -> None:
    assert (netconfig.tear_down(wanted), kernel.set_link.call_args_list) == (True, [call(3, up=False)])


def test_a_narrower_rule_does_not_replace_ours(wanted: LinkConfig, kernel: Mock) -> None:
    kernel.rules.return_value = [Rule(100, 100, source="10.0.1.100"), Rule(100, 100, link="ens6", plain=False)]
    netconfig.configure(wanted)
    assert [each.args[0].link for each in kernel.add_rule.call_args_list] == ["ens6"]


def test_a_link_that_disappears_meanwhile_is_reported_as_gone(wanted: LinkConfig, kernel: Mock) -> None:
    kernel.links.side_effect = [kernel.links(), [], []]
    assert netconfig.read_view(wanted).link is None
    with pytest.raises(netconfig.HostError, match="has gone"):
        netconfig.configure(wanted)


def test_the_size_of_packets_is_not_taken_from_the_loopback_or_the_link_itself(
    wanted: LinkConfig, kernel: Mock
) -> None:
    kernel.links.return_value += [Link(1, "lo", "", True, True, 65536), Link(2, "ens5", "02:aa", True, True, 9001)]
    kernel.routes.return_value = [Route(254, "0.0.0.0", 0, index=index, source="10.0.1.4") for index in (3, 2)]
    netconfig.configure(wanted)
    kernel.set_mtu.assert_called_once_with(3, 9001)


@pytest.mark.parametrize(("group", "marked"), [(0, [call(3, 7)]), (8, [])])
def test_a_hosts_own_link_keeps_an_address_and_the_mark_of_its_first_service(
    kernel: Mock, group: int, marked: list[Any]
) -> None:
    own = netconfig.PermanentLinkConfig(
        MAC, "10.0.1.100", ("10.0.1.0", 24), None, 100, 90, mark=7, nat_ip="198.51.100.7"
    )
    kernel.links()[0].group = group
    netconfig.configure(own)
    added = [each.args[0] for each in kernel.add_address.call_args_list]
    assert ([each.ip for each in added], kernel.set_group.call_args_list) == (["169.254.69.69", "10.0.1.100"], marked)
    kernel.addresses.side_effect = [added, added[:1]]
    assert [own.is_up(kernel), own.is_up(kernel)] == [True, False]


@pytest.mark.parametrize(("mark", "groups", "rules"), [(7, [0, 8], 2), (None, [0], 0)])
def test_a_stop_leaves_alone_what_is_not_the_services_on_a_hosts_own_link(
    kernel: Mock, mark: int | None, groups: list[int], rules: int
) -> None:
    own = netconfig.PermanentLinkConfig(
        MAC, "10.0.1.100", ("10.0.1.0", 24), None, 100, 90, mark=mark, nat_ip="198.51.100.7"
    )
    kernel.addresses.return_value = held = [Address(index, "10.0.1.100", 32) for index in (2, 3)]
    for group in groups:
        kernel.links()[0].group = group
        assert netconfig.tear_down(own)
    assert (kernel.set_group.call_count, kernel.delete_rule.call_count) == (0, rules)
    kernel.links.return_value = []
    assert netconfig.tear_down(own)
    assert kernel.delete_address.call_args_list[-2:] == [call(each) for each in held]


def test_the_marks_of_services_keep_their_rules_at_a_start(wanted: LinkConfig, kernel: Mock) -> None:
    kernel.rules.return_value = [Rule(100, 100, mark=7), Rule(100, 100, source="10.0.1.101", link="wg0")]
    netconfig.configure(wanted)
    kernel.delete_rule.assert_not_called()


def test_a_hosts_own_link_needs_nat_to_the_public_address(kernel: Mock, monkeypatch: pytest.MonkeyPatch) -> None:
    own = netconfig.PermanentLinkConfig(
        MAC, "10.0.1.100", ("10.0.1.0", 24), None, 100, 90, mark=7, nat_ip="198.51.100.7"
    )
    monkeypatch.setattr(netlink, "has_snat_to", lambda ip: ip == "198.51.100.7")
    assert (netconfig.missing_for_start(own), netconfig.read_view(own).snat) == ([], True)


def test_the_primary_is_read_from_the_main_table(kernel: Mock) -> None:
    kernel.routes.side_effect = {254: [Route(254, "0.0.0.0", 0, index=3, source="10.0.1.4")]}.get
    assert vars(netconfig.read_primary("02:aa")) == {"link": "ens6", "ip": "10.0.1.4"}


def test_a_link_is_waited_for_until_it_has_its_name(kernel: Mock, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(udev, "wait_until_named", kernel.named)
    (named,), early = kernel.links(), Link(3, "eth0", MAC, False, False)
    kernel.links.side_effect = [[], [early], [named]]
    assert netconfig.wait_for_link(MAC, Deadline(60.0, lambda: 0.0)) is named
    kernel.assert_any_call(groups=netlink.RTMGRP_LINK)
    assert (kernel.wait_for_event.call_args_list, kernel.named.call_args.args[0]) == ([call(0.25)], early)
    kernel.links.side_effect = [[named], [], [named], []]
    assert [netconfig.wait_until_gone(MAC, Deadline(left, lambda: 0.0)) for left in (60.0, 0.0)] == [True, False]
    assert netconfig.wait_for_link(MAC, Deadline(0.0)) is None
