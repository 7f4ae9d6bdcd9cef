"""Compare a change with a workload whose pods crash, never become ready or cannot be created."""

import re
from collections.abc import Iterator, Sequence
from datetime import timedelta

from incident_agents._diagnosis.attribution.admission import has_lowered_limit
from incident_agents._diagnosis.attribution.change_sets import iter_sibling_links, list_siblings
from incident_agents._diagnosis.attribution.effects import is_minor, is_new_client, list_differences
from incident_agents._diagnosis.attribution.failures import MAX_PROBE_DELAY, Breakdown
from incident_agents._diagnosis.attribution.links import iter_links, iter_neighbour_links, iter_reports
from incident_agents._diagnosis.attribution.outages import find_outages
from incident_agents._diagnosis.attribution.suspect import Observation, Suspect
from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.finding import Finding
from incident_agents._diagnosis.onset import read_healthy_runs
from incident_agents._diagnosis.workload import RECENT_ROLLOUT
from incident_commander._core.tables.attribution.facts import Alternative, Harm, Link, Reach, Timing
from incident_commander._facts.changes.edits import ChangeKind
from incident_commander._facts.changes.timing import ADMISSION_KINDS
from incident_commander._facts.changes.workload_changes import Change
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.kube.healthy_runs import HealthyRun
from incident_commander.api.causes import Cause
from incident_commander.api.onset import MIN_HEALTHY_RUN

_MAX_JOURNAL_SKEW = timedelta(seconds=5)
_LOADED_AT_START = (ChangeKind.RELEASE, ChangeKind.WORKLOAD, ChangeKind.CONFIG, ChangeKind.SECRET)
_NEVER_FAIL_PODS = (*ADMISSION_KINDS, ChangeKind.ROUTE, ChangeKind.AUTOSCALER, ChangeKind.NODE)
"""They cannot, or they leave a trace that links them."""
_RESTRICTED = re.compile(r"\.(?:replicas|resources|securityContext|host[A-Z]|priorityClassName|serviceAccount)")


def observe_pods(
    case: Case, breakdown: Breakdown, change: Change, findings: Sequence[Finding]
) -> Iterator[Observation]:
    """Yield the facts of a change on the workload's path, or of a neighbour that its running pods may have noticed."""
    workload = breakdown.workload
    is_own = workload.ref in change.workloads and change.kind not in (ChangeKind.SERVICE, ChangeKind.ROUTE)
    is_on_path = is_own or workload.ref in change.callers or change.workloads & breakdown.path - {workload.ref}
    neighbours = [] if breakdown.at_start else list(iter_neighbour_links(case, change, breakdown.path))
    if not (is_on_path or breakdown.at_start):
        neighbours += iter_sibling_links(case, change, frozenset({workload.ref}))
    if not (neighbours or (is_on_path and not is_new_client(case, change.main_edit))):
        return
    yield _date(case, breakdown, change), ""
    yield from iter_reports(case, breakdown, change, findings)
    yield from iter_links(case, change, {workload.ref}, findings)
    yield from [(Link.PATH, "")] if is_on_path else neighbours
    yield (Reach.MISFITS if any(_iter_misfits(case, breakdown, change)) else Reach.FITS), ""
    yield from _iter_alternatives(case, breakdown, change, findings)
    yield (Harm.PODS if _has_replaced_healthy_pods(breakdown, change) else Harm.DOUBTFUL), ""


def is_earlier_restriction(suspect: Suspect, other: Suspect) -> bool:
    """Return True if the workload worked under a quota, policy or taint until the other change ran into it."""
    breakdown, request = suspect.failure, other.change
    if not isinstance(breakdown, Breakdown) or not suspect.link or _is_written(breakdown, suspect.change):
        return False
    # Times have a resolution of one second, so a restriction that came with the release counts as earlier.
    is_earlier = suspect.change.at <= request.at + _MAX_JOURNAL_SKEW and other.facts.timing is Timing.AT_ONSET
    return (
        is_earlier and _is_written(breakdown, request) and _has_to_fit(breakdown, request, is_linked=bool(other.link))
    )


def _is_sibling(case: Case, breakdown: Breakdown, change: Change) -> bool:
    """Return True if the change left the workload's pods running, and changed another part of its application."""
    return breakdown.workload.ref in list_siblings(case, change) - change.workloads


def _is_written(breakdown: Breakdown, change: Change) -> bool:
    return breakdown.workload.ref in map(str, change.objects)


def _has_to_fit(breakdown: Breakdown, change: Change, *, is_linked: bool = False) -> bool:
    """Return True for a release or scale-up that asks for more than the pods that work."""
    workload = breakdown.workload
    if any(has_lowered_limit(workload, pod) for pod in breakdown.failing):
        return False
    asks_for_more = any(_RESTRICTED.search(d.path) for edit in change.edits for d in list_differences(edit))
    return is_linked or asks_for_more or (bool(workload.ready) and not is_minor(change))


