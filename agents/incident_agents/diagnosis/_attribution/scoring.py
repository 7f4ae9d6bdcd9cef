"""Score each change on the request path against an outage's onset."""

from __future__ import annotations

import enum
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from datetime import timedelta

from incident_agents.diagnosis._attribution.candidates import list_candidates
from incident_agents.diagnosis._attribution.caveats import (
    has_recovered_since,
    iter_caveats,
    iter_restart_effects,
    was_in_outage,
)
from incident_agents.diagnosis._attribution.outages import Outage, build_request_graph
from incident_agents.diagnosis._attribution.replicas import AFFECTED, Replicas, iter_replicas
from incident_agents.diagnosis._attribution.traffic import find_traffic_change, has_usual_load, is_traffic_known
from incident_agents.diagnosis.case import Case
from incident_agents.diagnosis.finding import Finding
from incident_agents.diagnosis.ranking import CONFIDENCE_THRESHOLD
from incident_agents.diagnosis.symptoms.failure_rate import measure_failures
from incident_agents.diagnosis.topology.callers import known_services
from incident_agents.diagnosis.topology.calls import transitive_callees, transitive_callers
from incident_commander.api.causes import Cause
from incident_commander.api.detection import is_regression
from incident_commander.evidence._symptoms.symptom import Quantity
from incident_commander.evidence._workloads.calls import find_configured_calls
from incident_commander.evidence._workloads.changes import Change, ChangeKind
from incident_commander.evidence._workloads.ownership import selects_template
from incident_commander.evidence.config_state import readiness_changed_at
from incident_commander.evidence.evidence import reference
from incident_commander.evidence.kube import fields
from incident_commander.evidence.kube.revisions import pods_of_revision
from incident_commander.evidence.trim import event_time
from incident_commander.planning._approval.callers import describe_newer_caller
from incident_commander.ports import Object

_MAX_DELAY_SECONDS = 600
"""A change that took effect longer than this before the onset is no suspect."""
_PROPAGATION_SECONDS = 30
"""For a Service, route or replica count: DNS caches, proxies' reloads and open connections."""
_MAX_LOG_SKEW = timedelta(seconds=5)
_LOADED_BY_PODS = (ChangeKind.RELEASE, ChangeKind.CONFIG, ChangeKind.WORKLOAD)
_ONLY_NEW_PODS = "only the new pods are affected"
_WAS_HEALTHY = "the service was healthy for a while after that"


class Standing(enum.IntEnum):
    """How well a change explains an outage."""

    REFUTED = 0
    EARLIER = 1
    """The service was healthy for a while after the change."""
    PLAUSIBLE = 2
    MEASURED = 3


@dataclass(frozen=True, slots=True)
class Suspect:
    """A change with its standing, and the observation that limits or supports it."""

    change: Change
    standing: Standing
    reason: str = ""
    rival: Finding | None = None
    """A finding that explains the outage without the change."""
    counter_evidence: str = ""
    """A measurement that points away from the change. It does not clear the change, which still rivals others."""
    link: str = ""
    """How the failure itself points to the change."""

    @property
    def rests_on_timing(self) -> bool:
        """Whether an unrelated fault in the same scrape interval would give the same request metrics."""
        return not self.link and self.reason != _ONLY_NEW_PODS


