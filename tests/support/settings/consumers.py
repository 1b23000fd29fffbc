# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Give each rendered file to the parser of the program that reads it on a node. A parser raises if it refuses."""

from __future__ import annotations

import json
import os
import re
import subprocess
import xml.etree.ElementTree as ET
from collections.abc import Callable, Iterator, Mapping
from fnmatch import fnmatch
from pathlib import Path
from typing import Any

from _evernat_core import maintenance_window, parsers, webhook
from evernat.egress.policy import Policy
from evernat.resources.eip.agent import AGENT as EIP
from evernat.resources.eni.agent import AGENT as ENI
from evernat.watcher.agent import AGENT as WATCH
from tests.support.debian_files import unpacked

AGENTS = {"eip": EIP, "eni": ENI, "watch": WATCH}
PACKAGES = ("corosync", "pacemaker-cli-utils")
ONLY_DEPENDS = [f"--no-{kind}" for kind in ("recommends", "suggests", "conflicts", "breaks", "replaces", "enhances")]
ISOLATED = ("unshare", "--net", "--uts")
AS_NODE = ("sh", "-c", 'hostname nat-a && exec "$@"', "sh")
PACEMAKER_MAX_SECONDS = (2**31 - 1) // 1000  # it stores milliseconds in an int
KERNEL_INT = parsers.integer(0, 2**32 - 1)
CIB = """<cib crm_feature_set="3.0.0" validate-with="pacemaker-3.0" admin_epoch="0" epoch="0" num_updates="0">
<configuration><crm_config>{properties}</crm_config><nodes/>{resources}{constraints}</configuration><status/></cib>"""


class Consumers:
    """Debian's programs, unpacked with their libraries, and the node library's parsers."""

    def __init__(self, folder: Path) -> None:
        self._folder = folder
        roots = [unpacked(name) for name in (*PACKAGES, *_missing_libraries())]
        libraries = {str(file.parent) for root in roots for file in root.glob("**/*.so.*")}
        self._environment = {
            "PATH": os.pathsep.join([*(f"{root}/usr/sbin" for root in roots), os.environ["PATH"]]),
            "LD_LIBRARY_PATH": os.pathsep.join(sorted(libraries)),
            "PCMK_schema_directory": f"{unpacked('pacemaker-common')}/usr/share/pacemaker",
        }
        (folder / "authkey").write_text("k" * 256)
        self._parsers: dict[str, Callable[[str], Any]] = {
            "/etc/corosync/corosync.conf": self._corosync,
            "/etc/evernat/iptables.chains": lambda text: self._run(text, *ISOLATED, "iptables-restore", "--test"),
            "/etc/evernat/nftables.rules": self._nftables,
            "/etc/evernat/egress.rules": self._nftables,
            "/etc/evernat/nat64.rules": self._nftables,
            "/usr/local/sbin/*": lambda text: self._run(text, "sh", "-n"),
            "/etc/conntrackd/*.conf": _conntrackd,
            "/etc/sysctl.d/*": _sysctl,
            "*/evernat-metrics.timer": _timer,
            "/etc/evernat/egress.json": Policy,
            "/etc/evernat/events.json": _events,
            "/etc/evernat/patching.json": _patching,
            "*.json": json.loads,
            "/etc/evernat/elastic_ip": lambda text: parsers.ipv4(text.strip()),
        }

    def errors(self, written: Mapping[str, Any]) -> Iterator[str]:
        """Yield each refusal of the files, which are given by path, and of the CIB, if its parts are among them."""
        for path, content in written.items():
            parse = next((each for pattern, each in self._parsers.items() if fnmatch(path, pattern)), None)
            yield from _error(path, parse, content) if parse else ()
        if "resources.xml" in written:
            yield from _error("the CIB", self._cib, written)

    def _cib(self, parts: Mapping[str, str]) -> None:
        text = CIB.format(**{name.removesuffix(".xml"): part for name, part in parts.items() if name.endswith(".xml")})
        self._run(text, "crm_verify", "--xml-file")
        cib = ET.fromstring(text)
        _pacemaker_numbers(cib)
        for primitive in cib.iterfind(".//primitive[@provider='evernat']"):
            common, *of_nodes = (_parameters(each) for each in primitive.iterfind("instance_attributes"))
            for own in of_nodes or [{}]:
                AGENTS[primitive.attrib["type"]].settings_of({**common, **own})

    def _corosync(self, text: str) -> None:
        local = text.replace("totem {", f"totem {{\n    keyfile: {self._folder}/authkey", 1)
        local = local.replace("to_stderr: no", "to_stderr: yes").replace("to_syslog: yes", "to_syslog: no")
        self._run(
            f"{local}\nsystem {{\n    state_dir: {self._folder}\n}}\n", *ISOLATED, *AS_NODE, "corosync", "-t", "-c"
        )

    def _nftables(self, text: str) -> None:
        self._run(text, *ISOLATED, "nft", "--check", "--file")

    def _run(self, text: str, *command: str) -> None:
        file = self._folder / "file"
        file.write_text(text)
        done = subprocess.run(
            [*command, file], env=self._environment, capture_output=True, text=True, timeout=120, check=False
        )
        assert done.returncode == 0, (done.stderr + done.stdout)[:300]


