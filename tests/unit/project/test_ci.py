"""The stages of `.ci/run` and `.ci/release`, with scripts in place of make and the scenarios."""

import os
import re
import shutil
import subprocess
from pathlib import Path

import pytest
import yaml

from e2e.harness.result import EXIT_SETUP_TIMEOUT
from tests.suites import SUITES

ROOT = Path(__file__).resolve().parents[3]
COMMON = ["venv", "lint", "lint-workflows", "console-packages", "console-lint", "test"]
LIVE = ["e2e-reference-fast", "e2e-kind-local", "e2e-prevention", "e2e-nodes"]
TARGETS = {
    "run": [*COMMON, "test-smoke", "test-campaign-smoke", "test-browser-smoke"],
    "release": [*COMMON, "test-simulation", "test-integration", "test-campaign", "test-browser", *LIVE],
}
LOGS = {"run": "out/ci", "release": "out/release"}


@pytest.fixture
def run(tmp_path):
    shutil.copytree(ROOT / ".ci", tmp_path / ".ci")
    stubs = tmp_path / ".venv" / "bin"
    stubs.mkdir(parents=True)
    os.mkfifo(tmp_path / "deadline")

    def run_script(script, *arguments, first=0, retry=0, failing="", failure="false"):
        suite = f'echo "SUITE $*"; [ "$3" = --failed ] && exit {retry}; exit {first}'
        make = f'echo "MAKE $1"; if [ "$1" = "{failing}" ]; then {failure}; fi'
        for name, body in (("make", make), ("python", suite), ("sleep", "cat deadline")):
            (stubs / name).write_text(f"#!/bin/sh\n{body}\n")
            (stubs / name).chmod(0o755)
        command, env = [tmp_path / ".ci" / script, *arguments], {"PATH": f"{stubs}:{os.environ['PATH']}"}
        return subprocess.run(command, env=env, capture_output=True, text=True, check=False)

    return run_script


def list_targets(result):
    return sorted(re.findall(r"^MAKE (\S+)", result.stdout, re.MULTILINE))


def read_summary(result):
    return dict(re.findall(r"^    (\S+) (.*)", result.stdout.partition("==> this run took")[2], re.MULTILINE))


@pytest.mark.parametrize("script", TARGETS)
@pytest.mark.parametrize(
    ("first", "retry", "runs", "expected"),
    [(0, 0, 1, 0), (1, 0, 1, 1), (EXIT_SETUP_TIMEOUT, 0, 2, 0), (EXIT_SETUP_TIMEOUT, EXIT_SETUP_TIMEOUT, 2, 1)],
)
def test_only_setup_timeouts_are_retried(run, tmp_path, script, first, retry, runs, expected):
    result = run(script, first=first, retry=retry)
    assert ((tmp_path / LOGS[script] / "e2e.log").read_text().count("SUITE"), result.returncode) == (runs, expected)


@pytest.mark.parametrize(("script", "scenarios"), [("run", "-m e2e bad-image"), ("release", "-m e2e")])
def test_each_stage_runs_once(run, script, scenarios):
    result = run(script)
    assert list_targets(result) == sorted(TARGETS[script])
    assert re.findall(r"^SUITE (.*)", result.stdout, re.MULTILINE) == [scenarios]
    assert {outcome.split()[0] for outcome in read_summary(result).values()} == {"passed"}


@pytest.mark.parametrize(
    ("script", "target"),
    [(script, target) for script, targets in TARGETS.items() for target in targets if target != "console-packages"],
)
def test_the_run_fails_if_any_target_fails(run, script, target):
    result = run(script, failing=target)
    assert result.returncode == 1
    assert f"    {target} FAILED" in result.stdout


@pytest.mark.parametrize(("failure", "tries", "code"), [("! mkdir tried", 2, 0), ("false", 3, 1)])
def test_downloads_are_retried(run, tmp_path, failure, tries, code):
    result = run("run", failing="console-packages", failure=failure)
    assert ((tmp_path / "out/ci/npm.log").read_text().count("MAKE"), result.returncode) == (tries, code)


def test_the_output_ends_with_every_failed_test(run, tmp_path):
    (tmp_path / "failures").write_text("".join(f"FAILED test_{n}\n" + "    frame\n" * 14 for n in range(20)))
    result = run("run", failing="test", failure='cp failures "${2#RECORD=}.failures"; seq 500; false')
    tail = "\n".join(result.stdout.splitlines()[-100:])
    assert all(f"FAILED test_{n}\n    frame" in tail for n in range(20))


@pytest.mark.parametrize("script", TARGETS)
def test_the_deadline_stops_and_names_a_hung_stage(run, script):
    result = run(script, failing="test", failure="echo stuck; echo > deadline; tail -f /dev/null")
    assert result.returncode != 0
    assert "MAKE test\nstuck" in result.stdout
    assert "    test DID NOT FINISH" in result.stdout


def test_the_summary_counts_the_tests(run):
    result = run("run", failing="test", failure="echo '== 12 passed, 1 skipped in 3s =='")
    assert read_summary(result)["test"].endswith(" s (12 passed)")


def test_kind_starts_after_the_stages_that_use_the_local_cluster(run):
    finished = "[ -e out/release/e2e.result ] && [ -e out/release/e2e-reference-fast.result ]"
    assert run("release", failing="e2e-kind-local", failure=finished).returncode == 0


def test_one_release_stage_runs_alone(run):
    result = run("release", "test-simulation")
    assert (list_targets(result), result.returncode) == (["test-simulation", "venv"], 0)
    assert "SUITE" not in result.stdout
    assert read_summary(result)["test-integration"] == "not run"


@pytest.mark.parametrize("name", ["simulations", "lint lint-workflows", "", "*"])
def test_an_unknown_stage_is_refused_and_keeps_earlier_results(run, tmp_path, name):
    run("release", "lint")
    result = run("release", "lint", name)
    assert (list_targets(result), result.returncode) == ([], 2)
    assert f'no stage "{name}"' in result.stderr
    assert "test-simulation" in result.stderr
    assert (tmp_path / "out/release/lint.result").exists()


def test_a_resumed_release_repeats_only_what_did_not_pass(run):
    run("release", failing="test-campaign")
    resumed = run("release", "--resume")
    assert (list_targets(resumed), resumed.returncode) == (["test-campaign", "venv"], 0)
    assert re.fullmatch(r"passed in \d+ s at .+ \(earlier run\)", read_summary(resumed)["lint"])
    assert list_targets(run("release", "--resume")) == ["venv"]
    assert list_targets(run("release")) == sorted(TARGETS["release"])


def test_an_interrupted_release_does_not_resume_from_an_older_pass(run):
    run("release")
    run("release", failing="test", failure="echo > deadline; tail -f /dev/null")
    resumed = list_targets(run("release", "--resume"))
    assert {"test", "test-integration"} <= set(resumed)
    assert "lint" not in resumed


def test_a_release_stage_runs_each_suite():
    rules = re.findall(r"^([\w-]+):(.*(?:\n\t.*)*)", (ROOT / "Makefile").read_text(), re.MULTILINE)
    recipes = " ".join(recipe for target, recipe in rules if target in TARGETS["release"])
    assert sorted(re.findall(r"--suite=(\w+)", recipes)) == sorted(SUITES)


def test_the_nightly_workflow_runs_each_release_stage(run):
    jobs = yaml.safe_load((ROOT / ".github/workflows/nightly.yaml").read_text())["jobs"].values()
    nightly = {name for job in jobs for stages in job["strategy"]["matrix"]["stage"] for name in stages.split()}
    assert nightly == set(run("release", "--help").stdout.partition("stages:")[2].split())
