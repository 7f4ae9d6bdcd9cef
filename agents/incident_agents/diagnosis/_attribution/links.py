"""Find what ties a change to a failure, apart from timing."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence, Set

from incident_agents.diagnosis._attribution.admission import is_refused_by, list_mutated_pods
from incident_agents.diagnosis._attribution.effects import list_differences, lowers_limit
from incident_agents.diagnosis.case import Case
from incident_agents.diagnosis.finding import Finding
from incident_agents.diagnosis.onset import MAX_ALERT_DELAY
from incident_agents.diagnosis.ranking import CONFIDENCE_THRESHOLD
from incident_agents.diagnosis.symptoms.failure_rate import deepest_failure
from incident_agents.diagnosis.workload import Workload
from incident_commander.api.causes import Cause
from incident_commander.evidence._workloads.changes import Change, ChangeKind, ObjectEdit
from incident_commander.evidence.kube import fields, pods
from incident_commander.evidence.logs._errors import is_below_warning
from incident_commander.evidence.logs.transcript import RECENCY_RECENT

LOGGED_EFFECTS = {
    ChangeKind.ACCESS: ("forbidden", "unauthorized"),
    ChangeKind.DNS: ("no such host", "lookup ", "resol", "dns", "unknownhost", "enotfound", "getaddrinfo", "not known"),
}
"""Words with which clients report the effect of an edit that no object's status shows."""
_RECENT_LINES = 50
_GATEWAY_ERROR = re.compile(r'(?:status(?:_?code)?"?[:=] ?"?|HTTP/[\d.]+" )50[24]\b', re.IGNORECASE)


def logs_another_error(case: Case, change: Change, refs: Set[str]) -> bool:
    """Return True if the logs would show this kind of change, and they show a different error.

    An access log's 502 or 504 does not say why the upstream was not reached, so it does not clear the DNS.
    """
    workloads = [workload for workload in case.workloads if workload.ref in refs]
    if change.kind not in LOGGED_EFFECTS or not (failure := deepest_failure(case, workloads)):
        return False
    logs = (log for log in case.evidence.logs if f"/{log.pod}/" in f"{failure.citation.ref}/")
    lines = (line for log in logs for line in log.lines[-_RECENT_LINES:])
    return change.kind is not ChangeKind.DNS or not any(map(_GATEWAY_ERROR.search, lines))


def find_link(case: Case, change: Change, refs: Set[str], findings: Sequence[Finding]) -> str:
    """Describe how the failure of these workloads points to the change, or return an empty string."""
    confident = [f for f in findings if f.confidence >= CONFIDENCE_THRESHOLD and not f.coincides]
    for edit in change.edits:
        for ref in sorted((edit.workloads | edit.callers) & refs & case.by_ref.keys()):
            if link := next(_iter_links(case, edit, case.by_ref[ref], confident), ""):
                return link
        is_workload = (
            str(edit.object) in case.by_ref and edit.verb != "created"
        )  # Any failure of its pods is found there.
        reached = edit.workloads | edit.callers
        for finding in (f for f in confident if not is_workload and refs & (reached | f.affected)):
            if str(finding.object) == str(edit.object) and not finding.cause.record.inferred:
                return f"{finding.cause} was found in {edit.object.short_ref}"
    return ""


def _iter_links(case: Case, edit: ObjectEdit, workload: Workload, findings: Sequence[Finding]) -> Iterator[str]:
    name, failing = edit.object.short_ref, case.list_unhealthy_pods(workload)
    own = [finding for finding in findings if str(finding.object) == workload.ref]
    if is_refused_by(case, workload, edit):
        yield f"{name} makes the API server refuse the pods of {workload.short_ref}"
    mutated = list_mutated_pods(workload, edit)
    if mutated and (all(pod in failing for pod in mutated) or any(f.cause.record.resource for f in own)):
        yield f"the pods of {workload.short_ref} have differed from their template since"
    if (
        edit.verb == "deleted"
        and (case.symptom_at or case.now) - edit.at <= 2 * MAX_ALERT_DELAY
        and edit.is_current
        and edit.kind is not ChangeKind.ROUTE
        and workload.ref in edit.callers
        and not (failing and workload.surges)
    ):
        yield f"{workload.short_ref} calls {name}"
    reference = re.compile(rf'{edit.object.kind} (?:"|\S+/){re.escape(edit.object.name)}(?![\w.-])', re.IGNORECASE)
    may_remove = any(d.after is None for d in differences) if (differences := list_differences(edit)) else True
    for pod in failing if may_remove and edit.kind in (ChangeKind.CONFIG, ChangeKind.SECRET) else ():
        states = (fields.mapping(container.status, "state", "waiting") for container in pods.containers(pod))
        if any(reference.search(fields.text(o, "message")) for o in (*states, *case.events(pod, "FailedMount"))):
            yield f"the pods of {workload.short_ref} wait for {name}"
    for cause in (finding.cause for finding in own if finding.cause is not Cause.MEMORY_LEAK):
        if cause.record.resource and lowers_limit(edit, cause.record.resource):
            yield f"it lowered the {cause.record.resource} limit that {workload.short_ref} now reaches"
    for log in case.listen_to(workload) if edit.kind in LOGGED_EFFECTS else ():
        groups = (g for g in log.iter_containing(LOGGED_EFFECTS[edit.kind]) if not is_below_warning(g.line))
        if any(group.count > 1 and log.recency(group.last) >= RECENCY_RECENT for group in groups):
            yield f"{workload.short_ref} logs errors that such a change causes"
