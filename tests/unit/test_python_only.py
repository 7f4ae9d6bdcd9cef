"""Every test belongs to exactly one suite, and Python-only tests cannot use external binaries."""

from __future__ import annotations

import subprocess
import sys
from pathlib import Path
from types import SimpleNamespace

import pytest

from tests import python_only
from tests.rules import promtool


@pytest.mark.parametrize(
    ("name", "expected"), [("unit", "python"), ("simulation", "python"), ("chart", "external"), ("new", "external")]
)
def test_a_directory_belongs_to_one_suite(name: str, expected: str, tmp_path: Path) -> None:
    for suite in ("python", "external", None):
        config = SimpleNamespace(rootpath=tmp_path, getoption={"suite": suite}.get)
        is_ignored = python_only.pytest_ignore_collect(tmp_path / "tests" / name, config)
        assert (not is_ignored) == (suite in (expected, None))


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
