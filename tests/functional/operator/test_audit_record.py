"""The record outlives the cluster's Incidents: a sink that was away has everything, and all that ended comes back."""

import subprocess
from collections.abc import Iterator
from pathlib import Path

import pytest

from incident_commander.api import kinds
from incident_commander.api.names import OPERATOR_NAMESPACE
from tests.controlplane.stub_prometheus import StubPrometheus
from tests.functional.house import COMMAND, House
from tests.functional.operator.case import Case, remedied_once

SETTING = "INCIDENT_COMMANDER_AUDIT_SINKS_FILE"


@pytest.fixture
def record(house: House, tmp_path: Path) -> Iterator[Path]:
    """A file that cannot be written yet: its place is taken."""
    kept, sinks = tmp_path / "events.jsonl", tmp_path / "sinks.yaml"
    kept.mkdir()
    sinks.write_text(f"archive: {{type: file, path: {kept}}}")
    house.settings[SETTING] = str(sinks)
    house.kill("coordinator")
    house.start("coordinator")
    yield kept
    del house.settings[SETTING]
    house.kill("coordinator")
    house.start("coordinator")


def test_a_drill(house: House, prometheus: StubPrometheus, record: Path) -> None:
    def audit(*arguments: str) -> str:
        command = [str(COMMAND), *arguments, "--kubeconfig", str(house.plane.kubeconfig)]
        done = subprocess.run(command, capture_output=True, text=True, check=False, timeout=60)
        assert done.returncode == 0, done.stdout + done.stderr
        return done.stdout

    case = Case(house, prometheus)
    case.fire()
    remedied_once(case)
    house.kill("coordinator")
    record.rmdir()
    house.start("coordinator")
    path = kinds.INCIDENT.path(case.namespace)

    def recorded() -> bool:
        (found,) = house.plane.request("GET", path)["items"]
        return bool(found["status"].get("recorded", {}).get("archive", {}).get("state"))

    house.wait("the whole Incident is recorded", recorded, seconds=60)
    assert "VERIFIED" in audit("audit", "verify", str(record), "--with-cluster")

    (before,) = house.plane.request("GET", path)["items"]
    house.plane.request("DELETE", path)
    assert house.incident(case.namespace) is None
    assert "restored" in audit("audit", "restore", str(record))
    restored = house.incident(case.namespace)
    assert restored is not None
    assert restored["metadata"]["uid"] != before["metadata"]["uid"]
    # What it cost may be worked out after the first record, and is then in the next.
    stored, back = (
        {k: v for k, v in one["status"].items() if k not in ("recorded", "impact")} for one in (before, restored)
    )
    assert back == stored
    assert "VERIFIED" in audit("verify", before["metadata"]["name"], "-n", case.namespace)

    since = house.plane.audit_position()
    house.kill("coordinator", "executor")
    house.start("coordinator", "executor")  # who starts looks at everything
    wrote = [
        entry["user"]["username"]
        for entry in house.plane.audit_entries(since=since)
        if (entry.get("objectRef") or {}).get("namespace") == case.namespace
        and entry["verb"] in ("create", "update", "patch", "delete")
        and entry["user"]["username"].startswith(f"system:serviceaccount:{OPERATOR_NAMESPACE}:")
    ]
    assert wrote == [], "nobody acts on it"
    assert house.incident(case.namespace) == restored