def score_changes(case: Case, outage: Outage, findings: Sequence[Finding]) -> list[Suspect]:
    """Return the changes around the onset, best first. At most one has measured harm."""
    changes = _list_changes_since(case, outage.onset[0] - _MAX_DELAY_SECONDS)
    recent = (change for change in changes if _is_on_path(case, outage, change))
    suspects = [_apply_caveats(case, outage, _score(case, outage, change, findings)) for change in recent]
    suspects.sort(key=_rank, reverse=True)
    close = [suspect for suspect in suspects if suspect.standing >= Standing.PLAUSIBLE]
    # Restarting a changed workload is no second suspect. Restarting a dependency is: it may have lost its state.
    edited = {ref for s in close if s.change.kind is not ChangeKind.RESTART for ref in s.change.workloads}
    close = [s for s in close if s.change.kind is not ChangeKind.RESTART or not s.change.workloads <= edited]
    if len(close) > 1:
        for suspect in close:
            reason = next(_describe_rival_change(other.change) for other in close if other is not suspect)
            suspects[suspects.index(suspect)] = replace(suspect, standing=Standing.PLAUSIBLE, reason=reason)
    return sorted((_apply_log_onset(case, outage, suspect) for suspect in suspects), key=lambda s: -s.standing)


def _rank(suspect: Suspect) -> tuple[object, ...]:
    return suspect.standing, not suspect.counter_evidence, suspect.change.at


def list_unlinked_suspects(case: Case, outage: Outage) -> list[Suspect]:
    """Return the namespace's changes at the onset that are off the known path, which lacks addresses inside images."""
    changes = _list_changes_since(case, outage.onset[0] - _MAX_DELAY_SECONDS)
    return [
        Suspect(change, Standing.PLAUSIBLE, f"{outage.workload.short_ref} is not known to depend on it")
        for change in reversed(changes)
        if change.effective and change.main_edit.object.namespace == outage.workload.namespace
        if not _is_on_path(case, outage, change) and _score(case, outage, change, ()).standing >= Standing.PLAUSIBLE
    ]


def _list_changes_since(case: Case, since: float) -> list[Change]:
    """Include earlier edits that took effect late, such as a setting at the next restart."""
    return [c for c in list_candidates(case) if c.effective and c.effective[-1].end.timestamp() >= since]


def _apply_log_onset(case: Case, outage: Outage, suspect: Suspect) -> Suspect:
    """Demote a change if the logs, which date the onset better than a scrape, show that it does not coincide."""
    workloads = (case.by_ref[ref] for ref in outage.path.intersection(case.by_ref))
    logged = filter(None, (measure_failures(case, workload) for workload in workloads))
    # A time outside the series' onset is in another time zone, or belongs to another error.
    starts = [
        (failing.started_at, failing.log_started_at or failing.started_at)
        for failing in logged
        if failing.started_at and outage.onset[0] <= failing.started_at.timestamp() <= outage.onset[1]
    ]
    if not starts or suspect.standing < Standing.PLAUSIBLE or suspect.reason == _ONLY_NEW_PODS:
        return suspect
    (began, log_began), change = min(starts), suspect.change
    if change.at - began > _MAX_LOG_SKEW:
        return Suspect(change, Standing.REFUTED, "the logs show that the errors began before that")
    healthy_seconds = (began - max(log_began, change.effective[-1].end)).total_seconds()
    if change.kind in _LOADED_BY_PODS and healthy_seconds > _PROPAGATION_SECONDS and _is_abrupt(outage):
        return Suspect(change, Standing.EARLIER, _WAS_HEALTHY, suspect.rival, _WAS_HEALTHY)
    return suspect


def _apply_caveats(case: Case, outage: Outage, suspect: Suspect) -> Suspect:
    if suspect.standing is not Standing.MEASURED:
        return suspect
    caveats = list(iter_caveats(outage.symptom, outage.step))
    caveats += (
        f"it may be a mitigation: {reading.symptom.noun} at {reading.subject} was already beyond its threshold"
        for reading in outage.compared
        if reading.subject in outage.path and was_in_outage(reading.symptom, suspect.change.at.timestamp())
    )
    caveats += (
        f"it may be a mitigation: {reading.symptom.noun} at {reading.subject} improved with it"
        for reading in outage.compared
        if reading.subject in outage.path and has_recovered_since(case, outage, reading, suspect.change.at)
    )
    if suspect.change.kind is not ChangeKind.RESTART:
        restarted = {str(edit.object) for edit in suspect.change.edits if edit.revision} & outage.path
        for ref in sorted(restarted.intersection(case.by_ref)):
            caveats += iter_restart_effects(outage, case.by_ref[ref])
    caveats += (
        f"{reading.subject} refuses the requests, which may be intended"
        for reading in outage.stepped
        if reading.subject in suspect.change.workloads and reading.symptom.is_refusal
    )
    caveats += _iter_newer_indirect_callers(case, outage, suspect.change)
    caveats += _iter_hidden_dependencies(case, outage)
    if outage.symptom.may_be_one_scrape and not any(map(is_regression, case.source_alerts)):
        caveats.append("one bad scrape could explain it, as in a brief warm-up")
    return replace(suspect, standing=Standing.PLAUSIBLE, reason=caveats[0]) if caveats else suspect


