"""Tools that show what the engine derived: symptoms, suspects, changes, dependencies and similar Incidents."""

import asyncio
from collections.abc import Iterator
from datetime import datetime, timedelta

from incident_agents._diagnosis.case import group_by
from incident_agents._diagnosis.localise.ranking import localise
from incident_agents._diagnosis.metrics.subjects import get_subject_resolver
from incident_agents._diagnosis.symptoms import present
from incident_agents._diagnosis.topology.dependencies import get_dependency_graph
from incident_agents._investigation.scope import Scope, format_moment
from incident_agents._investigation.tools.support.changes import describe_entry, find_installation_end, list_entries
from incident_agents._investigation.tools.tool import Moment, Name, Rows, has_name, list_source_gaps, list_unread
from incident_commander._facts.changes.timeline import Change, build_timeline
from incident_commander._facts.kube import fields
from incident_commander._facts.redaction.trim import event_time
from incident_commander._facts.snapshot.citing import cite_alert, cite_event
from incident_commander._facts.snapshot.evidence import Evidence, reference
from incident_commander._facts.workloads.graph.edges import REQUEST_PATHS, EdgeKind, Selection
from incident_commander._facts.workloads.relations import Relation, build_graph
from incident_commander._reporting.formatting.seen_before import describe_trial
from incident_commander._reporting.history.recorded_memory import search_similar_incidents
from incident_commander._reporting.history.triggered import is_triggered
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.certainty import (
    describe_certainty,
)
from incident_commander.api.incident import AlertStatus, Incident, IncidentSpec, IncidentStatus
from incident_commander.api.meta import Model, ObjectMeta
from incident_commander.api.statement import CitationKind

_SAME_WRITE = timedelta(seconds=2)
_UNLISTED_RELATIONS = (Relation.RUNS_AS, Relation.CALLS)
"""Calls come from the dependency graph instead, with their sources."""
_LISTED_DEPENDENCIES = Selection(sources=REQUEST_PATHS.sources, with_implied=True)


class SymptomRow(Model):
    """A failure that exists now. ``object`` is empty for an alert that names none."""

    symptom: str
    object: str
    description: str
    reported: bool | None = None
    """True for a user's report, which is a symptom to explain but no evidence."""


class SuspectRow(Model):
    """A candidate for the origin of the failure."""

    object: str
    source: str
    summary: str
    evidence: list[str]
    significant: bool | None = None


class ChangeRow(Model):
    """A change to an object. ``edit`` is True if it replaced an earlier version."""

    time: str
    object: str
    change: str
    edit: bool = False
    type: str | None = None
    """Created, Changed, Restarted or Deleted, for an entry of the change journal."""
    change_id: str | None = None
    also: list[str] | None = None
    """The differences after the first."""


class DependencyRow(Model):
    """One object's dependencies. ``sources`` are the kinds of evidence for its calls, queues and stores."""

    object: str
    depends_on: list[str]
    sources: list[str] = []


class PastIncidentRow(Model):
    """A past Incident or imported post-mortem."""

    name: str
    time: str
    target: str
    cause: str
    outcome: str
    fixes: list[str]


def find_symptoms(scope: Scope) -> list[SymptomRow]:
    """Return the namespace's present symptoms, numbered from S1."""
    case, symptoms = scope.case, list[tuple[str, str]]()
    for symptom in present.find_symptoms(case):
        refs = sorted(symptom.refs, key=lambda ref: (ref not in case.by_ref, ref))
        ref = str(symptom.suspect or next(iter(refs), ""))
        is_alert = any(cited.kind is CitationKind.ALERT for cited in symptom.citations)
        if not is_alert and (scope.includes(ref) if ref else case.evidence.pasted):
            symptoms.append((ref, symptom.description))
    # Alerts are listed even if the engine discounts them, and only while they fire.
    for alert in (alert for alert in case.alerts if alert.status is AlertStatus.FIRING):
        subject = get_subject_resolver(case).resolve(alert.labels)
        namespace = alert.labels.get("namespace")
        if namespace == scope.namespace or scope.includes(subject) or (scope.incident and not namespace):
            symptoms.append(
                (subject, f"{alert.name} since {format_moment(alert.starts_at)}: {cite_alert(alert).value}")
            )
    numbered = enumerate(dict.fromkeys(symptoms), 1)
    rows = [SymptomRow(symptom=f"S{n}", object=ref, description=text) for n, (ref, text) in numbered]
    if scope.incident and is_triggered(scope.incident):
        spec, number = scope.incident.spec, f"S{len(rows) + 1}"
        report = f"a user reports a problem that no alert shows: {spec.description or 'no details'}"
        rows.append(SymptomRow(symptom=number, object=str(spec.target_ref), description=report, reported=True))
    return rows


