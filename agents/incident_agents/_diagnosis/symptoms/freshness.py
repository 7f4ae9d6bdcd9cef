"""Check that a finding describes the present: nothing was created, succeeded or recovered since its evidence."""

import re
from collections.abc import Mapping, Sequence
from datetime import datetime, timedelta

from incident_agents._diagnosis.case import Case, cached_per_case
from incident_agents._diagnosis.finding import Finding, Outcome
from incident_agents._diagnosis.symptoms.impact import is_affected
from incident_agents._diagnosis.symptoms.log_errors import assess_lines
from incident_agents._diagnosis.symptoms.pod_refusals import has_uncreated_pods
from incident_agents._diagnosis.symptoms.restarts import has_recovered_before_alerts, is_pod_failing, is_stable
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.logs.course import Course
from incident_commander._facts.redaction.trim import AUTOSCALER_SILENCE, event_time
from incident_commander._facts.snapshot.evidence import Evidence, reference
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.cited_fields import CitedField
from incident_commander.api.statement import Citation, CitationKind

_REQUIRED_KINDS = {"secret": kinds.SECRET, "configMap": kinds.CONFIG_MAP, "serviceAccount": kinds.SERVICE_ACCOUNT}
_SUCCESS_REASONS = {
    "FailedCreate": ("SuccessfulCreate",),
    "FailedScheduling": ("Scheduled",),
    "FailedAttachVolume": ("SuccessfulAttachVolume", "Started"),
    "FailedMount": ("Pulling", "Pulled", "Started"),
    "FailedCreatePodSandBox": ("Pulling", "Pulled", "Started"),
    "ProvisioningFailed": ("ProvisioningSucceeded",),
}
"""For each failure Event, the later Events which show that the operation succeeded."""
_MAX_BRIEF_COUNT, _MIN_SILENCE = 3, timedelta(minutes=15)
"""Probes and conflicting writes are retried within seconds, so a few failures followed by silence have ended."""
_KUBELET_STARTUP_REASONS, _KUBELET_STARTUP_TIME = ("InvalidDiskCapacity", "CgroupV1"), timedelta(seconds=10)
"""Healthy kubelets emit these when they start. See https://github.com/kubernetes/kubernetes/issues/106420."""
_NOT_FOUND = re.compile(r'Error from server \(NotFound\): (?P<resource>[a-z]+)[\w.]* "(?P<name>[^"]+)" not found')


def check_still_true(case: Case, finding: Finding, _: Sequence[Finding]) -> Outcome:
    """Fail a finding whose evidence is out of date, and pass one that is observed now."""
    is_absence = finding.cause in (Cause.CONFIG_MISSING, Cause.SERVICE_ACCOUNT_MISSING)
    if is_absence and finding.object and exists_now(case.evidence, finding.object.namespace, finding.facts):
        return False, "the missing object exists now"
    if _have_containers_recovered(case, finding):
        return False, "the containers have been ready since their last restart"
    workloads = finding.list_workloads(case)
    cited = [c for c in finding.evidence if c.kind is not CitationKind.OBJECT or c.has_field(CitedField.CONDITION)]
    is_blocked = any(w.kind != "Job" and has_uncreated_pods(w) for w in workloads)
    if cited and not is_blocked and all(cites_resolved_event(case, citation) for citation in cited):
        return False, "the operation has since succeeded or stopped failing"
    sources = {citation.source.object_ref for citation in finding.evidence}
    if sources and sources <= find_deleted(case) and finding.cause is not Cause.TARGET_GONE:
        return False, "the API server reports that the object no longer exists"
    if _has_error_ended(case, finding):
        return False, "the pods are healthy and no longer log the error"
    return True, "the evidence is current"


def _has_error_ended(case: Case, finding: Finding) -> bool:
    """Return True if the finding rests on past log lines of workloads that have no symptom, or only a later one."""
    lines = [citation for citation in finding.evidence if citation.kind is CitationKind.LOG]
    if not lines or len(lines) < len(finding.evidence) or case.evidence.pasted:
        return False
    if finding.object and finding.object.namespace and str(finding.object) not in case.by_ref:
        return False  # a controller logs what happened to another object only once
    workloads, are_previous = finding.list_workloads(case), all(line.source.is_previous for line in lines)
    if any(is_affected(case, workload) for workload in workloads):
        restarted = [c for w in workloads for pod in w.active_pods for c in pods.containers(pod) if c.restarts]
        return are_previous and bool(restarted) and all(has_recovered_before_alerts(case, c) for c in restarted)
    return are_previous or assess_lines(case, lines) is Course.ENDED


@cached_per_case
def find_deleted(case: Case) -> frozenset[str]:
    """Return the objects of a paste for which a kubectl command then returned NotFound."""
    texts = [note.lines for note in case.evidence.notes] + [log.lines for log in case.evidence.logs]
    missing = {m.groups() for lines in texts if case.evidence.pasted for line in lines if (m := _NOT_FOUND.match(line))}
    return frozenset(
        reference(obj)
        for resource, objects in case.evidence.objects.items()
        for obj in objects
        if (resource.partition(".")[0], fields.name(obj)) in missing
    )


