"""Diagnosis after a change: is the cause that was acted on gone, or only out of sight?

It stands in three ways. It shows again, in what was seen since the change. It strikes when a pod starts, none has
started since, and what pods are made of still needs what was missing: the next start fails, whoever brings it about.
Or it is a leak of the same program, which a restart has only emptied.

And a release that was taken back may need what somebody has deleted since: then the next start fails for that. Or the
release was not at fault at all, but an edit of what it read: the pods that serve on have not read that yet.
"""

from __future__ import annotations

from collections.abc import Collection
from datetime import datetime
from typing import Any

from incident_agents.diagnosis.analysers.startup import image_reference
from incident_agents.diagnosis.analysers.startup.config import absent
from incident_agents.diagnosis.case import Case
from incident_agents.diagnosis.engine import work_up
from incident_agents.diagnosis.symptoms.config_edits import outdated
from incident_agents.diagnosis.vote import is_about
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.incident import Incident
from incident_commander.api.meta import TargetRef
from incident_commander.api.plan import ActionName
from incident_commander.api.statement import Diagnosis, Hypothesis
from incident_commander.evidence import citing, fields, pods
from incident_commander.evidence.after_change import seen_since
from incident_commander.evidence.evidence import Evidence
from incident_commander.evidence.owners import pods_of
from incident_commander.evidence.pods import all_containers
from incident_commander.evidence.revisions import in_newest, revisions
from incident_commander.ports import Object

_SURE = 90
"""What a spec refers to and what is not there are facts."""
_EITHER = 50
"""One of two changes was at fault."""
_OF_REGISTRY = frozenset({Cause.IMAGE_PULL_UNAUTHORIZED, Cause.IMAGE_REGISTRY_UNREACHABLE})
"""About all images of a repository, whatever their tag."""
_NAMED = {"secret": "secret", "configMap": "configmap", "claim": "claimname", "serviceAccount": "serviceaccount"}
"""Facts that name what a pod needs, and a word in the names of the fields in which it does."""
_MADE_BY_PEOPLE = {"secret": kinds.SECRET, "configMap": kinds.CONFIG_MAP, "serviceAccount": kinds.SERVICE_ACCOUNT}
"""Those whose absence is the cause."""


def aftermath(evidence: Evidence, incident: Incident, now: datetime) -> Diagnosis | None:
    """What is so after the change that is being measured. None: nothing was changed.

    Where the cause that the plan acted on waits for the next start of a pod it comes first, as it was found before.
    """
    measured, plan = incident.status.verification, incident.status.plan
    if measured is None or measured.started_at is None or plan is None:
        return None
    after = work_up(seen_since(evidence, measured.started_at), incident, now)
    known = next((h for h in incident.status.hypotheses if h.cause is plan.cause and is_about(h, plan.object)), None)
    # What an edit broke is whole again when that is taken back, though pods are made as they were.
    restored = {step.target.short for step in plan.steps if step.action is ActionName.REVERT_CHANGE}
    hidden = _hidden(evidence, known, measured.started_at) if known is not None and not restored else None
    next_failure = _absent(evidence, plan.object, measured.started_at)
    unread = _unread(after.case, known, restored) if known is not None else None
    hypotheses = [*filter(None, (hidden, next_failure, unread)), *after.diagnosis.hypotheses][:8]
    return after.diagnosis.model_copy(update={"hypotheses": hypotheses, "after": measured.attempt_id})


def _hidden(evidence: Evidence, known: Hypothesis, changed_at: datetime) -> Hypothesis | None:
    """What was found before, with what fails next; None where nothing speaks for it any more."""
    ref = known.object
    workload = _workload(evidence, ref)
    if workload is None:
        return None
    spec = fields.mapping(workload, "spec", "template", "spec")
    if known.cause is Cause.MEMORY_LEAK and _images(_spec_then(evidence, workload, known)) == _images(spec):
        summary = f"{ref} runs the same program as before, and its memory is full again{_when(known)}: {known.summary}"
        return known.model_copy(update={"summary": citing.spoken(summary, 1024)})
    at_start = known.cause.record.at_start and not _started(evidence, workload, changed_at)
    if not at_start or not _needs_it_still(evidence, workload, known):
        return None
    return known.model_copy(update={"summary": citing.spoken(f"{_next_start(ref)}: {known.summary}", 1024)})


