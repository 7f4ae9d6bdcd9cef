"""The requests of a workload and its callers over time, from which any period can be measured. Pure."""

from collections.abc import Sequence
from dataclasses import dataclass
from datetime import datetime

from incident_commander._facts.metrics.requests.counts import Interval
from incident_commander._facts.metrics.requests.level import count_since_onset
from incident_commander._facts.metrics.requests.sources import RequestSignal, Source
from incident_commander._facts.metrics.service.statistics import measure_divergence
from incident_commander.api.effect import RequestCounts, ServiceMeasure, WorkloadService, WorkloadState

_MAX_CHANCE_EVIDENCE = 2.0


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

    def count_at_level(self, start: datetime, end: datetime) -> RequestCounts | None:
        """Count a period with the error ratio since the onset of its failure, unless that has changed since."""
        counts = self.count(start, end)
        if not (counts and counts.failures and (counted := count_since_onset(self.intervals, end.timestamp()))):
            return counts
        onset, level = counted
        evidence = counts.requests * measure_divergence(RequestSignal.ERRORS, counts.error_ratio, level.value)
        if onset <= start.timestamp() and evidence > _MAX_CHANCE_EVIDENCE:
            return counts
        return counts.model_copy(update={"failures": round(level.value * counts.requests)})


@dataclass(frozen=True, slots=True)
class WorkloadHistory:
    """One workload's present pods, its requests and the time of its latest release."""

    pods: WorkloadState
    series: Sequence[RequestSeries] = ()
    released_at: datetime | None = None
    is_remote: bool = False
    """Whether it is a caller in another namespace of the group. Only its requests are shown."""

    @property
    def name(self) -> str:
        """The name in measures and messages, which differs from that of a local namesake."""
        ref = self.pods.workload
        return f"{ref.short_ref} in namespace {ref.namespace}" if self.is_remote else ref.short_ref


@dataclass(frozen=True, slots=True)
class ServiceHistory:
    """A workload and its callers, as read at ``now``."""

    now: datetime
    target: WorkloadHistory
    callers: Sequence[WorkloadHistory] = ()

    def measure(self, start: datetime, end: datetime, *, since_onset: bool = False) -> ServiceMeasure:
        """Measure a period. Pods have no history, so only a period that ends now includes them.

        ``since_onset`` keeps the healthy time before a failure out of the error ratios.
        """
        count = RequestSeries.count_at_level if since_onset else RequestSeries.count
        target, *callers = (
            WorkloadService(
                name=workload.name[:256],
                pods=workload.pods if end >= self.now and not workload.is_remote else None,
                requests=[counts for series in workload.series if (counts := count(series, start, end))],
            )
            for workload in (self.target, *self.callers)
        )
        return ServiceMeasure(target=target, callers=callers)
