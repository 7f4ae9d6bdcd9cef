"""CI retries set-up timeouts, and never a failed assertion."""

from __future__ import annotations

import os
import shutil
import subprocess
from pathlib import Path
from unittest.mock import AsyncMock

import pytest

from e2e.harness import workbench
from e2e.harness.manifests import ROOT
from e2e.harness.result import EXIT_SETUP_TIMEOUT, Result, exit_code
from e2e.harness.scenario import find
from e2e.harness.waiting import SetupTimeout, Teller, WaitTimeout

(SCENARIO,) = find(["bad-image"])


async def test_a_timeout_is_a_setup_timeout_only_before_the_fault(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(workbench, "READY_SECONDS", 0)
    api = AsyncMock()
    api.get.return_value = {"metadata": {"generation": 1}, "spec": {"replicas": 1}}
    bench = workbench.Workbench(SCENARIO, api, {"NAMESPACE": "shop"}, Teller())
    with pytest.raises(SetupTimeout):
        await bench.available("web")
    await bench.roll_out("web", image="missing")
    with pytest.raises(WaitTimeout):
        await bench.available("web")


def test_any_other_failure_prevents_the_retry() -> None:
    passed, failed, slow = Result(SCENARIO), Result(SCENARIO, "wrong"), Result(SCENARIO, "slow", setup_timed_out=True)
    assert exit_code([passed], suite_failed=False) == 0
    assert exit_code([passed, slow], suite_failed=False) == EXIT_SETUP_TIMEOUT
    assert exit_code([failed, slow], suite_failed=False) == 1
    assert exit_code([slow], suite_failed=True) == 1


@pytest.mark.parametrize(
    ("first", "retry", "runs", "expected"),
    [(0, 0, 1, 0), (1, 0, 1, 1), (EXIT_SETUP_TIMEOUT, 0, 2, 0), (EXIT_SETUP_TIMEOUT, EXIT_SETUP_TIMEOUT, 2, 1)],
)
def test_ci_script(tmp_path: Path, first: int, retry: int, runs: int, expected: int) -> None:
    result = run_ci(tmp_path, first, retry)
    assert ((tmp_path / "out/ci/e2e.log").read_text().count("SUITE"), result.returncode) == (runs, expected)


def test_ci_runs_each_target_once(tmp_path: Path) -> None:
    targets = [line.split()[1] for line in run_ci(tmp_path).stdout.splitlines() if line.startswith("MAKE")]
    assert sorted(targets) == [
        "console-lint",
        "console-packages",
        "e2e-reference-fast",
        "lint",
        "lint-workflows",
        "test",
        "test-browser",
        "test-campaign",
        "test-integration",
        "test-simulation",
        "venv",
    ]


@pytest.mark.parametrize(
    "target", ["venv", "lint", "test", "test-campaign", "test-integration", "test-simulation", "e2e-reference-fast"]
)
def test_ci_fails_if_any_target_fails(tmp_path: Path, target: str) -> None:
    result = run_ci(tmp_path, failing=target)
    assert result.returncode == 1
    assert f"    {target} FAILED" in result.stdout


@pytest.mark.parametrize(("failure", "tries", "code"), [("! mkdir tried", 2, 0), ("false", 3, 1)])
def test_ci_retries_downloads(tmp_path: Path, failure: str, tries: int, code: int) -> None:
    result = run_ci(tmp_path, failing="console-packages", failure=failure)
    assert ((tmp_path / "out/ci/npm.log").read_text().count("MAKE"), result.returncode) == (tries, code)


def test_ci_ends_with_every_failed_test(tmp_path: Path) -> None:
    (tmp_path / "failures").write_text("".join(f"FAILED test_{n}\n" + "    frame\n" * 14 for n in range(20)))
    result = run_ci(tmp_path, failing="test", failure='cp failures "${2#RECORD=}.failures"; seq 500; false')
    tail = "\n".join(result.stdout.splitlines()[-100:])
    assert all(f"FAILED test_{n}\n    frame" in tail for n in range(20))


def test_ci_stops_and_names_a_hung_stage_at_the_deadline(tmp_path: Path) -> None:
    result = run_ci(tmp_path, failing="test", failure="echo stuck; echo > deadline; tail -f /dev/null")
    assert result.returncode != 0
    assert "MAKE test\nstuck" in result.stdout
    assert "    test DID NOT FINISH" in result.stdout


def run_ci(
    tmp_path: Path, first: int = 0, retry: int = 0, failing: str = "", failure: str = "false"
) -> subprocess.CompletedProcess[str]:
    shutil.copytree(ROOT / ".ci", tmp_path / ".ci")
    stubs = tmp_path / ".venv" / "bin"
    stubs.mkdir(parents=True)
    suite = f'echo SUITE; [ "$3" = --failed ] && exit {retry}; exit {first}'
    make = f'echo "MAKE $1"; if [ "$1" = "{failing}" ]; then {failure}; fi'
    os.mkfifo(tmp_path / "deadline")
    for name, script in (("make", make), ("python", suite), ("sleep", "cat deadline")):
        (stubs / name).write_text(f"#!/bin/sh\n{script}\n")
        (stubs / name).chmod(0o755)
    env = {"PATH": f"{stubs}:{os.environ['PATH']}"}
    return subprocess.run([tmp_path / ".ci" / "run"], env=env, capture_output=True, text=True, check=False)
