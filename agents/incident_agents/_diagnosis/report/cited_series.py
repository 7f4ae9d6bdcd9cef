"""The time series that support a hypothesis, and the order in which series changed."""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from datetime import UTC, datetime

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.metrics.movements import list_metric_changes
from incident_commander._facts.kube import fields
from incident_commander._facts.metrics.series import Change, Points, detect_change, order_by_onset
from incident_commander._facts.snapshot.evidence import Evidence
from incident_commander.api.statement import Citation, CitationKind, Hypothesis

_MAX_SERIES = 3
"""The number of series shown in a report."""
_MIN_CHANGE_FACTOR = 1.5
_MAX_GROUPS, _MAX_SERIES_PER_GROUP = 3, 4


@dataclass(frozen=True, slots=True)
class CitedSeries:
    """A cited time series. ``subject`` is its object, or its labels.

    ``at`` is the change point in Unix seconds or, without a clear change, the boundary used for the comparison.
    """

    name: str
    subject: str
    unit: str
    points: Points
    change: Change | None
    at: float | None
    description: str
    """A description of the change."""


@dataclass(frozen=True, slots=True)
class Order:
    """Series in order of their change points. Series in one group changed at about the same time."""

    groups: Sequence[Sequence[str]] = ()
    start_times: Sequence[datetime] = ()
    """The earliest change point of each group."""


def find_cited_series(evidence: Evidence, hypothesis: Hypothesis) -> list[CitedSeries]:
    """Return up to three series that the hypothesis cites, those about its object first."""
    case = Case(evidence, None, evidence.captured_at)
    measured = {m.citation.ref: m for m in list_metric_changes(case) if len(m.points)}
    pod_names = _get_pod_names(case, hypothesis)
    by_name: dict[str, CitedSeries] = {}
    for citation in hypothesis.evidence:
        if citation.kind is CitationKind.METRIC:
            m = measured.get(citation.ref)
            moved = (
                [CitedSeries(m.name, m.subject, m.unit, m.points, m.change, m.since, m.description)]
                if m is not None
                else []
            )
            for series in moved or _select_query_series(case, citation, hypothesis, pod_names):
                by_name.setdefault(f"{series.name} {series.subject}", series)
    about = str(hypothesis.object)
    return sorted(by_name.values(), key=lambda series: series.subject != about)[:_MAX_SERIES]


def order_by_change_point(evidence: Evidence) -> Order:
    """Order the series that changed significantly by their change points."""
    earliest: dict[str, Change] = {}
    for movement in list_metric_changes(Case(evidence, None, evidence.captured_at)):
        if movement.change is not None and (
            movement.rise_factor >= _MIN_CHANGE_FACTOR or movement.rise_factor <= 1 / _MIN_CHANGE_FACTOR
        ):
            name = f"{movement.name} of {movement.subject} {'rose' if movement.change.increased else 'fell'}"
            if name not in earliest or movement.change.at < earliest[name].at:
                earliest[name] = movement.change
    groups = order_by_onset(earliest)
    began = [datetime.fromtimestamp(min(earliest[name].at for name in group), UTC) for group in groups[:_MAX_GROUPS]]
    return Order([group[:_MAX_SERIES_PER_GROUP] for group in groups[:_MAX_GROUPS]], began)


def _get_pod_names(case: Case, hypothesis: Hypothesis) -> frozenset[str]:
    obj = case.object_of(hypothesis.object)
    return frozenset(fields.name(p) for p in case.topology.pods_of(obj)) if obj is not None else frozenset()


def _select_query_series(
    case: Case, citation: Citation, hypothesis: Hypothesis, pod_names: frozenset[str]
) -> Iterator[CitedSeries]:
    """Yield the object's series with the highest peak from the result of the cited query."""
    measured = next((m for m in case.evidence.metrics.values() if m.query.promql[:1024] == citation.ref), None)
    container = hypothesis.facts.get("container", "")
    claim = hypothesis.facts.get("claim", "")
    matching = [
        series
        for series in (measured.series if measured is not None else ())
        if (not pod_names or series.labels.get("pod", "") in pod_names or "pod" not in series.labels)
        and series.labels.get("container", container) in (container, "")
        and (not claim or series.labels.get("persistentvolumeclaim", claim) == claim)
    ]
    if measured is not None and matching:
        top = max(matching, key=lambda series: max((value for _, value in series.points), default=0.0))
        names = (top.labels.get(key) for key in ("pod", "container", "persistentvolumeclaim"))
        subject = "/".join(name for name in names if name)
        change, query = detect_change(top.points), measured.query
        description = change.describe(query.unit) if change is not None else "no clear change"
        at = change.at if change is not None else None
        yield CitedSeries(query.name, subject, query.unit, top.points, change, at, description)
