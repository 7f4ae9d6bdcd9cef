"""Installs external test dependencies in the background while other tests run.

`python -m tests.programs` starts the installer and prints its process group. It logs to `out/programs.log`.
With `--without-models`, it omits llama.cpp and its 1.2 GB of models.
"""

import fcntl
import os
import subprocess
import sys
from collections.abc import Callable
from functools import partial
from pathlib import Path

from tests.controlplane import Assets, find, find_or_build

ROOT = Path(__file__).resolve().parents[1]
DIRECTORIES = ("tests/functional/", "tests/chart/", "tests/rules/")
"""The tests that need these dependencies."""
_LOG = ROOT / "out" / "programs.log"
_LOCK = ROOT / "out" / "programs.lock"


def begin(install: Callable[[], object]) -> int:
    """Fork the installer and return its process group. The lock is held when this returns."""
    _LOCK.parent.mkdir(exist_ok=True)
    lock = os.open(_LOCK, os.O_WRONLY | os.O_CREAT)
    fcntl.flock(lock, fcntl.LOCK_EX)
    if child := os.fork():
        return child
    os.setsid()
    log = os.open(_LOG, os.O_WRONLY | os.O_CREAT | os.O_TRUNC)
    for number in (1, 2):
        os.dup2(log, number)
    install()
    os._exit(0)  # releases the lock


def being_got() -> bool:
    """Return True while an installer is running for this checkout."""
    return _lock(fcntl.LOCK_SH | fcntl.LOCK_NB) is False


def api_server_is_to_come() -> bool:
    """Return True if the API server is still being installed."""
    return being_got() and not isinstance(find(), Assets)


def wait() -> None:
    """Wait for the installer to finish."""
    _lock(fcntl.LOCK_SH)


def _lock(how: int) -> bool:
    if not _LOCK.exists():
        return True
    with _LOCK.open() as lock:
        try:
            fcntl.flock(lock, how)
        except BlockingIOError:
            return False
    return True


def _install(*, with_models: bool) -> None:
    from tests import postgresql, realmodel  # these modules import this one
    from tests.rules import promtool

    def say(line: str) -> None:
        print(line, flush=True)

    if with_models:
        realmodel.get(say)
    assets = find_or_build(say)
    say(str(assets) if isinstance(assets, Assets) else f"no control plane: {assets}")
    promtool.get(say)
    postgresql.get(say)
    if not os.environ.get("HELM"):
        subprocess.run([sys.executable, str(ROOT / "e2e" / "cluster" / "binaries"), "helm"], check=False)


if __name__ == "__main__":
    print(begin(partial(_install, with_models="--without-models" not in sys.argv)), flush=True)
