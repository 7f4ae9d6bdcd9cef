"""Compare a change with the step in the series of failed or slow requests."""

from collections.abc import Iterator, Sequence, Set
from datetime import timedelta

from incident_agents._diagnosis.attribution.alternatives import iter_alternatives
from incident_agents._diagnosis.attribution.candidates import is_undo
from incident_agents._diagnosis.attribution.caveats import iter_change_caveats
from incident_agents._diagnosis.attribution.change_sets import (
    APPLIED_TOGETHER,
    DEPLOYED_TOGETHER,
    find_basis,
    iter_sibling_links,
    list_deployed_with,
    list_siblings,
)
from incident_agents._diagnosis.attribution.effects import adds_capacity, is_new_client
from incident_agents._diagnosis.attribution.links import iter_links, iter_neighbour_links, logs_another_error
from incident_agents._diagnosis.attribution.outages import Outage, list_dependants
from incident_agents._diagnosis.attribution.replicas import AFFECTED, NORMAL, Replicas, iter_replicas
from incident_agents._diagnosis.attribution.suspect import Observation, Suspect
from incident_agents._diagnosis.attribution.traffic import is_traffic_known
from incident_agents._diagnosis.attribution.trials import find_outlasted_revert
from incident_agents._diagnosis.attribution.workers import list_producers
from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.finding import Finding
from incident_agents._diagnosis.symptoms.failure_rate import measure_failures
from incident_agents._diagnosis.topology.callers import known_services
from incident_commander._core.ports import Object
from incident_commander._core.tables.attribution.facts import Alternative, Harm, Link, Reach, Timing
from incident_commander._facts.changes.change_sets import Basis
from incident_commander._facts.changes.edits import ChangeKind
from incident_commander._facts.changes.timing import PROPAGATION_SECONDS, compare_with_step, is_loaded_by_pods
from incident_commander._facts.changes.workload_changes import Change
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.revisions import pods_of_revision
from incident_commander._facts.metrics.symptoms.symptom import Quantity, Symptom
from incident_commander.api.forwarding import describe_caller_report

_MAX_LOG_SKEW = timedelta(seconds=5)
_WAS_HEALTHY = "the service was healthy for a while after that"
_WAS_HIDDEN = "it is suspected only because another change's revert did not end the failure"
_Rollout = tuple[Replicas, Sequence[Object]]
"""The per-pod series of a workload that the change rolled out, and the pods that it created."""


def observe_requests(
    case: Case, outage: Outage, change: Change, findings: Sequence[Finding], broken: Set[str]
) -> Iterator[Observation]:
    """Yield the facts of a change. ``broken`` are the workloads whose pods fail."""
    timing = compare_with_step(change, outage.onset, is_abrupt=is_abrupt(outage))
    if timing is Timing.OUTLIVED:
        return
    is_hidden = timing is Timing.LATER and _was_hidden(case, outage, change)
    if is_hidden:
        yield Timing.HIDDEN, _WAS_HIDDEN
    rollouts = [] if is_hidden else list(_iter_rollouts(case, outage, change))  # All pods failed, with it or not.
    if any(_has_only_new_pods_affected(*rollout) for rollout in rollouts):
        yield Link.PROOF, "only the new pods are affected"
        yield from ((Timing.AT_ONSET, ""), (Reach.FITS, ""), (Alternative.NONE, ""))
    yield from _iter_timing(outage, change, timing, rollouts)
    yield from iter_links(case, change, outage.path - broken, findings)
    is_on_path = _is_on_path(case, outage, change)
    yield from [(Link.PATH, "")] if is_on_path else iter_neighbour_links(case, change, outage.path)
    if _shapes_requests(case, outage, change):
        yield Link.NEIGHBOUR, f"only the timing and its calls to {outage.workload.short_ref} link them"
    if outage.symptom.queue and is_loaded_by_pods(change) and change.workloads & list_producers(case, outage.workload):
        yield Link.NEIGHBOUR, f"only the timing and the messages that it sends to {outage.workload.short_ref} link them"
    yield from iter_sibling_links(case, change, outage.path)
    yield Link.NONE, f"{outage.workload.short_ref} is not known to depend on it"
    yield from ((Reach.MISFITS, note) for note in _iter_misfits(case, outage, change, rollouts, broken))
    yield from ((Reach.UNCERTAIN, note) for note in _iter_wider_failures(case, outage, change))
    yield from iter_alternatives(case, outage, change, findings, broken)
    yield from _iter_harm(case, outage, change, broken)


