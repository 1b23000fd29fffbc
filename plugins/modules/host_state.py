#!/usr/bin/python
# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)

from __future__ import annotations

DOCUMENTATION = r"""
module: host_state
version_added: 0.2.0
short_description: (internal) Manage the packages, files and services of a Debian host in one task
description:
  - The roles of this collection use this module instead of one task per package, file and service.
  - All file contents are compared and validated first. If one is invalid, no file is changed.
  - A service is restarted if a file in O(services[].restart_for) changed after the service started, so the next run
    completes an interrupted one.
  - The order is packages, services to stop, files, C(systemctl daemon-reload) if it is needed, and the other services.
  - PRIVATE to the collection. It may change in any release.
author:
  - evernat.aws contributors (!UNKNOWN)
extends_documentation_fragment: evernat.aws._attributes.host
attributes:
  diff_mode:
    support: full
options:
  packages:
    description:
      - Debian packages. C(apt) installs those that are missing, and starts none of their services.
    type: list
    elements: str
    default: []
  files:
    description: Files and directories to create or remove. Missing parent directories are created.
    type: list
    elements: dict
    default: []
    suboptions:
      path:
        description: The absolute path.
        type: path
        required: true
      state:
        description: The desired state of the path.
        type: str
        choices: [file, directory, absent]
        default: file
      content:
        description: The content of the file.
        type: str
        default: ""
      secret:
        description: Use instead of O(files[].content) to keep the content out of logs and diffs.
        type: str
      owner:
        description: The name of the user.
        type: str
        default: root
      group:
        description: The name of the group.
        type: str
        default: root
      mode:
        description: The permissions as a quoted octal number. Defaults to C(0644), or C(0755) for a directory.
        type: str
      validate:
        description: A command that validates new content. C(%s) is the path of a temporary file with that content.
        type: str
      then:
        description: A command to run after the file was created, changed or removed.
        type: str
      if_exists:
        description: Skip the item if this path does not exist when the task begins.
        type: path
      when:
        description: Whether to apply the item.
        type: bool
        default: true
  services:
    description: The systemd units, in start order.
    type: list
    elements: dict
    default: []
    suboptions:
      name:
        description: The unit's name, including its suffix.
        type: str
        required: true
      started:
        description: Whether the unit runs now and after each boot.
        type: bool
        default: true
      restart_for:
        description: Files that the unit reads when it starts. A symlink changes when it is replaced.
        type: list
        elements: path
        default: []
      check:
        description: A read-only command that exits with 1 if the unit needs a restart for another reason.
        type: str
      record:
        description:
          - An empty file to create if the unit is to be started, and is neither enabled nor running yet.
          - This comes before the installation of packages, which enables their units.
        type: path
      if_exists:
        description: Skip the item if this path does not exist when the task begins.
        type: path
      when:
        description: Whether to apply the item.
        type: bool
        default: true
  find:
    description: Paths to report in RV(found), which saves a separate task.
    type: list
    elements: path
    default: []
"""

EXAMPLES = r"""
- name: Set up a service
  evernat.aws.host_state:
    packages: [conntrackd]
    files:
      - path: /etc/conntrackd/conntrackd.conf
        content: "{{ lookup('ansible.builtin.template', 'conntrackd.conf.j2') }}"
      - path: /etc/conntrackd/old.conf
        state: absent
    services:
      - name: conntrackd.service
        restart_for: [/etc/conntrackd/conntrackd.conf]
"""

RETURN = r"""
missing:
  description: The packages that were missing.
  returned: success
  type: list
  elements: str
files:
  description: The paths that were created, changed or removed.
  returned: success
  type: list
  elements: str
services:
  description: The units that were started, restarted or stopped.
  returned: success
  type: list
  elements: str
found:
  description: The paths of O(find) that exist when the task ends.
  returned: success
  type: list
  elements: str
"""

import datetime
import grp
import os
import pwd
import re
import shlex
import shutil
import stat
import tempfile
from collections.abc import Iterable, Mapping
from typing import Any, NamedTuple