async def list_symptoms(scope: Scope) -> Rows[SymptomRow]:
    """List what is failing now: alerts, unhealthy workloads and ongoing errors. Use it to check a diagnosis."""
    rows, evidence = find_symptoms(scope), scope.case.evidence
    notes = [f"namespace {scope.namespace} at {format_moment(scope.end)}"]
    signals = {"logs": evidence.logs, "metrics": evidence.metrics or evidence.series, "traces": evidence.spans}
    if missing := [name for name, collected in signals.items() if not collected]:
        notes.append(f"not collected: {', '.join(missing)}")
    if not rows:
        notes.append("stalled work in ready pods may show no symptom, so check summarise_logs and list_recent_changes")
    return Rows(rows, "; ".join(notes))


def index_event_times(evidence: Evidence) -> dict[tuple[str, str], str]:
    """Return when each Event was last seen, by the object and message that a citation of it has."""
    events = sorted(filter(event_time, evidence.list_objects(kinds.EVENT)), key=event_time)
    return {(cited.ref, cited.value): event_time(event) for event in events for cited in [cite_event(event)]}


async def rank_suspects(scope: Scope) -> Rows[SuspectRow]:
    """List the rule engine's hypotheses and the localiser's ranking of workloads. Either can be wrong."""
    seen = {key: f" (last seen {at})" for key, at in index_event_times(scope.case.evidence).items()}
    rows = [
        SuspectRow(
            object=str(hypothesis.object or ""),
            source=f"rules: {hypothesis.cause}, {describe_certainty(hypothesis)}",
            summary=hypothesis.summary,
            evidence=[f"{c.ref} {c.path}{seen.get((c.ref, c.value), '')}: {c.value}" for c in hypothesis.evidence[:3]],
        )
        for hypothesis in scope.workup.diagnosis.hypotheses
        if (scope.includes(str(hypothesis.object)) if hypothesis.object else hypothesis.cause is Cause.UNKNOWN)
    ]
    rows += [
        SuspectRow(
            object=suspect.workload.ref,
            source=f"localiser: rank {rank}, confidence {suspect.confidence}",
            summary="it changed at the onset" if suspect.is_significant else "its changes may be noise",
            evidence=[change.describe() for change in suspect.changes[:3]],
            significant=suspect.is_significant,
        )
        for rank, suspect in enumerate(await asyncio.to_thread(localise, scope.case), 1)
        if scope.includes(suspect.workload.ref)
    ]
    return Rows(rows, f"the engine's verdict is {scope.workup.verdict}")


async def list_recent_changes(
    scope: Scope, name: Name = "", since: Moment = None, until: Moment = None
) -> Rows[ChangeRow]:
    """List edits with their differences, creations, deletions, rollouts and scalings, newest first.

    Includes the webhooks, RBAC and DNS that the namespace depends on. A fix's `revert` takes a row's `changeId`.
    A change-cause is the author's stated reason. A deliberate change is better fixed forward than reverted.
    """
    start, end = scope.clamp(since, until)
    rows = await asyncio.to_thread(_list_changes, scope, name, start, end)
    notes = [] if scope.case.evidence.versions else ["no change journal entries, so edits and deletions may be missing"]
    installed = "" if since or name else format_moment(find_installation_end(scope))
    shown = [row for row in rows if row.edit or row.time > installed]
    if omitted := len(rows) - len(shown):
        notes.append(f"{omitted} entries of the installation, up to {installed}, are omitted; since=24h lists them")
    gaps = list_source_gaps(scope, "change journal") + list_unread(scope, kinds.REPLICA_SET, kinds.EVENT)
    return Rows(shown, "; ".join(notes), gaps, is_sample=True)


