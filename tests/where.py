# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Where a shipped file is tested. `tests/run FILE` runs these tests.

Most have a test file of their own: tests/unit/agent/eip/test_migrate.py is that of the library's resources/eip/migrate.py, and
tests/unit/plugins/module_utils/test_eni_plan.py that of plugins/module_utils/_evernat_core/eni_plan.py. ELSEWHERE has the others.
Files such as test_migrate_TOPIC.py belong to it, and so does what ALSO names.
"""

from __future__ import annotations

import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
CALLS = "tests/expected/test_calls.py"
ACTIONS_IF = "tests/expected/test_what_if.py::test_what_the_actions_do_if"
ROLES_IF = "tests/expected/test_what_if.py::test_what_the_roles_do_if"
ON_A_HOST = "tests/expected/test_expected.py::test_what_is_written_on_a_host"
MODULES = "tests/expected/test_expected.py::test_what_modules_do"
TRIAL = "tests/expected/test_expected.py::test_what_a_trial_does"
LIBRARY = "roles/cluster/files/ocf/lib/evernat/"
CALLED = ("addresses", "ec2", "firewalls", "host", "look", "network", "pair_troubles", "pairs", "routes", "steps")
CALLERS = [
    *(f"plugins/action/nat_{name}.py" for name in ("pair", "pair_removal", "pair_verify", "replacement")),
    *(f"plugins/module_utils/_{name}.py" for name in CALLED),
    "plugins/plugin_utils/_aws_action.py",
    "plugins/plugin_utils/_pair/",
]
ROLES = ("cluster", "monitoring", "provision", "router", "trial")
SHIPPED = ("playbooks/", "plugins/", "roles/", "terraform/")
# A file, or a folder for all that is not listed by itself.
ELSEWHERE = {
    "playbooks/": "tests/expected/test_expected.py::test_what_a_playbook_does",
    "playbooks/demand-boundary.json": "tests/collection/test_policies.py",
    "playbooks/hosts-boundary.json": "tests/collection/test_policies.py",
    "playbooks/inventory/": "tests/roles/test_several_pairs.py",
    "playbooks/inventory/existing-zones.yml": "tests/unit/plugins/action/test_nat_pair_parts.py",
    "playbooks/inventory/existing.tf": "tests/unit/plugins/plugin_utils/test_terraform_example.py",
    "playbooks/inventory/existing.yml": "tests/unit/plugins/action/test_nat_pair_parts.py",
    "playbooks/operator-policy.json": "tests/collection/test_policies.py",
    "playbooks/trial.yml": TRIAL,
    "playbooks/vars/": "tests/unit/plugins/action/test_role_settings.py",
    "plugins/action/host_state.py": "tests/unit/plugins/action/test_host_state_action.py",
    "plugins/action/nat_pair_removal.py": ACTIONS_IF,
    "plugins/action/nat_pair_verify.py": ACTIONS_IF,
    "plugins/action/nat_replacement.py": ACTIONS_IF,
    "plugins/doc_fragments/": "tests/collection/test_specs.py",
    "plugins/filter/": "tests/unit/plugins/filter/test_filters.py",
    "plugins/filter/client_subnet_problem.py": "tests/unit/plugins/filter/test_subnets.py",
    "plugins/filter/cluster_order.py": "tests/unit/plugins/plugin_utils/test_cluster_plan.py",
    "plugins/filter/cluster_plan.py": "tests/unit/plugins/plugin_utils/test_cluster_plan.py",
    "plugins/filter/default_route_problem.py": "tests/unit/plugins/filter/test_subnets.py",
    "plugins/filter/public_subnet_problem.py": "tests/unit/plugins/filter/test_subnets.py",
    "plugins/filter/router_plan.py": "tests/unit/plugins/plugin_utils/test_router_plan.py",
    "plugins/filter/trial_places.py": "tests/unit/plugins/plugin_utils/test_trial_runs.py",
    "plugins/filter/trial_report.py": "tests/unit/plugins/plugin_utils/test_trial_report.py",
    "plugins/filter/trial_runs.py": "tests/unit/plugins/plugin_utils/test_trial_runs.py",
    "plugins/module_utils/": "tests/unit/plugins",
    "plugins/module_utils/_aws/private_ips.py": ACTIONS_IF,
    "plugins/module_utils/_evernat_core/drift.py": "tests/unit/agent/watcher/test_slow_check.py",
    "plugins/module_utils/_aws/discovery.py": ACTIONS_IF,
    "plugins/module_utils/_traffic/": "tests/lab/test_traffic.py",
    "plugins/modules/": "tests/roles",
    "plugins/modules/eni_move.py": "tests/unit/plugins/module_utils/test_moving.py",
    "plugins/modules/nat_host.py": MODULES,
    "plugins/modules/nat_host_verify.py": MODULES,
    "plugins/modules/nat_host_revision.py": "tests/unit/plugins/module_utils/test_host_revision.py",
    "plugins/modules/nat_sourcedest.py": "tests/unit/plugins/module_utils/test_sourcedest.py",
    "plugins/modules/trial_questions.py": "tests/unit/plugins/modules/test_trial_modules.py",
    "plugins/modules/trial_traffic.py": "tests/unit/plugins/modules/test_trial_modules.py",
    "plugins/plugin_utils/": "tests/unit/plugins/plugin_utils",
    "plugins/plugin_utils/_host_health.py": "tests/unit/plugins/plugin_utils/test_host_answers.py",
    "plugins/plugin_utils/_pair/": "tests/unit/plugins/plugin_utils/test_pair.py",
    "plugins/plugin_utils/_pair/resources/account.py": "tests/unit/plugins/plugin_utils/test_plan.py",
    "plugins/plugin_utils/_pair/resources/elastic_ips.py": ACTIONS_IF,
    "plugins/plugin_utils/_pair/resources/managed_policies.py": "tests/unit/plugins/plugin_utils/test_accounts.py",
    "plugins/plugin_utils/_pair/plan/shared_eni.py": ACTIONS_IF,
    "plugins/plugin_utils/_pair/resources/enis.py": ACTIONS_IF,
    "plugins/plugin_utils/_pair/resources/key_pair.py": ACTIONS_IF,
    "plugins/plugin_utils/_pair/plan/factory.py": ACTIONS_IF,
    "plugins/plugin_utils/_pair/checks/preflight.py": "tests/unit/plugins/plugin_utils/test_plan.py",
    "plugins/plugin_utils/_pair/resources/teardown_scope.py": "tests/unit/plugins/plugin_utils/test_removal.py",
    "plugins/plugin_utils/_pair/resources/iam_role.py": ACTIONS_IF,
    "plugins/plugin_utils/_pair/resources/routes.py": "tests/unit/plugins/plugin_utils/test_removal.py",
    "plugins/plugin_utils/_pair/model/zones.py": "tests/roles/test_local_zone.py",
    "roles/": "tests/expected/test_expected.py",
    "roles/cluster/files/install.py": "tests/unit/agent/test_install.py",
    "roles/cluster/files/planned_move.py": "tests/unit/agent/test_planned_move.py",
    "roles/cluster/templates/": ON_A_HOST,
    "roles/monitoring/files/": "tests/monitoring/test_rules.py",
    "roles/monitoring/templates/": ON_A_HOST,
    "roles/router/files/ports.py": "tests/unit/agent/test_router_ports.py",
    "roles/router/templates/": ON_A_HOST,
    "roles/trial/": TRIAL,
    "terraform/": "tests/terraform/test_inputs.py",
    "terraform/.tflint.hcl": "tests/terraform/test_linters.py",
    "terraform/examples/": "tests/terraform/test_examples.py",
    "terraform/host/": "tests/terraform/test_host_programs.py",
    "terraform/host/user-data.tftpl": "tests/terraform/test_company_rules.py",
    LIBRARY: "tests/unit/agent/test_ocf.py",
    f"{LIBRARY}__main__.py": "tests/unit/agent/test_main.py",
    f"{LIBRARY}aws/": "tests/unit/agent/aws/test_ec2.py",
    f"{LIBRARY}command/": "tests/unit/agent/command",
    f"{LIBRARY}cli/measure/eip.py": "tests/unit/agent/command/test_measure.py",
    f"{LIBRARY}health/needs_restart.py": "tests/unit/agent/command/test_updates.py",
    f"{LIBRARY}cli/trace.py": "tests/unit/agent/watcher/test_forwarding.py",
    f"{LIBRARY}eip/": "tests/unit/agent/eip",
    f"{LIBRARY}resources/eip/dry_run.py": "tests/unit/agent/test_takeover_with_old_answers.py",
    f"{LIBRARY}watcher/partition/eip_witness.py": "tests/unit/agent/test_takeover_with_old_answers.py",
    f"{LIBRARY}eni/": "tests/unit/agent/eni/test_agent.py",
    f"{LIBRARY}watcher/partition/eni_witness.py": "tests/unit/agent/watcher/test_unheard.py",
    f"{LIBRARY}events/": "tests/unit/agent/events",
    f"{LIBRARY}instance/": "tests/unit/agent/instance/test_boot_and_end.py",
    f"{LIBRARY}kernel/": "tests/unit/agent/kernel/test_host.py",
    f"{LIBRARY}kernel/ena_counters.py": "tests/unit/agent/watcher/test_throttling.py",
    f"{LIBRARY}kernel/syn_probe.py": "tests/unit/agent/watcher/test_forwarding.py",
    f"{LIBRARY}kernel/conntrack_sample.py": "tests/unit/agent/kernel/test_connections_asked.py",
    f"{LIBRARY}kernel/conntrack.py": "tests/unit/agent/command/test_top.py",
    f"{LIBRARY}kernel/foreign_rules.py": "tests/unit/agent/watcher/test_forwarding.py",
    f"{LIBRARY}memory/": "tests/unit/agent/memory/test_files_in_run.py",
    f"{LIBRARY}pacemaker/": "tests/unit/agent/pacemaker",
    f"{LIBRARY}replication/": "tests/unit/agent/replication/test_replica.py",
    f"{LIBRARY}service/": "tests/unit/agent/eni/test_agent.py",
    f"{LIBRARY}resources/dependencies.py": "tests/unit/agent/eni/test_agent_actions.py",
    f"{LIBRARY}watcher/": "tests/unit/agent/watcher/test_agent.py",
    f"{LIBRARY}watcher/failback.py": "tests/unit/agent/watcher/test_claims.py",
}
# Tests that see files or folders at work with others. The quicker ones come first.
ALSO = {
    MODULES: [
        "plugins/modules/",
        *(f"plugins/module_utils/_{name}.py" for name in ("ec2", "host", "moving", "sourcedest")),
    ],
    "tests/expected/test_expected.py::test_what_commands_print": [f"{LIBRARY}command/", f"{LIBRARY}ocf.py"],
    "tests/expected/test_expected.py::test_what_the_dashboard_asks_for": ["roles/monitoring/files/grafana.json"],
    "tests/unit/plugins/plugin_utils/test_removal.py": ["plugins/plugin_utils/_pair/resources/enis.py"],
    "tests/unit/plugins/plugin_utils/test_host_answers.py": ["plugins/module_utils/_impl/host_verify.py"],
    "tests/unit/plugins/modules/test_nat_addresses.py": ["plugins/module_utils/_aws/private_ips.py"],
    "tests/unit/plugins/modules/test_nat_pair_info.py": ["plugins/module_utils/_aws/discovery.py"],
    "tests/unit/plugins/module_utils/test_pair_troubles.py": ["plugins/module_utils/_evernat_core/drift.py"],
    "tests/unit/plugins/module_utils/test_trial_picture.py": ["plugins/module_utils/_traffic/"],
    "tests/unit/plugins/module_utils/test_trial_traffic.py": ["plugins/module_utils/_traffic/"],
    "tests/unit/plugins/module_utils/test_ec2.py": ["plugins/module_utils/_evernat_core/api.py"],
    "tests/unit/plugins/module_utils/test_eni_plan.py": ["plugins/module_utils/_evernat_core/api.py"],
    "tests/unit/agent/aws/test_ec2.py": [f"{LIBRARY}aws/{name}.py" for name in ("answers", "http_server", "metadata")],
    "tests/unit/agent/command": [
        *(f"{LIBRARY}command/{name}.py" for name in ("status", "survey", "troubles", "unserved")),
        f"{LIBRARY}pacemaker/cluster.py",
    ],
    "tests/unit/plugins/plugin_utils/test_network.py": ["plugins/module_utils/_evernat_core/firewalls.py"],
    "tests/unit/agent/eip/test_elastic_ip.py": [f"{LIBRARY}resources/eip/client.py", f"{LIBRARY}kernel/netconfig.py"],
    "tests/unit/agent/kernel/test_real_kernel.py": [f"{LIBRARY}kernel/"],
    "tests/unit/agent/memory/test_files_in_run.py": [f"{LIBRARY}memory/"],
    "tests/unit/agent/replication/test_replica.py": [f"{LIBRARY}replication/conntrackd.py"],
    "tests/unit/agent/service/test_repair.py": [f"{LIBRARY}kernel/data_path.py", f"{LIBRARY}resources/monitor.py"],
    "tests/unit/agent/eni/test_agent.py": [f"{LIBRARY}eni/", f"{LIBRARY}service/"],
    "tests/unit/agent/eni/test_agent_actions.py": [f"{LIBRARY}watcher/modes/eni.py"],
    "tests/unit/agent/eip/test_agent.py": [
        f"{LIBRARY}resources/eip/dry_run.py",
        f"{LIBRARY}watcher/partition/eip_witness.py",
    ],
    "tests/unit/agent/command/test_status.py": [f"{LIBRARY}state/moves.py", f"{LIBRARY}pacemaker/daemons.py"],
    "tests/unit/agent/instance/test_restarts.py": [f"{LIBRARY}state/restarts.py"],
    "tests/unit/agent/test_ocf.py": [f"{LIBRARY}log.py", f"{LIBRARY}parsers.py"],
    "tests/unit/agent/test_takeover_with_old_answers.py": [f"{LIBRARY}watcher/modes/eip.py"],
    "tests/unit/agent/watcher/test_agent.py": [f"{LIBRARY}pacemaker/commands.py", f"{LIBRARY}watcher/loop.py"],
    "tests/unit/agent/watcher/test_internet.py": [f"{LIBRARY}util/background.py"],
    "tests/unit/agent/watcher/test_slow_check.py": [
        f"{LIBRARY}watcher/checks/drift_scan.py",
        f"{LIBRARY}watcher/modes/eni.py",
    ],
    "tests/unit/agent/watcher/test_surroundings.py": [
        f"{LIBRARY}watcher/checks/subnet_baseline.py",
        f"{LIBRARY}watcher/checks/silent_clients.py",
    ],
    "tests/collection/test_specs.py": [f"roles/{role}/{part}/" for role in ROLES for part in ("defaults", "meta")],
    "tests/unit/plugins/action/test_role_settings.py": [
        *(f"roles/{role}/defaults/" for role in ROLES),
        *(f"plugins/plugin_utils/_{name}.py" for name in ("ids", "regions")),
    ],
    ROLES_IF: [
        "playbooks/site.yml",
        "playbooks/trial.yml",
        "playbooks/upgrade.yml",
        *(f"roles/{role}/templates/" for role in ("cluster", "router")),
        *(f"roles/{role}/{part}/" for role in ROLES for part in ("defaults", "tasks", "vars")),
    ],
    ON_A_HOST: [f"plugins/plugin_utils/_{name}.py" for name in ("cluster_plan", "pair/existing", "router_plan")],
    TRIAL: [f"plugins/plugin_utils/_trial_{name}.py" for name in ("report", "runs")],
    "tests/expected/test_expected.py::test_what_a_playbook_does[site]": [
        f"plugins/action/nat_{name}.py" for name in ("pair", "pair_verify", "replacement")
    ],
    ACTIONS_IF: CALLERS,
    CALLS: CALLERS,
    # A file is also at work in the tests of those that use it. Each of these folders takes less than a minute.
    "tests/unit/agent": [LIBRARY],
    "tests/unit/plugins": [f"plugins/{kind}/" for kind in ("action", "filter", "module_utils", "plugin_utils")],
    "tests/lab/test_modules.py": [
        *(f"plugins/module_utils/_{name}.py" for name in ("addresses", "ec2", "look", "moving", "pairs")),
        "plugins/module_utils/_impl/sourcedest.py",
        *(f"plugins/modules/{name}.py" for name in ("eni_move", "nat_addresses", "nat_pair_info", "nat_sourcedest")),
    ],
    "tests/lab/test_pair_removal.py": ["plugins/action/nat_pair_removal.py"],
    "tests/roles/test_host_state_module.py": ["plugins/action/host_state.py"],
    "tests/roles/test_host_steps.py": ["plugins/action/nat_host_ready.py"],
    "tests/roles/test_verify.py": ["plugins/action/nat_host_verify.py"],
    "tests/terraform/test_parity.py": ["terraform/iam.tf", "terraform/security_groups.tf"],
    "tests/terraform/test_waits.py": ["terraform/outputs.tf", "terraform/rollout.tf"],
    "tests/terraform/test_layouts.py": [f"terraform/{name}.tf" for name in ("addresses", "main", "network", "routes")],
    "tests/terraform/test_company_rules.py": [
        f"terraform/{name}.tf" for name in ("bucket", "checks", "iam", "image", "instances")
    ],
    "tests/terraform": ["terraform/"],
}


def own_test(file: str) -> str:
    """Without what marks a name as private: _pair/resources/security_groups.py of plugin_utils has test_groups.py."""
    *folders, name = file.replace(LIBRARY, "agent/").split("/")
    return "/".join(["tests/unit", *(each for each in folders if each[0] != "_"), f"test_{name.lstrip('_')}"])


def tests_of(file: str) -> list[str]:
    """Its own test file comes first, or what ELSEWHERE says. Raises LookupError."""
    if not (ROOT / file).exists():
        raise LookupError(f"there is no file {file}.")
    own = ROOT / own_test(file)
    topics = [str(each.relative_to(ROOT)) for each in sorted(own.parent.glob(f"{own.stem}_*.py"))]
    first = own_test(file) if own.exists() else _elsewhere(file)
    return [*dict.fromkeys([first, *topics, *(test for test, places in ALSO.items() if file.startswith((*places,)))])]


def _elsewhere(file: str) -> str:
    places = [place for place in ELSEWHERE if file.startswith(place)]
    if not places:
        raise LookupError(
            f"{file} has no test file {own_test(file)}, and tests/where.py does not say where it is tested."
        )
    return ELSEWHERE[max(places, key=len)]


if __name__ == "__main__":
    try:
        print(*tests_of(str(Path(sys.argv[1]).resolve().relative_to(ROOT))), sep="\n")
    except LookupError as error:
        sys.exit(f"error: {error}")
