"""Recording of the metrics declared in ``instruments``."""

import asyncio
import platform
from collections.abc import Callable, Sequence
from typing import Any, Protocol

from prometheus_client import CollectorRegistry, Counter, Gauge, Histogram

from incident_commander._adapters.telemetry.instruments import audit, changes, consensus, incidents, models, process
from incident_commander._adapters.telemetry.instruments.catalogue import list_instruments
from incident_commander._adapters.telemetry.instruments.instrument import Instrument, Source
from incident_commander._core.ports import Telemetry

_EVENT_METRICS = tuple(
    metric
    for chapter in (incidents, consensus, models)
    for metric in list_instruments(chapter)
    if metric.metric_type is not Gauge
)
"""Counters and histograms. Current state is exported by ``gauges``."""
_PROCESS_METRICS = tuple(metric for metric in list_instruments(process) if metric is not process.BUILD_INFO)
_HIGH_CARDINALITY = frozenset({incidents.INCIDENT_CAUSES.name, incidents.PHASE_TRANSITIONS.name})
"""Metrics with too many series to initialise to 0."""


class Queue(Protocol):
    """Work queue statistics, read on each scrape."""

    def depth(self) -> int:
        """Return the number of due items."""
        ...

    def oldest_seconds(self) -> float:
        """Return how long the oldest due item has waited."""
        ...

    def busiest_seconds(self) -> float:
        """Return how long the longest reconcile has been running."""
        ...


def _counter_method(instrument: Instrument[Counter]) -> Callable[..., None]:
    """Build a method that increments the counter, taking label values as arguments."""

    def count(telemetry: PrometheusTelemetry, *labels: str) -> None:
        counter = telemetry.get_collector(instrument)
        (counter.labels(*labels) if labels else counter).inc()

    return count


def _histogram_method(instrument: Instrument[Histogram]) -> Callable[..., None]:
    """Build a method that takes label values followed by a duration to observe."""

    def measure(telemetry: PrometheusTelemetry, *arguments: Any) -> None:
        *labels, seconds = arguments
        telemetry.get_collector(instrument).labels(*labels).observe(seconds)

    return measure


def _count_tasks() -> int:
    try:
        return len(asyncio.all_tasks())
    except RuntimeError:  # No event loop is running.
        return 0


