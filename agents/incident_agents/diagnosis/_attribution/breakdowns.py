"""Score changes against a workload whose pods crash, never become ready or cannot be created."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from datetime import datetime, timedelta

from incident_agents.diagnosis._attribution.admission import ADMISSION_KINDS, has_lowered_limit, list_refusals
from incident_agents.diagnosis._attribution.candidates import list_candidates
from incident_agents.diagnosis._attribution.effects import is_addition, is_minor, list_differences
from incident_agents.diagnosis._attribution.links import find_link
from incident_agents.diagnosis._attribution.outages import build_request_graph
from incident_agents.diagnosis._attribution.scoring import Standing, Suspect
from incident_agents.diagnosis.case import Case
from incident_agents.diagnosis.finding import Finding
from incident_agents.diagnosis.onset import read_healthy_runs
from incident_agents.diagnosis.ranking import CONFIDENCE_THRESHOLD
from incident_agents.diagnosis.topology.calls import transitive_callees
from incident_agents.diagnosis.workload import RECENT_ROLLOUT, Workload
from incident_commander.api.causes import Cause
from incident_commander.api.onset import MIN_HEALTHY_RUN
from incident_commander.api.statement import Citation
from incident_commander.evidence import citing
from incident_commander.evidence._workloads.changes import Change, ChangeKind
from incident_commander.evidence.kube import fields, pods
from incident_commander.evidence.kube.healthy_runs import estimate_healthy_run
from incident_commander.ports import Object

_MAX_PROBE_DELAY = timedelta(minutes=2)
"""How long a running pod may stay ready after it stopped working."""
_MAX_JOURNAL_SKEW = timedelta(seconds=5)
_LOADED_AT_START = (ChangeKind.RELEASE, ChangeKind.WORKLOAD, ChangeKind.CONFIG, ChangeKind.SECRET)
_RESTRICTED = re.compile(r"\.(?:replicas|resources|securityContext|host[A-Z]|priorityClassName|serviceAccount)")
_FIELD_BY_CAUSE = {
    Cause.IMAGE_NOT_FOUND: r"\.image$",
    Cause.BAD_COMMAND: r"\.command",
    Cause.PROBE_MISCONFIGURED: "Probe",
    Cause.MEMORY_LIMIT_TOO_LOW: r"\.limits\.memory",
}
"""Causes that the kubelet reports about one field of the pod template."""


@dataclass(frozen=True, slots=True)
class Breakdown:
    """A workload with failing or refused pods."""

    workload: Workload
    failing: Sequence[Object]
    onset: datetime
    """The latest time at which the failure can have begun."""
    at_start: bool
    """Whether only pods that never worked are affected. The cause can then be much older than the onset."""
    citation: Citation

    def cite(self) -> Citation:
        """Cite a failing pod or a refusal."""
        return self.citation

    def describe(self) -> str:
        """State the failure."""
        state = "fail from their start" if self.at_start else "began to fail"
        return f"pods of {self.workload.ref} {state if self.failing else 'cannot be created'}"


def find_breakdown(case: Case, workload: Workload, confident: Sequence[Finding]) -> Breakdown | None:
    """Date the failure of a workload's pods. Return None if they work or may still be starting."""
    is_diagnosed = any(str(f.object) == workload.ref and f.cause is not Cause.DEPENDENCY_DOWN for f in confident)
    unhealthy = case.list_unhealthy_pods(workload)
    failing = [pod for pod in unhealthy if _is_failing(case, pod) or (is_diagnosed and not pods.is_ready(pod))]
    if not workload.revisions:
        return None
    if not failing:
        refusals = list_refusals(case, workload)
        return Breakdown(workload, (), case.now, True, refusals[0].citation) if refusals else None
    ends = [run.end for pod in failing if (run := estimate_healthy_run(pod))]
    onset = min(ends or (fields.created(pod) or case.now for pod in failing))
    return Breakdown(workload, failing, onset, not ends, citing.cite_object(failing[0], "status.phase"))


def _is_failing(case: Case, pod: Object) -> bool:
    if pods.count_restarts_since(pod, case.now - _MAX_PROBE_DELAY):
        return True
    is_due = case.now - (fields.created(pod) or case.now) >= MIN_HEALTHY_RUN
    has_error = any(fields.text(c.status, "state", "waiting", "message") for c in pods.containers(pod))
    has_warning = case.events(pod, "FailedMount", "FailedScheduling")
    return not pods.is_ready(pod) and (is_due or has_error or bool(has_warning))


def score_breakdown(case: Case, breakdown: Breakdown, findings: Sequence[Finding]) -> list[Suspect]:
    """Return the changes that the evidence does not clear."""
    workload, suspects = breakdown.workload, []
    callees = transitive_callees(build_request_graph(case), workload.ref)
    for change in list_candidates(case):
        is_own = workload.ref in change.workloads and change.kind not in (ChangeKind.SERVICE, ChangeKind.ROUTE)
        if is_own or workload.ref in change.callers or change.workloads & callees:
            link = find_link(case, change, {workload.ref}, findings)
            if _fits_onset(breakdown, change, is_linked=bool(link)) and (
                link or not any(_iter_objections(case, breakdown, change, findings))
            ):
                suspects.append(Suspect(change, Standing.PLAUSIBLE, link=link))
    if request := next((s.change for s in suspects if _has_to_fit(breakdown, s.change)), None):
        # Times have a resolution of one second, so a restriction that came with the release counts as earlier.
        earlier = (s for s in suspects if s.link and s.change.at <= request.at + _MAX_JOURNAL_SKEW)
        restrictions = [s for s in earlier if workload.ref not in map(str, s.change.objects)]
        suspects = [suspect for suspect in suspects if suspect not in restrictions]
    suspects = [s for s in suspects if s.change.kind is not ChangeKind.SCALING or not is_minor(s.change)]
    if len(suspects) == 1 and _is_proven(breakdown, suspects[0].change, findings):
        return [replace(suspects[0], standing=Standing.MEASURED, reason="the kubelet reports the changed field")]
    return suspects