def _list_changes(scope: Scope, name: str, start: datetime, end: datetime) -> list[ChangeRow]:
    """Merge the change journal with the changes that the objects themselves show."""

    def is_wanted(ref: str, at: datetime) -> bool:
        return has_name(ref, name) and start <= min(at, scope.end) <= end

    timeline = [*build_timeline(scope.case.evidence, scope.end - start), *_iter_creations(scope.case.evidence)]
    changes = [c for c in timeline if not c.symptom and scope.includes(c.ref) and is_wanted(c.ref, c.at)]
    rows, entries = [], list_entries(scope)
    newest = {entry.id: entry for entry in reversed(entries)}  # A revert takes an ID for its last occurrence.
    for entry in (entry for entry in entries if is_wanted(entry.ref, entry.version.at)):
        summary, details = describe_entry(scope, entry)
        for same in [c for c in changes if c.ref == entry.ref and abs(c.at - entry.version.at) <= _SAME_WRITE]:
            if not same.rollout or any(d.path.startswith("spec.template.") for d in entry.differences):
                changes.remove(same)
                summary += ", which started a rollout" if same.rollout else ""
        rows.append(
            ChangeRow(
                time=format_moment(entry.version.at),
                object=entry.ref,
                change=": ".join([summary, *details[:1]]),
                edit=entry.change_type != "Created",
                type=entry.change_type,
                change_id=None if entry.obstacle or newest[entry.id] is not entry else entry.id,
                also=details[1:] or None,
            )
        )
    rows += [
        ChangeRow(time=format_moment(c.at), object=c.ref, change=c.text, edit=c.edit or c.rollout) for c in changes
    ]
    return sorted(rows, key=lambda row: (row.time, row.type != "Restarted"), reverse=True)


def _iter_creations(evidence: Evidence) -> Iterator[Change]:
    """Yield the work that starts without a rollout: Jobs, standalone pods and replaced StatefulSet members."""
    for obj in (*evidence.list_objects(kinds.JOB), *evidence.list_objects(kinds.POD)):
        owner = fields.text(obj, "metadata", "ownerReferences", 0, "kind")
        if (at := fields.created(obj)) and (obj["kind"] == kinds.JOB.kind or owner in ("", kinds.STATEFUL_SET.kind)):
            yield Change(at, reference(obj), "created")


async def list_dependencies(scope: Scope, name: Name = "") -> Rows[DependencyRow]:
    """List which objects call, consume, select, read, mount or filter which others. `name` matches either side."""
    relations = (edge for edge in build_graph(scope.case.evidence).edges if edge.relation not in _UNLISTED_RELATIONS)
    links = [(edge.source, edge.target, f"{edge.relation} {edge.target}", "") for edge in relations]
    for edge in get_dependency_graph(scope.case).select(_LISTED_DEPENDENCIES).edges:
        if edge.kind is not EdgeKind.SHARES_STORE or not edge.is_implied:
            text = f"{edge.kind} {edge.address}{' (not inspected)' if edge.is_uninspected else ''}"
            links.append((edge.origin, edge.address, text, edge.source.value))
    wanted = (link for link in links if scope.includes(link[0]) and any(has_name(end, name) for end in link[:2]))
    rows = [
        DependencyRow(
            object=origin,
            depends_on=sorted({text for _, _, text, _ in own}),
            sources=sorted({source for *_, source in own if source}),
        )
        for origin, own in sorted(group_by(wanted, lambda link: link[0]).items())
    ]
    return Rows(rows, "calls are inferred from configuration, logs and metrics, so some may be missing")


async def list_similar_incidents(scope: Scope) -> Rows[PastIncidentRow]:
    """List past Incidents that resemble the current failure, and whether their fixes helped. Needs no Incident."""
    hypotheses = scope.workup.diagnosis.hypotheses
    incident = scope.incident or Incident(
        metadata=ObjectMeta(namespace=scope.namespace, creation_timestamp=scope.end),
        spec=IncidentSpec(alerts=list(scope.case.alerts[:5]), target_ref=hypotheses[0].object if hypotheses else None),
        status=IncidentStatus(hypotheses=hypotheses[:1]),
    )
    sources = scope.sources
    results = await search_similar_incidents(sources.cluster, incident, lambda: scope.end, sources.operator_namespace)
    rows = [
        PastIncidentRow(
            name=past.name,
            time=format_moment(past.began),
            target=past.target,
            cause=f"{past.cause_label} {past.says}".strip(),
            outcome=past.outcome,
            fixes=[describe_trial(trial) for trial in past.tried],
        )
        for past in (match.pattern for match in results.similar)
    ]
    return Rows(rows, gaps=results.gaps, is_sample=True)
