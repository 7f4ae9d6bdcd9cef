"""Plays a month's steps in several threads, as fast as the operator finishes the Incidents."""

import threading
import time
from collections import Counter
from http.client import HTTPException

from bench.soak.schedule import Month, Step, iter_steps
from bench.soak.stories import UNFINISHED, Stories
from bench.soak.tenants import Tenants
from incident_commander._facts.kube import fields
from tests.controlplane.server import ApiError

REQUEST_ERRORS = (ApiError, OSError, HTTPException)


class Replay:
    """The running month. It starts no step after ``deadline``, a value of ``time.monotonic``."""

    def __init__(self, month: Month, tenants: Tenants, stories: Stories, *, threads: int, deadline: float) -> None:
        self._tenants, self._stories, self._deadline = tenants, stories, deadline
        self._steps, self._lock = iter_steps(month), threading.Lock()
        self._threads = [threading.Thread(target=self._run, daemon=True) for _ in range(threads)]
        self._counts = Counter({"incidents": 0, "changes": 0, "replaced_namespaces": 0})
        self._outcomes: Counter[str] = Counter()
        self._problems: list[str] = []

    def start(self) -> None:
        """Start playing."""
        for thread in self._threads:
            thread.start()

    def wait(self, seconds: float) -> bool:
        """Wait at most this long for the replay to end, and return True if it has."""
        until = time.monotonic() + seconds
        for thread in self._threads:
            thread.join(max(0.0, until - time.monotonic()))
        return not any(thread.is_alive() for thread in self._threads)

    def count_progress(self) -> dict[str, int]:
        """Return the numbers of Incidents, changes and replaced namespaces so far."""
        with self._lock:
            return dict(self._counts)

    def summarise(self) -> dict[str, object]:
        """Return the Incidents by outcome, and a description of each step that did not go as its story expects."""
        with self._lock:
            return {"outcomes": dict(self._outcomes), "problems": list(self._problems)}

    def _run(self) -> None:
        while time.monotonic() < self._deadline:
            with self._lock:
                step = next(self._steps, None)
            if step is None:
                return
            try:
                self._play(step)
            except (*REQUEST_ERRORS, AssertionError) as error:  # The latter is a refused alert.
                with self._lock:
                    self._problems.append(f"{step.story}: {type(error).__name__}: {error}")

    def _play(self, step: Step) -> None:
        for change in step.changes:
            self._tenants.make_change(change)
            self._count("changes")
        if step.replaces_namespace:
            self._tenants.replace_preview()
            self._count("replaced_namespaces")
        incident = self._stories.play(step.story)
        outcome = fields.text(incident, "status", "outcome") or UNFINISHED
        with self._lock:
            self._counts["incidents"] += incident is not None
            self._outcomes[outcome] += 1
            if outcome != step.story:
                self._problems.append(f"{step.story}: {outcome}: {fields.text(incident, 'status', 'message')}")

    def _count(self, name: str) -> None:
        with self._lock:
            self._counts[name] += 1
