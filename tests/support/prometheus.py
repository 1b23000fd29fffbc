# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run Debian's Prometheus on a lab's control node. The package is extracted into the cache, not installed."""

from __future__ import annotations

import json
import shutil
import subprocess
import urllib.parse
import urllib.request
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from pathlib import Path
from typing import Any

from lab import netns
from lab.cluster import wait_for
from lab.hosts import image
from lab.lab import Lab

ADDRESS = "127.0.0.1:9090"
START_SECONDS = 60.0
QUERY_SECONDS = 10.0


def programs() -> Path:
    """Return the directory of prometheus and promtool."""
    folder = image.cache_root() / "prometheus"
    if not (folder / "usr" / "bin" / "promtool").exists():
        draft = folder.with_suffix(".new")
        shutil.rmtree(draft, ignore_errors=True)
        draft.mkdir(parents=True)
        download = ["apt-get", "download", "-q", "prometheus"]
        subprocess.run(download, cwd=draft, check=True, capture_output=True, timeout=300)
        (package,) = draft.glob("prometheus_*.deb")
        subprocess.run(["dpkg-deb", "-x", package, draft], check=True, timeout=60)
        shutil.rmtree(folder, ignore_errors=True)
        draft.rename(folder)
    return folder / "usr" / "bin"


class Prometheus:
    """A client for the server in the control node's network namespace."""

    def __init__(self, lab: Lab) -> None:
        self._netns = lab.operator_netns

    def _get(self, path: str) -> Any:
        def ask() -> Any:
            with urllib.request.urlopen(f"http://{ADDRESS}/api/v1/{path}", timeout=QUERY_SECONDS) as answer:
                return json.load(answer)["data"]

        return netns.enter(self._netns, ask)

    def query(self, expression: str) -> list[dict[str, Any]]:
        found: list[dict[str, Any]] = self._get(f"query?{urllib.parse.urlencode({'query': expression})}")["result"]
        return found

    def alerts(self) -> set[tuple[str, str]]:
        """Return the name and kind of each firing alert."""
        fires = [alert["labels"] for alert in self._get("alerts")["alerts"] if alert["state"] == "firing"]
        return {(labels["alertname"], labels.get("kind", "")) for labels in fires}


@contextmanager
def run(lab: Lab, targets: list[str], rules: str) -> Iterator[Prometheus]:
    """Run Prometheus in the control node's namespace, with a scrape interval of one second."""
    work = lab.state / "prometheus"
    work.mkdir()
    (work / "rules.yml").write_text(rules)
    config: Mapping[str, Any] = {
        "global": {"scrape_interval": "1s", "evaluation_interval": "1s"},
        "rule_files": [str(work / "rules.yml")],
        "scrape_configs": [{"job_name": "nat", "static_configs": [{"targets": targets}]}],
    }
    (work / "config.yml").write_text(json.dumps(config))  # JSON is valid YAML
    argv = [programs() / "prometheus", f"--config.file={work}/config.yml", f"--storage.tsdb.path={work}/data"]
    there = ["ip", "netns", "exec", lab.operator_netns]
    with (work / "log").open("w") as log:
        server = subprocess.Popen([*there, *argv, f"--web.listen-address={ADDRESS}"], stdout=log, stderr=log)
    try:
        prometheus = Prometheus(lab)
        wait_for(
            "Prometheus sees all hosts",
            lambda: len(_try(prometheus, "evernat_info")) == len(targets),
            START_SECONDS,
            lambda: (work / "log").read_text()[-500:],
        )
        yield prometheus
    finally:
        server.terminate()
        server.wait(30)


def _try(prometheus: Prometheus, expression: str) -> list[dict[str, Any]]:
    try:
        return prometheus.query(expression)
    except OSError:
        return []
