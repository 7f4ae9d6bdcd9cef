"""The schema of ``diagnose -o json``. Fields may be added within a version, but never renamed or removed."""

from collections.abc import Sequence
from datetime import UTC, datetime
from typing import Annotated, Literal

from pydantic import ConfigDict, WithJsonSchema

from incident_agents._diagnosis.report.cited_series import CitedSeries
from incident_agents._diagnosis.report.report import Report, Root
from incident_agents._diagnosis.report.ruled_out import Examined
from incident_agents._diagnosis.verdict import Verdict
from incident_commander._facts.metrics.series import render_sparkline
from incident_commander.api.hypothesis_check import HypothesisCheck
from incident_commander.api.meta import Model, Percent, Timestamp
from incident_commander.api.statement import Certainty, Citation, CitationKind, Hypothesis, RuleMatch

API_VERSION: Literal["incidentcommander.io/v1alpha1"] = "incidentcommander.io/v1alpha1"
KIND: Literal["DiagnosisReport"] = "DiagnosisReport"

Time = Annotated[Timestamp, WithJsonSchema({"type": "string", "format": "date-time"})]


class _Part(Model):
    model_config = ConfigDict(extra="forbid", use_attribute_docstrings=True)


class ObjectReference(_Part):
    """A reference to a Kubernetes object."""

    api_version: str
    """Group and version, such as `apps/v1`."""
    kind: str
    """The kind, such as `Deployment`."""
    namespace: str | None = None
    """The namespace. Absent for cluster-scoped objects."""
    name: str
    """The object's name."""
    uid: str | None = None
    """The object's UID, if known."""
    generation: int | None = None
    """The object's `metadata.generation`, if known."""


class Evidence(_Part):
    """An observation, with a reference to its source."""

    kind: CitationKind
    """The type of source. A Note is another tool's output in a bundle."""
    ref: str
    """Object: `Kind/namespace/name`.

    Event: the involved object. Log: `Pod/namespace/name/container`, with `:previous` for the container before the last
    restart. Metric: the query or series. Alert, Note: the name.
    """
    path: str = ""
    """Object: the field. Event: the reason. Metric: the query's name. Log: `line 4711`, or empty if unknown."""
    value: str = ""
    """The observed field value, message, measurement or log line. Secrets are redacted."""
    resource_version: str | None = None
    """Object: the resourceVersion at which the field had this value, if the value is shown unmodified."""


class Explanation(_Part):
    """The result of comparing a cause with the failure."""

    certainty: Certainty
    """A `Remark` does not explain the failure. A cause is `Refuted` if its revert changed nothing."""
    reason: str = ""
    """The row of the cause table that decided the certainty."""
    error: Evidence | None = None
    """The error that belongs to the failure. Absent if none does."""
    link: str = ""
    """Why the cause explains the failure, or why it does not."""
    scope: str = ""
    """What the failing requests or pods have in common: a route, a revision, a node or a zone."""
    command: str = ""
    """A read-only command whose output would confirm a suspected cause."""
    reading: str = ""
    """How to read the command's output."""
    specifics: str = ""
    """The Secret, key, revision or dependency to act on."""


class Cause(_Part):
    """A possible cause."""

    cause: str
    """The category, as listed in docs/reference/causes.md. `Unknown` means that no cause has enough confidence."""
    object: ObjectReference | None = None
    """The object at fault. Absent if there is no single one."""
    confidence: Percent
    """Confidence from 0 to 100. The benchmarks page reports the measured accuracy."""
    summary: str
    """A one-sentence description."""
    evidence: list[Evidence] = []
    """The supporting evidence."""
    facts: dict[str, str] = {}
    """Parameters that runbooks can refer to."""
    analyser: str = ""
    """The analyser that found the cause."""
    checks: list[HypothesisCheck] = []
    """The checks that the cause passed or failed. A check that the evidence cannot decide is omitted."""
    explanation: Explanation | None = None
    """How well the cause explains the failure."""


class Effect(_Part):
    """A problem that is a consequence of a root cause."""

    cause: str
    """The category, as listed in docs/reference/causes.md."""
    object: ObjectReference | None = None
    """The affected object."""
    confidence: Percent
    """Confidence, from 0 to 100, that this is a cause in its own right."""
    summary: str
    """A one-sentence description."""


