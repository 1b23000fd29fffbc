# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Compare the agents' parameters with the cluster role's variables of the same names."""

from __future__ import annotations

from pathlib import Path

import pytest
import yaml
from ansible_collections.evernat.aws.plugins.plugin_utils._settings.rules.ranges import RANGES

from _evernat_core.agent_parameters import PARSERS
from evernat.pacemaker.ocf import Parameter
from evernat.resources.eip import settings as eip_settings
from evernat.resources.eni import settings as eni_settings
from evernat.watcher import settings as watcher_settings

ROLE = Path(__file__).resolve().parents[4] / "roles" / "cluster"
# Without a value, the agents leave these off.
OFF = {"check_interval", "home_after", "fencing", "replication"}
PARAMETERS = {
    f"{module.__name__} {name}": parameter
    for module in (eni_settings, eip_settings, watcher_settings)
    for of_class in module.Settings.__mro__
    for name, parameter in vars(of_class).items()
    if isinstance(parameter, Parameter)
}


@pytest.mark.parametrize("name", PARAMETERS)
def test_a_parameter_has_the_default_and_the_range_of_its_variable(name: str) -> None:
    parameter = PARAMETERS[name]
    defaults = yaml.safe_load((ROLE / "defaults" / "main.yml").read_text(encoding="utf-8"))
    default = defaults.get(f"cluster_{parameter.name}")
    if parameter.default and default is not None and parameter.name not in OFF:
        assert parameter.parse(parameter.default) == default
    if isinstance(default, int) and not isinstance(default, bool):
        least, most = RANGES[f"cluster_{parameter.name}"][:2]
        assert [parameter.parse(str(value)) for value in (least, most)] == [least, most]
        for value in (-1 if parameter.name == "check_interval" else least - 1, most + 1):
            with pytest.raises(ValueError, match=f" to {most}"):
                parameter.parse(str(value))


@pytest.mark.parametrize("name", PARAMETERS)
def test_a_parameter_has_the_parser_that_the_control_node_uses(name: str) -> None:
    assert PARAMETERS[name].parse is PARSERS[PARAMETERS[name].name]
