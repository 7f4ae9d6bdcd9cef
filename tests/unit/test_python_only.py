"""Every test belongs to exactly one suite, and Python-only tests cannot use external binaries."""

from __future__ import annotations

import re
import subprocess
import sys
from pathlib import Path

import pytest

from tests import python_only
from tests.rules import promtool

SIMULATION = {"simulation/plain", "simulation/listed_not", "simulation/slow"}
INTEGRATION = {"unit/listed", "new/plain", "new/listed", "new/listed_not", "new/slow"}


@pytest.mark.parametrize(
    ("arguments", "expected"),
    [
        (["--suite=quick", "-n1"], {"unit/plain", "unit/listed_not", "unit/slow", "simulation/listed"}),
        (["--suite=simulation"], SIMULATION),
        (["--suite=integration"], INTEGRATION),
        (["--suite=rest"], SIMULATION | INTEGRATION),
        (["--suite=quick", "tests/simulation"], {*SIMULATION, "simulation/listed"}),
    ],
)
def test_suite_selection(arguments: list[str], expected: set[str], tmp_path: Path, pytestconfig: pytest.Config) -> None:
    (tmp_path / "pytest.ini").write_text("[pytest]\ntestpaths = tests\nmarkers = slow\n")
    for name in ("unit", "simulation", "new"):
        (directory := tmp_path / "tests" / name).mkdir(parents=True)
        source = "import pytest\ndef test_plain(): pass\n@pytest.mark.slow\ndef test_slow(): pass\n"
        (directory / f"test_{name}.py").write_text(f"{source}def test_listed(): pass\ndef test_listed_not(): pass\n")
    (tmp_path / "tests/suites.toml").write_text(
        'simulation.quick = ["test_simulation.py::test_listed", "test_simulation.py::test_slow"]\n'
        'unit.slow = ["test_unit.py::test_listed"]\n'
    )
    command = [sys.executable, "-m", "pytest", "-p", "xdist", "-p", python_only.__name__, "-rp", *arguments]
    env = {"PYTHONPATH": str(pytestconfig.rootpath), "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1"}
    output = subprocess.check_output(command, cwd=tmp_path, env=env, text=True)
    assert set(map("/".join, re.findall(r"PASSED tests/(\w+)/.*::test_(\w+)", output))) == expected


def test_every_listed_test_exists(pytestconfig: pytest.Config) -> None:
    for entry in python_only.load_exceptions(pytestconfig.rootpath):
        file, *names = entry.partition("[")[0].split("::")
        path = pytestconfig.rootpath / file
        advice = f"{entry} does not exist; update tests/suites.toml"
        assert path.is_file(), advice
        assert set(names) <= set(re.findall(r"(?:def|class) (\w+)", path.read_text(encoding="utf-8"))), advice


def test_starting_an_external_binary_fails() -> None:
    subprocess.run([sys.executable, "-c", ""], check=True)
    with pytest.raises(pytest.fail.Exception, match="external binary helm"):
        subprocess.run(["helm", "version"], check=False)


def test_requesting_an_installed_binary_fails() -> None:
    with pytest.raises(pytest.fail.Exception, match="may need only Python"):
        promtool.required()


def test_other_directories_are_unrestricted(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("PYTEST_CURRENT_TEST", "tests/chart/test_example.py::test (call)")
    subprocess.run(["true"], check=True)
