"""The supported Python API, on data stored by a release."""

import json
from pathlib import Path
from typing import Any

import pytest
import yaml

from incident_commander import sdk
from tests.unit.released.test_released import DATA


def load(name: str) -> Any:
    return yaml.safe_load((DATA / name).read_text())["items"]


def test_diagnose_agrees_with_the_stored_report() -> None:
    report = json.loads((DATA / "report.json").read_text())
    assert sdk.diagnose(str(DATA / "bundle")).hypotheses[0].cause == report["hypotheses"][0]["cause"]


def test_a_missing_bundle_raises(tmp_path: Path) -> None:
    with pytest.raises(sdk.IncidentCommanderError):
        sdk.diagnose(tmp_path / "missing")


def test_verify_accepts_only_the_signed_plan() -> None:
    stored = load("incidents.yaml")[0]
    agents = [sdk.Agent.model_validate(agent) for agent in load("agents.yaml")]
    policy = sdk.RemediationPolicy.model_validate(load("policies.yaml")[0])
    assert sdk.verify(sdk.Incident.model_validate(stored), agents, policy)
    stored["status"]["plan"]["steps"][0]["target"]["name"] = "another"
    assert not sdk.verify(sdk.Incident.model_validate(stored), agents)
    assert not sdk.verify(sdk.Incident.model_validate(stored | {"status": {}}), agents)
