"""Diagnosis after a remediation: is the cause fixed, or only masked?

A cause can persist in three ways. It recurs in the evidence collected since the change. It only affects starting pods,
none has started since, and the pod template still needs the missing object. Or it is a memory leak that a restart has
only reset.

A rollback has two further risks. The old revision may need an object that has since been deleted. Or the fault was a
configuration edit rather than the release, and the running pods have not loaded that edit yet.
"""

from collections.abc import Collection
from contextlib import closing
from datetime import datetime
from typing import Any

from incident_agents._diagnosis.absence import iter_missing_sources
from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.confidence import Basis, estimate
from incident_agents._diagnosis.engine import build_case, run_diagnosis
from incident_agents._diagnosis.metrics.working_sets import working_set
from incident_agents._diagnosis.ongoing_errors import find_ongoing_errors
from incident_agents._diagnosis.reasons.migrations import describe_migration
from incident_agents._diagnosis.symptoms.config_edits import find_stale_config
from incident_agents._diagnosis.symptoms.freshness import exists_now
from incident_agents._diagnosis.topology import image_reference
from incident_agents._voters.diagnosis.vote import is_about
from incident_commander._core.ports import Object
from incident_commander._facts.changes.after_change import filter_evidence_since
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.kube.owners import list_pods
from incident_commander._facts.kube.ownership import ROLLOUT_HASH
from incident_commander._facts.kube.pods import all_containers
from incident_commander._facts.kube.revisions import is_in_newest_revision, list_revisions
from incident_commander._facts.metrics.series import inline
from incident_commander._facts.snapshot import citing
from incident_commander._facts.snapshot.evidence import Evidence
from incident_commander._fixes.verification.cause import LOGS_UNREAD
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.incident import Incident
from incident_commander.api.meta import TargetRef
from incident_commander.api.plan import ActionName, Plan
from incident_commander.api.statement import Diagnosis, Hypothesis

_REGISTRY_CAUSES = frozenset({Cause.IMAGE_PULL_UNAUTHORIZED, Cause.IMAGE_REGISTRY_UNREACHABLE})
"""Causes that affect every tag of an image repository."""
_REFERENCE_FIELDS = {
    "secret": "secret",
    "configMap": "configmap",
    "claim": "claimname",
    "serviceAccount": "serviceaccount",
}
"""Maps each fact that names a pod dependency to a substring of the pod spec fields that reference it."""
_MIN_GROWTH_SECONDS, _MAX_GROWTH_FACTOR = 60, 2


def diagnose_after_change(evidence: Evidence, incident: Incident, now: datetime) -> Diagnosis | None:
    """Diagnose the state after the change under verification. Return None if nothing was changed.

    If the original cause will recur at the next pod start, its hypothesis is ranked first.
    """
    verification, plan = incident.status.verification, incident.status.plan
    if verification is None or verification.started_at is None or plan is None:
        return None
    after = run_diagnosis(filter_evidence_since(evidence, verification.started_at), incident, now)
    original = next((h for h in incident.status.hypotheses if h.cause is plan.cause and is_about(h, plan.object)), None)
    # Reverting an edit fixes the cause even though the pod template is unchanged.
    restored = {step.target.short_ref for step in plan.steps if step.action is ActionName.REVERT_CHANGE}
    masked = (
        _find_masked_cause(evidence, original, verification.started_at)
        if original is not None and not restored
        else None
    )
    next_failure = _find_missing_reference(evidence, plan.object, verification.started_at)
    pending_edit = _find_pending_edit(after.case, original, restored) if original is not None else None
    if original is None and incident.status.hypotheses:
        masked = _find_continuing_leak(after.case, incident.status.hypotheses[0], verification.started_at)
    after.case.close()
    errors = find_ongoing_errors(evidence, incident, after.diagnosis.hypotheses, now)
    hypotheses = [*filter(None, (masked, next_failure, pending_edit, errors)), *after.diagnosis.hypotheses][:8]
    update: dict[str, object] = {"hypotheses": hypotheses, "after": verification.check_id}
    update["migration"] = _find_migration(evidence, incident, plan, now)
    if any(_has_unread_logs(evidence, ref) for ref in (plan.object, incident.spec.target_ref)):
        update |= {"logs_unread": True, "gaps": [LOGS_UNREAD, *after.diagnosis.gaps][:16]}
    return after.diagnosis.model_copy(update=update)