def _missing_libraries() -> list[str]:
    needed = subprocess.check_output(
        ["apt-cache", "depends", "--recurse", *ONLY_DEPENDS, *PACKAGES], text=True, timeout=60
    )
    installed = subprocess.check_output(["dpkg-query", "--show", "--showformat=${Package}\n"], text=True, timeout=60)
    return sorted({*re.findall(r"^lib[^\s:]+$", needed, re.MULTILINE)} - {*installed.split()})


def _error(name: str, parse: Callable[[Any], Any], content: Any) -> Iterator[str]:
    try:
        parse(content)
    except Exception as error:  # each parser has its own type
        yield f"{name}: {error!r}"


def _parameters(attributes: ET.Element) -> dict[str, str]:
    return {f"OCF_RESKEY_{pair.attrib['name']}": pair.attrib["value"] for pair in attributes.iterfind("nvpair")}


def _pacemaker_numbers(cib: ET.Element) -> None:
    """Check what crm_verify lets pass: Pacemaker takes an invalid number or 0 for its default, or for "never"."""
    seconds = parsers.integer(1, PACEMAKER_MAX_SECONDS)
    for operation in cib.iter("op"):
        seconds(operation.attrib["timeout"].removesuffix("s"))
        if operation.attrib["id"].endswith("-monitor"):
            seconds(operation.attrib["interval"].removesuffix("s"))
    for pair in cib.iterfind(".//nvpair[@name='failure-timeout']"):
        parsers.integer(0, PACEMAKER_MAX_SECONDS)(pair.attrib["value"].removesuffix("s"))
    for pair in cib.iterfind(".//nvpair[@name='resource-stickiness']"):
        int(pair.attrib["value"])


def _conntrackd(text: str) -> None:
    """conntrackd has no option that only checks its file."""
    forms = {
        "IPv4_address": lambda value: parsers.ipv4(value.partition("/")[0]),
        "IPv4_Destination_Address": parsers.ipv4,
    }
    forms |= {"Port": parsers.port, "HashSize": KERNEL_INT, "HashLimit": KERNEL_INT, "Interface": parsers.word}
    for key, value in re.findall(rf"^ *({'|'.join(forms)})\b *(.*)$", text, re.MULTILINE):
        forms[key](value)


def _sysctl(text: str) -> None:
    for value in re.findall(r"^[^#].* = (.*)$", text, re.MULTILINE):
        KERNEL_INT(value)


def _timer(text: str) -> None:
    for value in re.findall(r"^OnUnit\w+Sec=(.*)$", text, re.MULTILINE):
        parsers.integer(1, 2**32)(value)


def _events(text: str) -> None:
    settings = json.loads(text)
    if settings["webhook"]:
        webhook.parse(settings["webhook"], settings["token"])
    if settings["topic"]:
        parsers.region(settings["topic"].split(":")[3])


def _patching(text: str) -> None:
    settings = json.loads(text)
    assert maintenance_window.parse(settings["window"])
    assert float(settings["boot_timeout"]) > 0
