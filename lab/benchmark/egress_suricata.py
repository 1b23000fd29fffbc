# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Configure Suricata as an inline allow list for `lab/bench egress`.

The settings favor Suricata: one worker, no statistics, no log of accepted connections, and a bypass mark, so that the
kernel carries a connection after its ClientHello. It does not verify addresses.
"""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import Path

COMMAND = (
    "suricata -c /etc/evernat/suricata.yaml -S /etc/evernat/names.rules -q 7 --runmode workers --init-errors-fatal"
)
SETUP = "nft -f /etc/evernat/bypass.nft; iptables -t mangle -I FORWARD -m mark --mark 256/256 -j NFQUEUE --queue-num 7"
SETTINGS = """%YAML 1.1
---
default-log-dir: /run
outputs: [{eve-log: {enabled: yes, filename: eve.json, types: [alert]}}]
logging: {default-log-level: error, outputs: [{console: {enabled: yes}}]}
unix-command: {enabled: no}
stats: {enabled: no}
nfq: {mode: accept, bypass-mark: 512, bypass-mask: 512}
stream: {inline: yes, bypass: yes, checksum-validation: no}
app-layer: {protocols: {tls: {enabled: yes}, http: {enabled: yes}}}
"""
BYPASS = """table ip suricata {
    chain before {
        type filter hook forward priority mangle - 1
        ct mark 0 meta l4proto tcp ct original proto-dst 443 meta mark set meta mark | 256
    }
    chain after {
        type filter hook forward priority mangle + 1
        meta mark & 512 == 512 ct event set destroy,assured,"mark" ct mark set 1
    }
}
"""


def write(folder: Path, names: Sequence[str]) -> None:
    """Write the files for exact and wildcard names."""
    matches = [f'content:"{name[1:]}";' if name[0] == "*" else f'content:"{name}"; startswith;' for name in names]
    rules = [f"pass tls any any -> any any (tls.sni; {match} endswith; bypass;" for match in matches]
    rules.append("drop tls any any -> any any (ssl_state:client_hello; flow:to_server;")
    (folder / "names.rules").write_text("".join(f"{rule} sid:{number};)\n" for number, rule in enumerate(rules, 1)))
    (folder / "suricata.yaml").write_text(SETTINGS)
    (folder / "bypass.nft").write_text(BYPASS)
