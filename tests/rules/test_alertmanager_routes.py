"""Who is told of what, with the route that docs/alertmanager.md says to add: everybody as before, and the gateway."""

import os
import shutil
import subprocess
from pathlib import Path
from typing import Any

import pytest
import yaml

from tests.controlplane import debian
from tests.unit.docs.test_pages import blocks

OURS = "incident-commander"
TEAMS: dict[str, list[dict[str, Any]]] = {
    "none of their own": [],
    "as kube-prometheus has them": [
        {"receiver": "Watchdog", "matchers": ["alertname = Watchdog"]},
        {"receiver": "null", "matchers": ["alertname = InfoInhibitor"]},
        {"receiver": "Critical", "matchers": ["severity = critical"]},
    ],
    "by team, and to a ticket as well": [
        {"receiver": "tickets", "matchers": ["severity = warning"], "continue": True},
        {
            "receiver": "payments",
            "matchers": ["namespace = payments"],
            "routes": [{"matchers": ["severity = critical"]}],
        },
        {"receiver": "rest"},
    ],
}
ALERTS = {
    "Down": {"severity": "critical", "namespace": "payments"},
    "Slow": {"severity": "warning", "namespace": "shop"},
    "Watchdog": {"severity": "none"},
    "InfoInhibitor": {"severity": "none", "namespace": "shop"},
}


def amtool() -> str:
    """Alertmanager's own tool. Where it is not to be had the test skips; with CI=true it is installed."""
    if shutil.which("amtool") is None:
        if not os.environ.get("CI"):
            pytest.skip("no amtool on PATH; it comes with Alertmanager")
        debian.install(["prometheus-alertmanager"])
    return "amtool"


def test_alertmanager_accepts_the_configuration_that_is_to_be_pasted(tmp_path: Path) -> None:
    found = list(blocks("alertmanager"))
    assert found
    for number, (_, text) in enumerate(found):
        file = tmp_path / f"{number}.yml"
        file.write_text(text)
        ran = subprocess.run([amtool(), "check-config", str(file)], capture_output=True, text=True, check=False)
        assert ran.returncode == 0, ran.stdout + ran.stderr


def told(folder: Path, config: dict[str, Any], alert: str) -> list[str]:
    """The receivers that Alertmanager's own tool names."""
    file = folder / "alertmanager.yml"
    file.write_text(yaml.safe_dump(config))
    labels = [f"{name}={value}" for name, value in {"alertname": alert, **ALERTS[alert]}.items()]
    command = [amtool(), "config", "routes", "test", f"--config.file={file}", *labels]
    return subprocess.run(command, capture_output=True, text=True, check=True).stdout.strip().split(",")


@pytest.mark.parametrize("team", TEAMS)
def test_people_are_told_as_before_and_signals_do_not_come(team: str, tmp_path: Path) -> None:
    ((_, text),) = blocks("alertmanager")
    documented = yaml.safe_load(text)
    first, last = documented["route"]["routes"]
    own = TEAMS[team]
    names = {"people", *(route["receiver"] for route in own)}
    before = {"route": {"receiver": "people", "routes": own}, "receivers": [{"name": name} for name in sorted(names)]}
    ours = next(receiver for receiver in documented["receivers"] if receiver["name"] == OURS)
    after = {
        "route": {**documented["route"], "routes": [first, *own, last]},
        "receivers": [*before["receivers"], ours],
    }
    for alert in ALERTS:
        signal = alert in ("Watchdog", "InfoInhibitor")
        assert told(tmp_path, after, alert) == [*([] if signal else [OURS]), *told(tmp_path, before, alert)], alert