def _has_to_fit(breakdown: Breakdown, change: Change) -> bool:
    """Return True for a release or scale-up that is at fault, rather than the earlier restriction that it ran into."""
    workload = breakdown.workload
    if workload.ref not in map(str, change.objects) or any(has_lowered_limit(workload, p) for p in breakdown.failing):
        return False
    asks_for_more = any(_RESTRICTED.search(d.path) for edit in change.edits for d in list_differences(edit))
    return asks_for_more or (bool(workload.ready) and not is_minor(change))


def _has_worked_with(breakdown: Breakdown, change: Change, *, is_linked: bool) -> bool:
    """Return True if a pod that was created after the change has served, or no pod served before it."""
    workload, served = breakdown.workload, breakdown.workload.served
    working = [pod for pod in workload.ready if pod not in breakdown.failing]
    released = [edit.revision for edit in change.edits if edit.revision and str(edit.object) == workload.ref]
    if released and change.kind is ChangeKind.RELEASE:
        if (
            served.number >= released[-1].number
            if served
            else all(workload.history.has_served(r) is False for r in workload.earlier)
        ):
            return True
        return not is_linked and any(workload.only_newest([pod]) for pod in working)
    starts = [*map(fields.created, working), served.since if served else None]
    if change.kind in ADMISSION_KINDS:
        starts.append(fields.created(workload.object))
    return any(start >= change.at for start in filter(None, starts))


def _fits_onset(breakdown: Breakdown, change: Change, *, is_linked: bool) -> bool:
    """Return True if the change took effect between the last sign of health and the failure."""
    workload, onset = breakdown.workload, breakdown.onset
    if change.at > onset + _MAX_JOURNAL_SKEW:
        return False
    if not breakdown.at_start:
        is_close = any(start <= onset <= end + _MAX_PROBE_DELAY for start, end in change.effective)
        # Pods that were healthy with a template clear it, unless they grew into its limit.
        return (is_close and change.kind is not ChangeKind.RELEASE) or (
            is_linked and onset - change.at <= RECENT_ROLLOUT
        )
    if _has_worked_with(breakdown, change, is_linked=is_linked):
        return False
    runs = [run for run in read_healthy_runs(workload) if run.end - run.start >= MIN_HEALTHY_RUN]
    is_rolled_out = breakdown.failing and workload.ref in map(str, change.objects)
    has_worked = is_rolled_out and any(run.measure_after(change.at) > _MAX_PROBE_DELAY for run in runs)
    was_failing = bool(runs) and change.at - runs[-1].end > _MAX_PROBE_DELAY and not workload.ready
    return is_linked or (onset - change.at <= RECENT_ROLLOUT and not was_failing and not has_worked)


def _iter_objections(case: Case, breakdown: Breakdown, change: Change, findings: Sequence[Finding]) -> Iterator[bool]:
    """Yield True for each observation that clears a change which only timing ties to the failure."""
    workload = breakdown.workload
    is_written = workload.ref in map(str, change.objects)
    yield change.kind in (*ADMISSION_KINDS, ChangeKind.ROUTE, ChangeKind.AUTOSCALER)
    yield is_written and change.main_edit.verb == "created"
    yield change.kind is ChangeKind.SCALING and is_written and bool(breakdown.failing)
    # Only its own template and configuration can stop a pod before it has run.
    has_run = any(c.running or c.termination() for pod in breakdown.failing for c in pods.containers(pod))
    is_loaded = workload.ref in change.workloads and change.kind in _LOADED_AT_START
    yield not (has_run or is_written or (is_loaded and any(case.events(p, "FailedMount") for p in breakdown.failing)))
    yield not is_loaded and not is_written and (is_minor(change) or workload.surges)
    yield not has_run and change.kind is ChangeKind.RELEASE and is_minor(change) and not _has_to_fit(breakdown, change)
    touched = {workload.ref, *change.workloads, *map(str, change.objects)}
    for finding in findings:
        if finding.confidence >= CONFIDENCE_THRESHOLD and workload.ref in finding.affected and not finding.coincides:
            blamed = {str(finding.object), *finding.depends_on} - touched
            yield "outside" in finding.facts or any(ref.startswith("Node/") for ref in blamed)
            yield any(case.by_ref[ref].health.healthy is False for ref in blamed & case.by_ref.keys())
            yield is_minor(change) and not finding.cause.record.brought_by and finding.cause is not Cause.CRASH_LOOP


def _is_proven(breakdown: Breakdown, change: Change, findings: Sequence[Finding]) -> bool:
    """Apply the standard of an automatic rollback: the old pods were healthy, and the new ones fail on the edit."""
    workload = breakdown.workload
    runs = (run for run in read_healthy_runs(workload) if run.end - run.start >= MIN_HEALTHY_RUN)
    if not breakdown.at_start or not any(abs(change.at - run.end) <= MIN_HEALTHY_RUN for run in runs):
        return False
    if workload.surges:
        return False  # No capacity is lost, so the release keeps its grace period.
    own = (f for f in findings[:1] if str(f.object) == workload.ref and f.confidence >= CONFIDENCE_THRESHOLD)
    reported = [_FIELD_BY_CAUSE[finding.cause] for finding in own if finding.cause in _FIELD_BY_CAUSE]
    paths = [d.path for edit in change.edits for d in list_differences(edit) if not is_addition(d)]
    return [*map(str, change.objects)] == [workload.ref] and any(
        re.search(field, path) for field in reported for path in paths
    )