def _unread(after: Case, known: Hypothesis, restored: Collection[str]) -> Hypothesis | None:
    """In doubt: a program ended that had read what was changed since the pods that serve have started.

    It ended either for that or for what its release brought, and only the next start can tell.
    """
    workload = next((one for one in after.workloads if one.ref == str(known.object)), None)
    source = outdated(workload) if workload is not None and "exitCode" in known.facts else ""
    if not source or source in restored:
        return None
    summary = (
        f"the next restart, drain or scale-up of {known.object} may fail: {source} was changed after all of its pods "
        f"had read it, and what has read it since ended. Check that change, then restart one pod: {known.summary}"
    )
    cause = Cause.CONFIGURATION_CHANGED
    return Hypothesis(cause=cause, object=known.object, confidence=_EITHER, summary=citing.spoken(summary, 1024))


def _absent(evidence: Evidence, ref: TargetRef | None, changed_at: datetime) -> Hypothesis | None:
    """What pods need to start as they are made now, and nobody has any more; None where one has started since."""
    workload = _workload(evidence, ref)
    if workload is None or _started(evidence, workload, changed_at):
        return None
    spec = fields.mapping(workload, "spec", "template", "spec")
    gone = ", ".join(f"{kind.kind} {name}" for kind, name in absent(evidence, fields.namespace(workload), spec))
    if not gone:
        return None
    summary = citing.spoken(f"{_next_start(ref)}: it needs {gone}, which does not exist", 1024)
    return Hypothesis(cause=Cause.CONFIG_MISSING, object=ref, confidence=_SURE, summary=summary)


def _workload(evidence: Evidence, ref: TargetRef | None) -> Object | None:
    kind = kinds.kind_of(ref.api_version, ref.kind) if ref is not None else None
    return evidence.find(kind, ref.namespace, ref.name) if ref is not None and kind is not None else None


def _next_start(ref: TargetRef | None) -> str:
    return f"the next restart, drain or scale-up of {ref} fails, since no pod of it has started after the change"


def _started(evidence: Evidence, workload: Object, since: datetime) -> bool:
    """Whether a pod as they are made now was made since then, and is ready."""
    known = revisions(workload, evidence.objects)
    return any(
        made >= since and pods.ready(pod) and in_newest(pod, workload, known) is not False
        for pod in pods_of(workload, evidence.objects)
        if (made := fields.created(pod)) is not None
    )


def _needs_it_still(evidence: Evidence, workload: Object, known: Hypothesis) -> bool:
    """Whether what could not start then is, as far as the cause goes, what would be started now."""
    spec, facts = fields.mapping(workload, "spec", "template", "spec"), known.facts
    if image := facts.get("image"):
        return any(_same_image(known.cause, image, other) for other in _images(spec))
    if named := {fact: name for fact in _NAMED if (name := facts.get(fact))}:
        needed = any(_refers(spec, _NAMED[fact], name) for fact, name in named.items())
        return needed and not any(_exists(evidence, workload, fact, name, known) for fact, name in named.items())
    return _spec_then(evidence, workload, known) == spec


def _spec_then(evidence: Evidence, workload: Object, known: Hypothesis) -> dict[str, Any]:
    """What pods were made of when the cause was found; empty when that revision is gone."""
    number = known.facts.get("currentRevision")
    then = next((r for r in revisions(workload, evidence.objects) if str(r.number) == number), None)
    return fields.mapping(then.template, "spec") if then is not None else {}


def _when(known: Hypothesis) -> str:
    """How long an empty memory lasts, by what was measured before."""
    limit, growth = (fields.quantity(known.facts, name) for name in ("memoryLimit", "growthPerHour"))
    return f" about {limit / growth:.1f} h after each start" if limit and growth and growth > 0 else " sooner or later"


def _images(spec: dict[str, Any]) -> list[str]:
    return [fields.text(container, "image") for container in all_containers(spec)]


def _same_image(cause: Cause, one: str, other: str) -> bool:
    if cause not in _OF_REGISTRY:
        return one == other
    first, second = image_reference.parsed(one), image_reference.parsed(other)
    return (first.host, first.repository) == (second.host, second.repository)


def _refers(spec: Any, word: str, name: str) -> bool:
    """Whether a field whose name has the word holds the name, itself or as that of what it refers to."""
    if isinstance(spec, list):
        return any(_refers(part, word, name) for part in spec)
    if not isinstance(spec, dict):
        return False
    return any(
        (word in str(key).lower() and name in (value, fields.text(value, "name"))) or _refers(value, word, name)
        for key, value in spec.items()
    )


def _exists(evidence: Evidence, workload: Object, fact: str, name: str, known: Hypothesis) -> bool:
    """Whether somebody has made what was missing meanwhile. On a live cluster nobody may look for Secrets."""
    kind = _MADE_BY_PEOPLE.get(fact)
    found = evidence.find(kind, fields.namespace(workload), name) if kind is not None else None
    keys = {"", *fields.mapping(found, "data"), *fields.mapping(found, "binaryData")}
    return found is not None and known.facts.get("key", "") in keys