def observe_logs(case: Case, outage: Outage, suspect: Suspect) -> Iterator[Observation]:
    """Yield what the logs hold against a change. They date the onset better than a scrape does."""
    change = suspect.change
    if not suspect.link and logs_another_error(case, change, outage.path):
        yield Reach.MISFITS, "the logs show another kind of error"
    logged = filter(None, (measure_failures(case, case.by_ref[ref]) for ref in outage.path.intersection(case.by_ref)))
    # A time outside the series' onset is in another time zone, or belongs to another error.
    starts = [
        (failing.started_at, failing.log_started_at or failing.started_at)
        for failing in logged
        if failing.started_at and outage.onset[0] <= failing.started_at.timestamp() <= outage.onset[1]
    ]
    if not starts or suspect.facts.timing is not Timing.AT_ONSET or suspect.facts.link is Link.PROOF:
        return
    began, log_began = min(starts)
    if change.at - began > _MAX_LOG_SKEW and not suspect.link:
        yield Timing.LATER, "the logs show that the errors began before that"
    healthy_seconds = (began - max(log_began, change.effective[-1].end)).total_seconds()
    if is_loaded_by_pods(change) and healthy_seconds > PROPAGATION_SECONDS and is_abrupt(outage):
        yield Timing.EARLIER, _WAS_HEALTHY


def _was_hidden(case: Case, outage: Outage, change: Change) -> bool:
    """Return True for a user's edit between the onset and a failed revert, unless it looks like a mitigation."""
    if not change.effective or change.is_own or (reverted_at := find_outlasted_revert(case, outage)) is None:
        return False
    is_mitigation = is_undo(case, change) or adds_capacity(change)
    return change.at <= reverted_at + timedelta(seconds=PROPAGATION_SECONDS) and not is_mitigation


def _iter_timing(outage: Outage, change: Change, timing: Timing, rollouts: Sequence[_Rollout]) -> Iterator[Observation]:
    if timing is Timing.LATER:
        relapse = _find_relapse(outage)
        if relapse and compare_with_step(change, relapse, is_abrupt=True) is Timing.AT_ONSET:
            yield from ((Timing.AT_ONSET, ""), (Harm.DOUBTFUL, "the service had failed briefly before"))
        yield timing, describe_late_change(outage.symptom, change)
    elif timing is Timing.AT_ONSET and any(replicas.began_healthy(new_pods) for replicas, new_pods in rollouts):
        yield Timing.DELAYED, _WAS_HEALTHY
    yield timing, _WAS_HEALTHY


def describe_late_change(symptom: Symptom, change: Change) -> str:
    """Say why a change came too late, without contradicting the reported times of the change and the symptom."""
    began_at = symptom.step.first_bad_at if symptom.step else 0
    if began_at < change.at.timestamp():
        return "the symptom began before that"
    if not change.effective or began_at < change.effective[0].start.timestamp():
        return "no pod had loaded it when the symptom began"
    return "another series on the requests' path had already got worse"


def _find_relapse(outage: Outage) -> tuple[float, float] | None:
    """Return when the failure returned, if its first episode was no longer than the healthy period after it."""
    step, symptom = outage.step, outage.symptom
    normal = [at for at, value in symptom.points if at > step.first_bad_at and step.scale(value) <= NORMAL]
    bad = [at for at, _ in symptom.points if normal and at > normal[0] and at not in normal]
    if not bad or bad[0] < normal[-1] or normal[0] - step.first_bad_at - symptom.window_seconds > bad[0] - normal[0]:
        return None
    return normal[-1] - (step.last_normal_at - outage.onset[0]), bad[0]


def is_abrupt(outage: Outage) -> bool:
    """Return True if requests jumped to their level. A leak or a backlog from an earlier change builds up instead."""
    step, symptom = outage.step, outage.symptom
    early = (value for at, value in symptom.points if 0 <= at - step.first_bad_at <= symptom.window_seconds)
    has_jumped = max(map(step.scale, early), default=0) >= AFFECTED * step.scale(symptom.points[-1][1])
    return has_jumped and symptom.quantity.is_service_level


def _is_on_path(case: Case, outage: Outage, change: Change) -> bool:
    """Return True if the change affects a workload on the path, or a Service that one of them calls."""
    callers = (case.by_ref[ref] for ref in outage.path if change.kind is ChangeKind.SERVICE and ref in case.by_ref)
    is_called = any(str(change.main_edit.object) in known_services(case, caller) for caller in callers)
    is_reached = bool((change.workloads | change.callers) & outage.path) and not is_new_client(case, change.main_edit)
    return is_called or is_reached


def _shapes_requests(case: Case, outage: Outage, change: Change) -> bool:
    """Return True if a caller was changed, and its requests are now refused or no longer arrive."""
    symptom = outage.symptom
    depends_on_caller = symptom.is_refusal or (symptom.quantity is Quantity.RATE and symptom.sign < 0)
    callers = list_dependants(case, frozenset({outage.workload.ref})) - outage.path
    return depends_on_caller and is_loaded_by_pods(change) and not callers.isdisjoint(change.workloads)