def _find_migration(evidence: Evidence, incident: Incident, plan: Plan, now: datetime) -> str | None:
    """Return the evidence that a patched image migrated data, or why that cannot be ruled out.

    It is read as for a rollback, including the time before the change, in which a Job may have prepared the release.
    """
    targets = [str(step.target) for step in plan.steps if step.patches_image]
    if not targets:
        return None
    with closing(build_case(evidence, incident, now)) as case:
        for workload in (case.by_ref[target] for target in targets if target in case.by_ref):
            for fact in describe_migration(case, workload).values():
                is_readable = workload.namespace == incident.metadata.namespace  # Logs stay in their namespace.
                return citing.redact_and_truncate(fact, 256) if is_readable else f"see the logs of {workload.ref}"
    return None


def _has_unread_logs(evidence: Evidence, ref: TargetRef | None) -> bool:
    """Return True if log requests failed, and none of the workload's ready pods has a current log."""
    workload = _find_workload(evidence, ref)
    if workload is None or not evidence.has_unread_logs:
        return False
    ready = {fields.name(pod) for pod in list_pods(workload, evidence.objects) if pods.is_ready(pod)}
    return bool(ready) and not any(log.pod in ready and not log.previous for log in evidence.logs)


def _find_masked_cause(evidence: Evidence, original: Hypothesis, changed_at: datetime) -> Hypothesis | None:
    """Return the original hypothesis with a warning if the remediation only masked its cause, otherwise None.

    A memory leak is masked if the images are unchanged. A startup fault is masked if the pod template still has it and
    no new pod has become ready.
    """
    ref = original.object
    workload = _find_workload(evidence, ref)
    if workload is None:
        return None
    spec = _get_next_pod_spec(evidence, workload)
    if original.cause is Cause.MEMORY_LEAK and _list_images(
        _get_diagnosed_spec(evidence, workload, original)
    ) == _list_images(spec):
        summary = (
            f"{ref} still runs the same image and will run out of memory again{_format_time_to_oom(original)}: "
            f"{original.summary}"
        )
        return original.model_copy(update={"summary": citing.redact_and_truncate(summary, 1024)})
    at_start = original.cause.record.startup_only and not _has_new_ready_pod(evidence, workload, changed_at)
    if not at_start or not _has_same_startup_fault(evidence, workload, original):
        return None
    return original.model_copy(
        update={"summary": citing.redact_and_truncate(f"{_format_restart_warning(ref)}: {original.summary}", 1024)}
    )


def _find_continuing_leak(after: Case, leak: Hypothesis, changed_at: datetime) -> Hypothesis | None:
    """Return a diagnosed leak that continues at about its earlier rate, after a fix that claimed no cause.

    Any change of the pod template frees the leaked memory. The first half of the time since then is left for warm-up.
    """
    workload, hourly = after.by_ref.get(str(leak.object)), fields.quantity(leak.facts, "growthPerHour")
    if leak.cause is not Cause.MEMORY_LEAK or workload is None or not hourly:
        return None
    since = (changed_at + (after.now - changed_at) / 2).timestamp()
    for pod in workload.ready:
        points, cite = working_set(after, workload, pod, leak.facts.get("container", ""))
        recent = [(at, value) for at, value in points if at >= since]
        if cite is None or not recent or (seconds := recent[-1][0] - recent[0][0]) < _MIN_GROWTH_SECONDS:
            continue
        factor = (recent[-1][1] - recent[0][1]) * 3600 / seconds / float(hourly)
        if 1 / _MAX_GROWTH_FACTOR <= factor <= _MAX_GROWTH_FACTOR:
            summary = f"{leak.object} still leaks memory, and will run out again{_format_time_to_oom(leak)}"
            return leak.model_copy(update={"summary": summary, "evidence": [cite(inline(recent))]})
    return None


def _find_pending_edit(after: Case, original: Hypothesis, restored: Collection[str]) -> Hypothesis | None:
    """Return a warning if the crashed pods had loaded a configuration edit that the running pods have not.

    Either that edit or the release caused the crash. Only the next pod start can show which.
    """
    workload = next((candidate for candidate in after.workloads if candidate.ref == str(original.object)), None)
    source = find_stale_config(workload) if workload is not None and "exitCode" in original.facts else ""
    if not source or source in restored:
        return None
    summary = (
        f"the next restart, drain or scale-up of {original.object} may fail: {source} changed after the running pods "
        "loaded it, and the pods that loaded the new version crashed. Review that change, then restart one pod: "
        f"{original.summary}"
    )
    cause = Cause.CONFIGURATION_CHANGED
    return Hypothesis(
        cause=cause,
        object=original.object,
        confidence=estimate(Basis.CIRCUMSTANTIAL, timing=True, alternatives=1),
        summary=citing.redact_and_truncate(summary, 1024),
    )


