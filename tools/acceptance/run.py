# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The stages of an acceptance run. A failed stage skips those that depend on it, and the cleanup always follows."""

from __future__ import annotations

import contextlib
import json
import time
import traceback
from collections.abc import Callable, Collection
from datetime import UTC, datetime

from tools.acceptance import cleanup, diagnostics, network, questions, web_client
from tools.acceptance.account import AWS_ERRORS, Failure, explain, filters, tags_of
from tools.acceptance.deployers import Deployer
from tools.acceptance.report import (
    FAILED,
    FAULTS,
    INCOMPLETE,
    INTERRUPTED,
    NOT_RUN,
    PASSED,
    RUNNING,
    SKIPPED,
    Report,
    Stage,
    traffic_answers,
    trial_failures,
)

BYPASS_TAG = "evernat:bypass"
CREATE_VPC = "Create a VPC"
DEPLOY = "Deploy"
REACH_INTERNET = "Reach the internet from a client"
DEPLOY_AGAIN = "Deploy again without a change"
FAIL_OVER = "Terminate, switch over and crash"
BYPASS = "Bypass through a NAT gateway"
END_BYPASS = "End the bypass"
REMOVE = "Remove the cluster"
ASK = "Ask about unconfirmed AWS behavior"
CLEAN_UP = "Clean up"
# The stages between the first and the last, in their order, each with the one that must have passed before it.
NEEDS = {
    DEPLOY: CREATE_VPC,
    REACH_INTERNET: DEPLOY,
    DEPLOY_AGAIN: DEPLOY,
    FAIL_OVER: DEPLOY,
    BYPASS: REACH_INTERNET,
    END_BYPASS: BYPASS,
    REMOVE: DEPLOY,
    ASK: CREATE_VPC,
}


class Unanswered(Failure):
    """A stage could not measure everything. The following stages do not depend on it."""


def missing_stage(name: str, results: dict[str, str]) -> str:
    """Return the stage whose result keeps this one from running, or an empty string."""
    if name == REMOVE and results[BYPASS] != NOT_RUN and results[END_BYPASS] != PASSED:
        return END_BYPASS  # the removal would rightly leave the clients their NAT gateway
    needed = NEEDS.get(name, "")
    return needed if needed and results[needed] != PASSED else ""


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
        report.stages = [Stage(name) for name in (CREATE_VPC, *NEEDS, CLEAN_UP)]

    def execute(self, node_types: Collection[str], questions_at_once: int) -> None:
        """Run the stages. With 0 questions at once, none is asked."""
        steps: dict[str, Callable[[], object]] = {
            CREATE_VPC: lambda: self._create_network(node_types),
            DEPLOY: lambda: self._deployer.deploy(self._network),
            REACH_INTERNET: self._reach_internet,
            DEPLOY_AGAIN: self._deployer.deploy_again,
            FAIL_OVER: self._inject_faults,
            BYPASS: self._bypass,
            END_BYPASS: self._end_bypass,
            REMOVE: self._remove_cluster,
            ASK: lambda: self._ask_questions(questions_at_once),
        }
        *stages, last = self._report.stages
        try:
            for stage in stages:
                if stage.name == ASK and not questions_at_once:
                    stage.result = SKIPPED
                    continue
                if missing := missing_stage(stage.name, {each.name: each.result for each in stages}):
                    self._detail(f'Skipping "{stage.name}", because "{missing}" has not passed.')
                    continue
                self._run_stage(stage, steps[stage.name])
                if self._ends_run(stage):
                    break
                if stage.result == FAILED:
                    self._collect_logs(stage)
        finally:
            self._run_stage(last, self._clean_up)

    def _ends_run(self, stage: Stage) -> bool:
        """Return whether the user has interrupted the stage, or the credentials have expired in it."""
        if stage.result == FAILED:
            return not self._account.are_credentials_valid()
        return stage.result == INTERRUPTED

    def _run_stage(self, stage: Stage, step: Callable[[], object]) -> None:
        began, stages = time.monotonic(), self._report.stages
        stage.result, stage.started = RUNNING, datetime.now(UTC).isoformat(timespec="seconds")
        try:
            self._show(f"[{stages.index(stage) + 1}/{len(stages)}] {stage.name}")
            self._save()
            step()
            stage.result = PASSED
        except KeyboardInterrupt:
            stage.result = INTERRUPTED
        except (Failure, OSError, *AWS_ERRORS) as error:
            stage.result = INCOMPLETE if isinstance(error, Unanswered) else FAILED
            stage.cause = explain(error)
            if isinstance(error, Failure) and error.output:
                self._report.logs[stage.name] = diagnostics.tail(error.output)
        except Exception as error:  # AWS may respond in a way that this program does not expect
            stage.result = FAILED
            stage.cause = f"Unexpected {type(error).__name__}: {error}. The report has the details."
            self._report.logs[stage.name] = traceback.format_exc()
        stage.seconds = round(time.monotonic() - began)
        self._detail(f"{stage.result} after {stage.seconds} s. {stage.cause}")
        self._save()

    def _detail(self, line: str) -> None:
        self._show(f"  {line}")

    def _collect_logs(self, stage: Stage) -> None:
        """Add the instances' logs to the report. After a further failure, their titles name the stage."""
        if not hasattr(self, "_network"):
            return
        self._detail("Collecting the logs")
        try:
            logs = diagnostics.collect(self._account, self._workspace, self._network, self._name)
        except Exception as error:  # the next stages do not need them
            logs = {"Instances": f"Not available: {explain(error)}"}
        is_first = [each.result for each in self._report.stages].count(FAILED) == 1
        self._report.logs |= {title if is_first else f"{title} ({stage.name})": text for title, text in logs.items()}

    def _create_network(self, node_types: Collection[str]) -> None:
        self._network = network.create(self._account, self._name, node_types)

    def _ask_questions(self, at_once: int) -> None:
        cleanup.remove_all(self._account, self._name, self._detail, keeps_network=True)  # frees the quotas
        answers = questions.ask_all(self._account, self._network, self._name, self._detail, at_once)
        self._report.answers += answers
        if unanswered := [f"{each.assumption}: {each.seen}" for each in answers if each.holds is None]:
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

        try:
            self._deployer.remove()
        finally:
            self._report.logs |= self._deployer.retried
        try:
            self._account.wait(lambda: not leftovers(), "the cluster's resources to vanish", 120)
        except Failure as error:
            raise Failure(f"{error} These may remain: {', '.join(leftovers())}.") from None

    def _clean_up(self) -> None:
        if remaining := cleanup.remove_all(self._account, self._name, self._detail):
            raise Failure("\n".join(remaining))
