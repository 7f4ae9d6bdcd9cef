"""A pytest plugin that keeps the unit tests and simulations free of external binaries."""

import inspect
import os
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from tests import programs

DIRECTORIES = ("tests/unit/", "tests/simulation/")
_SYSTEM_TOOLS = {"git", "openssl", "uname", "file", "ldconfig"}
"""Tests use git for the checkout and openssl for TLS certificates. The standard library calls the others."""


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
