"""The controller manager: a keyed work queue that is fed by watch events."""

from collections.abc import Iterable
from datetime import datetime, timedelta
from typing import Protocol

from incident_rehearsal._simulator.apiserver import ApiServer
from incident_rehearsal._simulator.store import Key, WatchEvent

_LAG_SECONDS = 0.02
"""Delay between a change and its reconciliation."""
_MAX_BATCH_SIZE = 5_000


class Controller(Protocol):
    """A controller that moves objects towards their desired state."""

    def keys(self, event: WatchEvent) -> Iterable[Key]:
        """Return the keys to reconcile for a watch event."""
        ...

    def reconcile(self, namespace: str, name: str) -> float | None:
        """Reconcile one object and return the requeue delay in seconds, or None."""
        ...


class ControllerManager:
    """Runs all controllers of the cluster."""

    def __init__(self, api: ApiServer) -> None:
        self._api = api
        self._controllers: list[Controller] = []
        self._dirty: dict[tuple[int, str, str], None] = {}
        self._requeue_times: dict[tuple[int, str, str], datetime] = {}
        self._is_batch_scheduled = False
        self.active: Controller | None = None
        """The controller that is reconciling, and so causes the current watch events."""
        api.store.watch(self._handle_event)

    def add(self, controller: Controller) -> None:
        """Register a controller. It receives only future events."""
        self._controllers.append(controller)

    def _handle_event(self, event: WatchEvent) -> None:
        for number, controller in enumerate(self._controllers):
            for namespace, name in controller.keys(event):
                self._enqueue(number, namespace, name)

    def _enqueue(self, number: int, namespace: str, name: str) -> None:
        """Queue an object for the controller at index ``number``. Repeats within one batch are merged."""
        self._dirty[number, namespace, name] = None
        if not self._is_batch_scheduled:
            self._is_batch_scheduled = True
            self._api.clock.after(_LAG_SECONDS, self._process_batch)

    def _process_batch(self) -> None:
        """Reconcile the queued keys. Keys that are queued meanwhile wait for the next batch."""
        self._is_batch_scheduled = False
        batch, self._dirty = list(self._dirty), {}
        if len(batch) > _MAX_BATCH_SIZE:
            raise RuntimeError(
                f"{len(batch)} objects are queued in one batch: the controllers are probably in a feedback loop"
            )
        for number, namespace, name in batch:
            self.active = self._controllers[number]
            requeue_seconds = self.active.reconcile(namespace, name)
            self.active = None
            if requeue_seconds is not None:
                self._schedule_requeue(
                    (number, namespace, name), self._api.clock.now() + timedelta(seconds=requeue_seconds)
                )

    def _schedule_requeue(self, key: tuple[int, str, str], due: datetime) -> None:
        """Schedule a requeue, unless the key already has an earlier one."""
        if key in self._requeue_times and self._requeue_times[key] <= due:
            return
        self._requeue_times[key] = due

        def enqueue_if_current() -> None:
            if self._requeue_times.get(key) == due:
                del self._requeue_times[key]
                self._enqueue(*key)

        self._api.clock.agenda.at(due, enqueue_if_current)
