"""A pytest plugin that explains crashed and hung workers, and records failures and durations as they occur."""

import faulthandler
import os
import re
import tempfile
from pathlib import Path
from typing import Any

import pytest

from tests import programs

_MAX_INSTALL_SECONDS = 1800
_MAX_DUMP_LINES, _MAX_ERROR_LINES = 14, 4


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption("--hang-seconds", type=float, default=600, help="end a worker whose test runs for this long")
    parser.addoption("--record", metavar="PREFIX", help="write PREFIX.failures and PREFIX.durations.tsv")


@pytest.hookimpl(trylast=True)  # after pytest has pointed faulthandler at stderr
def pytest_configure(config: pytest.Config) -> None:
    config.pluginmanager.register(Watchdog(config) if hasattr(config, "workerinput") else Recorder(config))


class Watchdog:
    """Writes the stacks of a worker to its dump file when it crashes or hangs, and ends a hung worker."""

    def __init__(self, config: Any) -> None:
        self._dump = os.open(config.workerinput["dump"], os.O_WRONLY | os.O_APPEND)
        self._seconds = config.getoption("hang_seconds")
        faulthandler.enable(self._dump)
        # xdist notices a worker's exit when this pipe closes, so a forked child must not keep it open.
        (worker,) = (p for p in config.pluginmanager.get_plugins() if type(p).__name__ == "WorkerInteractor")
        pipe, null = worker.channel.gateway._io.outfile.fileno(), os.open(os.devnull, os.O_WRONLY)
        os.register_at_fork(after_in_child=lambda: os.dup2(null, pipe, inheritable=False))

    def _start_timer(self, extra_seconds: float = 0) -> None:
        faulthandler.dump_traceback_later(self._seconds + extra_seconds, exit=True, file=self._dump)

    def pytest_runtest_logstart(self, nodeid: str) -> None:
        may_wait = nodeid.startswith(programs.DIRECTORIES) and programs.being_got()
        self._start_timer(_MAX_INSTALL_SECONDS if may_wait else 0)

    @pytest.hookimpl(trylast=True)
    def pytest_exception_interact(self) -> None:
        """Restart the timer for the teardown, because pytest cancels it after a failure."""
        self._start_timer()

    def pytest_runtest_logfinish(self) -> None:
        faulthandler.cancel_dump_traceback_later()


class Recorder:
    """Adds a dead worker's dump to the report of its test, and writes the files of ``--record``."""

    def __init__(self, config: pytest.Config) -> None:
        self._prefix = config.getoption("record")
        if self._prefix:
            Path(self._prefix).parent.mkdir(parents=True, exist_ok=True)
            Path(f"{self._prefix}.failures").write_text("")
            Path(f"{self._prefix}.durations.tsv").write_text("")

    @pytest.hookimpl(optionalhook=True)
    def pytest_configure_node(self, node: Any) -> None:
        descriptor, path = tempfile.mkstemp(prefix="pytest-dump-")
        os.close(descriptor)
        node.workerinput["dump"] = path
        node.config.add_cleanup(Path(path).unlink)

    @pytest.hookimpl(optionalhook=True)
    def pytest_handlecrashitem(self, report: Any) -> None:
        dump = Path(report.node.workerinput["dump"]).read_text(errors="replace")
        report.longrepr += "\n" + (_reorder_dump(dump) or "The worker exited or was killed without a stack dump.")

    def pytest_runtest_logreport(self, report: pytest.TestReport) -> None:
        self._append("durations.tsv", f"{report.duration:.3f}\t{report.when}\t{report.nodeid}")
        self.pytest_collectreport(report)

    def pytest_collectreport(self, report: pytest.CollectReport | pytest.TestReport) -> None:
        if not report.failed:
            return
        if error := getattr(report.longrepr, "reprcrash", None):
            lines = str(error).splitlines()[:_MAX_ERROR_LINES]
        else:
            lines = report.longreprtext.splitlines()[:_MAX_DUMP_LINES]
        self._append("failures", "\n    ".join([f"FAILED {report.nodeid}", *lines]))

    def _append(self, suffix: str, text: str) -> None:
        if self._prefix:
            with Path(f"{self._prefix}.{suffix}").open("a", encoding="utf-8", errors="replace") as file:
                print(text, file=file)


def _reorder_dump(dump: str) -> str:
    """Move the thread that crashed to the top of a faulthandler dump, followed by the thread that ran the test."""
    reason, *threads = re.split(r"\n+(?=(?:Current thread|Thread) 0x|Extension modules)", dump.strip())
    threads.sort(key=lambda stack: (not stack.startswith("Current"), "in pytest_runtest_protocol" not in stack))
    return "\n".join([reason, *threads])
