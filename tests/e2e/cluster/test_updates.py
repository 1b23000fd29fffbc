# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that unattended upgrades on both nodes at once, including a newer Corosync, cause no failover."""

from __future__ import annotations

from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor

import pytest

from lab.hosts.image import REPOSITORY
from tests.support.e2e.pair_under_test import PairUnderTest

# A newer Corosync into the host's own repository, which then says that it is Debian's.
NEWER = f"""
set -e
cd /{REPOSITORY}
cp Packages Release /var/tmp
rm -rf /tmp/newer
dpkg-deb --raw-extract "$(ls corosync_*.deb | head -n 1)" /tmp/newer
sed -i 's/^Version: .*/&+newer/' /tmp/newer/DEBIAN/control
dpkg-deb --build /tmp/newer newer.deb >/dev/null
{{ echo; dpkg-deb --field newer.deb; echo "Filename: ./newer.deb"; echo "Size: $(stat --format=%s newer.deb)"
   echo "SHA256: $(sha256sum newer.deb | cut -d ' ' -f 1)"; }} >>Packages
{{ echo "Origin: Debian"; echo "Label: Debian"; echo "SHA256:"
   echo " $(sha256sum Packages | cut -d ' ' -f 1) $(stat --format=%s Packages) Packages"; }} >Release
cat >/etc/apt/apt.conf.d/99-newer <<'END'
Unattended-Upgrade::Origins-Pattern {{ "origin=Debian"; }};
APT::Periodic::Unattended-Upgrade "1";
END
apt-get -qq --allow-releaseinfo-change update
rm -f /var/lib/apt/periodic/*
"""
# Later tests want a pair that has nothing to say.
AS_BEFORE = f"""
mv /var/tmp/Packages /var/tmp/Release /{REPOSITORY}
rm -f /etc/apt/apt.conf.d/99-newer /run/evernat-updates
apt-get -qq --allow-releaseinfo-change update
"""
VERSION = ("dpkg-query", "--show", "--showformat=${Version}", "corosync")


@pytest.fixture
def upgradable(pair: PairUnderTest) -> Iterator[PairUnderTest]:
    for host in pair.lab.pair():
        pair.run(host, "sh", "-c", NEWER, timeout=180)
    yield pair
    for host in pair.lab.pair():
        pair.run(host, "sh", "-c", AS_BEFORE, timeout=60)


def test_they_move_nothing_and_the_standby_takes_them(upgradable: PairUnderTest) -> None:
    pair = upgradable
    holder, standby = pair.holder, pair.standby
    with pair.moves() as moves, pair.traffic() as traffic, ThreadPoolExecutor() as pool:
        upgrade = ("systemctl", "start", "apt-daily-upgrade.service")
        list(pool.map(lambda host: pair.run(host, *upgrade, timeout=300), (holder, standby)))
        pair.wait_sound()
        record = traffic.stop()
    assert moves == []
    assert record.lost == 0, f"{record.lost} of {record.sent} packets were lost"
    assert pair.run(standby, *VERSION).endswith("+newer")
    assert not pair.run(holder, *VERSION).endswith("+newer")
    assert "upgrades wait for a switchover: corosync" in pair.run(holder, "evernat", "status", check=False)
    pair.playbook("verify")  # the playbook `upgrade` brings them, and begins with it