def _iter_newer_indirect_callers(case: Case, outage: Outage, change: Change) -> Iterator[str]:
    """Describe later releases of the callers that the approval rules cannot see, such as those behind a proxy."""
    if change.kind in (ChangeKind.SCALING, ChangeKind.AUTOSCALER, ChangeKind.RESTART):
        return
    edits = (edit for other in _list_changes_since(case, outage.onset[0] - _MAX_DELAY_SECONDS) for edit in other.edits)
    released = {str(e.object) for e in edits if e.kind is ChangeKind.RELEASE and e.is_current and e.at >= change.at}
    for changed in (case.by_ref[ref] for ref in sorted(change.workloads.intersection(case.by_ref))):
        if callers := released & transitive_callers(build_request_graph(case), changed.ref) - change.workloads:
            services = (s for s in case.services(changed.namespace) if selects_template(s, changed.object))
            configured = {call.caller for call in find_configured_calls(case.topology, services)}
            for ref in sorted(callers.intersection(case.by_ref)):
                if ref not in configured or case.by_ref[ref].namespace != changed.namespace:
                    yield describe_newer_caller(ref)


def _iter_hidden_dependencies(case: Case, outage: Outage) -> Iterator[str]:
    """Describe the workloads off the known path that failed or changed at the onset, unless they serve normally."""
    known = outage.path.union(*(transitive_callers(build_request_graph(case), ref) for ref in outage.path))
    for workload, pod in case.unhealthy_pods:
        failed_at = (readiness_changed_at(pod) or case.now).timestamp()
        is_at_onset = outage.onset[0] - _PROPAGATION_SECONDS <= failed_at <= outage.onset[1] + _PROPAGATION_SECONDS
        if is_at_onset and workload.namespace == outage.workload.namespace and workload.ref not in known:
            yield f"{workload.short_ref} began failing at about the same time"
    for change in (suspect.change for suspect in list_unlinked_suspects(case, outage)):
        if change.workloads and not _is_measured_healthy(outage, change.workloads):
            yield _describe_rival_change(change)


def _describe_rival_change(change: Change) -> str:
    return f"{change.main_edit.object.short_ref} was {change.main_edit.verb} at about the same time"


def _is_on_path(case: Case, outage: Outage, change: Change) -> bool:
    """Return True if the change affects a workload on the path, or a Service that one of them calls."""
    callers = (case.by_ref[ref] for ref in outage.path if change.kind is ChangeKind.SERVICE and ref in case.by_ref)
    is_called = any(str(change.main_edit.object) in known_services(case, caller) for caller in callers)
    return is_called or bool((change.workloads | change.callers) & outage.path)