def _find_missing_reference(evidence: Evidence, ref: TargetRef | None, changed_at: datetime) -> Hypothesis | None:
    """Return a hypothesis if the pod template references a missing object and no pod has started since the change."""
    workload = _find_workload(evidence, ref)
    if workload is None or _has_new_ready_pod(evidence, workload, changed_at):
        return None
    spec = _get_next_pod_spec(evidence, workload)
    missing = ", ".join(
        f"{kind.kind} {name}" for kind, name in iter_missing_sources(evidence, fields.namespace(workload), spec)
    )
    if not missing:
        return None
    summary = citing.redact_and_truncate(
        f"{_format_restart_warning(ref)}: it needs {missing}, which does not exist", 1024
    )
    return Hypothesis(cause=Cause.CONFIG_MISSING, object=ref, confidence=estimate(Basis.REPORTED), summary=summary)


def _find_workload(evidence: Evidence, ref: TargetRef | None) -> Object | None:
    kind = kinds.find_kind(ref.api_version, ref.kind) if ref is not None else None
    return evidence.find(kind, ref.namespace, ref.name) if ref is not None and kind is not None else None


def _get_next_pod_spec(evidence: Evidence, workload: Object) -> dict[str, Any]:
    """Return the spec of the workload's next pod. An aborted Argo Rollout starts only pods of its stable revision."""
    if fields.flag(workload, "status", "abort") and (stable := fields.text(workload, "status", "stableRS")):
        for revision in list_revisions(workload, evidence.objects):
            if fields.text(revision.template, "metadata", "labels", ROLLOUT_HASH) == stable:
                return fields.mapping(revision.template, "spec")
    return fields.mapping(workload, "spec", "template", "spec")


def _format_restart_warning(ref: TargetRef | None) -> str:
    return f"the next restart, drain or scale-up of {ref} will fail (no pod has started since the change)"


def _has_new_ready_pod(evidence: Evidence, workload: Object, since: datetime) -> bool:
    """Return True if a pod of the newest revision was created after ``since`` and is ready."""
    history = list_revisions(workload, evidence.objects)
    return any(
        created_at >= since and pods.is_ready(pod) and is_in_newest_revision(pod, workload, history) is not False
        for pod in list_pods(workload, evidence.objects)
        if (created_at := fields.created(pod)) is not None
    )


def _has_same_startup_fault(evidence: Evidence, workload: Object, original: Hypothesis) -> bool:
    """Return True if the pod template still has the image, reference or spec that kept pods from starting."""
    spec, facts = _get_next_pod_spec(evidence, workload), original.facts
    if image := facts.get("image"):
        return any(_is_same_image(original.cause, image, other) for other in _list_images(spec))
    if dependencies := {fact: name for fact in _REFERENCE_FIELDS if (name := facts.get(fact))}:
        needed = any(_has_reference(spec, _REFERENCE_FIELDS[fact], name) for fact, name in dependencies.items())
        return needed and not exists_now(evidence, fields.namespace(workload), facts)
    return _get_diagnosed_spec(evidence, workload, original) == spec


def _get_diagnosed_spec(evidence: Evidence, workload: Object, original: Hypothesis) -> dict[str, Any]:
    """Return the pod spec at the time of the diagnosis, or an empty dict if that revision is gone."""
    number = original.facts.get("currentRevision")
    revision = next((r for r in list_revisions(workload, evidence.objects) if str(r.number) == number), None)
    return fields.mapping(revision.template, "spec") if revision is not None else {}


def _format_time_to_oom(original: Hypothesis) -> str:
    """Describe how soon a restarted container reaches its memory limit at the measured growth rate."""
    limit, growth = (fields.quantity(original.facts, name) for name in ("memoryLimit", "growthPerHour"))
    return f" about {limit / growth:.1f} h after each start" if limit and growth and growth > 0 else " sooner or later"


def _list_images(spec: dict[str, Any]) -> list[str]:
    return [fields.text(container, "image") for container in all_containers(spec)]


def _is_same_image(cause: Cause, image: str, other: str) -> bool:
    """Compare two image references. Registry and credential faults affect every tag, so they ignore the tag."""
    if cause not in _REGISTRY_CAUSES:
        return image == other
    first, second = image_reference.parse_image(image), image_reference.parse_image(other)
    return (first.host, first.repository) == (second.host, second.repository)


def _has_reference(spec: Any, key_part: str, name: str) -> bool:
    """Return True if a field whose key contains ``key_part`` references ``name``, directly or by its ``name`` key."""
    if isinstance(spec, list):
        return any(_has_reference(part, key_part, name) for part in spec)
    if not isinstance(spec, dict):
        return False
    return any(
        (key_part in str(key).lower() and name in (value, fields.text(value, "name")))
        or _has_reference(value, key_part, name)
        for key, value in spec.items()
    )