class ToChange(_Part):
    """The object to change, if it differs from the object that shows the failure."""

    object: ObjectReference
    """For example, a Secret or ConfigMap that the workload reads. It may have to be created."""
    key: str = ""
    """The Secret or ConfigMap key. Empty if no single key is known."""
    read_as: str = ""
    """The environment variable or file through which the container reads the key. Empty if unknown."""


class RootCause(Cause):
    """A confident cause that no other cause explains."""

    explains: list[Effect] = []
    """The effects of this cause, most likely first."""
    do: str = ""
    """The recommended next step. Empty if no remedy is known."""
    command: str = ""
    """A shell command that performs the next step or shows more detail, if there is one."""
    avoid: str = ""
    """Tempting actions that do not help or cause harm. Empty if none are known."""
    caution: str | None = None
    """The evidence that the release migrated data, or may have. Show it beside `command`."""
    who: str = ""
    """The responsible party: the object's team or owner, or the cluster or database administrator."""
    to_change: ToChange | None = None
    """The object to change. Absent if that is `object`, or if the evidence identifies no single object."""


class Question(_Part):
    """A check that produced no finding."""

    analyser: str
    """The analyser's name."""
    question: str
    """The analyser's description."""
    looked_at: dict[str, int] = {}
    """The evidence examined: object counts by resource, series under `metrics`, and lines under `logs`."""
    missing: list[str] = []
    """Required evidence that could not be read."""


class TimelineEntry(_Part):
    """A change or a symptom on the timeline."""

    time: Time
    """When it happened."""
    type: Literal["Change", "Symptom"]
    """`Change` for a modification, `Symptom` for an observed problem."""
    object: str
    """`Kind/namespace/name`."""
    message: str
    """A description of the event."""


class ChangePoint(_Part):
    """A level shift in a time series."""

    time: Time
    """When the level shifted."""
    before: float
    """The level before, in the unit of the series."""
    after: float
    """The level after the shift."""


class SeriesSummary(_Part):
    """A series that the first hypothesis cites."""

    name: str
    """The name of the query or recorded series."""
    object: str
    """The object that the series describes, or its labels."""
    unit: str
    """The unit of the values. Empty if unknown."""
    sparkline: str
    """The values as one line of block characters."""
    change_point: ChangePoint | None = None
    """The level shift. Absent if there was no clear change."""


class Onset(_Part):
    """Series that changed at about the same time."""

    time: Time
    """The earliest change point in the group."""
    series: list[str]
    """The name and object of each series."""


class DiagnosisReport(_Part):
    """The result of `diagnose`."""

    api_version: Literal["incidentcommander.io/v1alpha1"] = API_VERSION
    """The version of this schema."""
    kind: Literal["DiagnosisReport"] = KIND
    """Always `DiagnosisReport`."""
    subject: str
    """The object, namespace or bundle that was diagnosed."""
    captured_at: Time
    """When the evidence was collected."""
    verdict: Verdict
    """`CauseFound`: a hypothesis has enough confidence.

    `Healthy`: no problem was found. `Unknown`: something is unhealthy, but no cause was identified. `Inconclusive`:
    there is too little evidence.
    """
    headline: str
    """The verdict in one sentence."""
    hypotheses: list[RootCause]
    """Root causes with a confidence of at least 50, best first. Empty unless the verdict is CauseFound."""
    suspicions: list[Cause]
    """Low-confidence causes that no hypothesis explains, best first."""
    clues: list[Evidence]
    """Starting points for an investigation if no cause was identified."""
    do: str = ""
    """The next step for the first hypothesis or, without one, for the most relevant clue."""
    avoid: str = ""
    """Actions to avoid for the first hypothesis."""
    caution: str | None = None
    """The evidence that the first hypothesis's release migrated data, or may have."""
    who: str = ""
    """The party responsible for fixing the first hypothesis."""
    ruled_out: list[Question]
    """Checks that had the evidence they need and found nothing."""
    not_examined: list[Question]
    """Checks that were inconclusive because evidence is missing."""
    gaps: list[str]
    """Evidence that could not be read, or only in part."""
    looked_at: dict[str, int]
    """Counts of the evidence read: objects by resource, `logs`, `logLines`, `series` and `alerts`."""
    timeline: list[TimelineEntry]
    """Changes and symptoms, oldest first."""
    series: list[SeriesSummary]
    """The time series that the first hypothesis cites."""
    onsets: list[Onset]
    """The order in which series changed. Empty if all changed together."""
    rule_matches: list[RuleMatch] = []
    """Advice from DiagnosisRules, and samples of the noise that they removed."""
    explanation: Explanation | None = None
    """The explanation of the first hypothesis or, for the verdict Unknown, the failure's error and scope."""


