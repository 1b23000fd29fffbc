# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Helpers for a cluster with a maintenance window and CloudWatch alarms."""

from __future__ import annotations

import json
import time

from lab.cluster import wait_for
from lab.hosts.image import MIRROR, REPOSITORY
from tests.support.terraform.cluster import Clients

TOPIC = "arn:aws:sns:eu-west-1:123456789012:pages"
RUN_SECONDS = 1500.0  # for three nodes on a busy machine
ALARM_SECONDS = 300.0
NO_STANDBY_SECONDS = 18 * 60.0
WINDOW_CONF = "zz-evernat-window"
# Offer the package $1 in the security suite, with $2 added to its version. Its installation runs $3.
OFFER = f"""
set -e
cd /{MIRROR}/security && rm -rf ./*.deb /tmp/newer
dpkg-deb --raw-extract "$(ls /{REPOSITORY}/"$1"_*.deb | head -n 1)" /tmp/newer
sed -i "s/^Version: .*/&+$2/" /tmp/newer/DEBIAN/control
printf '%s\\n' "$3" | sed -i '1r /dev/stdin' /tmp/newer/DEBIAN/postinst
dpkg-deb --build /tmp/newer newer.deb >/dev/null
{{ dpkg-deb --field newer.deb; echo "Filename: ./newer.deb"; echo "Size: $(stat --format=%s newer.deb)"
   echo "SHA256: $(sha256sum newer.deb | cut -d ' ' -f 1)"; }} >Packages
sed -i "$ s/.*/ $(sha256sum Packages | cut -d ' ' -f 1) $(stat --format=%s Packages) Packages/" Release
"""
# Start Debian's daily jobs as their timers do. Without the stamps, a day has passed.
DAILY_JOB = """
set -e
systemctl is-active apt-daily.timer && systemctl is-active apt-daily-upgrade.timer
rm -f /var/lib/apt/periodic/*
systemctl start apt-daily.service && systemctl start apt-daily-upgrade.service
test -e /var/lib/apt/periodic/upgrade-stamp
"""
# Print what the daily job would install without the window's configuration.
WITHOUT_WINDOW = f"""
rm -rf /tmp/apt.conf.d && cp -r /etc/apt/apt.conf.d /tmp && rm /tmp/apt.conf.d/{WINDOW_CONF}
echo 'Dir::Etc::Parts "/tmp/apt.conf.d";' >/tmp/apt.conf
APT_CONFIG=/tmp/apt.conf unattended-upgrade --dry-run --verbose 2>&1 | grep 'will be upgraded'
"""
DROP_FORWARDED = (
    'nft "add table inet other; add chain inet other forward { type filter hook forward priority 0; policy drop; }"'
)
ROLLBACK_SECONDS = 25  # what docs/operations.md states for a switchover to a node without internet access


def window(starts_in, minutes=120):
    """Return a value of cluster_maintenance_window that opens this many seconds from now, rounded down to a minute."""
    start = time.time() + starts_in
    return time.strftime("%a %H:%M", time.gmtime(start)) + time.strftime("-%H:%M", time.gmtime(start + 60 * minutes))


def open_next_window(pair, starts_in=60, minutes=120):
    """Stand in for the passing of a week: move the window in the nodes' settings, and change nothing else."""
    edit = f's/"window": "[^"]*"/"window": "{window(starts_in, minutes)}"/'
    for instance in pair.lab.pair():
        pair.run(instance, "sed", "-i", edit, "/etc/evernat/patching.json")


def offer_update(pair, suffix, script="", instances=()):
    """Offer a Corosync that asks for a reboot, as a kernel does. A later suffix must sort after an earlier one."""
    offer(pair, "corosync", suffix, f"{script}\ntouch /run/reboot-required", instances)


def offer(pair, package, suffix, script, instances=()):
    """Offer a security update to these nodes, or to all. It replaces the previous offer."""
    for instance in instances or pair.lab.pair():
        pair.run(instance, "sh", "-c", OFFER, "offer", package, suffix, script, timeout=180)


def has_update(pair, instance, suffix, package="corosync"):
    return pair.run(instance, "dpkg-query", "--show", "--showformat=${Version}", package).endswith(f"+{suffix}")


def run_daily_job(pair):
    for instance in pair.lab.pair():
        pair.run(instance, "sh", "-c", DAILY_JOB, timeout=300)


