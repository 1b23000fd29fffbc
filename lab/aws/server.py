# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The emulator's main class, which serves the APIs, accepts injected faults and exposes the call log."""

from __future__ import annotations

import copy
import ssl
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from types import TracebackType
from typing import Any

from lab.aws import emulation

emulation.prepare()  # before anything imports moto

from lab.aws import backends, cloudwatch, images, scaling, snapshot, spot, stacks, world  # noqa: E402
from lab.aws.alarms import Alarm  # noqa: E402
from lab.aws.calls import CallLog  # noqa: E402
from lab.aws.control import Control  # noqa: E402
from lab.aws.faults import Faults  # noqa: E402
from lab.aws.gateway import Gateway, MetadataService  # noqa: E402
from lab.aws.hooks import Hooks  # noqa: E402
from lab.aws.imds import Metadata  # noqa: E402
from lab.aws.listener import Listener, bound_socket  # noqa: E402
from lab.aws.propagation import Propagation  # noqa: E402
from lab.aws.settings import ACCOUNT_ID, AwsSettings  # noqa: E402
from lab.aws.snapshot import GroupRecord, Snapshot, StackRecord  # noqa: E402
from lab.aws.stack_template import CONDITION  # noqa: E402


class Aws:
    """EC2, IAM, STS and IMDS in this process. One at a time, since moto's state is global. A context manager."""

    def __init__(
        self, settings: AwsSettings | None = None, hooks: Hooks | None = None, call_log: Path | None = None
    ) -> None:
        self.settings = settings or AwsSettings()
        self.hooks = hooks or Hooks()
        self.calls = CallLog(call_log)
        self.faults = Faults()
        self._world = world.World(self.settings, self.hooks)
        self._listeners: list[Listener] = []
        self._notifier: world.Notifier | None = None
        self._started = False

    # --- life ---------------------------------------------------------------------------------------------------

    def start(self) -> Aws:
        """Begin with an empty account."""
        world.enter(self._world)
        self._started = True
        emulation.reset()
        self._gateway = Gateway(self._world, self.calls, self.faults)
        self._metadata = Metadata(self.settings, self._world.lock, self._backend)
        if type(self.hooks).network_changed is not Hooks.network_changed:
            self._notifier = world.Notifier(self._world, Propagation(self._world, self.snapshot).take)
            self._world.on_change = self._notifier.poke
        return self

    def close(self) -> None:
        """Stop listening; what still waits ends. Safe to call twice."""
        if not self._started:
            return
        self._started = False
        self._world.close(timeout=5.0)
        for listener in self._listeners:
            listener.stop()
        self._listeners.clear()
        if self._notifier:
            self._notifier.close()
        self.calls.close()
        world.leave()

    def __enter__(self) -> Aws:
        return self.start()

    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        self.close()

    def reset(self) -> None:
        """Forget the account's objects and the faults. The call log goes on."""
        with self._world.lock:
            emulation.reset()
            self._metadata.reset()
            self._world.history.clear()
        self._gateway.reset()
        self.faults.clear()
        self._world.changed()

    # --- service ------------------------------------------------------------------------------------------------

    def listen(
        self, host: str, port: int, tls: ssl.SSLContext | None = None, netns: str | None = None, control: bool = False
    ) -> tuple[str, int]:
        """Serve the API there (port 0: a free one), inside a named network namespace if given: (host, port).

        `control` adds the paths below /_lab/, for tests in other processes. Raises OSError if it can't listen.
        """
        app = Control(self, self._gateway) if control else self._gateway
        return self._listen(host, port, app, tls, netns)

    def listen_imds(
        self, host: str, port: int, netns: str | None = None, instance_id: str | None = None
    ) -> tuple[str, int]:
        """Serve IMDS there. The instance is the one with the peer's private address, or the one that is given."""
        app = MetadataService(self._world, self._metadata, self.calls, self.faults, instance_id)
        return self._listen(host, port, app, None, netns)

    def _listen(self, host: str, port: int, app: Any, tls: ssl.SSLContext | None, netns: str | None) -> tuple[str, int]:
        sock = bound_socket(host, port, netns)
        address = sock.getsockname()
        self._listeners.append(Listener(sock, app, tls, self.settings))
        return address[0], address[1]

    # --- changing what no call can change back ---------------------------------------------------------------------

    @contextmanager
    def without(self, interface_id: str) -> Iterator[None]:
        """The block in which the account has no such interface. ValueError if it is attached: then none is deleted."""
        with self._world.lock:
            interfaces = self._backend().enis
            if interfaces[interface_id].attachment_id:
                raise ValueError(f"{interface_id} is attached to an instance, so it cannot be deleted")
            kept = interfaces.pop(interface_id)
        self._world.changed()
        try:
            yield
        finally:
            with self._world.lock:
                self._backend().enis[interface_id] = kept
            self._world.changed()

    # --- what EC2 does by itself -------------------------------------------------------------------------------------

    def interrupt(self, instance_id: str) -> None:
        """Take a spot instance back, after its notice. ValueError if it is none."""
        self._world.call(lambda: spot.interrupt(self._backend().get_instance(instance_id)))

    def publish_debian_image(self, image_id: str, release: str, architecture: str, date: str) -> None:
        """Add an image of Debian's account. The arguments form its name, such as debian-13-arm64-20260112-2355."""
        with self._world.lock:
            images.publish(self._backend(), images.debian_image(image_id, release, architecture, date))

    def withdraw_image(self, image_id: str) -> None:
        """Deregister an image of any account."""
        with self._world.lock:
            images.withdraw(self._backend(), image_id)

    def settle_groups(self) -> None:
        """Have the Auto Scaling groups make all changes that are due, whenever their threads get to run."""
        with self._world.lock:
            groups = list(scaling.groups_of(self._backend()).values())
        for group in groups:
            scaling.catch_up(group)

    def is_spot(self, instance_id: str) -> bool:
        with self._world.lock:
            return bool(self._backend().get_instance(instance_id).lifecycle == spot.SPOT)

    # --- looking ------------------------------------------------------------------------------------------------

    def snapshot(self) -> Snapshot:
        """What the account holds now."""
        with self._world.lock:
            return snapshot.take(self._backend())

    def groups(self) -> dict[str, GroupRecord]:
        """The Auto Scaling groups, by name."""
        with self._world.lock:
            return {
                group.name: GroupRecord(
                    group.name,
                    group.asked["DesiredCapacity"],
                    {member.instance.id: member.state for member in group.members},
                )
                for group in scaling.groups_of(self._backend()).values()
            }

    def stacks(self) -> dict[str, StackRecord]:
        """Return the CloudFormation stacks that are not deleted, by name."""
        with self._world.lock:
            return {
                stack.name: StackRecord(
                    stack.id,
                    stack.status,
                    stack.latest(CONDITION).get("ResourceStatusReason"),
                    stack.signal_url,
                    {unique_id: signal.status for unique_id, signal in stack.signals.items()},
                )
                for stack in stacks.stacks_of(self._backend())
                if stack.status != "DELETE_COMPLETE"
            }

    def alarms(self) -> dict[str, Alarm]:
        """Return copies of the CloudWatch alarms by name, each with its state and history."""
        with self._world.lock:
            return copy.deepcopy(cloudwatch.current(self.settings.region))

    def signal(self, stack_name: str, unique_id: str, status: str = "SUCCESS", reason: str = "") -> None:
        """Signal a wait condition without an HTTP request. Raise LookupError if the stack does not exist."""
        if status not in ("SUCCESS", "FAILURE"):
            raise ValueError(f"status is {status!r}, not SUCCESS or FAILURE")
        with self._world.lock:
            stack = stacks.find(self._backend(), stack_name)
            if stack is None:
                raise LookupError(f"stack {stack_name} does not exist")
            stack.signal(unique_id, stacks.Signal(status, reason))

    def settle(self, timeout: float = 10.0) -> None:
        """Wait until network_changed was told everything so far. Raises TimeoutError."""
        if self._notifier:
            self._notifier.flush(timeout)

    def credentials(self, instance_id: str) -> dict[str, str]:
        """What IMDS would hand out to this instance. Raises LookupError if it has no role."""
        return self._metadata.credentials_of(instance_id)

    def _backend(self) -> Any:
        return backends.ec2(self.settings.region, ACCOUNT_ID)
