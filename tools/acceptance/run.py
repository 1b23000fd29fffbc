# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The stages of an acceptance run. After a failure or an interruption, only the last one, the cleanup, follows."""

from __future__ import annotations

import contextlib
import json
import time
import traceback
from collections.abc import Callable
from datetime import datetime, timezone

from botocore.exceptions import BotoCoreError, ClientError

from tools.acceptance import cleanup, diagnostics, network, questions, web_client
from tools.acceptance.account import Failure, filters, tags_of
from tools.acceptance.deployers import Deployer
from tools.acceptance.report import (
    FAILED,
    FAULTS,
    INCOMPLETE,
    INTERRUPTED,
    PASSED,
    RUNNING,
    SKIPPED,
    Report,
    Stage,
    traffic_answers,
    trial_failures,
)

BYPASS_TAG = "evernat:bypass"


class Unanswered(Failure):
    """A stage could not measure everything. The following stages do not depend on it."""


class Run:
    """`show` prints a line of progress, and `save` writes the report as far as it goes."""

    _network: network.Network
    _client: web_client.WebClient
    _egress_ip: str

    def __init__(
        self, deployer: Deployer, report: Report, show: Callable[[str], None], save: Callable[[], None]
    ) -> None:
        self._deployer, self._report, self._show, self._save = deployer, report, show, save
        self._account, self._workspace, self._name = deployer.account, deployer.workspace, deployer.name

    def execute(self, skip_questions: bool) -> None:
        steps = {
            "Create a VPC": self._create_network,
            "Ask about unconfirmed AWS behavior": None if skip_questions else self._ask_questions,
            "Deploy": lambda: self._deployer.deploy(self._network),
            "Reach the internet from a client": self._reach_internet,
            "Deploy again without a change": self._deployer.deploy_again,
            "Terminate, switch over and crash": self._inject_faults,
            "Bypass through a NAT gateway": self._bypass,
            "End the bypass": self._end_bypass,
            "Remove the cluster": self._remove_cluster,
        }
        self._report.stages = [Stage(name) for name in (*steps, "Clean up")]
        try:
            for stage, step in zip(self._report.stages, steps.values()):
                if step is None:
                    stage.result = SKIPPED
                    continue
                self._run_stage(stage, step)
                if stage.result == FAILED:
                    self._collect_logs()
                if stage.result in (FAILED, INTERRUPTED):
                    break
        finally:
            self._run_stage(self._report.stages[-1], self._clean_up)

    def _run_stage(self, stage: Stage, step: Callable[[], object]) -> None:
        began, stages = time.monotonic(), self._report.stages
        stage.result, stage.started = RUNNING, datetime.now(timezone.utc).isoformat(timespec="seconds")
        try:
            self._show(f"[{stages.index(stage) + 1}/{len(stages)}] {stage.name}")
            self._save()
            step()
            stage.result = PASSED
        except KeyboardInterrupt:
            stage.result = INTERRUPTED
        except (Failure, BotoCoreError, ClientError) as error:
            stage.result, stage.cause = INCOMPLETE if isinstance(error, Unanswered) else FAILED, str(error)
            if isinstance(error, Failure) and error.output:
                self._report.logs[stage.name] = diagnostics.tail(error.output)
        except Exception:  # AWS may respond in a way that this program does not expect
            stage.result, stage.cause = FAILED, traceback.format_exc()
        stage.seconds = round(time.monotonic() - began)
        self._detail(f"{stage.result} after {stage.seconds} s. {stage.cause}")
        self._save()

    def _detail(self, line: str) -> None:
        self._show(f"  {line}")

    def _collect_logs(self) -> None:
        if hasattr(self, "_network"):
            self._detail("Collecting the logs")
            try:
                self._report.logs |= diagnostics.collect(self._account, self._workspace, self._network, self._name)
            except (BotoCoreError, ClientError, KeyboardInterrupt) as error:
                self._report.logs["Instances"] = f"Not available: {error!r}"

    def _create_network(self) -> None:
        self._network = network.create(self._account, self._name)

    def _ask_questions(self) -> None:
        self._report.answers += questions.ask_all(self._account, self._network, self._name, self._detail)
        if unanswered := [f"{each.assumption}: {each.seen}" for each in self._report.answers if each.holds is None]:
            raise Unanswered("\n".join(unanswered))

    def _reach_internet(self) -> None:
        self._egress_ip = self._wait_for_route()
        self._client = web_client.launch(self._account, self._workspace, self._network, self._name)
        self._client.wait_for_address(self._egress_ip)

    def _inject_faults(self) -> None:
        record = self._workspace.folder / f"trial-{self._name}.json"
        try:
            self._deployer.playbook(
                "trial", trial_confirm=False, trial_runs=1, trial_faults=[*FAULTS], trial_folder=str(record.parent)
            )
        finally:  # a trial that ends early has the results so far
            with contextlib.suppress(FileNotFoundError):
                self._report.trial = json.loads(record.read_text())
        trial = self._report.trial
        self._report.scaling_activities = diagnostics.scaling_activities(self._account, self._name)
        self._report.answers += traffic_answers(trial)
        if failures := trial_failures(trial):
            raise Failure("\n".join(failures))
        if "runs" not in trial["ec2"]:
            raise Unanswered(f"EC2's operations were not timed: {trial['ec2']['why']}")

    def _bypass(self) -> None:
        since = len(self._client.requests())
        self._deployer.playbook("bypass", bypass_unfiltered=True)
        requests = self._client.wait_for_address(self._wait_for_route(other_than=self._egress_ip), since)
        self._report.bypass["to the gateway"] = web_client.summarize(requests)

    def _end_bypass(self) -> None:
        since = len(self._client.requests())
        [address] = self._account.ec2.describe_addresses(Filters=filters(public_ip=self._egress_ip))["Addresses"]
        self._deployer.end_bypass(tags_of(address)[BYPASS_TAG])
        requests = self._client.wait_for_address(self._egress_ip, since)
        self._report.bypass["back to the cluster"] = web_client.summarize(requests)
        self._deployer.playbook("finish_bypass")

    def _wait_for_route(self, other_than: str = "") -> str:
        def address() -> str | None:
            found = network.egress_address(self._account, self._network)
            return None if found == other_than else found

        return self._account.wait(address, "the default route to lead to a new public address", 60)

    def _remove_cluster(self) -> None:
        """Remove the cluster with its own tool, and check that only this program's resources remain."""

        def leftovers() -> list[str]:
            search = cleanup.find(self._account, self._name)
            found = [each.label for each in search.resources if each.is_product]
            return found + [f"{label}: {error}" for label, error in search.errors.items()]

        self._deployer.remove()
        try:
            self._account.wait(lambda: not leftovers(), "the cluster's resources to vanish", 120)
        except Failure as error:
            raise Failure(f"{error} These may remain: {', '.join(leftovers())}.") from None

    def _clean_up(self) -> None:
        if remaining := cleanup.remove_all(self._account, self._name, self._detail):
            raise Failure("\n".join(remaining))
