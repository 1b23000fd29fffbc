#!/bin/sh
# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
#
# hang.sh SECONDS: make this node unresponsive, and reset it after SECONDS.
# The node recovers without the control node or the EC2 API, so this also suits a Spot Instance and an interrupted trial.
set -eu
seconds=$1

# After a panic, the kernel does not even release an ENI that EC2 detaches. A container must not panic the kernel that it shares.
if [ "$(systemd-detect-virt --container)" = none ] && [ -f /proc/sysrq-trigger ] && echo "$seconds" >/proc/sys/kernel/panic; then
    sync
    echo c >/proc/sysrq-trigger
fi

# Where a panic is not possible, freeze the services and disconnect the node.
trap 'systemctl reboot --force --force' EXIT
# A running cluster would bring the NAT link up again. Unlike `systemctl freeze`, SIGSTOP needs no cgroup freezer.
timeout 10 systemctl kill --signal=STOP system.slice || true
for link in $(ip -oneline link | cut -d : -f 2 | cut -d @ -f 1); do
    ip link set "$link" down || true
done
sleep "$seconds"
