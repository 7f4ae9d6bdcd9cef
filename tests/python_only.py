"""A pytest plugin that keeps `make test` free of external binaries.

`make test` runs ``DIRECTORIES``, except simulations marked ``slow``. `make test-rest` runs all other tests.
"""

from __future__ import annotations

import inspect
import os
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from tests import programs

_UNIT, _SIMULATION = DIRECTORIES = ("tests/unit/", "tests/simulation/")
_SYSTEM_TOOLS = {"git", "openssl", "uname", "file", "ldconfig"}
"""Tests use git for the checkout and openssl for TLS certificates. The standard library calls the others."""


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption("--suite", choices=["quick", "rest"], help="run only this suite, unless paths are given")


def _get_suite(config: pytest.Config) -> str | None:
    return None if config.args_source is pytest.Config.ArgsSource.ARGS else config.getoption("suite")


def pytest_ignore_collect(collection_path: Path, config: pytest.Config) -> bool | None:
    """Skip directories without tests of the suite, because every worker pays for collecting them."""
    if collection_path.parent != config.rootpath / "tests":
        return None
    directory, suite = f"tests/{collection_path.name}/", _get_suite(config)
    return (suite == "quick" and directory not in DIRECTORIES) or (suite == "rest" and directory == _UNIT) or None


def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    if suite := _get_suite(config):
        items[:] = [item for item in items if _classify(item) == suite]


def _classify(item: pytest.Item) -> str:
    is_slow = item.nodeid.startswith(_SIMULATION) and item.get_closest_marker("slow")
    return "quick" if item.nodeid.startswith(DIRECTORIES) and not is_slow else "rest"


def pytest_terminal_summary(terminalreporter: pytest.TerminalReporter, config: pytest.Config) -> None:
    if _get_suite(config) == "quick":
        terminalreporter.section("left to `make test-all`")
        terminalreporter.write_line("tests/functional  needs a Kubernetes API server, PostgreSQL and llama.cpp")
        terminalreporter.write_line("tests/chart       needs Helm and a Kubernetes API server")
        terminalreporter.write_line("tests/rules       needs promtool and amtool")
        terminalreporter.write_line("tests/simulation  only tests marked slow: fault-injection sweeps and extra seeds")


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
