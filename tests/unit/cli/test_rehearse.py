"""``rehearse``: options, exit codes and reports."""

import json
import signal

import pytest
from typer.testing import CliRunner

from incident_commander._cli.commands.rehearse import app
from incident_commander._cli.rehearse import terminal, work
from tests.unit.rehearsal.campaign.workers import fail_with_any_service

SHOP = "tests/unit/rehearsal/campaign/data/shop.yaml"


def run(arguments):
    return CliRunner().invoke(app, arguments, env={"COLUMNS": "200"}, catch_exceptions=False)


@pytest.fixture
def failing_trials(monkeypatch):
    monkeypatch.setattr(work, "run_trial", fail_with_any_service)


@pytest.mark.parametrize(
    ("arguments", "message"),
    [
        ("--seeds 9..1", "ascending range"),
        ("--seeds 100", "ascending range"),
        ("--seed 0 --minutes 1", "only one of"),
        ("--minutes nan", "above 0"),
        ("--trace", "needs --seed"),
        ("--day-long --proposers", "cannot be combined"),
        ("--preset auto --proposers", "cannot be combined"),
        ("--preset auto --policies a", "cannot be combined"),
        ("--opt-in", "needs --workloads"),
        ("--timeout soon", "--timeout"),
        ("--policies a --policies b", "only once"),
        ("--runbooks a --runbooks b", "only once"),
        ("--workloads a --workloads b", "only once"),
        ("--policies absent", "absent: No such file"),
        (f"--report {SHOP}/out", "writable directory"),
    ],
)
def test_invalid_options(arguments, message):
    result = run(arguments)
    assert result.exit_code == 2
    assert message in result.stderr


@pytest.mark.usefixtures("failing_trials")
def test_failures_are_grouped_shrunk_and_replayable(tmp_path):
    result = run(f"--seeds 4..6 --jobs 1 --workloads {SHOP} -n shop --opt-in --report {tmp_path}")
    (failure,) = json.loads((tmp_path / "report.json").read_text())["failures"]
    assert (result.exit_code, failure["seeds"], len(failure["shrunk"]["parts"])) == (1, [4, 5, 6], 1)
    assert failure["replay"] == f"incident-commander rehearse --workloads {SHOP} -n shop --opt-in --seed 4 --trace"
    assert failure["replay"] in result.stdout
    assert "Minimal case" in (tmp_path / "report.html").read_text()
    replay = run(failure["replay"].removeprefix("incident-commander rehearse"))
    assert (replay.exit_code, "patched" in replay.stdout) == (1, True)


@pytest.mark.parametrize(("flags", "expected"), [("", "True False"), ("--no-noise --day-long", "False True")])
def test_the_kind_of_world_reaches_the_trials_and_the_replay(monkeypatch, flags, expected):
    def run_campaign(loaded, options):
        print(loaded.inputs.noise, loaded.inputs.day_long, options.command)
        return 0

    monkeypatch.setattr("incident_commander._cli.commands.rehearse.run_campaign", run_campaign)
    assert run(flags).stdout.split() == f"{expected} incident-commander rehearse {flags}".split()


def test_the_preset_reaches_the_trials_and_the_replay(monkeypatch):
    def run_campaign(loaded, options):
        print(loaded.inputs.preset, options.command)
        return 0

    monkeypatch.setattr("incident_commander._cli.commands.rehearse.run_campaign", run_campaign)
    assert run("--preset auto").stdout == "auto incident-commander rehearse --preset auto\n"


@pytest.mark.usefixtures("failing_trials")
def test_time_limit_without_shrinking():
    report = json.loads(run("--minutes 1e-9 --no-shrink -o json").stdout)
    assert (report["overall"]["trials"], report["failures"][0]["shrunk"]) == (1, None)


def test_interrupted_campaign_reports_its_finished_trials(tmp_path, monkeypatch):
    monkeypatch.setattr(terminal.CampaignProgress, "update", lambda *_: signal.raise_signal(signal.SIGINT))
    result = run(f"--jobs 1 --workloads {SHOP} --opt-in --report {tmp_path}")
    report = json.loads((tmp_path / "report.json").read_text())
    assert result.exit_code == 130, result.output
    assert (report["overall"]["trials"], report["passed"], report["simulated"]) == (1, False, True)
    assert "Incomplete" in (tmp_path / "report.html").read_text()


@pytest.mark.usefixtures("failing_trials")
def test_a_workload_that_never_becomes_healthy_is_not_simulated(tmp_path):
    for name, cpu in (("fits", "1"), ("huge", "900")):
        labels = {"app": name}
        pod = {"containers": [{"name": name, "image": "app:1", "resources": {"requests": {"cpu": cpu}}}]}
        spec = {"selector": {"matchLabels": labels}, "template": {"metadata": {"labels": labels}, "spec": pod}}
        body = {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": name}, "spec": spec}
        (tmp_path / f"{name}.json").write_text(json.dumps(body))
    report = json.loads(run(f"--seed 1 --workloads {tmp_path} --opt-in --no-operator-faults -o json").stdout)
    (entry,) = report["notSimulated"]["Workloads that are unhealthy before any fault"]
    assert entry.startswith("Deployment default/huge")
    assert "Insufficient cpu" in entry
    assert "default/fits" in report["failures"][0]["shrunk"]["parts"][0]
    assert "--no-operator-faults" in report["failures"][0]["replay"]