def _date(case: Case, breakdown: Breakdown, change: Change) -> Timing:
    workload, onset = breakdown.workload, breakdown.onset
    # A dependency that broke after the requests began to fail is not why they do.
    outages = () if case.is_in_scope(workload.ref, workload.namespace) else find_outages(case)
    latest = max((outage.onset[1] for outage in outages), default=change.at.timestamp())
    if change.at > onset + _MAX_JOURNAL_SKEW or change.at.timestamp() > latest:
        return Timing.LATER
    is_recent = onset - change.at <= RECENT_ROLLOUT
    if not breakdown.at_start or change.kind is ChangeKind.DNS:
        is_close = any(start <= onset <= end + MAX_PROBE_DELAY for start, end in change.effective)
        is_own_release = change.kind is ChangeKind.RELEASE and not _is_sibling(case, breakdown, change)
        if is_close and not is_own_release:
            return Timing.AT_ONSET
        return Timing.EARLIER if is_recent and change.kind is not ChangeKind.DNS else Timing.OUTLIVED
    if _has_worked_with(breakdown, change):
        return Timing.OUTLIVED
    runs = _list_healthy_runs(breakdown)
    is_rolled_out = breakdown.failing and _is_written(breakdown, change)
    if is_rolled_out and any(run.measure_after(change.at) > MAX_PROBE_DELAY for run in runs):
        return Timing.EARLIER if is_recent else Timing.DORMANT
    was_failing = bool(runs) and change.at - runs[-1].end > MAX_PROBE_DELAY and not workload.ready
    return Timing.AT_ONSET if is_recent and not was_failing else Timing.DORMANT


def _has_worked_with(breakdown: Breakdown, change: Change) -> bool:
    """Return True if pods that were created after the change have served, or no pod served before it."""
    workload, served = breakdown.workload, breakdown.workload.served
    released = [edit.revision for edit in change.edits if edit.revision and str(edit.object) == workload.ref]
    if released and change.kind is ChangeKind.RELEASE:
        never_served = all(workload.history.has_served(revision) is False for revision in workload.earlier)
        return served.number >= released[-1].number if served else never_served
    # Some pods of an edited workload may fit where others do not.
    working = () if _is_written(breakdown, change) else (p for p in workload.ready if p not in breakdown.failing)
    starts = [*map(fields.created, working), served.since if served else None]
    if change.kind in ADMISSION_KINDS:
        starts.append(fields.created(workload.object))
    return any(start >= change.at for start in filter(None, starts))


def _iter_misfits(case: Case, breakdown: Breakdown, change: Change) -> Iterator[bool]:
    """Yield True for each reason why a change of this kind does not make these pods fail."""
    workload, is_written = breakdown.workload, _is_written(breakdown, change)
    yield change.kind in _NEVER_FAIL_PODS
    # Pods that cannot use a new Service could not do so before it existed either.
    yield change.main_edit.verb == "created" and (is_written or change.kind is ChangeKind.SERVICE)
    yield change.kind is ChangeKind.SCALING and (is_minor(change) or (is_written and bool(breakdown.failing)))
    working = (pod for pod in workload.ready if pod not in breakdown.failing and workload.only_newest([pod]))
    yield is_written and breakdown.at_start and any((fields.created(pod) or change.at) >= change.at for pod in working)
    # Only its own template and configuration can stop a pod before it has run.
    has_run = any(c.running or c.termination() for pod in breakdown.failing for c in pods.containers(pod))
    is_loaded = workload.ref in change.workloads and change.kind in _LOADED_AT_START
    yield not (has_run or is_written or (is_loaded and any(case.events(p, "FailedMount") for p in breakdown.failing)))
    yield not is_loaded and not is_written and (is_minor(change) or workload.surges)
    yield not has_run and change.kind is ChangeKind.RELEASE and is_minor(change) and not _has_to_fit(breakdown, change)


def _iter_alternatives(
    case: Case, breakdown: Breakdown, change: Change, findings: Sequence[Finding]
) -> Iterator[Observation]:
    touched = {breakdown.workload.ref, *change.workloads, *map(str, change.objects)}
    own = [finding for finding in findings if breakdown.workload.ref in finding.affected and not finding.coincides]
    for finding in own:
        blamed = {str(finding.object), *finding.depends_on} - touched
        is_outside = "outside" in finding.facts or any(ref.startswith("Node/") for ref in blamed)
        is_dependency = any(case.by_ref[ref].health.healthy is False for ref in blamed & case.by_ref.keys())
        can_be_released = finding.cause.record.brought_by or finding.cause is Cause.CRASH_LOOP
        if is_outside or is_dependency or (is_minor(change) and not can_be_released):
            yield Alternative.CERTAIN, f"another finding ({finding.cause.label}) explains the failure"
    if own:
        yield Alternative.EFFECT, ""


def _has_replaced_healthy_pods(breakdown: Breakdown, change: Change) -> bool:
    """Apply the standard of an automatic rollback. While no capacity is lost, a release keeps its grace period."""
    workload = breakdown.workload
    was_healthy = any(abs(change.at - run.end) <= MIN_HEALTHY_RUN for run in _list_healthy_runs(breakdown))
    is_alone = [*map(str, change.objects)] == [workload.ref]
    return breakdown.at_start and was_healthy and is_alone and not workload.surges


def has_served_before(breakdown: Breakdown, change: Change) -> bool:
    """Return True if the workload is known to have worked just before the change."""
    workload = breakdown.workload
    ran_until_change = any(change.at - run.end <= MIN_HEALTHY_RUN for run in _list_healthy_runs(breakdown))
    # A crash is detected before Prometheus has seen the healthy run end.
    replaced = (edit.previous_revision for edit in change.edits if str(edit.object) == workload.ref)
    ran_until_change |= any(workload.history.has_served(revision) for revision in replaced if revision)
    return ran_until_change or any((fields.created(pod) or change.at) < change.at for pod in workload.ready)


def _list_healthy_runs(breakdown: Breakdown) -> list[HealthyRun]:
    return [run for run in read_healthy_runs(breakdown.workload) if run.end - run.start >= MIN_HEALTHY_RUN]
