"""Signals from resource and request metrics."""

from collections.abc import Iterator
from functools import partial

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.localise.shifts import Quantity, Signal
from incident_agents._diagnosis.localise.span_signals import GAP
from incident_agents._diagnosis.metrics.measures import Measure
from incident_agents._diagnosis.metrics.movements import list_readings
from incident_agents._diagnosis.topology.traced_calls import iter_graph_edges
from incident_commander._facts.metrics.series import to_arrays
from incident_commander._facts.metrics.series.samples import STALE_SECONDS
from incident_commander._facts.promql.trace_queries import SERVICE_GRAPH_GAP
from incident_commander._facts.snapshot import citing

LATENCY = Quantity("latency", "requests", "slow", "ms", 5.0, 1.5, is_inherited=True)
_CLIENT_LATENCY = Quantity("outbound latency", "requests", "slow", "ms", 20.0, weight=0.5, is_inherited=True)
TRAFFIC = Quantity("request rate", "requests", None, "per second", 0.1, weight=0.0)
_ERRORS = Quantity("error ratio", "requests", "failing", "%", 0.005, is_inherited=True)
_QUANTITIES = {
    Measure.LATENCY: LATENCY,
    Measure.REQUESTS: TRAFFIC,
    Measure.ERRORS: _ERRORS,
    Measure.SUCCESS: _ERRORS,
    Measure.CPU: Quantity("CPU usage", "resources", None, "cores", 0.05, weight=1.5),
    Measure.THROTTLING: Quantity("CPU throttling", "resources", None, "%", 0.1),
    Measure.COLLECTING: Quantity("garbage collection time", "resources", None, "%", 0.05),
    Measure.MEMORY: Quantity("memory usage", "resources", None, "MiB", 2**26, 1.5),
}


def iter_metric_signals(case: Case) -> Iterator[Signal]:
    """Yield a signal for each current series of a workload, and for each edge of the service graph."""
    for reading in list_readings(case):
        quantity = _QUANTITIES.get(reading.measure)
        if quantity is None or reading.subject not in case.by_ref:
            continue
        if quantity is LATENCY and "client" in reading.name:
            quantity = _CLIENT_LATENCY
        times, values = to_arrays(reading.points)
        if not len(times) or case.now.timestamp() - times[-1] > STALE_SECONDS:
            continue
        if quantity is not _ERRORS or values.max() <= 1:
            values = 1 - values if reading.measure is Measure.SUCCESS else values
            cite = partial(citing.cite_series, reading.name, reading.source)
            yield Signal(reading.subject, quantity, times, values.clip(0), cite)
    for caller, callee, series in iter_graph_edges(case):
        times, values = to_arrays(series.points)
        cite = partial(citing.cite_series, SERVICE_GRAPH_GAP, series)
        detail = f"{case.by_ref[caller].name} to {case.by_ref[callee].name}"
        yield Signal(callee, GAP, times, values.clip(0), cite, detail, caller)
