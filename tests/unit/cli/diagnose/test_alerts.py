"""Thousands of alerts are a few lines: by name and workload, the most important first."""

from pathlib import Path

import pytest

from tests.unit.agents.diagnosis.builders import NS, deployment, node
from tests.unit.cli.diagnose.test_diagnose import RS, SICK, WEB, run
from tests.unit.facts.bundles.folders import bundle


@pytest.fixture
def storm(tmp_path: Path) -> Path:
    def alert(name: str, severity: str, workload: str, minute: int, n: int = 0) -> dict[str, object]:
        labels = {"alertname": name, "severity": severity, "namespace": NS, "deployment": workload, "instance": str(n)}
        return {"labels": labels, "startsAt": f"2026-03-03T11:{minute:02d}:00Z", "status": {"state": "active"}}

    alerts = [alert("Slow", "warning", "web", 10)]
    alerts += [alert("Errors", "critical", "api", 20, n) for n in range(1200)]
    alerts += [alert("Errors", "critical", "web", 59 - n, n) for n in range(30)]
    alerts += [alert(f"Odd{n}", "info", "api", 5) for n in range(9)]
    return bundle(tmp_path, WEB, RS, SICK, node(), deployment("api"), files={"alerts.json": alerts})


@pytest.mark.parametrize(("form", "mark"), [("wide", "  "), ("markdown", "- 2026-03-03 ")])
def test_they_are_grouped_by_severity_then_nearness_to_the_cause(storm: Path, form: str, mark: str) -> None:
    shown = run("bundle", str(storm), "-o", form, width=200).stdout.replace("\\", "")
    first = shown[shown.index("Alerts and start times") :].splitlines()
    lines = [line for line in first[1:] if line][:3]
    assert lines == [
        f"{mark}11:30:00Z critical: Errors, Deployment/{NS}/web (30 alerts)",
        f"{mark}11:20:00Z critical: Errors, Deployment/{NS}/api (1,200 alerts)",
        f"{mark}11:10:00Z warning: Slow, Deployment/{NS}/web",
    ]


def test_the_rest_is_counted_and_the_timeline_is_left_to_changes(storm: Path) -> None:
    shown = run("bundle", str(storm), "-o", "wide").stdout
    assert "! web alert" not in shown


def test_an_alert_about_another_workload_than_the_one_asked_about_names_that(storm: Path) -> None:
    shown = run("bundle", str(storm), "deployment/web", "-o", "wide", width=200).stdout
    assert f"Errors, Deployment/{NS}/api (1,200 alerts)" in shown