def exists_now(evidence: Evidence, namespace: str | None, facts: Mapping[str, str]) -> bool:
    """Return True if the Secret, ConfigMap, key or ServiceAccount that the facts name is in the evidence."""
    objects = (evidence.find(kind, namespace, facts[fact]) for fact, kind in _REQUIRED_KINDS.items() if fact in facts)
    key = facts.get("key", "")
    return any(key in {"", *fields.mapping(obj, "data"), *fields.mapping(obj, "binaryData")} for obj in objects if obj)


def is_event_resolved(case: Case, event: Object) -> bool:
    """Return True if the operation that a Warning event reports has since succeeded or stopped failing."""
    involved, reason, at = fields.mapping(event, "involvedObject"), fields.text(event, "reason"), _get_time(case, event)
    siblings = case.events({"kind": involved.get("kind"), "metadata": involved})
    if any(e.get("reason") in _SUCCESS_REASONS.get(reason, ()) and _get_time(case, e) > at for e in siblings):
        return True
    kind = kinds.find_kind_by_name(fields.text(involved, "kind"))
    obj = case.find(kind, fields.text(involved, "namespace"), fields.text(involved, "name")) if kind else None
    if obj is not None and kind is kinds.HORIZONTAL_POD_AUTOSCALER:
        statuses = [fields.condition(obj, name).get("status") for name in ("AbleToScale", "ScalingActive")]
        return "False" not in statuses and case.now - at > AUTOSCALER_SILENCE
    if kind is kinds.HORIZONTAL_POD_AUTOSCALER and case.now - at > AUTOSCALER_SILENCE:
        return any(e.get("reason") == "SuccessfulRescale" and _get_time(case, e) > at for e in siblings)
    if obj is not None and kind is kinds.POD:
        starts = [fields.moment(c.status, "state", "running", "startedAt") for c in pods.containers(obj)]
        starts += [_get_time(case, e) for e in siblings if e.get("reason") == "Started"]
        if reason == "Unhealthy":  # the probe has since succeeded
            starts.append(fields.moment(fields.condition(obj, "Ready"), "lastTransitionTime"))
        if fields.created(obj) or any(starts):  # otherwise the pod's state was only inferred from this event
            is_healthy = pods.is_ready(obj) and not is_pod_failing(case, obj)
            return is_healthy and any(start is not None and start > at for start in starts)
    is_retried = reason == "Unhealthy" or "the object has been modified" in fields.text(event, "message")
    latest = case.memoize(
        "latest event", lambda: max(_get_time(case, e) for e in case.evidence.list_objects(kinds.EVENT))
    )
    count = fields.integer(event, "count") or fields.integer(event, "series", "count") or 1
    return is_retried and count <= _MAX_BRIEF_COUNT and max(latest, case.now) - at > _MIN_SILENCE


def is_kubelet_startup_warning(case: Case, event: Object) -> bool:
    """Return True for a routine warning of a starting kubelet, or one that its ready node has not repeated since."""
    involved, reason = fields.mapping(event, "involvedObject"), fields.text(event, "reason")
    if reason in _KUBELET_STARTUP_REASONS:
        return True
    node = case.find(kinds.NODE, "", fields.text(involved, "name")) if involved.get("kind") == "Node" else None
    if node is None or reason in ("Rebooted", "SystemOOM") or fields.condition(node, "Ready").get("status") != "True":
        return False
    delays = (_get_time(case, event) - _get_time(case, start) for start in case.events(node, "Starting"))
    return any(timedelta() <= delay <= _KUBELET_STARTUP_TIME for delay in delays)


def _get_time(case: Case, event: Object) -> datetime:
    return fields.parse_moment(event_time(event)) or case.now


def cites_resolved_event(case: Case, citation: Citation) -> bool:
    """Return True if the citation is of a Warning event that no longer applies."""
    events = case.events(citation.ref, citation.path) if citation.kind is CitationKind.EVENT else []
    return bool(events) and events[0].get("type") == "Warning" and is_event_resolved(case, events[0])


def _have_containers_recovered(case: Case, finding: Finding) -> bool:
    """Return True if the finding rests on past exits of containers that are stable now."""
    if finding.cause is Cause.MEMORY_LEAK or not any(c.has_field(CitedField.LAST_STATE) for c in finding.evidence):
        return False
    refs = finding.affected | {citation.ref for citation in finding.evidence}
    members = (pod for w in finding.list_workloads(case) for pod in w.active_pods if reference(pod) in refs)
    name = finding.facts.get("container")
    stable = [is_stable(case, pod, c) for pod in members for c in pods.containers(pod) if name == c.name]
    return bool(stable) and all(stable)
