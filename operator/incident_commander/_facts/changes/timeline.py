"""Build a timeline of rollouts, edits, node events and symptoms."""

from collections.abc import Iterator
from dataclasses import dataclass
from datetime import datetime, timedelta
from itertools import pairwise

from incident_commander._core.consensus.canonical import compute_digest
from incident_commander._core.ports import Object
from incident_commander._facts.changes.differences import (
    MAX_TEXT,
    describe_differences,
    summarise_differences,
)
from incident_commander._facts.changes.edited import ObjectChange
from incident_commander._facts.changes.edits import EditReader
from incident_commander._facts.changes.writes import list_writes
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.kube.revisions import Revision
from incident_commander._facts.redaction.trim import event_time
from incident_commander._facts.snapshot import citing
from incident_commander._facts.snapshot.evidence import Evidence, reference
from incident_commander.api import kinds
from incident_commander.api.kinds import Kind
from incident_commander.api.statement import Citation, CitationKind

WINDOW = timedelta(hours=24)
"""Default lookback of the timeline."""

_EDITABLE_KINDS: tuple[Kind, ...] = (
    kinds.CONFIG_MAP,
    kinds.SECRET,
    kinds.SERVICE,
    kinds.INGRESS,
    kinds.HTTP_ROUTE,
    kinds.NETWORK_POLICY,
    kinds.HORIZONTAL_POD_AUTOSCALER,
    kinds.RESOURCE_QUOTA,
    kinds.LIMIT_RANGE,
    kinds.POD_DISRUPTION_BUDGET,
    kinds.ROLE,
    kinds.ROLE_BINDING,
)
"""Kinds whose edits are read from ``managedFields``."""

_WITH_REVISIONS = frozenset({"Deployment", "StatefulSet", "DaemonSet"})

_HASH_LENGTH = 10
"""Characters shown of a content hash."""

_SYSTEM_CONFIG_MAPS = frozenset({"kube-root-ca.crt", "openshift-service-ca.crt"})
"""ConfigMaps that the cluster creates in every namespace."""
_CHANGE_REASONS = frozenset(
    {"ScalingReplicaSet", "SuccessfulRescale", "DeploymentRollback", "NodeNotSchedulable", "NodeSchedulable"}
    | {"Rebooted", "Starting", "RegisteredNode", "RemovingNode", "DeletingNode", "TaintManagerEviction"}
)
"""Event reasons that indicate a change rather than a symptom, even for Warning events."""


@dataclass(frozen=True, slots=True)
class Change:
    """A timeline entry. ``symptom`` is True if it records a failure rather than a change."""

    at: datetime
    ref: str
    text: str
    symptom: bool = False
    evidence: Citation | None = None
    rollout: bool = False
    """True if the entry records a new revision that replaced an earlier one."""
    edit: bool = False
    """True if the entry records an edit or deletion of an existing object."""
    is_truncated: bool = False
    """True if ``text`` omits the end of an Event's message."""


def build_timeline(evidence: Evidence, window: timedelta = WINDOW) -> list[Change]:
    """Return the changes and symptoms in the ``window`` before capture, oldest first, without duplicates."""
    since = evidence.captured_at - window
    entries = [
        c for c in _collect_entries(evidence, since) if since <= c.at <= evidence.captured_at + timedelta(minutes=5)
    ]
    entries.sort(key=lambda change: (change.at, change.symptom, change.ref))
    seen: dict[tuple[str, str], Change] = {}
    for change in entries:
        # Deduplicate events by reason: their messages differ only in generated names.
        citation = change.evidence
        key = citation.path if citation is not None and citation.kind is CitationKind.EVENT else change.text
        seen.setdefault((change.ref, key), change)
    return list(seen.values())


def _collect_entries(evidence: Evidence, since: datetime) -> Iterator[Change]:
    """Yield unsorted timeline entries for rollouts, edits, node conditions, crashes, Events and alerts."""
    reader = EditReader(evidence, since)
    for kind in (kinds.DEPLOYMENT, kinds.STATEFUL_SET, kinds.DAEMON_SET):
        for workload in evidence.list_objects(kind):
            yield from _list_rollouts(workload, reader.list_revisions(workload))
    journal_edits = reader.list_recorded()
    for edit in journal_edits:
        if text := _describe_journal_edit(edit):
            yield Change(edit.version.at, edit.ref, text, edit=edit.change_type != "Created")
    known = {(edit.ref, edit.version.at) for edit in journal_edits}
    for kind in _EDITABLE_KINDS:
        for obj in evidence.list_objects(kind):
            yield from (change for change in _list_edits(obj) if (change.ref, change.at) not in known)
    for node in evidence.list_objects(kinds.NODE):
        yield from _list_node_transitions(node)
    for pod in evidence.list_objects(kinds.POD):
        yield from _list_terminations(pod)
    for event in evidence.list_objects(kinds.EVENT):
        yield from _convert_event(event)
    for alert in evidence.alerts:
        subject = alert.labels.get("service") or alert.labels.get("pod") or alert.labels.get("namespace") or ""
        yield Change(alert.starts_at, subject, f"alert {alert.name}", symptom=True, evidence=citing.cite_alert(alert))