def _iter_rollouts(case: Case, outage: Outage, change: Change) -> Iterator[_Rollout]:
    for edit in change.edits:
        workload = case.by_ref.get(str(edit.object))
        # A StatefulSet's new pods continue the series of the old ones.
        if workload and workload.kind != "StatefulSet" and edit.revision and edit.is_current:
            revisions = (revision for revision in workload.revisions if revision.number >= edit.revision.number)
            new_pods = [pod for revision in revisions for pod in pods_of_revision(revision, workload.pods)]
            yield from ((replicas, new_pods) for replicas in iter_replicas(outage, workload))


def _has_only_new_pods_affected(replicas: Replicas, new_pods: Sequence[Object]) -> bool:
    if not replicas.are_comparable:
        return False
    affected, normal = (set(map(fields.name, pods)) for pods in replicas.partition())
    new = set(map(fields.name, new_pods))
    return bool(affected and normal) and affected <= new and not normal & new and not replicas.began_healthy(new_pods)


def _iter_misfits(
    case: Case, outage: Outage, change: Change, rollouts: Sequence[_Rollout], broken: Set[str]
) -> Iterator[str]:
    for replicas, new_pods in rollouts:
        is_latest = replicas.workload.revisions[0] in (edit.revision for edit in change.edits)
        if len(change.edits) == 1 and is_latest and replicas.were_affected_without(new_pods):
            yield "the old pods were affected too"
        if any(pod in new_pods for pod in replicas.partition()[1]):
            yield "some of the new pods serve normally"
    dependants = list_dependants(case, change.workloads | change.callers)
    related = dependants | list_deployed_with(case, change) | list_dependants(case, list_siblings(case, change))
    unrelated = sorted({r.subject for r in outage.stepped if r.subject in case.by_ref} - related - outage.path)
    if len(unrelated) > 1:
        yield f"{unrelated[0]} and other unrelated services got worse at the same time"
    reached = dependants | list_siblings(case, change)
    if failing := sorted(broken & outage.path - (frozenset() if change.kind is ChangeKind.ROUTE else reached)):
        yield f"the pods of {failing[0]} fail, which do not depend on it"
    is_connected = _is_on_path(case, outage, change) or _shapes_requests(case, outage, change)
    is_connected |= not outage.path.isdisjoint(list_siblings(case, change))
    if not is_connected and outage.is_healthy_at(change.workloads):
        yield "only its callers fail, while its own metrics are normal"


def _iter_wider_failures(case: Case, outage: Outage, change: Change) -> Iterator[str]:
    dependants = list_dependants(case, change.workloads | change.callers)
    for reading in outage.stepped if _is_on_path(case, outage, change) else ():
        # A changed proxy can fail the requests that it counts for a backend, but not those that the backend counts.
        is_seen_by_proxy = reading.exporter in change.workloads
        if reading.subject not in case.by_ref or reading.subject in dependants or is_seen_by_proxy:
            continue
        if reading.subject not in list_deployed_with(case, change):
            yield f"{reading.subject}, which does not depend on it, got worse too"
        elif find_basis(case, change) is Basis.TIME:
            yield APPLIED_TOGETHER
    is_dependency = outage.workload.ref in dependants - change.workloads
    if is_dependency and change.kind is ChangeKind.RELEASE and outage.is_healthy_at(change.workloads):
        yield "only its callers fail, while its own metrics are normal"


def _iter_harm(case: Case, outage: Outage, change: Change, broken: Set[str]) -> Iterator[Observation]:
    symptom, changed = outage.symptom, change.workloads & outage.path - broken
    if any(w.active_pods and not w.ready for w in case.workloads if w.ref in changed):
        yield Harm.NONE, "its new pods are still starting"
    if not symptom.quantity.is_service_level:
        yield Harm.INDIRECT, "the value does not show that requests are served worse"
    if outage.forwarded is not None:
        yield Harm.DOUBTFUL, describe_caller_report(outage.forwarded)
    if not is_traffic_known(outage) and not symptom.is_total_failure:
        yield Harm.DOUBTFUL, "no request rate shows whether the traffic changed"
    other_parts = list_deployed_with(case, change) - list_dependants(case, change.workloads | change.callers)
    if any(reading.subject in other_parts for reading in outage.stepped):
        yield Harm.DOUBTFUL, DEPLOYED_TOGETHER
    yield from ((Harm.DOUBTFUL, caveat) for caveat in iter_change_caveats(case, outage, change))