class PrometheusTelemetry(Telemetry):
    """``ports.Telemetry`` on a registry, and the metrics of queues, API requests, queries and Leases.

    ``component`` is the process' part: ``coordinator``, ``executor``, ``gateway`` or ``agent-<name>``.
    """

    incident_opened = _counter_method(incidents.INCIDENTS_OPENED)
    statement_made = _counter_method(consensus.STATEMENTS)
    statement_refused = _counter_method(consensus.STATEMENTS_REFUSED)
    vote_cast = _counter_method(consensus.VOTES)
    dissented = _counter_method(consensus.DISSENTS)
    agent_quarantined = _counter_method(consensus.AGENT_QUARANTINES)
    approval_requested = _counter_method(incidents.APPROVALS_REQUESTED)
    guard_refused = _counter_method(incidents.GUARD_REFUSALS)
    step_finished = _counter_method(incidents.STEPS)
    verified = _counter_method(incidents.VERIFICATION_RESULTS)
    notified = _counter_method(incidents.NOTIFICATIONS)
    delivered = _histogram_method(incidents.NOTIFICATION_DELAY)
    undelivered = _counter_method(incidents.NOTIFICATION_FAILURES)
    undone = _counter_method(incidents.UNDO_RESULTS)
    recovered = _histogram_method(incidents.RECOVERY_DURATION)
    round_decided = _histogram_method(consensus.ROUND_DURATION)
    approval_ended = _histogram_method(incidents.APPROVAL_DURATION)
    model_capped = _counter_method(models.MODEL_CAPS)
    models_unusable = _counter_method(models.MODELS_UNUSABLE)
    reconciled = _histogram_method(process.RECONCILE_DURATION)
    waited = _histogram_method(process.QUEUE_WAIT)

    def __init__(self, registry: CollectorRegistry) -> None:
        self.registry = registry
        self._collectors = {
            metric.name: metric.make(registry)
            for metric in (*_EVENT_METRICS, *_PROCESS_METRICS, *list_instruments(changes), *list_instruments(audit))
        }
        process.PROMETHEUS_LATENCY.begin(self.get_collector(process.PROMETHEUS_LATENCY))
        self.get_collector(process.ASYNCIO_TASKS).set_function(_count_tasks)

    def get_collector[Metric: (Counter, Gauge, Histogram)](self, instrument: Instrument[Metric]) -> Metric:
        """Return the collector for an instrument."""
        collector: Metric = self._collectors[instrument.name]
        return collector

    def export_build_info(self, version: str) -> None:
        """Export the build information."""
        process.BUILD_INFO.make(self.registry).labels(version, platform.python_version()).set(1)

    def coordinates(self) -> None:
        """Initialise the coordinator's counters to 0 so that increase() sees the first event."""
        for metric in _EVENT_METRICS:
            if metric.source is Source.COORDINATOR and metric.name not in _HIGH_CARDINALITY:
                metric.begin(self.get_collector(metric))

    def register_queue(self, component: str, queue: Queue) -> None:
        """Register a component's queue gauges, which are evaluated on each scrape."""
        self.get_collector(process.QUEUE_DEPTH).labels(component).set_function(queue.depth)
        self.get_collector(process.QUEUE_OLDEST).labels(component).set_function(queue.oldest_seconds)
        self.get_collector(process.QUEUE_LONGEST_RUNNING).labels(component).set_function(queue.busiest_seconds)

    def record_journal_stats(self, role: str, *, stored: int, dropped: int, objects: int, size: int) -> None:
        """Record change journal statistics. ``stored`` and ``dropped`` are increments since the last call."""
        self.get_collector(changes.CHANGES_STORED).labels(role).inc(stored)
        self.get_collector(changes.CHANGES_DROPPED).labels(role).inc(dropped)
        self.get_collector(changes.CHANGES_WATCHED).labels(role).set(objects)
        self.get_collector(changes.CHANGES_BYTES).labels(role).set(size)

    def records(self, sink: str, waiting_seconds: Callable[[], float]) -> None:
        """Register an audit sink's metrics. ``waiting_seconds`` is called on each scrape."""
        self.get_collector(audit.AUDIT_WAITING).labels(sink).set_function(waiting_seconds)
        for result in ("Taken", "Failed", "Lost"):
            self.audited(sink, result, 0)

    def audited(self, sink: str, result: str, events: int) -> None:
        """Count audit events by sink and delivery result."""
        self.get_collector(audit.AUDIT_EVENTS).labels(sink, result).inc(events)

    def incident_ended(self, outcome: str, severity: str, cause: str, seconds: float) -> None:
        """Record a finished Incident's outcome, most likely cause and duration."""
        self.get_collector(incidents.INCIDENTS_ENDED).labels(outcome, severity).inc()
        self.get_collector(incidents.INCIDENT_CAUSES).labels(cause, outcome).inc()
        self.get_collector(incidents.INCIDENT_DURATION).labels(outcome).observe(seconds)

    def felt(self, severity: str, minutes: float, cost: float, currency: str) -> None:
        """Record a finished Incident's impact in minutes and cost. ``currency`` is empty if the cost is unknown."""
        self.get_collector(incidents.IMPACT_MINUTES).labels(severity).inc(minutes)
        if currency:
            self.get_collector(incidents.IMPACT_COST).labels(currency).inc(cost)

    def phase_changed(self, from_phase: str, to_phase: str, seconds: float | None) -> None:
        """Count an Incident's phase transition, and record the time spent in ``from_phase`` if known."""
        self.get_collector(incidents.PHASE_TRANSITIONS).labels(from_phase, to_phase).inc()
        if seconds is not None:
            self.get_collector(incidents.PHASE_DURATION).labels(from_phase).observe(seconds)

    def diagnosed(self, causes: Sequence[str], gaps: int) -> None:
        """Count a diagnosis's causes, given most likely first, and its evidence gaps."""
        for rank, cause in enumerate(causes):
            self.get_collector(consensus.HYPOTHESES).labels(cause, "Other" if rank else "Top").inc()
        self.get_collector(consensus.DIAGNOSIS_GAPS).inc(gaps)

    def model_asked(self, task: str, model: str, result: str, seconds: float | None) -> None:
        """Record a language model request and its latency. ``seconds`` is None if there was no response."""
        self.get_collector(models.MODEL_CALLS).labels(task, model, result).inc()
        if seconds is not None:
            self.get_collector(models.MODEL_LATENCY).labels(task, model).observe(seconds)

    def model_paid(self, task: str, model: str, dollars: float) -> None:
        """Record the cost of a language model request."""
        self.get_collector(models.MODEL_COST).labels(task, model).inc(dollars)

    def model_read(self, task: str, model: str, read: int, wrote: int, *, saved: float) -> None:
        """Record input and output tokens, and the US dollars saved compared with the most expensive model."""
        self.get_collector(models.MODEL_TOKENS).labels(task, model, "Read").inc(read)
        self.get_collector(models.MODEL_TOKENS).labels(task, model, "Written").inc(wrote)
        self.get_collector(models.MODEL_SAVED).labels(task).inc(saved)

    def claims_dropped(self, task: str, model: str, number: int) -> None:
        """Count language model claims dropped for lack of evidence."""
        self.get_collector(models.CLAIMS_DROPPED).labels(task, model).inc(number)

    def requested(self, component: str, verb: str, status: int, seconds: float) -> None:
        """Record an API server request. ``status`` is 0 if there was no response."""
        self.get_collector(process.API_REQUESTS).labels(component, verb, str(status)).inc()
        self.get_collector(process.API_LATENCY).labels(component, verb).observe(seconds)

    def queried(self, succeeded: bool, seconds: float) -> None:
        """Record a Prometheus query."""
        self.get_collector(process.PROMETHEUS_LATENCY).labels("Answered" if succeeded else "Failed").observe(seconds)

    def lease(self, component: str, held: bool) -> None:
        """Record whether this process holds its component's Lease."""
        self.get_collector(process.LEASE_HELD).labels(component).set(held)