from ansible.module_utils.basic import AnsibleModule

# Matches a unit file or its drop-in. Template units are excluded: systemd reads them when an instance starts.
UNIT_PATH_PATTERN = re.compile(r"/etc/systemd/system/([^/@]+\.[a-z]+)(\.d/.*)?")
UNIT_PROPERTIES = "ActiveState,UnitFileState,NeedDaemonReload,ActiveEnterTimestamp"
TIMESTAMP_FORMAT = "%Y-%m-%d %H:%M:%S.%f %Z"  # follows the day of the week
EPOCH_TIMESTAMP = "Thu 1970-01-01 00:00:00.0 UTC"


class State(NamedTuple):
    """The state of a path. `text` is a file's content, and `access` is "owner:group mode"."""

    kind: str = "absent"
    text: str = ""
    access: str = ""


class Unit(NamedTuple):
    """The state of a systemd unit. `since` is its start time in seconds since the epoch."""

    runs: bool
    is_enabled: bool
    is_outdated: bool
    since: float


def applies(item: Mapping[str, Any]) -> bool:
    return item["when"] and (not item["if_exists"] or os.path.exists(item["if_exists"]))


def present_state(path: str) -> State:
    """Return the state of a path. A symlink to a directory counts as a directory; one to a file is not a file."""
    try:
        status = os.stat(path) if os.path.isdir(path) else os.lstat(path)
    except FileNotFoundError:
        return State()
    access = f"{_name(pwd.getpwuid, status.st_uid)}:{_name(grp.getgrgid, status.st_gid)} {status.st_mode & 0o7777:04o}"
    if not stat.S_ISREG(status.st_mode):
        return State("directory" if stat.S_ISDIR(status.st_mode) else "other", access=access)
    with open(path, encoding="utf-8", errors="surrogateescape", newline="") as file:
        return State("file", file.read(), access)


def wanted_state(item: Mapping[str, Any]) -> State:
    """Return the state that an item of `files` describes."""
    if item["state"] == "absent":
        return State()
    is_file = item["state"] == "file"
    mode = int(item["mode"] or ("0644" if is_file else "0755"), 8)
    text = item["content"] if item["secret"] is None else item["secret"]
    return State(item["state"], text if is_file else "", f"{item['owner']}:{item['group']} {mode:04o}")


def difference(path: str, before: State, after: State, is_secret: bool) -> dict[str, Any]:
    """Return an Ansible diff of the content, or of the metadata if the content is unchanged or secret."""
    if before.text != after.text and not is_secret:
        return {"before_header": path, "after_header": path, "before": before.text, "after": after.text}
    diff = {
        name: {"path": path, "state": state.kind, "access": state.access}
        for name, state in (("before", before), ("after", after))
    }
    if before.text != after.text:
        diff["after"]["secret"] = "another one"
    return diff


def apply_state(path: str, state: State) -> None:
    """Bring a path into the given state. A file appears atomically with its content, owner and mode."""
    if state.kind == "absent":
        if os.path.isdir(path) and not os.path.islink(path):
            shutil.rmtree(path)
        elif os.path.lexists(path):  # it may have been removed with its directory
            os.unlink(path)
    elif state.kind == "directory":
        make_directories(path)
        set_access(path, state.access)
    else:
        make_directories(os.path.dirname(path))
        temporary = write_text(os.path.dirname(path), state.text)
        try:
            set_access(temporary, state.access)
            os.replace(temporary, path)
        except BaseException:
            os.unlink(temporary)
            raise


def write_text(folder: str, text: str) -> str:
    """Write a temporary file that only root can read, and return its path."""
    handle, path = tempfile.mkstemp(dir=folder, prefix=".ansible-")
    with open(handle, "w", encoding="utf-8", errors="surrogateescape", newline="") as file:
        file.write(text)
    return path


def set_access(path: str, access: str) -> None:
    """Set the owner, group and mode of a path."""
    owner, mode = access.split()
    shutil.chown(path, *owner.split(":"))
    os.chmod(path, int(mode, 8))