def _score(case: Case, outage: Outage, change: Change, findings: Sequence[Finding]) -> Suspect:
    rollouts = list(_iter_rollouts(case, outage, change))
    if outage.symptom.quantity.is_service_level and any(_has_only_new_pods_affected(*pair) for pair in rollouts):
        return Suspect(change, Standing.MEASURED, _ONLY_NEW_PODS)
    if reason := next(_iter_refutations(case, outage, change, rollouts), None):
        return Suspect(change, Standing.REFUTED, reason)
    rival = next((finding for finding in findings if _is_rival(case, outage, change, finding)), None)
    earliest, latest = outage.onset
    is_loaded_by_pods = change.kind in _LOADED_BY_PODS and change.main_edit.verb != "deleted"
    earliest -= 0 if is_loaded_by_pods else _PROPAGATION_SECONDS
    coincides = any(start.timestamp() <= latest and earliest <= end.timestamp() for start, end in change.effective)
    against = next(_iter_counter_evidence(case, outage, change, coincides=coincides), "") if is_loaded_by_pods else ""
    if not coincides or any(replicas.began_healthy(new_pods) for replicas, new_pods in rollouts):
        return Suspect(change, Standing.EARLIER, _WAS_HEALTHY, rival, against)
    if rival is not None:
        return Suspect(change, Standing.PLAUSIBLE, f"{rival.cause} would also explain it", rival, against)
    doubt = next(_iter_doubts(case, outage, change), "")
    return Suspect(change, Standing.PLAUSIBLE if doubt else Standing.MEASURED, doubt, None, against)


def _iter_counter_evidence(case: Case, outage: Outage, change: Change, *, coincides: bool) -> Iterator[str]:
    if not coincides and outage.symptom.quantity.is_service_level and _is_abrupt(outage):
        yield _WAS_HEALTHY
    graph = build_request_graph(case)
    dependants = change.workloads.union(*(transitive_callers(graph, ref) for ref in change.workloads))
    dependencies = {callee for ref in change.workloads for callee in transitive_callees(graph, ref)} - dependants
    for reading in outage.stepped:
        if reading.subject in dependencies and reading.exporter not in change.workloads:
            # A changed caller can overload its dependency, slow it with costlier requests, or be denied by it.
            symptom = reading.symptom
            if symptom.quantity is Quantity.ERROR_RATIO and not symptom.is_refusal and has_usual_load(symptom):
                yield f"the errors come from its dependency {reading.subject}, whose load did not surge"


def _is_abrupt(outage: Outage) -> bool:
    """Return True if the series jumped to its level. A leak or a backlog from an earlier change builds up instead."""
    step, symptom = outage.step, outage.symptom
    early = (value for at, value in symptom.points if 0 <= at - step.first_bad_at <= symptom.window_seconds)
    return max(map(step.scale, early), default=0) >= AFFECTED * step.scale(symptom.points[-1][1])


def _iter_rollouts(case: Case, outage: Outage, change: Change) -> Iterator[tuple[Replicas, Sequence[Object]]]:
    """Yield the per-pod series of each workload that the change rolled out, with the pods that it created."""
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


def _iter_refutations(
    case: Case, outage: Outage, change: Change, rollouts: Sequence[tuple[Replicas, Sequence[Object]]]
) -> Iterator[str]:
    if change.effective[0].start.timestamp() > outage.onset[1]:
        yield "the symptom began before that"
    for replicas, new_pods in rollouts:
        is_latest = replicas.workload.revisions[0] in (edit.revision for edit in change.edits)
        if len(change.edits) == 1 and is_latest and replicas.were_affected_without(new_pods):
            yield "the old pods were affected too"
        if any(pod in new_pods for pod in replicas.partition()[1]):
            yield "some of the new pods serve normally"
    if traffic := find_traffic_change(outage):
        yield traffic
    graph = build_request_graph(case)
    related = outage.path.union(*(transitive_callers(graph, ref) | {ref} for ref in change.workloads))
    unrelated = sorted({r.subject for r in outage.stepped if r.subject in case.by_ref} - related)
    if len(unrelated) > 1:
        yield f"{unrelated[0]} and other unrelated services got worse at the same time"


