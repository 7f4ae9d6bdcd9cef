"""Components that begin by a fork of a process which has imported the operator already.

Each is a process of its own, with the memory, the identity and the death of one, and runs the same command; what it
saves is the second or two that imports take, for nine processes at every start.
"""

import multiprocessing
import os
import signal
import subprocess
import sys
from collections.abc import Mapping, Sequence
from pathlib import Path

_CONTEXT = multiprocessing.get_context("forkserver")
_CONTEXT.set_forkserver_preload(
    [
        "incident_agents._voters.assembly",
        "incident_agents._voters.runner",
        "incident_commander._cli.apps",
        "incident_commander._cli.commands.processes",
        "incident_commander._processes.coordinator.accounts",
        "incident_commander._processes.coordinator.experience",
        "incident_commander._processes.coordinator.policy_status",
        "incident_commander._processes.coordinator.reconciler",
        "incident_commander._processes.coordinator.retention",
        "incident_commander._processes.executor.reconciler",
        "incident_commander._processes.gateway.app",
        "incident_commander._processes.gateway.server",
        "incident_commander._processes.runtime.components",
        "incident_commander._processes.runtime.deciding",
        "incident_commander._processes.runtime.journaling",
        "incident_commander._processes.runtime.log_setup",
        "incident_commander._processes.runtime.notifying",
        "incident_commander._processes.runtime.process",
        "pytest",  # every child imports what __main__ is here
        __name__,
    ]
)


class Forked:
    """What ``House`` needs of ``subprocess.Popen``."""

    def __init__(self, command: Sequence[str], environment: Mapping[str, str], log: Path) -> None:
        self._process = _CONTEXT.Process(target=_begin, args=(list(command), dict(environment), str(log)), daemon=True)
        self._process.start()

    @property
    def pid(self) -> int:
        assert self._process.pid is not None
        return self._process.pid

    @property
    def returncode(self) -> int | None:
        return self._process.exitcode

    def poll(self) -> int | None:
        return self.returncode

    def send_signal(self, number: signal.Signals) -> None:
        if self._process.pid is not None and self._process.is_alive():
            os.kill(self._process.pid, number)

    def kill(self) -> None:
        self.send_signal(signal.SIGKILL)

    def wait(self, timeout: float | None = None) -> int:
        self._process.join(timeout)
        if self.returncode is None:
            raise subprocess.TimeoutExpired(str(self._process.name), timeout or 0)
        return self.returncode


def _begin(command: list[str], environment: dict[str, str], log: str) -> None:
    os.environ.clear()
    os.environ.update(environment)
    for number, path, flags in ((0, os.devnull, os.O_RDONLY), (1, log, os.O_WRONLY | os.O_CREAT | os.O_APPEND)):
        opened = os.open(path, flags)
        os.dup2(opened, number)
        os.close(opened)
    os.dup2(1, 2)
    sys.argv = command
    from incident_commander._cli.main import main

    main()