def make_directories(path: str) -> None:
    """Create a directory and its parents with mode 0755, regardless of the umask."""
    if not os.path.isdir(path):
        make_directories(os.path.dirname(path))
        os.mkdir(path)
        os.chmod(path, 0o755)


def read_units(output: str, names: Iterable[str]) -> dict[str, Unit]:
    """Parse the output of `systemctl show` for the given units."""
    units = {}
    for name, block in zip(names, output.split("\n\n")):
        properties = dict(line.split("=", 1) for line in block.strip().splitlines())
        since = (properties["ActiveEnterTimestamp"] or EPOCH_TIMESTAMP).partition(" ")[2]
        units[name] = Unit(
            properties["ActiveState"] in ("active", "activating", "reloading"),
            properties["UnitFileState"].startswith("enabled"),
            properties["NeedDaemonReload"] == "yes",
            datetime.datetime.strptime(since, TIMESTAMP_FORMAT).replace(tzinfo=datetime.UTC).timestamp(),
        )
    return units


def systemctl_commands(unit: Unit, started: bool, newest: float) -> list[str]:
    """Return the systemctl commands that a unit needs. `newest` is the latest mtime of the files that it reads."""
    if not started:
        return ["disable"] * unit.is_enabled + ["stop"] * unit.runs
    begin = "start" if not unit.runs else "restart" if newest > unit.since else ""
    return ["enable"] * (not unit.is_enabled) + [begin] * bool(begin)


class Host:
    """The managed host. Its methods apply and record changes, or only record them in check mode."""

    def __init__(self, module: AnsibleModule) -> None:
        self._module = module
        self.files: list[str] = []
        self.services: list[str] = []
        self.diff: list[dict[str, Any]] = []

    def missing(self, packages: list[str]) -> list[str]:
        """Return the packages that are not installed."""
        if not packages:
            return []
        query = ["dpkg-query", "--show", "--showformat", "${Package} ${db:Status-Status}\\n", *packages]
        installed = self._module.run_command(query)[1].splitlines()
        return [name for name in packages if f"{name} installed" not in installed]

    def record_unused(self, services: list[dict[str, Any]]) -> None:
        """Create the record of each unit that is about to be started and that nobody has used so far."""
        records = {item["name"]: item["record"] for item in services if item["record"] and item["started"]}
        for name, unit in self._units([*records]).items():
            if unit.runs or unit.is_enabled or os.path.exists(records[name]):
                continue
            self.files.append(records[name])
            if not self._module.check_mode:
                make_directories(os.path.dirname(records[name]))
                open(records[name], "wb").close()

    def apply_files(self, items: list[dict[str, Any]]) -> None:
        changes = []
        for item in items:
            before, after = present_state(item["path"]), wanted_state(item)
            if before != after:
                changes.append((item["path"], after, item["then"]))
                self.files.append(item["path"])
                self.diff.append(difference(item["path"], before, after, item["secret"] is not None))
                if item["validate"] and before.text != after.text:
                    self._validate(item["path"], item["validate"], after.text)
        if self._module.check_mode:
            return
        for path, after, _unused in changes:
            apply_state(path, after)
        for command in dict.fromkeys(then for _path, _state, then in changes if then):
            self._module.run_command(shlex.split(command), check_rc=True)

    def _validate(self, path: str, command: str, text: str) -> None:
        argv = shlex.split(command)
        if self._module.check_mode and not shutil.which(argv[0]):
            return  # its package is not installed yet
        written = write_text(tempfile.gettempdir(), text)  # Ansible's own folder would cause a warning on a new node
        try:
            code, output, errors = self._module.run_command([written if word == "%s" else word for word in argv])
        finally:
            os.unlink(written)
        if code:
            self._module.fail_json(msg=f"{path} would not be valid, so no file was changed: {errors or output}")

    def reload_units(self, services: list[dict[str, Any]], paths: list[str]) -> None:
        """Reload systemd if unit files were changed by this run or by an interrupted one."""
        found = (UNIT_PATH_PATTERN.fullmatch(path) for path in paths)
        names = {match[1] for match in found if match} | {service["name"] for service in services}
        if any(unit.is_outdated for unit in self._units(sorted(names)).values()):
            self._systemctl("daemon-reload")

    def apply_services(self, items: list[dict[str, Any]]) -> None:
        units = self._units([item["name"] for item in items])
        for item in items:
            unit = units[item["name"]]
            newest = max((self._mtime(path) for path in item["restart_for"]), default=0.0)
            if unit.runs and newest <= unit.since and item["check"] and not self._check_passes(item["check"]):
                newest = float("inf")
            for verb in systemctl_commands(unit, item["started"], newest):
                self._systemctl(verb, item["name"])
                if item["name"] not in self.services:
                    self.services.append(item["name"])

    def _check_passes(self, command: str) -> bool:
        code, output, errors = self._module.run_command(command)
        if code not in (0, 1):
            self._module.fail_json(msg=f"{command} exited with {code}: {errors or output}")
        return code == 0

    def _mtime(self, path: str) -> float:
        if self._module.check_mode and path in self.files:
            return float("inf")
        return os.lstat(path).st_mtime if os.path.exists(path) else 0.0

    def _units(self, names: list[str]) -> dict[str, Unit]:
        if not names:
            return {}
        show = ["systemctl", "show", "--timestamp=us+utc", f"--property={UNIT_PROPERTIES}", *names]
        return read_units(self._module.run_command(show, check_rc=True)[1], names)

    def _systemctl(self, *arguments: str) -> None:
        if not self._module.check_mode:
            self._module.run_command(["systemctl", *arguments], check_rc=True)


