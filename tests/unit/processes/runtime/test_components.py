"""Test the imports at start-up, and the Incidents that each agent watches."""

import subprocess
import sys
from unittest.mock import MagicMock, Mock

import pytest

from incident_commander._processes.runtime.components import add_agent
from incident_commander.api.presets import Preset
from incident_commander.api.role import Role
from incident_commander.settings import Settings


def test_no_process_pays_for_what_others_run() -> None:
    asked = "import sys, incident_commander._processes.runtime.components; print(*sys.modules)"
    loaded = subprocess.run([sys.executable, "-c", asked], capture_output=True, text=True, check=True).stdout.split()
    heavy = {
        "fastapi",
        "incident_agents",
        "incident_commander._processes.coordinator.reconciler",
        "incident_commander._processes.executor.reconciler",
        "incident_commander._processes.runtime.notifying",
    }
    assert "incident_commander._processes.runtime.components" in loaded
    assert not heavy & set(loaded)


@pytest.mark.parametrize("role", Role)
def test_only_the_diagnosis_agent_watches_finished_incidents(role: Role, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("incident_commander._processes.runtime.components.build_agent", Mock())
    monkeypatch.setattr("incident_commander._processes.runtime.components.Journaling", Mock())
    process = MagicMock(settings=Settings(preset=Preset.OBSERVE))
    add_agent(process, role, role.value, Mock(), [], Mock())
    assert process.add.call_args.kwargs["only_open"] is (role is not Role.DIAGNOSIS)
