"""Every test belongs to exactly one suite."""

import re
import subprocess
import sys
from fnmatch import fnmatch
from functools import cache
from pathlib import Path

import pytest

from tests import suites

ROOT = Path(__file__).resolve().parents[2]
SIMULATION = {"simulation/plain", "simulation/listed_not", "simulation/slow"}
INTEGRATION = {"unit/listed", "new/plain", "new/listed", "new/listed_not", "new/slow"}
SMOKE = {"unit/listed", "simulation/slow", "new/plain", "new/listed_not", "new/slow"}


@pytest.mark.parametrize(
    ("arguments", "expected"),
    [
        (["--suite=quick", "-n1"], {"unit/plain", "unit/listed_not", "unit/slow", "simulation/listed"}),
        (["--suite=simulation"], SIMULATION),
        (["--suite=integration"], INTEGRATION),
        (["--suite=rest"], SIMULATION | INTEGRATION),
        (["--suite=smoke"], SMOKE),
        (["--suite=quick", "tests/simulation"], {*SIMULATION, "simulation/listed"}),
    ],
)
def test_suite_selection(arguments, expected, tmp_path):
    (tmp_path / "pytest.ini").write_text("[pytest]\ntestpaths = tests\nmarkers = slow\n")
    for name in ("unit", "simulation", "new"):
        (directory := tmp_path / "tests" / name).mkdir(parents=True)
        source = "import pytest\ndef test_plain(): pass\n@pytest.mark.slow\ndef test_slow(): pass\n"
        (directory / f"test_{name}.py").write_text(f"{source}def test_listed(): pass\ndef test_listed_not(): pass\n")
    (tmp_path / "tests/suites.toml").write_text(
        'simulation.quick = ["test_simulation.py::test_listed", "test_simulation.py::test_slow"]\n'
        'unit.slow = ["test_unit.py::test_listed"]\n'
        'smoke.include = ["new/", "unit/", "simulation/test_simulation.py::test_slow"]\n'
        'smoke.exclude = ["new/test_new.py::test_listed"]\n'
    )
    command = [sys.executable, "-m", "pytest", "-p", "xdist", "-p", suites.__name__, "-rp", *arguments]
    env = {"PYTHONPATH": str(ROOT), "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1"}
    output = subprocess.check_output(command, cwd=tmp_path, env=env, text=True)
    assert set(map("/".join, re.findall(r"PASSED tests/(\w+)/.*::test_(\w+)", output))) == expected


@pytest.mark.parametrize(
    ("nodeid", "expected"),
    [
        ("tests/a/test_b.py::TestC::test_d[x::y/z]", "quick"),
        ("tests/a/test_b.py::TestC::test_d[other::y/z]", "simulation"),
        ("tests/a/test_b.py::TestCd::test_d", "integration"),
        ("tests/ab/test_b.py::test_d", "quick"),
    ],
)
def test_the_most_specific_entry_decides(nodeid, expected):
    rules = {"tests/": "quick", "tests/a/": "integration", "tests/a/test_b.py::TestC": "simulation"}
    selection = suites.Selection(rules | {"tests/a/test_b.py::TestC::test_d[x::y/z]": "quick"}, {})
    assert [suite for suite in suites.SUITES if selection.includes(suite, nodeid)] == [expected]


def test_a_slow_file_is_not_collected_for_the_quick_suite():
    selection = suites.Selection({"tests/": "quick", "tests/test_a.py": "integration"}, {})
    assert not selection.may_include("quick", "tests/test_a.py")
    assert selection.may_include("quick", "tests/test_b.py")


def test_every_listed_test_exists():
    selection = suites.load_selection(ROOT)
    for entry in (*selection.suites, *selection.smoke):
        file, *names = entry.partition("[")[0].split("::")
        path = ROOT / file
        advice = f"{entry} does not exist; update tests/suites.toml"
        assert path.is_dir() if file.endswith("/") else path.is_file(), advice
        assert not names or set(names) <= set(re.findall(r"(?:def|class) (\w+)", path.read_text("utf-8"))), advice


def list_tests(source):
    """Return the names of a module's test functions, and of its classes with test methods."""
    functions = re.findall(r"^(?:async )?def (test_\w+)", source, re.MULTILINE)
    classes = re.findall(r"^class (\w+).*\n((?:(?: .*)?\n)*)", source, re.MULTILINE)
    names = functions + [name for name, body in classes if re.search(r"^    (async )?def test_", body, re.MULTILINE)]
    return [name for name in names if f"{name}.__test__ = False" not in source]


def list_orphans(sources, makefile, ignored_directories):
    """Return the tests that neither a suite nor a make target collects."""

    @cache
    def is_collected(path):
        *directories, name = path.split("/")
        is_ignored = any(fnmatch(directory, pattern) for directory in directories for pattern in ignored_directories)
        is_in_suite = directories[:1] == ["tests"] and name.startswith("test_") and not is_ignored
        return is_in_suite or any(fnmatch(path, pattern) for pattern in re.findall(r"tests/\S+\.py", makefile))

    return [
        f"{path}::{name}"
        for path, source in sources.items()
        for name in list_tests(source)
        if not (name.startswith(("test_", "Test")) and is_collected(path))
    ]


def test_a_test_that_nothing_collects_is_found():
    function, method = "def test_a():\n    pass\n", "class Cases:\n    a = 1\n\n    async def test_a(self): ...\n"
    collected = dict.fromkeys(["tests/new/test_a.py", "tests/real/check_a.py"], function)
    lost = dict.fromkeys(["tests/new/check_a.py", "tests/build/test_a.py", "bench/test_a.py"], function)
    sources = collected | lost | {"tests/test_b.py": method}
    orphans = list_orphans(sources, "\tpytest tests/real/check_*.py", ["build"])
    assert orphans == [*(f"{path}::test_a" for path in lost), "tests/test_b.py::Cases"]


def test_every_python_test_belongs_to_a_suite(pytestconfig):
    search = ["git", "grep", "--untracked", "-lE", r"^ *(async )?def test_", "--", "*.py"]
    paths = subprocess.check_output(search, cwd=ROOT, text=True).splitlines()
    sources = {path: (ROOT / path).read_text("utf-8") for path in paths}
    orphans = list_orphans(sources, (ROOT / "Makefile").read_text(), pytestconfig.getini("norecursedirs"))
    assert orphans == [], "name them tests/**/test_*.py and Test*, or run them from a make target"


def test_every_browser_test_belongs_to_a_project():
    patterns = re.findall(r'testMatch: "(.+?)"', (ROOT / "console/playwright.config.ts").read_text())
    tests = [path for path in (ROOT / "console/tests").rglob("*.ts") if re.search(r"^ *test\(", path.read_text(), re.M)]
    assert tests
    assert [path.name for path in tests if not any(map(path.match, patterns))] == [], "name them *.spec.ts"
