# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Apply Terraform's configuration on this NAT instance: keep state files, and run Ansible and cluster commands."""

from __future__ import annotations

import contextlib
import json
import os
import re
import shutil
from pathlib import Path
from typing import Any
from urllib.error import HTTPError

from bucket import metadata, unpack

from evernat.pacemaker.commands import CRM_MON_COMMAND
from evernat.replication import markers
from rollout import bans, clients, launch, probe_records
from rollout.commands import CommandError, output_of, run
from rollout.model import Json, Layout, Report, Target, dump, load, short_hash
from rollout.store import Store

STATE_DIR = Path("/var/lib/evernat-apply")
# The Terraform inputs with which this instance was launched. The user data writes the file.
LAUNCH_VALUES_FILE = Path("/usr/local/lib/evernat-apply/launch.json")
# The Ansible variables that were last applied. The playbooks verify, switchover, trial and upgrade read them.
APPLIED_INVENTORY_FILE = Path("/etc/evernat/inventory.json")
ROLLOUT_STATUS_FILE = Path("/var/lib/evernat/terraform.json")  # read by `evernat status`
COROSYNC_FILE = Path("/etc/corosync/corosync.conf")
EVERNAT_COMMAND = "/usr/local/bin/evernat"
SECRET_VARIABLES = ("cluster_authkey", "monitoring_webhook", "monitoring_webhook_token")
ATTACH_TIMEOUT_SECONDS = 60.0  # an instance that is shutting down may still have the ENI
DRAIN_TIMEOUT_SECONDS = 30.0  # for a switchover to settle
LOCAL_CONNECTION_VARS = {
    "ansible_connection": "local",
    "ansible_become": False,
    "ansible_python_interpreter": "/usr/bin/python3",
}
# systemd drop-ins by unit. This program installs them, rather than the user data, so that they also reach instances
# that an earlier version of the Terraform module launched.
DROP_INS = {
    "evernat-apply.timer": "[Timer]\nOnUnitInactiveSec=30s\nAccuracySec=2s\n",
    "evernat-apply.service": "[Service]\nSyslogLevel=notice\nLogLevelMax=notice\n",  # no log line for each start
}
# Keep the image's tools from running DHCP on the ENI for client traffic, until the role `router` replaces these files.
# A node that replies on that ENI's address appears active to its peer.
UNMANAGED_ENI_FILES = {
    Path("/etc/systemd/network/05-evernat.network"): "[Match]\nMACAddress={mac}\n\n[Link]\nUnmanaged=yes\n",
    Path("/etc/cloud/cloud.cfg.d/99-evernat.cfg"): (
        "updates:\n  network:\n    when: [boot-new-instance]\n"
        "datasource:\n  Ec2:\n    apply_full_imds_network_config: false\n"
    ),
}
# User data can override cloud.cfg.d. Debian 12's cloud-init uses the first name, and later releases the second.
HOTPLUG_RULES = [Path(f"/etc/udev/rules.d/{number}-cloud-init-hook-hotplug.rules") for number in (10, 90)]


def mark_unsafe(value: Any) -> Any:
    """Mark strings that look like templates, so that Ansible does not evaluate them."""
    if isinstance(value, dict):
        return {key: mark_unsafe(each) for key, each in value.items()}
    if isinstance(value, list):
        return [mark_unsafe(each) for each in value]
    return {"__ansible_unsafe": value} if isinstance(value, str) and re.search(r"\{[{%#]", value) else value


def write_atomically(file: Path, data: bytes, mode: int = 0o600, sync: bool = False) -> None:
    """Replace a file atomically. With `sync`, a power cut cannot leave it empty."""
    file.parent.mkdir(parents=True, exist_ok=True)
    temporary = file.with_name(f".{file.name}")
    with open(os.open(temporary, os.O_WRONLY | os.O_CREAT | os.O_TRUNC, mode), "wb") as opened:
        opened.write(data)
        if sync:
            opened.flush()
            os.fsync(opened.fileno())
    temporary.replace(file)


class StoredIds:
    """A set of AWS IDs that outlives the run."""

    def __init__(self, name: str) -> None:
        self._file = STATE_DIR / name
        self.ids = {*self._file.read_text().split()} if self._file.exists() else set()

    def save(self, ids: set[str]) -> None:
        if ids != self.ids:
            write_atomically(self._file, "\n".join(sorted(ids)).encode())
            self.ids = ids