def _iter_doubts(case: Case, outage: Outage, change: Change) -> Iterator[str]:
    symptom, graph = outage.symptom, build_request_graph(case)
    if not symptom.quantity.is_service_level:
        yield "the value does not show that requests are served worse"
    elif not is_traffic_known(outage) and not symptom.is_total_failure:
        yield "no request rate shows whether the traffic changed"
    dependants = change.workloads.union(*(transitive_callers(graph, ref) for ref in change.workloads))
    for reading in outage.stepped:
        # A changed proxy can fail the requests that it counts for a backend, but not those that the backend counts.
        is_seen_by_proxy = reading.exporter in change.workloads
        if reading.subject in case.by_ref and reading.subject not in dependants and not is_seen_by_proxy:
            yield f"{reading.subject}, which does not depend on it, got worse too"
    for ref in sorted(outage.path.intersection(case.by_ref) - dependants):
        if case.list_unhealthy_pods(case.by_ref[ref]):
            yield f"the dependency {ref} is unhealthy"
    yield from _iter_scale_downs(case, outage, change)
    is_dependency = outage.workload.ref not in change.workloads and outage.workload.ref in dependants
    if is_dependency and change.kind is ChangeKind.RELEASE and _is_measured_healthy(outage, change.workloads):
        yield "its own requests are served as before"


def _iter_scale_downs(case: Case, outage: Outage, change: Change) -> Iterator[str]:
    """Describe each HPA that removed pods from the path at the onset. The timeline omits automatic scaling."""
    written = set(map(str, change.objects))
    for workload in (case.by_ref[ref] for ref in sorted(outage.path.intersection(case.by_ref))):
        for hpa in case.topology.autoscalers(workload.object):
            for event in () if reference(hpa) in written else case.events(hpa, "SuccessfulRescale"):
                at = (fields.parse_moment(event_time(event)) or case.now).timestamp()
                is_at_onset = outage.onset[0] - _PROPAGATION_SECONDS <= at <= outage.onset[1]
                if is_at_onset and "All metrics below target" in fields.text(event, "message"):
                    yield f"an autoscaler scaled {workload.short_ref} down at about the same time"


def _is_measured_healthy(outage: Outage, refs: frozenset[str]) -> bool:
    """Return True if the alert's quantity is steady at one of the workloads, and none of them got worse."""
    steady = (reading for reading in outage.steady if reading.symptom.quantity is outage.symptom.quantity)
    return any(r.subject in refs for r in steady) and not any(r.subject in refs for r in outage.stepped)


def _is_rival(case: Case, outage: Outage, change: Change, finding: Finding) -> bool:
    """Return True if a confident finding locates the fault in something that the change did not touch."""
    if finding.confidence < CONFIDENCE_THRESHOLD or finding.coincides or finding.cause.record.inferred:
        return False
    graph = build_request_graph(case)
    touched = change.workloads | set(map(str, change.objects))
    callers = touched.union(*(transitive_callers(graph, ref) for ref in change.workloads))
    if finding.depends_on & touched or finding.cause is Cause.DEPENDENCY_ADDRESS_WRONG:
        return False
    if finding.cause is Cause.APPLICATION_ERROR:
        # A backend that knows its public URL seems to call its proxy, but the alert's requests reach it afterwards.
        in_front = transitive_callees(graph | dict.fromkeys(touched, frozenset[str]()), outage.workload.ref)
        callers -= transitive_callees(graph, outage.workload.ref) - in_front - touched - {outage.workload.ref}
    if str(finding.object) not in callers:
        is_own_part = (
            str(finding.object).startswith(("Service/", "Ingress/", "Horizontal")) and finding.affected & touched
        )
        return not is_own_part and (finding.object is None or bool(finding.affected & outage.path))
    blamed = finding.depends_on & outage.path.union(*(transitive_callees(graph, ref) for ref in change.workloads))
    if blamed - callers:
        return not _is_measured_healthy(outage, blamed - callers)
    names_dependency = not blamed and not {"dependency", "unreachableHost"}.isdisjoint(finding.facts)
    return names_dependency or finding.cause is Cause.TRAFFIC_SURGE