def build_document(report: Report) -> DiagnosisReport:
    """Convert a report to its JSON model."""
    causes = [_convert_root(r) for r in report.roots]
    lead = report.lead.next_step.text if report.lead is not None else ""
    first = report.roots[0].cause if report.roots else report.unexplained
    return DiagnosisReport(
        subject=report.subject,
        captured_at=report.captured_at,
        verdict=report.verdict,
        headline=report.headline,
        explanation=_convert_cause(first).explanation if first else None,
        hypotheses=causes,
        suspicions=[_convert_cause(h) for h in report.suspicions],
        clues=_convert_citations(report.clues),
        do=causes[0].do if causes else lead,
        avoid=causes[0].avoid if causes else "",
        caution=causes[0].caution if causes else None,
        who=causes[0].who if causes else "",
        ruled_out=[_convert_check(e) for e in report.ruled_out if e.is_conclusive],
        not_examined=[_convert_check(e) for e in report.ruled_out if not e.is_conclusive],
        gaps=list(report.gaps),
        rule_matches=list(report.rule_matches),
        looked_at=dict(report.evidence_counts),
        timeline=[
            TimelineEntry(time=c.at, type="Symptom" if c.symptom else "Change", object=c.ref, message=c.text)
            for c in report.changes
        ],
        series=[_convert_series(series) for series in report.series],
        onsets=[
            Onset(time=at, series=list(group))
            for at, group in zip(report.order.start_times, report.order.groups, strict=True)
        ],
    )


def _convert_cause(hypothesis: Hypothesis) -> Cause:
    data = hypothesis.model_copy(update={"analyser": None, "brief": None}).to_json()
    data.get("explanation", {}).pop("path", None)
    return Cause.model_validate({**data, "evidence": _convert_citations(hypothesis.evidence)})


def _convert_root(root: Root) -> RootCause:
    effects = [
        Effect(cause=e.cause, object=_convert_object(e), confidence=e.confidence, summary=e.summary)
        for e in root.effects
    ]
    step = root.next_step
    action = {"do": step.text, "command": step.command} if step is not None else {}
    guidance = {"avoid": root.avoid, "caution": root.caution or None, "who": root.owner}
    links = {"explains": effects, "toChange": _convert_to_change(root)}
    return RootCause.model_validate({**_convert_cause(root.cause).to_json(), **links, **action, **guidance})


def _convert_to_change(root: Root) -> ToChange | None:
    if (change := root.to_change) is None:
        return None
    return ToChange(
        object=ObjectReference.model_validate(change.object.to_json()), key=change.key, read_as=change.read_as
    )


def _convert_object(hypothesis: Hypothesis) -> ObjectReference | None:
    return ObjectReference.model_validate(hypothesis.object.to_json()) if hypothesis.object is not None else None


def _convert_citations(citations: Sequence[Citation]) -> list[Evidence]:
    return [Evidence.model_validate(citation.to_json()) for citation in citations]


def _convert_check(check: Examined) -> Question:
    return Question(
        analyser=check.analyser,
        question=check.question,
        looked_at=dict(check.evidence_counts),
        missing=list(check.missing),
    )


def _convert_series(series: CitedSeries) -> SeriesSummary:
    change = None
    if series.change is not None:
        began = datetime.fromtimestamp(series.change.at, UTC)
        change = ChangePoint(time=began, before=series.change.before, after=series.change.after)
    chart = render_sparkline(series.points)
    return SeriesSummary(
        name=series.name, object=series.subject, unit=series.unit, sparkline=chart, change_point=change
    )