class Node:
    """The local NAT instance. Methods that run a program raise CommandError."""

    def __init__(self, host: str, store: Store) -> None:
        self._host, self._store = host, store
        self.instance = launch.Instance(
            metadata("instance-id"), metadata("instance-type"), metadata("ami-id"), _key_name()
        )

    # -- instance metadata, which causes no CloudTrail events

    def target_lifecycle_state(self) -> str:
        """Return the state that Auto Scaling has put this instance in or is moving it to, or "" if unknown."""
        with contextlib.suppress(OSError):
            return metadata("autoscaling/target-lifecycle-state")
        return ""

    def vpc_cidrs(self, family: str = "ipv4") -> list[str]:
        """Return the VPC's CIDR blocks of the family "ipv4" or "ipv6", or none if they are unknown."""
        with contextlib.suppress(OSError):
            return metadata(f"network/interfaces/macs/{metadata('mac')}/vpc-{family}-cidr-blocks").split()
        return []

    def location(self) -> tuple[str, str]:
        """Return the VPC ID and the private IP of the primary ENI. Raise OSError if they are unknown."""
        return metadata(f"network/interfaces/macs/{metadata('mac')}/vpc-id"), metadata("local-ipv4")

    # -- files

    def install_drop_ins(self) -> None:
        files = {Path(f"/etc/systemd/system/{unit}.d/evernat.conf"): text for unit, text in DROP_INS.items()}
        changed = {file: text for file, text in files.items() if not file.exists() or file.read_text() != text}
        for file, text in changed.items():
            write_atomically(file, text.encode(), 0o644)
        if changed:
            run("systemctl", "daemon-reload")

    def load_report(self) -> Report:
        """Return the saved report. It is another instance's if this one was launched from an image of a node."""
        file = STATE_DIR / "report.json"
        return load(Report, file.read_bytes()) if file.exists() else Report()

    def save_report(self, report: Report) -> None:
        write_atomically(STATE_DIR / "report.json", dump(report))

    def load_checkpoint(self) -> str:
        """Return the digest of the target whose playbook has succeeded in an unfinished step, or ""."""
        file = STATE_DIR / "checkpoint"
        return file.read_text() if file.exists() else ""

    def save_checkpoint(self, digest: str) -> None:
        write_atomically(STATE_DIR / "checkpoint", digest.encode())

    def launched_with(self) -> Json:
        return dict(json.loads(LAUNCH_VALUES_FILE.read_text()))

    def inform_status(self, facts: Json) -> None:
        write_atomically(ROLLOUT_STATUS_FILE, json.dumps(facts).encode(), 0o644)

    def record_applied(self, variables: Json) -> None:
        write_atomically(APPLIED_INVENTORY_FILE, json.dumps(_inventory(variables), indent=2).encode())

    def differs_only_in_route_tables(self, target: Target) -> bool:
        inventories = json.loads(APPLIED_INVENTORY_FILE.read_text()), _inventory(target.variables)
        applied, wanted = (clients.without_route_tables(each["evernat_hosts"]["vars"]) for each in inventories)
        return applied == wanted

    # -- the playbook

    def configure(self, target: Target, *options: str) -> None:
        """Run the playbook on this instance alone, with the roles that belong to the target."""
        secrets = {name: target.variables[name] for name in SECRET_VARIABLES if name in target.variables}
        hosts = [node["name"] for node in target.variables["cluster_nodes"]]
        extra = {
            **mark_unsafe(secrets),
            **LOCAL_CONNECTION_VARS,
            "cluster_authkey": self._store.authkey(),
            "__cluster_waits": False,
            "__router_hands_over": target.config.hand_over,
            "__router_stored_records": mark_unsafe(probe_records.load(self._store, self._host, hosts)),
        }
        # Apart from the inventory, because Ansible quotes the lines around a value that it rejects.
        write_atomically(STATE_DIR / "extra.json", json.dumps(extra, indent=2).encode())
        write_atomically(
            STATE_DIR / "inventory.json", json.dumps(mark_unsafe(_inventory(target.variables)), indent=2).encode()
        )
        run(
            "ansible-playbook", "--inventory", str(STATE_DIR / "inventory.json"),
            "--extra-vars", f"@{STATE_DIR}/extra.json", "--limit", self._host, *options, "evernat.aws.configure",
            environment={
                "ANSIBLE_COLLECTIONS_PATH": str(self._collection(target.config.collection_version)),
                "ANSIBLE_DISPLAY_SKIPPED_HOSTS": "0",
                "ANSIBLE_NOCOLOR": "1",
                "ANSIBLE_NO_TARGET_SYSLOG": "1",
                "ANSIBLE_PIPELINING": "1",
            },
        )  # fmt: skip
        probe_records.save(self._store, self._host)

    def _collection(self, version: str) -> Path:
        path = STATE_DIR / "collections" / short_hash(version.encode())
        folder = path / "ansible_collections/evernat/aws"
        if not folder.exists():
            archive = self._store.collection(version)
            shutil.rmtree(path.parent, ignore_errors=True)
            unpack(archive, folder)
        return path

    def attach_interface(self, target: Target) -> None:
        """Attach this instance's own ENI for client traffic. Auto Scaling launches it with the primary ENI only."""
        from evernat.lifecycle import attach
        from evernat.util.deadline import Deadline
        from evernat.util.log import Log

        own = next(node for node in target.variables["cluster_nodes"] if node["name"] == self._host)
        present = {file.read_text().strip() for file in Path("/sys/class/net").glob("*/address")}
        if own.get("mac_address", "").lower() in {"", *present}:
            return
        _leave_unmanaged(own["mac_address"])
        wanted = {**own, "region": target.variables["cluster_region"]}
        if attach.attach_and_wait(wanted, Deadline(ATTACH_TIMEOUT_SECONDS), Log("evernat-attach", os.environ)):
            raise CommandError("attach", f"{own['interface_id']} was not attached: see journalctl -t evernat-attach")

    # -- the cluster

    def status(self) -> Json:
        with contextlib.suppress(ValueError):
            return dict(json.loads(output_of(EVERNAT_COMMAND, "status", "--json")))
        return {}

    def read_bans(self) -> list[bans.Ban]:
        return bans.parse(output_of(*CRM_MON_COMMAND))

    def has_all_connections(self, status: Json, nodes: Layout) -> bool:
        """Return whether the replica of each neighbor's connections is complete. `evernat status` allows it 10 s."""
        if status.get("replicated") is None:  # replication is off
            return True
        own: Json = next((node["addresses"] for node in nodes if node["name"] == self._host), {})
        services = [node["allocation_id"] for node in nodes if node["name"] in own]
        return all(markers.is_replica_complete(service) for service in services or [""])

    def blocked_traffic(self) -> list[str]:
        """Open a connection as a client would, and return what blocks it."""
        results = json.loads(output_of(EVERNAT_COMMAND, "trace", "--json") or "[]")
        results += [each["nat64"] for each in results if each["passes"] and "nat64" in each]
        return [f"{each['text']}. To fix it: {each['remedy']}" for each in results if not each["passes"]]

    def hand_over(self) -> None:
        run(EVERNAT_COMMAND, "move", "--from", self._host)

    def require_drained(self) -> None:
        """Check that the other nodes carry all traffic now."""
        from evernat.health import drained

        if reason := drained.wait(DRAIN_TIMEOUT_SECONDS):
            raise CommandError("evernat", f"The instance was not terminated, because {reason}. It will try again.")

    def fail_back(self) -> None:
        run(EVERNAT_COMMAND, "move", self._host, "--service", self._host)

    def allow_serving_alone(self) -> None:
        """Rerun the check by which a lone instance may take the floating ENI. At first it had no configuration."""
        output_of("systemctl", "start", "--no-block", "evernat-alone.service")

    def stop_services(self, homes: list[str]) -> None:
        for home in homes:
            _set_meta_attribute(home, "target-role", "Stopped")
        if homes:
            run("crm_resource", "--wait", "--timeout", "120s")

    def suspend_services(self, homes: list[str]) -> None:
        """Have Pacemaker leave these services as they are. The playbook ends that when it writes their parameters."""
        for home in homes:
            _set_meta_attribute(home, "maintenance", "true")

    def stop_cluster(self) -> None:
        """Stop everything without a failover."""
        output_of("crm_attribute", "--type", "crm_config", "--name", "stop-all-resources", "--update", "true")
        self.leave_cluster()

    def leave_cluster(self) -> None:
        """Stop this node, also after a reboot. Without corosync.conf, the playbook configures it afresh."""
        if COROSYNC_FILE.exists():
            run("systemctl", "stop", "pacemaker.service", "corosync.service")
            COROSYNC_FILE.unlink()


def _leave_unmanaged(mac: str) -> None:
    for file, text in UNMANAGED_ENI_FILES.items():
        write_atomically(file, text.format(mac=mac).encode(), 0o644)
    for rule in HOTPLUG_RULES:
        rule.unlink(missing_ok=True)
    output_of("udevadm", "control", "--reload")
    output_of("networkctl", "reload")  # fails if the image does not use systemd-networkd


def _set_meta_attribute(home: str, name: str, value: str) -> None:
    """Ignore a failure: a peer may be making the same change, or may have removed the resource."""
    output_of(
        "crm_resource", "--resource", f"eip-{home}", "--meta", "--set-parameter", name, "--parameter-value", value
    )


def _inventory(variables: Json) -> Json:
    public = {name: value for name, value in variables.items() if name not in SECRET_VARIABLES}
    return {"evernat_hosts": {"hosts": {node["name"]: {} for node in variables["cluster_nodes"]}, "vars": public}}


def _key_name() -> str | None:
    try:
        return metadata("public-keys/").partition("\n")[0].partition("=")[2] or None
    except HTTPError as error:
        if error.code != 404:
            raise
        return None
