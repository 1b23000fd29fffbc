# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""User data that cloud-init processes or discards. The tests of both tools validate the same texts.

The results are those of the parsers of cloud-init 22.4.2 and 25.1.4, which Debian 12 and 13 have.
"""

from __future__ import annotations

SECRET = "word-of-the-user-data"
RULE = f"iptables -A FORWARD -m comment --comment {SECRET} -j DROP"
BODY = f"runcmd:\n  - {RULE}\n"
CONFIG = f"#cloud-config\n{BODY}"
SCRIPT = f"#!/bin/sh\n{RULE}\n"
INVALID_YAML = f"{CONFIG} packages: [iptables]\n"
TEMPLATE = "## template: jinja\n"

ACCEPTED = {
    "nothing": "",
    "blank lines": " \n\n",
    "cloud-config": CONFIG,
    "upper case": f"#Cloud-Config\n{BODY}",
    "leading whitespace": f"\n \n  {CONFIG}",
    "CRLF": CONFIG.replace("\n", "\r\n"),
    "text after the header": f"#cloud-config: rules\n{BODY}",
    "only the header": "#cloud-config",
    "comments after the header": "#cloud-config\n# runcmd:\n\n  # - true\n",
    "only comments": "# No rules yet\n",
    "an empty document": "#cloud-config\n---\n",
    "document markers": f"#cloud-config\n---\n{BODY}...\n",
    "a script": SCRIPT,
    "a script that is no YAML": f"{SCRIPT}case $1 in\n\t*) : ;;\nesac\n",
    "a boot hook": f"#cloud-boothook\n{SCRIPT}",
    "an include": "#include\nhttps://example.com/rules\n",
    "an include on one line": "#include-once https://example.com/rules",
    "a part handler": "#part-handler\ndef list_types():\n    return []\n",
    "a cloud-config archive": f"#cloud-config-archive\n- content: |\n    #!/bin/sh\n    {RULE}\n",
    "a JSON patch": f'#cloud-config-jsonp\n[{{"op": "add", "path": "/runcmd", "value": ["{RULE}"]}}]\n',
    "a template": f"{TEMPLATE}{CONFIG}{{% if v1 %}}\nfqdn: {{{{ v1.region }}}}.example\n{{% endif %}}\n",
    "a template of a script": f"{TEMPLATE}{SCRIPT}",
    "a template that generates its header": f"{TEMPLATE}{{% set port = 25 %}}\n{CONFIG}",
    "a template in upper case with CRLF": f"{TEMPLATE.upper()}{CONFIG}".replace("\n", "\r\n"),
    "a mail header in a file": f"{CONFIG}write_files:\n  - content: 'MIME-Version: 1.0'\n",
    "text outside ASCII": f"{CONFIG}final_message: Grüße \U0001f600\n",
    "a commit that resembles a huge number": f"{CONFIG}commit: 1e9999999\n",
    # yamldecode refuses the following.
    "a merge of two mappings": f"{CONFIG}a: &a {{x: 1}}\nb: &b {{z: 2}}\nc: {{<<: [*a, *b]}}\n",
    "a negated command": f"{CONFIG}  - ! grep -q x /etc/hosts\n",
    "escapes": f'{CONFIG}  - "sed s\\/a\\\\/ \\ud83d\\ude00"\n',
    "a file that begins with a tab": f"{CONFIG}write_files:\n  - content: |\n      \tindented\n",
    "tags": f"{CONFIG}a: !!set {{x, z}}\nb: !!omap [x: 1]\nc: !!binary /w==\n",
    "a directive": f"#cloud-config\n%YAML 1.2\n---\n{BODY}",
    "unusual keys and numbers": f"{CONFIG}~: .nan\nnull: 0xFFFFFFFFFFFFFFFFFF\n&key a: .inf\nb: *key\n",
}
# Each text, and a part of its error.
REFUSED = {
    "no header": (BODY, "does not begin with a header"),
    "a comment before the header": (f"# Firewall rules\n{CONFIG}", "does not begin with a header"),
    "a license before a script": (f"# Copyright\n{SCRIPT}", "does not begin with a header"),
    "a comment before an include": ("# Rules\n#include https://example.com/\n", "does not begin with a header"),
    "a space in the header": (f"# cloud-config\n{BODY}", "without a space after #"),
    "a document marker before the header": (f"---\n{CONFIG}", "does not begin with a header"),
    "a file name": ("rules.yml", "Pass the text itself"),
    "a BOM": (f"\ufeff{CONFIG}", "without a BOM"),
    "a BOM before a script": (f"\ufeff{SCRIPT}", "without a BOM"),
    "wrong indentation": (INVALID_YAML, "is not valid YAML"),
    "wrong indentation in upper case with CRLF": (INVALID_YAML.upper().replace("\n", "\r\n"), "is not valid YAML"),
    "wrong indentation beside unusual YAML": (f"{CONFIG}  - ! cat <<END ~\n a: b\n", "is not valid YAML"),
    "indentation with a tab": (f"#cloud-config\nruncmd:\n\t- {RULE}\n", "is not valid YAML"),
    "two documents": (f"{CONFIG}---\n{BODY}", "is not valid YAML"),
    "an unknown alias": (f"{CONFIG}a: *b\n", "is not valid YAML"),
    "an unknown tag": (f"{CONFIG}a: !Sub b\n", "is not valid YAML"),
    "a list": (f"#cloud-config\n- {RULE}\n", "is not a YAML mapping"),
    "a command": (f"#cloud-config\n{RULE}\n", "is not a YAML mapping"),
    "a mapping as an archive": (f"#cloud-config-archive\n{BODY}", "is not a YAML list"),
    "YAML as a patch": (f"#cloud-config-jsonp\n{BODY}", "is not a JSON patch"),
    "a template without a header": (f"{TEMPLATE}{BODY}", "header"),
    "a comment before a template's header": (f"{TEMPLATE}# {{{{ v1.region }}}}\n{CONFIG}", "header"),
    "a template of an include": (f"{TEMPLATE}#include\nhttps://example.com/\n", "header"),
    "a template of invalid YAML": (f"{TEMPLATE}{INVALID_YAML}", "is not valid YAML"),
    "another template engine": (f"## template: jinja2\n{CONFIG}", "`## template: jinja`"),
}