def check_bad_update(pair, spared, first):
    """Offer an nftables that drops forwarded packets, and run the daily job before and after a window, under traffic.

    `first` is the node that gets the first turn.
    """
    lab = pair.lab

    def updated():
        return [each for each in (spared, first) if has_update(pair, each, "bad", "nftables")]

    offer(pair, "nftables", "bad", DROP_FORWARDED)
    with Clients(lab) as clients:
        clients.add(*(zone.client for zone in lab.account.zones))
        run_daily_job(pair)
        assert "nftables" in pair.run(spared, "sh", "-c", WITHOUT_WINDOW, timeout=300)
        assert updated() == []
        began = time.time()
        open_next_window(pair)
        run = wait_for_run(pair, spared, after=began - 1)
        assert (run["result"], "after its updates" in run["reason"]) == ("failed", True), run
        run_daily_job(pair)
        assert updated() == [first]
        for instance in (spared, first):
            assert [host["ready"] for host in status(pair, instance)["hosts"]] == [True, False]
        clients.wait_flowing()
        records = clients.stop()
    for name, record in records.items():
        downtime = sum(outage.end - outage.start for outage in record.outages)
        print(f"{name}: {downtime:.1f} s of downtime")
        assert (record.died(), downtime <= ROLLBACK_SECONDS) == ([], True), record.outages

    with Clients(lab) as clients:
        clients.add(*(zone.client for zone in lab.account.zones))
        wait_for_alarms(lab, "ALARM", "/no-standby", NO_STANDBY_SECONDS)
        records = clients.stop()
    print(f"no-standby fired {time.time() - began:.0f} s after the window was set")
    assert [(record.died(), record.outages) for record in records.values()] == [([], ())] * len(records)
    assert pages(lab) == [*alarm_states(lab, "/no-standby")]


def boots(pair):
    return {instance: pair.boot_id(instance) for instance in pair.lab.pair()}


def status(pair, instance):
    return json.loads(pair.run(instance, "evernat", "status", "--json", check=False))


def wait_for_run(pair, instance, after):
    """Wait until a node knows the result of a run that began after this Unix time, and return it."""

    def has_ended():
        time.sleep(5)
        return read_progress(pair, instance)["last_run"] > after

    wait_for("the patch run has ended", has_ended, RUN_SECONDS, lambda: journals(pair))
    print(journals(pair))
    return status(pair, instance)["patching"]["last_run"]


def wait_until_no_run_is_open(pair):
    """A node that was down when a run ended learns the result from its peer, at its timer's next check."""

    def are_all_closed():
        time.sleep(5)
        return not any(read_progress(pair, instance)["is_open"] for instance in pair.lab.pair())

    wait_for("no patch run is open", are_all_closed, RUN_SECONDS, lambda: journals(pair))


def wait_for_result(pair, replacement):
    """Wait until a replacement has learned the last result from its peers, and check that it has begun no run."""

    def has_learned():
        time.sleep(2)
        stored = pair.run(replacement, "cat", "/var/lib/evernat/patching.json", check=False)
        return replacement in stored and json.loads(stored)["last_run"]

    wait_for("the replacement knows the last result", has_learned, RUN_SECONDS, lambda: journals(pair))
    assert read_progress(pair, replacement)["run"] == 0


def read_progress(pair, instance):
    return json.loads(pair.run(instance, "cat", "/var/lib/evernat/patching.json"))


def patch_now(pair, instance):
    """Start a patch run from a node, and return its result."""
    began = time.time()
    pair.run(instance, "evernat", "patch", "--now")
    return wait_for_run(pair, instance, after=began - 1)


def journals(pair):
    hosts = [host for host in pair.lab.pair_hosts() if host.is_on()]
    return "\n".join(host.journal("--unit=evernat-patch", "--lines=40") for host in hosts)


def alarm_states(lab, kind=""):
    return {name: alarm.state for name, alarm in lab.aws.alarms().items() if name.endswith(kind)}


def pages(lab):
    """Return the alarms that have ever fired."""
    return [name for name, alarm in lab.aws.alarms().items() if "ALARM" in (each.state for each in alarm.history)]


def wait_for_alarms(lab, state, kind, seconds):
    def holds():
        return {*alarm_states(lab, kind).values()} == {state} or time.sleep(1)

    wait_for(f"the alarms are in the state {state}", holds, seconds, lambda: str(alarm_states(lab)))


def count_pages(lab):
    return sum(each.state == "ALARM" for alarm in lab.aws.alarms().values() for each in alarm.history)


def check_total_outage(lab):
    """Cut the power of all instances, and check that each egress IP alarms in time, and clears after their boot."""
    began = time.monotonic()
    for instance in lab.pair():
        lab.power_cut(instance)
    wait_for_alarms(lab, "ALARM", "/unserved", ALARM_SECONDS)
    print(f"alarm after {time.monotonic() - began:.0f} s")
    began = time.monotonic()
    lab.heal()
    wait_for_alarms(lab, "OK", "", 2 * ALARM_SECONDS)
    print(f"cleared {time.monotonic() - began:.0f} s after power returned")
    for name in alarm_states(lab, "/unserved"):
        sent = [(each.state, each.actions) for each in lab.aws.alarms()[name].history]
        assert sent[-2:] == [("ALARM", (TOPIC,)), ("OK", (TOPIC,))]