def _name(find: Any, number: int) -> str:
    try:
        return str(find(number)[0])
    except KeyError:
        return str(number)


CONDITION_OPTIONS = {"if_exists": {"type": "path"}, "when": {"type": "bool", "default": True}}
FILE_OPTIONS = {
    **CONDITION_OPTIONS,
    "path": {"type": "path", "required": True},
    "state": {"type": "str", "choices": ["file", "directory", "absent"], "default": "file"},
    "content": {"type": "str", "default": ""},
    "secret": {"type": "str", "no_log": True},
    "owner": {"type": "str", "default": "root"},
    "group": {"type": "str", "default": "root"},
    "mode": {"type": "str"},
    "validate": {"type": "str"},
    "then": {"type": "str"},
}
SERVICE_OPTIONS = {
    **CONDITION_OPTIONS,
    "name": {"type": "str", "required": True},
    "started": {"type": "bool", "default": True},
    "restart_for": {"type": "list", "elements": "path", "default": []},
    "check": {"type": "str"},
    "record": {"type": "path"},
}


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            "packages": {"type": "list", "elements": "str", "default": []},
            "files": {"type": "list", "elements": "dict", "default": [], "options": FILE_OPTIONS},
            "services": {"type": "list", "elements": "dict", "default": [], "options": SERVICE_OPTIONS},
            "find": {"type": "list", "elements": "path", "default": []},
        },
        supports_check_mode=True,
        no_log=True,  # or the file contents would be logged to the journal
    )
    host = Host(module)
    host.record_unused([item for item in module.params["services"] if applies(item)])
    missing = host.missing(module.params["packages"])
    if not missing:
        files, services = ([item for item in module.params[name] if applies(item)] for name in ("files", "services"))
        module.params["files"] = [item["path"] for item in files]  # the result echoes the parameters
        try:
            host.apply_services([item for item in services if not item["started"]])
            host.apply_files(files)
            host.reload_units(services, module.params["files"])
            host.apply_services([item for item in services if item["started"]])
        except (OSError, LookupError) as error:
            module.fail_json(msg=f"{type(error).__name__}: {error}")
    more = {"diff": host.diff} if module._diff else {}
    changed = bool(host.files or host.services)
    found = [path for path in module.params["find"] if os.path.exists(path)]
    module.exit_json(changed=changed, missing=missing, files=host.files, services=host.services, found=found, **more)


if __name__ == "__main__":
    main()
