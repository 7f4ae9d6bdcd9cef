"""A pytest plugin that splits the tests into suites and keeps `make test` free of external binaries.

``quick`` is what ``suites.toml`` selects from ``DIRECTORIES``, except simulations marked ``slow``. ``simulation`` has
the other simulations, and ``integration`` all remaining tests. ``rest`` is those two together.
"""

from __future__ import annotations

import inspect
import os
import subprocess
import sys
import tomllib
from collections.abc import Iterator
from functools import cache
from pathlib import Path
from typing import Any

import pytest

from tests import programs

_UNIT, _SIMULATION = DIRECTORIES = ("tests/unit/", "tests/simulation/")
_SUITES = {
    "quick": {"quick"},
    "simulation": {"simulation"},
    "integration": {"integration"},
    "rest": {"simulation", "integration"},
}
_SYSTEM_TOOLS = {"git", "openssl", "uname", "file", "ldconfig"}
"""Tests use git for the checkout and openssl for TLS certificates. The standard library calls the others."""


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption("--suite", choices=list(_SUITES), help="run only this suite, unless paths are given")


def _get_suite(config: pytest.Config) -> str | None:
    return None if config.args_source is pytest.Config.ArgsSource.ARGS else config.getoption("suite")


@cache
def load_exceptions(root: Path) -> dict[str, str]:
    """Return the suite of each entry in ``suites.toml``, keyed by node ID."""
    table = tomllib.loads((root / "tests/suites.toml").read_text(encoding="utf-8"))
    quick = {_SIMULATION + entry: "quick" for entry in table["simulation"]["quick"]}
    return quick | {_UNIT + entry: "integration" for entry in table["unit"]["slow"]}


def _classify(nodeid: str, exceptions: dict[str, str]) -> str:
    function = nodeid.partition("[")[0]
    for entry in (nodeid, function, function.rpartition("::")[0], function.partition("::")[0]):
        if entry in exceptions:
            return exceptions[entry]
    if nodeid.startswith(_SIMULATION):
        return "simulation"
    return "quick" if nodeid.startswith(_UNIT) else "integration"


def pytest_ignore_collect(collection_path: Path, config: pytest.Config) -> bool | None:
    """Skip paths without tests of the suite, because every worker pays for collecting them."""
    if not (suite := _get_suite(config)) or config.rootpath / "tests" not in collection_path.parents:
        return None
    path = collection_path.relative_to(config.rootpath).as_posix() + ("/" if collection_path.is_dir() else "")
    exceptions = load_exceptions(config.rootpath)
    possible = {_classify(path, {}), *(name for entry, name in exceptions.items() if entry.startswith(path))}
    return possible.isdisjoint(_SUITES[suite]) or None


def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    def classify(item: pytest.Item) -> str:
        is_slow = item.nodeid.startswith(_SIMULATION) and item.get_closest_marker("slow")
        return "simulation" if is_slow else _classify(item.nodeid, load_exceptions(config.rootpath))

    if suite := _get_suite(config):
        items[:] = [item for item in items if classify(item) in _SUITES[suite]]


def pytest_terminal_summary(terminalreporter: pytest.TerminalReporter, config: pytest.Config) -> None:
    if _get_suite(config) == "quick":
        terminalreporter.section("left to `make test-all`")
        terminalreporter.write_line("tests/functional  needs a Kubernetes API server, PostgreSQL and llama.cpp")
        terminalreporter.write_line("tests/chart       needs Helm and a Kubernetes API server")
        terminalreporter.write_line("tests/rules       needs promtool and amtool")
        terminalreporter.write_line("tests/simulation  all but the sample in tests/suites.toml")
        terminalreporter.write_line("tests/unit        only the slow tests in tests/suites.toml")


def _reject_in_python_only_test(dependency: str) -> None:
    if os.environ.get("PYTEST_CURRENT_TEST", "").startswith(DIRECTORIES):
        pytest.fail(
            f"This test uses {dependency}, but tests in {' and '.join(DIRECTORIES)} may need only Python. "
            "Move it to tests/functional, tests/chart or tests/rules."
        )


@pytest.fixture(scope="session", autouse=True)
def _forbid_external_binaries(tmp_path_factory: pytest.TempPathFactory) -> Iterator[None]:
    """Let Python-only tests start only the virtual environment's commands, system tools and their own scripts."""
    allowed_roots = Path(sys.executable).parent, tmp_path_factory.getbasetemp()
    start, wait = subprocess.Popen.__init__, programs.wait
    signature = inspect.signature(start)

    def checked_start(*args: Any, **kwargs: Any) -> None:
        command = signature.bind(*args, **kwargs).arguments["args"]
        binary = Path(os.fsdecode(command if isinstance(command, str | bytes | os.PathLike) else command[0]))
        if binary.name not in _SYSTEM_TOOLS and not any(map(binary.is_relative_to, allowed_roots)):
            _reject_in_python_only_test(f"the external binary {binary}")
        start(*args, **kwargs)

    def checked_wait() -> None:
        # Fixtures call this before they look for a binary, so the test fails instead of skipping where it is missing.
        _reject_in_python_only_test("a binary that `make test-all` installs")
        wait()

    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(subprocess.Popen, "__init__", checked_start)
        patch.setattr(programs, "wait", checked_wait)
        yield
