"""The requests of a workload and its callers over time, from which any period can be measured. Pure."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from datetime import datetime

from incident_commander.api._effect import RequestCounts, ServiceMeasure, WorkloadService, WorkloadState
from incident_commander.evidence._requests.counts import Interval
from incident_commander.evidence._requests.sources import RequestSignal, Source


@dataclass(frozen=True, slots=True)
class RequestSeries:
    """The counts of one source, in order."""

    source: Source
    intervals: Sequence[Interval]

    @property
    def shows_failures(self) -> bool:
        """Whether a count of zero failures can be believed: the source is sound, or has counted some."""
        is_proven = not self.source.flaw or any(interval.failures for interval in self.intervals)
        return RequestSignal.ERRORS in self.source.signals and is_proven

    def count(self, start: datetime, end: datetime) -> RequestCounts | None:
        """Add up the scrapes after ``start`` and by ``end``, or return None if there are none."""
        first, last = start.timestamp(), end.timestamp()
        if not (scraped := [interval for interval in self.intervals if first < interval.end <= last]):
            return None
        timed = sum(interval.timed for interval in scraped)
        return RequestCounts(
            source=self.source.name,
            is_self_reported=bool(self.source.pod_label),
            seconds=round(last - first),
            requests=round(sum(interval.requests for interval in scraped)),
            failures=round(sum(i.failures for i in scraped)) if self.shows_failures else None,
            client_errors=round(sum(interval.client_errors for interval in scraped)),
            latency_milliseconds=round(1000 * sum(i.latency_seconds for i in scraped) / timed) if timed else None,
        )


@dataclass(frozen=True, slots=True)
class WorkloadHistory:
    """One workload's present pods, its requests and the time of its latest release."""

    pods: WorkloadState
    series: Sequence[RequestSeries] = ()
    released_at: datetime | None = None


@dataclass(frozen=True, slots=True)
class ServiceHistory:
    """A workload and its callers, as read at ``now``."""

    now: datetime
    target: WorkloadHistory
    callers: Sequence[WorkloadHistory] = ()

    def measure(self, start: datetime, end: datetime) -> ServiceMeasure:
        """Measure a period. Pods have no history, so only a period that ends now includes them."""
        target, *callers = (
            WorkloadService(
                name=workload.pods.workload.short_ref[:256],
                pods=workload.pods if end >= self.now else None,
                requests=[counts for series in workload.series if (counts := series.count(start, end))],
            )
            for workload in (self.target, *self.callers)
        )
        return ServiceMeasure(target=target, callers=callers)
