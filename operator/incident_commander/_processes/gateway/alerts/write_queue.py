"""Group commit: alerts of one lane that arrive close together share one write."""

import asyncio
from collections import OrderedDict
from collections.abc import Awaitable, Callable, Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime, timedelta

import structlog

from incident_commander._core.ports import Clock
from incident_commander._core.ports.cache import consume_exception
from incident_commander._facts.intake.correlate import Arrival
from incident_commander._facts.intake.correlation_key import Lane
from incident_commander._processes.gateway.alerts.incident_writer import AlertOutcome, Batch
from incident_commander._processes.gateway.metrics import GatewayMetrics
from incident_commander.errors import ClusterError, Unavailable

_log = structlog.get_logger(__name__)

_BATCH_DELAY = timedelta(seconds=0.25)
"""How long an update waits for more alerts. A lane's first alert never waits.

Alertmanager groups that started in the same evaluation send their updates within milliseconds of each other. Batching
also limits a flood to four writes a second; each costs the API server about 20 ms and reaches every watcher.
"""
_OVERFLOW_BATCH_DELAY = timedelta(seconds=0.1)
"""The shorter delay for a lane that overflows into the storm lane, which batches again."""
_LANE_RETENTION = timedelta(minutes=30)
_MAX_TRACKED_LANES = 4096

Commit = Callable[[Lane, Batch], Awaitable[None]]


@dataclass(slots=True)
class _Submission:
    arrivals: Sequence[Arrival]
    truncated: Mapping[str, int]
    stored: asyncio.Future[list[AlertOutcome]]


class Lanes:
    """Write queues, with one writer task for each lane that has pending alerts."""

    def __init__(self, commit: Commit, clock: Clock, metrics: GatewayMetrics) -> None:
        self._commit = commit
        self._clock = clock
        self._metrics = metrics
        self._last_write: OrderedDict[tuple[str, str], datetime] = OrderedDict()
        """Each lane's last write time, oldest first. Further alerts of these lanes are batched."""
        self._overflowing: set[tuple[str, str]] = set()
        """The lanes whose last batch overflowed into the namespace's storm lane."""
        self._waiting: dict[tuple[str, str], list[_Submission]] = {}
        self._writers: set[asyncio.Task[None]] = set()

    def submit(
        self, lane: Lane, arrivals: Sequence[Arrival], truncated: Mapping[str, int]
    ) -> asyncio.Future[list[AlertOutcome]]:
        """Queue alerts and return a future of their outcomes, in order, or of a ``ClusterError``.

        Cancelling the future does not stop the write.
        """
        stored: asyncio.Future[list[AlertOutcome]] = asyncio.get_running_loop().create_future()
        stored.add_done_callback(consume_exception)
        submission = _Submission(arrivals, truncated, stored)
        key = (lane.namespace, lane.hash)
        if key in self._waiting:
            self._waiting[key].append(submission)
        else:
            self._waiting[key] = [submission]
            writer = asyncio.create_task(self._write(lane, key))
            self._writers.add(writer)
            writer.add_done_callback(self._on_writer_done)
        return stored

    async def _write(self, lane: Lane, key: tuple[str, str]) -> None:
        try:
            while self._waiting[key]:
                await self._wait_for_batch(key)
                waiting, self._waiting[key] = self._waiting[key], []
                batch = await self._store(lane, waiting)
                if batch.overflow and key in self._last_write:
                    self._overflowing.add(key)
                else:
                    self._overflowing.discard(key)
                if batch.written:
                    self._last_write[key] = self._clock.now()
                    self._last_write.move_to_end(key)
        finally:
            _fail_pending(self._waiting.pop(key))

    async def _wait_for_batch(self, key: tuple[str, str]) -> None:
        now = self._clock.now()
        while self._last_write and (
            len(self._last_write) > _MAX_TRACKED_LANES or now - next(iter(self._last_write.values())) > _LANE_RETENTION
        ):
            self._overflowing.discard(self._last_write.popitem(last=False)[0])
        if key in self._last_write:
            await self._clock.sleep(
                (_OVERFLOW_BATCH_DELAY if key in self._overflowing else _BATCH_DELAY).total_seconds()
            )

    async def _store(self, lane: Lane, submissions: Sequence[_Submission]) -> Batch:
        """Commit the submissions. Forward any overflow to the storm lane without blocking this one."""
        batch = _merge_submissions(submissions)
        self._metrics.commit_alerts.observe(len(batch.arrivals))
        forwarded = False
        try:
            with self._metrics.commit_seconds.time():
                await self._commit(lane, batch)
            if batch.overflow:
                self._forward_overflow(lane, submissions, batch)
                forwarded = True
            else:
                self._resolve_submissions(submissions, batch, None)
        except ClusterError as error:
            self._resolve_submissions(submissions, batch, error)
        finally:
            if not forwarded:
                _fail_pending(submissions)
        return batch

    def _forward_overflow(self, lane: Lane, submissions: Sequence[_Submission], batch: Batch) -> None:
        indexes = list(batch.arrivals)
        self._metrics.storm_alerts.inc(len(indexes))

        def answer(stored: asyncio.Future[list[AlertOutcome]]) -> None:
            if (error := stored.exception()) is None:
                batch.settled.update(zip(indexes, stored.result(), strict=True))
            self._resolve_submissions(submissions, batch, error)

        remaining = [batch.arrivals[index] for index in indexes]
        self.submit(Lane.for_storm(lane.namespace), remaining, batch.truncated).add_done_callback(answer)

    def _on_writer_done(self, writer: asyncio.Task[None]) -> None:
        self._writers.discard(writer)
        if not writer.cancelled() and (defect := writer.exception()) is not None:
            _log.error("Alert writer failed", exc_info=defect)

    def _resolve_submissions(
        self, submissions: Sequence[_Submission], batch: Batch, error: BaseException | None
    ) -> None:
        self._metrics.commits.labels("stored" if error is None else "failed").inc()
        offset = 0
        for submission in submissions:
            indexes = range(offset, offset + len(submission.arrivals))
            offset += len(submission.arrivals)
            if submission.stored.done():
                continue
            if error is not None and not (all(p in batch.settled for p in indexes) and not submission.truncated):
                submission.stored.set_exception(error)
            else:
                submission.stored.set_result([batch.settled[p] for p in indexes])


def _merge_submissions(submissions: Sequence[_Submission]) -> Batch:
    arrivals = [arrival for submission in submissions for arrival in submission.arrivals]
    truncated: dict[str, int] = {}
    for submission in submissions:
        for group, count in submission.truncated.items():
            truncated[group] = max(count, truncated.get(group, 0))
    return Batch(dict(enumerate(arrivals)), truncated)


def _fail_pending(submissions: Sequence[_Submission]) -> None:
    """Fail unfinished submissions, so that requests do not hang after a writer is cancelled or crashes."""
    for submission in submissions:
        if not submission.stored.done():
            submission.stored.set_exception(Unavailable("the alert writer stopped before the alerts were stored"))
