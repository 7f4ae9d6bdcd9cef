"""The target does not exist, or was replaced by another object of the same name."""

from collections.abc import Iterator, Mapping, Sequence
from typing import Any

from incident_agents._diagnosis.absence import is_fully_listed
from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.confidence import Basis, estimate
from incident_agents._diagnosis.finding import Finding, Needs, Question
from incident_agents._diagnosis.symptoms.explained_alerts import all_explained
from incident_commander._facts.kube import fields
from incident_commander._facts.snapshot import citing
from incident_commander._facts.snapshot.evidence import Evidence
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.incident import Alert
from incident_commander.api.meta import TargetRef
from incident_commander.api.statement import Citation, CitationKind

QUESTION = Question(
    topic="existence of the target",
    causes={Cause.TARGET_GONE},
    needs=Needs(events=True),
)

_MAX_CITATIONS_PER_KIND = 3
"""Applies separately to events, owned objects and alerts."""


def analyse(case: Case) -> Iterator[Finding]:
    """Yield a finding if the target is missing or was recreated. Requires that its kind could be listed."""
    ref = case.evidence.target
    kind = kinds.find_kind(ref.api_version, ref.kind) if ref is not None else None
    if ref is None or kind is None or not case.evidence.was_collected(kind):
        return
    if case.is_alert_triggered and case.target is None and all_explained(case):
        return  # routine deletion of a pod, node or namespace
    uid = fields.text(case.target, "metadata", "uid")
    if case.target is None and is_fully_listed(case.evidence, kind):  # a truncated list may omit the target
        state = _describe_absence(case, ref)
        citations, uids = cite_references(case.evidence, ref, case.alerts) or _cite_incident(case, ref), ""
    elif case.target is not None and ref.uid and uid and uid != ref.uid:
        state = "was deleted; another object now has its name"
        citations, uids = (citing.cite_object(case.target, "metadata.uid"),), f" (UID {uid}, expected {ref.uid})"
    else:
        return
    about = frozenset({str(ref)})
    yield Finding(
        Cause.TARGET_GONE,
        ref,
        estimate(Basis.REPORTED, "target reference", "complete listing"),
        f"{ref} {state}{uids}",
        citations,
        {"found": state},
        about,
    )


def _cite_incident(case: Case, ref: TargetRef) -> tuple[Citation, ...]:
    """Cite the Incident's ``spec.targetRef``."""
    incident = case.incident
    if incident is None or incident.spec.target_ref is None:
        return ()
    incident_ref = citing.redact_and_truncate(f"Incident/{incident.metadata.namespace}/{incident.metadata.name}", 1024)
    return (
        Citation(
            kind=CitationKind.OBJECT,
            ref=incident_ref,
            path="spec.targetRef.name",
            value=citing.redact_and_truncate(ref.name),
        ),
    )


def cite_references(evidence: Evidence, ref: TargetRef, alerts: Sequence[Alert]) -> tuple[Citation, ...]:
    """Cite a few events, owned objects and alerts that refer to a missing object."""
    events = [e for e in evidence.list_objects(kinds.EVENT) if _refers_to(fields.mapping(e, "involvedObject"), ref)]
    owned = [
        citing.cite_object(obj, f"metadata.ownerReferences[{index}].name")
        for kind in (kinds.REPLICA_SET, kinds.POD, kinds.JOB)
        for obj in evidence.list_objects(kind)
        for index, owner in enumerate(fields.items(obj, "metadata", "ownerReferences"))
        if _refers_to({**owner, "namespace": fields.namespace(obj)}, ref)
    ]
    label = ref.kind.lower()
    matching_alerts = [
        a for a in alerts if a.labels.get(label) == ref.name and a.labels.get("namespace") == ref.namespace
    ]
    return (
        *(citing.cite_event(event) for event in events[-_MAX_CITATIONS_PER_KIND:]),
        *owned[:_MAX_CITATIONS_PER_KIND],
        *(citing.cite_alert(alert) for alert in matching_alerts[:_MAX_CITATIONS_PER_KIND]),
    )


def _refers_to(object_ref: Mapping[str, Any], ref: TargetRef) -> bool:
    kind, name = fields.text(object_ref, "kind"), fields.text(object_ref, "name")
    return (kind, name, fields.text(object_ref, "namespace")) == (ref.kind, ref.name, ref.namespace or "")


def _describe_absence(case: Case, ref: TargetRef) -> str:
    """Describe the missing target. Only a target with a UID is known to have existed."""
    # Every cluster has namespaces, so an empty list means that the request failed.
    namespaces = {fields.name(n) for n in case.evidence.list_objects(kinds.NAMESPACE)}
    if (
        ref.namespace
        and namespaces
        and ref.namespace not in namespaces
        and is_fully_listed(case.evidence, kinds.NAMESPACE)
    ):
        return f"does not exist: there is no namespace {ref.namespace}"
    return "does not exist any more" if ref.uid else "does not exist"
