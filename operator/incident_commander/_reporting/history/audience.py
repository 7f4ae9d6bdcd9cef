"""Which names, changes and past Incidents the readers of an Incident may see. Pure."""

import re
from collections.abc import Sequence
from datetime import timedelta

from incident_commander._facts.kube import fields
from incident_commander._facts.kube.mounts import iter_env_references, iter_volume_references
from incident_commander._facts.redaction.outbound import map_text, redact
from incident_commander._facts.redaction.tenancy import OTHER_NAMESPACE, SHARED_NAMESPACES
from incident_commander.api.incident import Incident
from incident_commander.api.names import OPERATOR_NAMESPACE
from incident_commander.api.pattern import Pattern
lazy from incident_commander._facts.changes.edited import ObjectChange

_MAX_ALERT_SPREAD = timedelta(minutes=20)
_OBJECT_REF = re.compile(r"(?<![\w/.-])[A-Z][a-z][A-Za-z]*/([a-z0-9-]+)/([a-z0-9.-]*[a-z0-9])")


def redact_for_audience[T](output: T, incident: Incident) -> T:
    """Redact a message or report about the Incident, and hide the names of other namespaces' objects in it."""
    allowed = {incident.metadata.namespace, OPERATOR_NAMESPACE, *SHARED_NAMESPACES}
    objects = _list_involved_objects(incident)
    foreign = {(namespace, name) for namespace, name in objects if namespace not in allowed}
    if not foreign:
        return redact(output)
    own_names = {name for _, name in objects - foreign}
    # A bare name without a hyphen, such as "api", is also an ordinary word.
    patterns = [re.escape(name) for _, name in sorted(foreign) if "-" in name and name not in own_names]
    for namespace in sorted({namespace for namespace, _ in foreign}):
        patterns += [rf"{namespace}/[\w./-]*\w", rf"(?:(?<=-n )|(?<=[Nn]amespace )){namespace}"]
    names = re.compile(rf"(?<![\w.-])(?:{'|'.join(patterns)})(?![\w-])")
    return redact(map_text(output, lambda text: text if text.startswith("http") else names.sub(OTHER_NAMESPACE, text)))


def _list_involved_objects(incident: Incident) -> set[tuple[str, str]]:
    """Return the namespace and name of each object that the Incident refers to."""
    status = incident.status
    refs = [str(incident.spec.target_ref), status.message, *(entry.message for entry in status.timeline)]
    refs += [str(step.target) for step in (status.plan.steps if status.plan is not None else ())]
    refs += [plan.message for plan in status.rejected_plans or ()]
    for hypothesis in status.hypotheses:
        refs += [str(hypothesis.object), hypothesis.summary, *(citation.ref for citation in hypothesis.evidence)]
        refs += [brief.symptom, brief.cause, str(brief.suspect)] if (brief := hypothesis.brief) else []
        if explanation := hypothesis.explanation:
            refs += [explanation.link, explanation.scope, explanation.error.ref if explanation.error else ""]
    return set(_OBJECT_REF.findall(" ".join(refs)))


def may_recall(past: Pattern, present: Pattern) -> bool:
    """Return True for an earlier Incident of the same namespace, or a post-mortem imported for all namespaces.

    Another target's Incident that began just before is the same outage, not an earlier one.
    """
    if not past.source and past.target != present.target and present.began - past.began <= _MAX_ALERT_SPREAD:
        return False
    return past.began < present.began and past.uid != present.uid and past.namespace in ("", present.namespace)


def select_visible_edits(edits: Sequence[ObjectChange], incident: Incident) -> list[ObjectChange]:
    """Return edits in the target's namespace, and those of the shared objects involved, without their content."""
    target = incident.spec.target_ref
    namespace = target.namespace if target is not None else incident.metadata.namespace
    related = {edit.ref for edit in select_related_edits(edits, incident)}
    return [
        edit.restrict_to(namespace)
        for edit in edits
        if (edit.version.namespace == namespace if edit.version.namespace else edit.ref in related)
        or edit.version.withheld
    ]


def select_related_edits(edits: Sequence[ObjectChange], incident: Incident) -> list[ObjectChange]:
    """Return edits of the target, of its configuration, and of objects that the top hypothesis or the plan names."""
    target, status = str(incident.spec.target_ref), incident.status
    refs = {target, *(str(step.target) for step in (status.plan.steps if status.plan is not None else ()))}
    mentions: set[tuple[str, str]] = set()
    for hypothesis in status.hypotheses[:1]:
        refs |= {str(hypothesis.object), *(citation.ref for citation in hypothesis.evidence)}
        text = " ".join([hypothesis.summary, *hypothesis.facts.values()])
        mentions |= set(re.findall(r"(ConfigMap|Secret)[ /](?:[\w-]+/)?([\w.-]*\w)", text))
    for edit in edits:
        spec = fields.mapping(edit.version.content, "spec")
        if edit.ref == target:
            pod = fields.mapping(fields.mapping(spec, "jobTemplate", "spec") or spec, "template", "spec")
            containers = [*fields.items(pod, "initContainers"), *fields.items(pod, "containers")]
            uses = [*map(iter_env_references, containers), *map(iter_volume_references, fields.items(pod, "volumes"))]
            mentions |= {(use.kind.kind, use.name) for group in uses for use in group}
        scaled = fields.mapping(spec, "scaleTargetRef")
        if f"{scaled.get('kind')}/{edit.version.namespace}/{scaled.get('name')}" == target:
            refs.add(edit.ref)
    return [edit for edit in edits if edit.ref in refs or (edit.version.kind.kind, edit.version.name) in mentions]
