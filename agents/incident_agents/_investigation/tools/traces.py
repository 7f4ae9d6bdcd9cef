"""The tool that reads traces."""

from collections.abc import Sequence
from datetime import UTC, datetime
from statistics import median

from incident_agents._diagnosis.case import group_by
from incident_agents._diagnosis.metrics.measures import Measure
from incident_agents._investigation.scope import Scope, format_moment
from incident_agents._investigation.tools.metrics import compare_at_alert
from incident_agents._investigation.tools.tool import Moment, Name, Rows, has_name, list_source_gaps
from incident_commander._core.ports.traces import Span
from incident_commander.api.meta import Model


class OperationRow(Model):
    """The sampled spans of one operation. ``source`` is the service, and ``peer`` what it calls."""

    source: str
    operation: str
    peer: str
    spans: int
    errors: int
    median_ms: float
    peer_median_ms: float | None
    max_ms: float
    first: str
    last: str
    change: str = ""


async def summarise_traces(
    scope: Scope, service: Name = "", since: Moment = None, until: Moment = None
) -> Rows[OperationRow]:
    """List errors and latency per operation in sampled traces. Compare the times before and after the onset.

    `service` matches callers and peers. A call's medianMs minus peerMedianMs is time in the network or a queue.
    """
    start, end = (at.timestamp() for at in scope.clamp(since, until))
    visible = [span for span in scope.case.evidence.spans if span.namespace in ("", scope.namespace)]
    if not visible:
        return Rows([], gaps=list_source_gaps(scope, "trace") or ["no traces were collected"])
    servers = {(span.trace_id, span.parent_id): span for span in visible if span.kind == "server"}
    served = {s: servers[key] for s in visible if s.kind == "client" and (key := (s.trace_id, s.span_id)) in servers}
    operations = group_by(
        (span for span in visible if start <= span.start <= end),
        lambda s: (s.service, f"{s.kind} {s.name}", served[s].service if s in served else s.peer),
    )
    rows = [
        OperationRow(
            source=source,
            operation=operation,
            peer=peer,
            spans=len(spans),
            errors=sum(span.failed for span in spans),
            median_ms=_compute_median_ms(spans),
            peer_median_ms=_compute_median_ms([served[span] for span in spans if span in served])
            if any(span in served for span in spans)
            else None,
            max_ms=round(1000 * max(span.duration for span in spans), 1),
            first=format_moment(datetime.fromtimestamp(min(span.start for span in spans), UTC)),
            last=format_moment(datetime.fromtimestamp(max(span.start for span in spans), UTC)),
            change=_describe_slowdown(spans, scope.case.alerted_at),
        )
        for (source, operation, peer), spans in operations.items()
        if has_name(source, service) or has_name(peer, service)
    ]
    return Rows(sorted(rows, key=lambda row: (-row.errors, -row.max_ms)), f"a sample of {len(visible)} spans")


def _describe_slowdown(spans: Sequence[Span], alerted_at: datetime | None) -> str:
    change = compare_at_alert(sorted((span.start, 1000 * span.duration) for span in spans), alerted_at)
    return change.text if change.is_significant(Measure.LATENCY) else ""


def _compute_median_ms(spans: Sequence[Span]) -> float:
    return round(1000 * median(span.duration for span in spans), 1)
