"""Whether a workload's request metrics show that it served in a period."""

from collections.abc import Sequence
from datetime import datetime

from incident_commander._core.ports import Metrics, Object
from incident_commander._facts.metrics.requests.catalogue import Shape
from incident_commander._facts.metrics.requests.counts import read_counts
from incident_commander._facts.metrics.requests.discovery import survey_sources
from incident_commander._facts.metrics.requests.sources import RequestSignal

_MIN_REQUESTS = 100
_MAX_ERROR_RATIO = 0.05


async def has_served_requests(
    metrics: Metrics, workload: Object, objects: Sequence[Object], start: datetime, end: datetime
) -> bool:
    """Return True if the best source counted enough requests, and few failures. Raises ``MetricsUnavailable``.

    ``objects`` are the Services and routes that name the workload's sources.
    """
    survey = await survey_sources(metrics, workload, objects, end)
    counters = (s for s in survey.sources if RequestSignal.ERRORS in s.signals and s.shape is not Shape.PROBE)
    if survey.flaw or (source := next(counters, None)) is None:
        return False
    intervals = await read_counts(metrics, source, start, end)
    requests, failures = sum(i.requests for i in intervals), sum(i.failures for i in intervals)
    return requests >= _MIN_REQUESTS and failures <= _MAX_ERROR_RATIO * requests
