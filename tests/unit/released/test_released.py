"""Data that a release stored still opens."""

import json
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
import yaml

from incident_commander.api.agent import Agent
from incident_commander.api.incident import Incident
from incident_commander.api.policy import RemediationPolicy
from incident_commander.api.removed_settings import list_removed_settings

HERE = Path(__file__).parent
DATA = HERE / "data"
"""An Incident from alert to proven fix, its agents, policy, bundle and report, as that release wrote them."""


def run(*arguments: str) -> str:
    program = "from incident_commander._cli.main import main; main()"
    command = [sys.executable, "-c", program, *arguments]
    return subprocess.run(command, capture_output=True, text=True, check=True, cwd=DATA).stdout


def paths(value: Any, at: str = "") -> Iterator[str]:
    """Where something stands in a document; entries of lists count as one."""
    if isinstance(value, dict):
        for key, below in value.items():
            yield f"{at}.{key}"
            yield from paths(below, f"{at}.{key}")
    elif isinstance(value, list):
        for below in value:
            yield from paths(below, f"{at}[]")


@pytest.mark.parametrize(
    ("file", "model"), [("incidents.yaml", Incident), ("agents.yaml", Agent), ("policies.yaml", RemediationPolicy)]
)
def test_what_is_stored_in_the_cluster_opens_whole(file: str, model: Any) -> None:
    for stored in yaml.safe_load((DATA / file).read_text(encoding="utf-8"))["items"]:
        opened = model.model_validate(stored).to_json()
        lost = {path for path in paths(stored) if not path.startswith(".metadata")} - set(paths(opened))
        lost -= {f".spec.{path}" for path in list_removed_settings(stored["spec"])}  # These only decide the mode.
        assert {path for path in lost if value_at(stored, path)} == set()


def value_at(document: Any, path: str) -> bool:
    """Whether anything but an empty value stands there: defaults are left out when they are written."""
    found = [document]
    for part in path.strip(".").split("."):
        found = [one[part.rstrip("[]")] for one in found if isinstance(one, dict) and part.rstrip("[]") in one]
        found = [entry for one in found for entry in (one if part.endswith("[]") and isinstance(one, list) else [one])]
    return any(one not in (None, "", 0, False, [], {}) for one in found)


def test_a_certificate_still_proves_what_was_done() -> None:
    said = run("verify", "-f", "incidents.yaml", "--keys", "agents.yaml", "--policy", "policies.yaml")
    assert "VERIFIED" in said
    assert "6 envelopes" in said


def test_a_bundle_opens_and_its_report_has_all_that_it_had() -> None:
    before = json.loads((DATA / "report.json").read_text(encoding="utf-8"))
    now = json.loads(run("diagnose", "bundle", "bundle", "-o", "json"))
    assert (now["apiVersion"], now["kind"], now["verdict"]) == (before["apiVersion"], before["kind"], before["verdict"])
    assert now["hypotheses"][0]["cause"] == before["hypotheses"][0]["cause"]
    assert now["hypotheses"][0]["object"] == before["hypotheses"][0]["object"]
    assert {path for path in paths(before) if ".facts." not in path} - set(paths(now)) == set()
