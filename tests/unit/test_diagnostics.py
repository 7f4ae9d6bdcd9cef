"""A crashed or hung test fails once with its stack, and all other tests still run."""

import subprocess
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
BROKEN = """
import multiprocessing, os, resource, time
import pytest

@pytest.fixture
def stuck_teardown():
    yield
    time.sleep(600)

def outlive_worker(controller):
    while True:
        os.kill(controller, 0)
        time.sleep(0.1)

def test_crash():
    multiprocessing.get_context("fork").Process(target=outlive_worker, args=(os.getppid(),)).start()
    resource.setrlimit(resource.RLIMIT_CORE, (0, 0))
    os.abort()

def test_hang(stuck_teardown):
    raise ValueError("wrong")

def test_after(): pass
"""


def test_a_run_outlives_crashed_and_hung_tests(tmp_path):
    for name in "abcz":
        (tmp_path / f"test_{name}.py").write_text("def test_ok(): pass")
    (tmp_path / "test_m.py").write_text(BROKEN)
    options = "-p xdist -p tests.units -p tests.diagnostics -n 1 --hang-seconds=10 --record=out/run --tb=line"
    with (tmp_path / "log").open("w") as log:
        result = subprocess.run(
            [sys.executable, "-m", "pytest", *options.split(), f"--basetemp={tmp_path}/tmp"],
            cwd=tmp_path,
            env={"PYTHONPATH": str(ROOT), "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1"},
            stdout=log,
            stderr=log,
            timeout=300,
        )
    assert "3 failed, 5 passed" in (tmp_path / "log").read_text()
    assert result.returncode == 1
    crash, error, hang = (tmp_path / "out/run.failures").read_text().split("FAILED test_m.py::")[1:]
    assert "Fatal Python error: Aborted" in crash
    assert "in test_crash" in crash
    assert "ValueError: wrong" in error
    assert "Timeout" in hang
    assert "in stuck_teardown" in hang
    assert "\tcall\ttest_m.py::test_after\n" in (tmp_path / "out/run.durations.tsv").read_text()
