"""Python-only tests cannot use external binaries."""

import subprocess
import sys

import pytest

from tests.rules import promtool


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
