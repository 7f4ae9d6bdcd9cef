"""A process pool that reports a crashed or hung trial as a failure and continues with a new worker.

The standard library's pools cannot kill one task, and lose or fail other tasks when a worker dies.
"""

import gc
import logging
import multiprocessing
import signal
import sys
import time
import traceback
from collections.abc import Callable, Generator, Iterable
from contextlib import suppress
from multiprocessing import forkserver
from multiprocessing.connection import Connection, wait
from pathlib import Path

import structlog

from incident_rehearsal._campaign.model import Trial, TrialResult, Violation

TRIAL_CRASHED, TRIAL_TIMED_OUT = "trial-crashed", "trial-timed-out"
MAX_TRIALS_PER_WORKER = 100
"""Workers are replaced regularly, so that caches and heap fragmentation cannot grow with the campaign."""
_POLL_SECONDS = 0.2

Simulate = Callable[[Trial], TrialResult]

if sys.platform == "win32":
    _CONTEXT = multiprocessing.get_context("spawn")
else:
    _CONTEXT = multiprocessing.get_context("forkserver")
    _CONTEXT.set_forkserver_preload(["incident_rehearsal._campaign.run"])


def has_verdict(result: TrialResult) -> bool:
    """Return False if the trial crashed or timed out before it was judged."""
    return all(violation.invariant not in (TRIAL_CRASHED, TRIAL_TIMED_OUT) for violation in result.violations)


class TrialPool:
    """Runs trials in up to ``jobs`` processes, from the main thread. ``simulate`` must be picklable."""

    def __init__(self, simulate: Simulate, jobs: int, timeout_seconds: float) -> None:
        self._simulate = simulate
        self._jobs = jobs
        self._timeout_seconds = timeout_seconds
        self._idle: list[_Worker] = []
        if sys.platform != "win32":
            # The fork server inherits the ignored signal, so Ctrl-C during its imports prints no traceback.
            handler = signal.signal(signal.SIGINT, signal.SIG_IGN)
            try:
                forkserver.ensure_running()
            finally:
                signal.signal(signal.SIGINT, handler)

    def run_trials(
        self, trials: Iterable[Trial], is_cancelled: Callable[[], bool] = lambda: False
    ) -> Generator[TrialResult]:
        """Yield results as they finish, taking a trial only when a worker is free. Cancelling drops running trials."""
        pending = iter(trials)
        busy: dict[_Worker, tuple[Trial, float]] = {}
        try:
            while not is_cancelled():
                while len(busy) < self._jobs and (trial := next(pending, None)) is not None:
                    worker = self._idle.pop() if self._idle else _Worker(self._simulate)
                    busy[worker] = trial, time.monotonic() + self._timeout_seconds
                    worker.submit(trial)
                if not busy:
                    return
                wait([worker.connection for worker in busy], _POLL_SECONDS)
                for worker, (running, deadline) in list(busy.items()):
                    if worker.connection.poll() or time.monotonic() > deadline:
                        result = self._collect_result(worker, running)
                        del busy[worker]
                        if not is_cancelled():
                            yield result
        except EOFError, OSError:
            # A signal to the whole process group also ends a fork server that is starting a worker.
            if not is_cancelled():
                raise
        finally:
            for worker in busy:
                worker.stop()

    def close(self) -> None:
        """Stop the idle workers."""
        while self._idle:
            self._idle.pop().stop()

    def _collect_result(self, worker: _Worker, trial: Trial) -> TrialResult:
        """Return a finished or overdue worker's result, or a failure if it hung or died.

        The worker is then reused or stopped.
        """
        if not worker.connection.poll():
            worker.stop()
            message = f"no result after {self._timeout_seconds:g} s; raise --timeout if the machine is slow"
            return _build_failure(trial, TRIAL_TIMED_OUT, message)
        try:
            result: TrialResult = worker.connection.recv()
        except EOFError, OSError:
            return _build_failure(trial, TRIAL_CRASHED, f"the worker process exited with code {worker.stop()}")
        if worker.trial_count < MAX_TRIALS_PER_WORKER:
            self._idle.append(worker)
        else:
            worker.stop()
        return result


class _Worker:
    def __init__(self, simulate: Simulate) -> None:
        self.trial_count = 0
        self.connection, remote = _CONTEXT.Pipe()
        self._process = _CONTEXT.Process(target=_serve_trials, args=(remote, simulate), daemon=True)
        with remote:
            self._process.start()

    def submit(self, trial: Trial) -> None:
        self.trial_count += 1
        # A dead worker is reported when its result is collected.
        with suppress(OSError):
            self.connection.send(trial)

    def stop(self) -> int | None:
        """Kill the process and return its exit code."""
        self._process.kill()
        self._process.join()
        self.connection.close()
        return self._process.exitcode


def _serve_trials(connection: Connection, simulate: Simulate) -> None:
    """Run a worker process: simulate each received trial and send back its result until the pipe closes."""
    signal.signal(signal.SIGINT, signal.SIG_IGN)
    structlog.configure(wrapper_class=structlog.make_filtering_bound_logger(logging.CRITICAL))
    # Trials allocate many short-lived objects. Collect less often, and never traverse the imported modules.
    gc.freeze()
    gc.set_threshold(50_000, 2, 2)
    with suppress(EOFError, OSError):
        while True:
            trial = connection.recv()
            try:
                result = simulate(trial)
            except Exception as error:  # noqa: BLE001 - any exception is this trial's result
                frame = traceback.extract_tb(error.__traceback__)[-1]
                message = f"{type(error).__name__} at {Path(frame.filename).name}:{frame.lineno}: {error}"
                result = _build_failure(trial, TRIAL_CRASHED, message, traceback.format_exc())
            connection.send(result)


def _build_failure(trial: Trial, invariant: str, message: str, stack: str = "") -> TrialResult:
    return TrialResult(
        trial.seed,
        families=tuple(fault.family for fault in trial.faults),
        disruptions=tuple(disruption.kind for disruption in trial.disruptions),
        violations=(Violation(invariant, message),),
        trace=tuple(stack.splitlines()),
    )
