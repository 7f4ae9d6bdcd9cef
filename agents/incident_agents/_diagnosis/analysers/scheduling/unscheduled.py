"""Pending pods that no scheduler has processed.

A working scheduler binds a pod, or sets a condition and emits an event, within seconds. If neither happens, the
scheduler is down or the pod names one that does not exist.
"""

from collections.abc import Iterator
from datetime import datetime, timedelta

from incident_agents._diagnosis.analysers.scheduling.gates import find_gated_pods
from incident_agents._diagnosis.case import Case, group_by
from incident_agents._diagnosis.confidence import Basis, estimate
from incident_agents._diagnosis.finding import Finding, Needs, Question
from incident_agents._diagnosis.workload import Workload
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields, placement, pods
from incident_commander._facts.snapshot import citing
from incident_commander._facts.snapshot.evidence import build_target_ref, reference
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.meta import TargetRef

QUESTION = Question(
    topic="scheduling",
    causes={Cause.SCHEDULER_DOWN, Cause.RECONCILIATION_PAUSED},
    needs=Needs(events=True),
)

_SCHEDULING_TIMEOUT = timedelta(seconds=30)
_DEFAULT_SCHEDULER = "default-scheduler"


def analyse(case: Case) -> Iterator[Finding]:
    """Yield a finding for each scheduler that ignores its pods, and for each workload with gated pods."""
    yield from find_gated_pods(case)
    waiting = ((workload, pod) for workload, pod in case.unhealthy_pods if _is_ignored(case, pod))
    by_scheduler = group_by(waiting, lambda pair: fields.text(pair[1], "spec", "schedulerName") or _DEFAULT_SCHEDULER)
    for scheduler, ignored in by_scheduler.items():
        yield _build_finding(case, scheduler, ignored)


def _is_ignored(case: Case, pod: Object) -> bool:
    if pods.phase(pod) != "Pending" or fields.text(pod, "spec", "nodeName") or pods.is_terminating(pod):
        return False
    if fields.condition(pod, "PodScheduled") or fields.items(pod, "spec", "schedulingGates"):
        return False
    created = fields.created(pod)
    return (
        created is not None and case.now - created >= _SCHEDULING_TIMEOUT and not case.events(pod, "FailedScheduling")
    )


def _build_finding(case: Case, scheduler: str, ignored: list[tuple[Workload, Object]]) -> Finding:
    """Build the finding for pending pods that the scheduler has not processed."""
    pending = [pod for _, pod in ignored]
    since = min(at for p in pending if (at := fields.created(p)) is not None)
    later_binding = _find_later_binding(case, since) if scheduler == _DEFAULT_SCHEDULER else None
    object_, facts = _find_scheduler_node(case, scheduler)
    names = ", ".join(fields.name(p) for p in pending[:3])
    evidence = [citing.cite_object(p, "status.phase") for p in pending[:3]]
    evidence += [citing.cite_object(p, "metadata.creationTimestamp") for p in pending[:2]]
    lease = case.find(kinds.LEASE, "kube-system", "kube-scheduler")
    if lease is not None and scheduler == _DEFAULT_SCHEDULER:
        evidence.append(citing.cite_object(lease, "spec.renewTime"))
    waited = int((case.now - since).total_seconds())
    summary = f"{scheduler} has not processed {names}: no node assigned and no reason reported for {waited} s"
    if later_binding is not None:
        summary += "; but it has bound other pods since"
        evidence.append(citing.cite_event(later_binding))
    return Finding(
        cause=Cause.SCHEDULER_DOWN,
        object=object_,
        confidence=estimate(Basis.OBSERVED, scheduler == _DEFAULT_SCHEDULER, impact=later_binding is None),
        summary=summary,
        evidence=tuple(evidence),
        facts=facts | {"reason": f"no scheduling attempt for pod {fields.name(pending[0])}"},
        affected=frozenset({*(reference(p) for p in pending), *(w.ref for w, _ in ignored)}),
    )


def _find_later_binding(case: Case, since: datetime) -> Object | None:
    """Return a Scheduled event from well after ``since``, which shows that the scheduler works, or None."""
    for event in case.evidence.list_objects(kinds.EVENT):
        at = fields.moment(event, "lastTimestamp") or fields.moment(event, "eventTime")
        if fields.text(event, "reason") == "Scheduled" and at is not None and at > since + timedelta(seconds=15):
            return event
    return None


def _find_scheduler_node(case: Case, scheduler: str) -> tuple[TargetRef | None, dict[str, str]]:
    """Return the reference and facts of the scheduler's node, from its lease, its pod or the control plane role."""
    if scheduler != _DEFAULT_SCHEDULER:
        return None, {}
    lease = case.find(kinds.LEASE, "kube-system", "kube-scheduler")
    holder = fields.text(lease, "spec", "holderIdentity").rpartition("_")[0] if lease is not None else ""
    running = {
        fields.text(p, "spec", "nodeName")
        for p in case.evidence.list_objects(kinds.POD)
        if fields.text(p, "metadata", "labels", "component") == "kube-scheduler"
        or fields.name(p).startswith("kube-scheduler-")
    }
    nodes = case.evidence.list_objects(kinds.NODE)
    for candidates in (
        [n for n in nodes if fields.name(n) == holder],
        [n for n in nodes if fields.name(n) in running],
        [n for n in nodes if placement.is_control_plane(n)],
    ):
        if candidates:
            return build_target_ref(candidates[0]), {"node": fields.name(candidates[0])}
    return None, {}
