"""An Incident's evidence, and the changes and Incidents that preceded it."""

from collections.abc import Sequence

from incident_commander._core.ports import Recalled, Similar
from incident_commander._facts.changes.edited import ObjectChange
from incident_commander._facts.redaction.outbound import redact
from incident_commander._reporting.formatting.citations import describe_source
from incident_commander._reporting.formatting.seen_before import describe_trial, summarise_successes
from incident_commander._reporting.history.attempts import select_written_steps
from incident_commander._reporting.history.audience import redact_for_audience, select_related_edits
from incident_commander._reporting.reports.curves import build_plots
from incident_commander._reporting.reports.surroundings import ReportContext
from incident_commander._reporting.views.base import View
from incident_commander._reporting.views.change_advice import ChangeAdvice, advise_on_change, describe_revert_risks
from incident_commander._reporting.views.document import PlotBlock, build_plot_block
from incident_commander._reporting.views.incident_report import list_markers
from incident_commander.api.impact import Impact
from incident_commander.api.incident import Incident
from incident_commander.api.meta import Timestamp
from incident_commander.api.plan import Verb
from incident_commander.api.statement import Citation, CitationKind

_MAX_CHANGES = 200
_MAX_ITEMS = 20


class LogLine(View):
    """A log line that an agent cited."""

    source: str
    text: str


class EvidenceView(View):
    """Metric plots, log lines and other cited facts."""

    plots: list[PlotBlock]
    logs: list[LogLine]
    citations: list[Citation]
    """All cited facts except log lines."""
    gaps: list[str]
    """Evidence that could not be read."""
    impact_so_far: Impact | None = None
    """Set while the outage continues."""


class ChangeView(View):
    """An edit of one object."""

    at: Timestamp
    object: str
    description: str
    differences: list[str]
    is_related: bool
    """Whether the object is the target, its configuration, or part of the diagnosis."""
    id: str = ""
    revert_command: str = ""
    """The command that previews the revert and asks for confirmation. Empty if there is an obstacle, and on an
    Incident's page if the change is not a suspect.
    """
    caution: str = ""
    """The evidence against the revert, such as a migration."""
    obstacle: str = ""
    """The reason that the change cannot be reverted."""
    is_withheld: bool = False
    """Whether this is a shared object whose content is not shown."""


class ChangeList(View):
    """The changes before an Incident or in a namespace, newest first."""

    items: list[ChangeView]
    gaps: list[str]


class SimilarIncident(View):
    """A past Incident or imported post-mortem. The Incident itself may have been deleted."""

    namespace: str
    name: str
    title: str
    source: str
    """Origin of an imported post-mortem; empty for Incidents of this cluster."""
    started_at: Timestamp
    target: str
    cause: str
    outcome: str
    similarity_percent: int
    in_common: list[str]
    fixes: list[str]
    correction: str | None = None


class SimilarList(View):
    """Similar past Incidents, most similar first."""

    summary: str
    items: list[SimilarIncident]
    gaps: list[str]


def build_evidence(incident: Incident, context: ReportContext) -> EvidenceView:
    """Build the redacted view of the cited facts and the metrics in ``context``."""
    status = incident.status
    statements = (*status.hypotheses, status.assessment, status.forecast)
    citations = dict.fromkeys(citation for statement in statements if statement for citation in statement.evidence)
    view = EvidenceView(
        plots=[build_plot_block(plot) for plot in build_plots(context, list_markers(incident, context))],
        logs=[
            LogLine(source=describe_source(line), text=line.value)
            for line in citations
            if line.kind is CitationKind.LOG
        ],
        citations=[citation for citation in citations if citation.kind is not CitationKind.LOG],
        gaps=[*status.gaps, *context.gaps],
        impact_so_far=context.impact_so_far,
    )
    return redact_for_audience(view, incident)


def build_changes(incident: Incident, edits: Sequence[ObjectChange], gaps: Sequence[str]) -> ChangeList:
    """Build the redacted list of changes. If there are too many, related ones are preferred."""
    related = {edit.ref for edit in select_related_edits(edits, incident)}
    selected = sorted(edits, key=lambda edit: edit.ref not in related)[:_MAX_ITEMS]
    items = [
        _build_change(edit, advise_on_change(edit, edits, incident), [incident], is_related=edit.ref in related)
        for edit in sorted(selected, key=lambda edit: edit.version.at, reverse=True)
    ]
    return redact_for_audience(ChangeList(items=items, gaps=[*gaps, *_note_omitted(edits, "changes")]), incident)


def build_namespace_changes(
    edits: Sequence[ObjectChange], gaps: Sequence[str], incidents: Sequence[Incident] = ()
) -> ChangeList:
    """Build a namespace's redacted timeline, with what its ``incidents`` know against each revert."""
    omitted = [f"showing the newest {_MAX_CHANGES} of {len(edits)} changes"] if len(edits) > _MAX_CHANGES else []
    items = [
        _build_change(edit, ChangeAdvice(True, describe_revert_risks([edit], incidents)), incidents)
        for edit in edits[:_MAX_CHANGES]
    ]
    return redact(ChangeList(items=items, gaps=[*gaps, *omitted]))


def _find_deleting_incident(edit: ObjectChange, incidents: Sequence[Incident]) -> str:
    """Return the name of the Incident whose fix made a deletion. Kubernetes records no author for one."""
    for incident in incidents if edit.version.is_deletion else ():
        steps = (step for attempt in incident.status.execution.attempts for step in select_written_steps(attempt))
        if any(step.verb is Verb.DELETE and step.target.uid == edit.version.uid for step in steps):
            return incident.metadata.name
    return ""


def _build_change(
    edit: ObjectChange, advice: ChangeAdvice, incidents: Sequence[Incident], *, is_related: bool = False
) -> ChangeView:
    fixer = _find_deleting_incident(edit, incidents)
    summary = f"deleted by Incident Commander, as the fix of Incident {fixer}" if fixer else edit.summary
    return ChangeView(
        at=edit.version.at,
        object=edit.ref,
        description=summary if edit.version.confirmed else f"{summary} (recorded by only one journal)",
        differences=_list_differences(edit),
        is_related=is_related,
        id=edit.id,
        revert_command=edit.revert_command if advice.is_suspect and not fixer else "",
        caution=advice.caution,
        obstacle=edit.obstacle,
        is_withheld=bool(edit.version.withheld),
    )


def build_similar(incident: Incident, results: Recalled) -> SimilarList:
    """Build the redacted list of similar Incidents."""
    view = SimilarList(
        summary=summarise_successes(results.similar),
        items=[_build_match(match) for match in results.similar[:_MAX_ITEMS]],
        gaps=[*results.gaps, *_note_omitted(results.similar, "matches")],
    )
    return redact_for_audience(view, incident)


def _list_differences(edit: ObjectChange) -> list[str]:
    if explanation := edit.explain_missing_diff():
        return [explanation]
    return [*map(str, edit.differences[:_MAX_ITEMS]), *_note_omitted(edit.differences, "fields")]


def _note_omitted(items: Sequence[object], noun: str) -> list[str]:
    return [f"showing {_MAX_ITEMS} of {len(items)} {noun}"] if len(items) > _MAX_ITEMS else []


def _build_match(match: Similar) -> SimilarIncident:
    past = match.pattern
    return SimilarIncident(
        **past.model_dump(include={"namespace", "name", "source", "target", "cause", "outcome", "correction"}),
        title=past.title,
        started_at=past.began,
        similarity_percent=round(match.share * 100),
        in_common=list(match.common),
        fixes=[describe_trial(trial) for trial in past.tried],
    )