def _list_rollouts(workload: Object, history: list[Revision]) -> Iterator[Change]:
    for newer, older in pairwise(history):
        if newer.since is not None:
            text = f"rolled out revision {newer.number}" if newer.number else "rolled out a new revision"
            if all(fields.items(revision.template, "spec", "containers") for revision in (older, newer)):
                text += f": {', '.join(describe_differences(older.template, newer.template)) or 'the same template'}"
            yield Change(newer.since, reference(workload), text, rollout=True)
    if history and history[-1].since is not None and len(history) == 1:
        number = history[-1].number
        text = f"rolled out revision {number}, the only one seen" if number > 1 else f"first revision {number}"
        yield Change(history[-1].since, reference(workload), text, rollout=number > 1)


def _describe_journal_edit(edit: ObjectChange) -> str:
    """Describe an edit from the change journal. Pod template changes are omitted, since rollouts report them."""
    by = citing.redact_and_truncate(edit.version.by, MAX_TEXT)
    if edit.change_type in ("Created", "Deleted"):
        return f"{edit.change_type.lower()}{f' by {by}' if by else ''}"
    if edit.is_recreation or edit.version.withheld:
        detail = ", ".join(summarise_differences(edit.differences)) or edit.explain_missing_diff()
        return f"{'re-created' if edit.is_recreation else 'edited'} by {by or 'an unknown client'}: {detail}"
    diffs = [difference for difference in edit.differences if not difference.path.startswith("spec.template.")]
    detail = ", ".join(summarise_differences(diffs)) or (
        edit.explain_missing_diff() if edit.version.kind.kind not in _WITH_REVISIONS else ""
    )
    return f"edited by {by or 'an unknown client'}: {detail}" if detail else ""


def _list_edits(obj: Object) -> Iterator[Change]:
    """Yield timeline entries for an object's creation and for the later writes in its ``managedFields``."""
    if fields.name(obj) in _SYSTEM_CONFIG_MAPS:
        return
    created = fields.created(obj)
    writes = [
        (write.at, citing.redact_and_truncate(write.author, MAX_TEXT) or "an unknown client")
        for write in list_writes(obj)
        if write.verb == "edited"
    ]
    last = max((at for at, _ in writes), default=created)
    if created is not None:
        yield Change(created, reference(obj), f"created{_format_content_hash(obj) if created == last else ''}")
    for at, by in writes:
        yield Change(at, reference(obj), f"edited by {by}{_format_content_hash(obj) if at == last else ''}", edit=True)


def _format_content_hash(obj: Object) -> str:
    """Return a suffix with a ConfigMap's content hash; empty for Secrets, whose values are not retained."""
    content = {part: data for part in ("data", "binaryData") if (data := fields.strings(obj, part))}
    if fields.text(obj, "kind") != kinds.CONFIG_MAP.kind or not content:
        return ""
    return f", content {compute_digest(content).removeprefix('sha256:')[:_HASH_LENGTH]}"


def _list_node_transitions(node: Object) -> Iterator[Change]:
    for index, condition in enumerate(fields.items(node, "status", "conditions")):
        at, type_, status = (
            fields.moment(condition, "lastTransitionTime"),
            condition.get("type"),
            condition.get("status"),
        )
        if at is None:
            continue
        unhealthy = status != ("True" if type_ == "Ready" else "False")
        citation = citing.cite_object(node, f"status.conditions[{index}].status")
        yield Change(
            at, reference(node), citing.redact_and_truncate(f"{type_} became {status}", MAX_TEXT), unhealthy, citation
        )
    if fields.flag(node, "spec", "unschedulable"):
        for taint in fields.items(node, "spec", "taints"):
            if at := fields.moment(taint, "timeAdded"):
                yield Change(at, reference(node), "cordoned")


def _list_terminations(pod: Object) -> Iterator[Change]:
    """Yield a timeline entry for each container whose latest termination was a failure."""
    for container in pods.containers(pod):
        termination = container.termination()
        at = fields.moment(termination[1], "finishedAt") if termination is not None else None
        if termination is None or at is None or fields.integer(termination[1], "exitCode") == 0:
            continue
        reason = fields.text(termination[1], "reason") or "Error"
        code = fields.integer(termination[1], "exitCode")
        text = citing.redact_and_truncate(
            f"container {container.name} terminated: {reason}, exit code {code}", 2 * MAX_TEXT
        )
        yield Change(
            at, reference(pod), text, symptom=True, evidence=citing.cite_object(pod, f"{termination[0]}.reason")
        )


def _convert_event(event: Object) -> Iterator[Change]:
    """Yield a timeline entry for a Kubernetes Event if it is a warning or reports a change."""
    first = fields.moment(event, "firstTimestamp") or fields.parse_moment(event_time(event))
    reason = fields.text(event, "reason")
    warning = fields.text(event, "type") == "Warning"
    if first is None or not (warning or reason in _CHANGE_REASONS):
        return
    citation = citing.cite_event(event)
    symptom = warning and reason not in _CHANGE_REASONS
    message, limit = f"{reason}: {citation.value}", 3 * MAX_TEXT
    text = citing.redact_and_truncate(message, limit)
    yield Change(first, citation.ref, text, symptom, citation, is_truncated=len(message) > limit == len(text))
