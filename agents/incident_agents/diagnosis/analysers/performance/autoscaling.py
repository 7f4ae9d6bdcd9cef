"""An autoscaler wants more replicas than its maximum allows."""

from __future__ import annotations

from collections.abc import Iterator
from datetime import datetime
from decimal import Decimal
from math import ceil
from typing import Any

from incident_agents.diagnosis.case import Case
from incident_agents.diagnosis.finding import Finding, Needs, Question, of_object
from incident_agents.diagnosis.metrics.measures import Measure
from incident_agents.diagnosis.metrics.movements import movements
from incident_agents.diagnosis.remedy import Remedy
from incident_agents.diagnosis.symptoms.presumed_callers import naming_callers
from incident_agents.diagnosis.topology.calls import above, calls
from incident_agents.diagnosis.workload import Workload
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.evidence import citing, fields, pods
from incident_commander.evidence.evidence import reference
from incident_commander.evidence.owners import custom_owner
from incident_commander.evidence.trim import event_time
from incident_commander.evidence.versions import versions_of
from incident_commander.ports import Object

QUESTION = Question(
    topic="autoscaling and disruption budgets",
    causes={Cause.HPA_AT_MAXIMUM},
    needs=Needs(kinds=(kinds.HORIZONTAL_POD_AUTOSCALER,)),
)
_MORE = 1.3


def analyse(case: Case) -> Iterator[Finding]:
    """One finding for each HPA at its maximum whose metrics still ask for more."""
    for hpa in case.evidence.of(kinds.HORIZONTAL_POD_AUTOSCALER):
        most = fields.integer(hpa, "spec", "maxReplicas")
        current = fields.integer(hpa, "status", "currentReplicas") or 0
        limited = fields.condition(hpa, "ScalingLimited")
        capped = limited.get("status") == "True" and limited.get("reason") == "TooManyReplicas"
        if most is not None and current >= most and capped:
            yield _finding(case, hpa, most, current)
        elif most is not None:
            yield from _missed(case, hpa, most, current)


def _cut(case: Case, hpa: Object, most: int, current: int) -> Object | None:
    """The event of replicas that are missing since somebody lowered its maximum or, by the journal, its minimum."""
    events = case.events(hpa, "SuccessfulRescale")
    known = versions_of(
        case.evidence.versions, kinds.HORIZONTAL_POD_AUTOSCALER, fields.namespace(hpa), fields.name(hpa)
    )
    if len(known) > 1 and case.fresh(known[0].at) and current < _least(known[1].content or {}):
        return next(iter(events), None)
    short = current >= most or current < _least(hpa)
    return next((event for event in events if short and _ABOVE in fields.text(event, "message")), None)


def _least(hpa: Object) -> int:
    return fields.integer(hpa, "spec", "minReplicas") or 1


_ABOVE = "above Spec.MaxReplicas"
"""https://github.com/kubernetes/kubernetes/blob/v1.35.0/pkg/controller/podautoscaler/horizontal.go"""


def _missed(case: Case, hpa: Object, most: int, current: int) -> Iterator[Finding]:
    """Who calls what it scales may wait for the replicas, also for those to come; its metrics tell nothing of that.

    So may one whom they call for their work. Not if he was ill before: then the maximum was lowered to spare him.
    """
    event, scaled = _cut(case, hpa, most, current), case.topology.scale_target(hpa)
    if event is None or scaled is None:
        return
    ref, cut_at = reference(scaled), fields.parse_moment(event_time(event))
    called = (case.by_ref[one] for one in calls(case).get(ref, ()) if one in case.by_ref)
    tied = {*above(calls(case), ref), *(w.ref for w in called if cut_at is not None and _well_until(case, w, cut_at))}
    tied |= {w.ref for w in naming_callers(case, case.by_ref[ref], cut_at)} if ref in case.by_ref else set()
    waiting = [w for w in case.workloads if w.ref in tied and case.sick_of(w) and not w.recent_release]
    if waiting:
        yield of_object(
            Cause.HPA_AT_MAXIMUM,
            hpa,
            confidence=76,
            summary=f"{reference(hpa)} runs {current} of at most {most} replicas since somebody lowered its bounds, "
            f"and {waiting[0].ref} waits for what it scales",
            evidence=(citing.of_event(event), citing.of_object(hpa, "spec.maxReplicas")),
            facts={"hpa": fields.name(hpa), "currentReplicas": str(current), "maxReplicas": str(most)},
            about=[scaled, *waiting],
        )


def _well_until(case: Case, workload: Workload, moment: datetime) -> bool:
    """Whether its sick pods stopped being ready after that moment, and none of them has crashed."""
    sick = case.sick_of(workload)
    turned = (fields.moment(fields.condition(pod, "Ready"), "lastTransitionTime") for pod in sick)
    crashed = any(container.restarts for pod in sick for container in pods.containers(pod))
    return not crashed and all(at is not None and at > moment for at in turned)


def _finding(case: Case, hpa: Object, most: int, current: int) -> Finding:
    pressure = _pressure(hpa)
    over = pressure >= _TOLERATED if pressure is not None else None
    # One number as minimum and maximum is a choice: it is at its maximum by day and night.
    pinned = fields.integer(hpa, "spec", "minReplicas") == most
    confidence = {True: 84, None: 40 if pinned else 72, False: 40}[over]
    scaled = case.topology.scale_target(hpa)
    members = [p for p in case.topology.pods_of(hpa) if not pods.terminating(p)]
    ready = sum(pods.ready(p) for p in members)
    if members and ready < len(members) / 2:
        confidence -= 30  # replicas that do not work make the metrics, not the load
    if scaled is not None and case.evidence.target is None and _as_always(case, reference(scaled)):
        confidence = min(confidence, 44)
    at = next(n for n, c in enumerate(fields.items(hpa, "status", "conditions")) if c.get("type") == "ScalingLimited")
    # One more than it needs: else it would be at its maximum again.
    suggested = max(ceil(current * (pressure or _TOLERATED)), most) + 1
    shown = ["spec.maxReplicas", "status.currentReplicas", f"status.conditions[{at}].reason"]
    shown += ["status.currentMetrics"] if over is not None else []
    return of_object(
        Cause.HPA_AT_MAXIMUM,
        hpa,
        confidence=confidence,
        summary=f"{reference(hpa)} runs {current} of at most {most} replicas and its metrics ask for more",
        evidence=tuple(citing.of_object(hpa, path) for path in shown),
        facts={
            "hpa": fields.name(hpa),
            "currentReplicas": str(current),
            "maxReplicas": str(most),
            "readyReplicas": str(ready),
        }
        | (_of_maker(hpa, most) or {"suggestedMaxReplicas": str(suggested)}),
        about=[scaled],
    )


def _of_maker(hpa: Object, most: int) -> dict[str, str]:
    """Advice where a custom resource keeps the HPA: https://keda.sh/docs/latest/reference/scaledobject-spec/."""
    if (made := custom_owner(hpa)) is None:
        return {}
    owner, kind = made
    setting = "maxReplicaCount" if owner.kind == "ScaledObject" else "the maximum"
    edit = f"kubectl edit {kind.resource} {owner.name} -n {fields.namespace(hpa)}"
    return {
        "remedy": Remedy(
            f"Raise {setting} of {owner.kind} {owner.name} from {most}, or see why it has more to do: {edit}",
            target=f"{owner.kind}/{owner.name}",
        ),
        "avoid": f"a change of the HPA: {owner.kind} {owner.name} takes it back",
    }


def _as_always(case: Case, scaled: str) -> bool:
    """Whether what it scales has no more to do than before, or is no slower for it.

    Some are at their maximum for years, and where as many requests as ever take longer it is not for want of replicas.
    """
    return any(
        own and all(m.rose < _MORE and not m.alerted for m in own)
        for measures in (_LOAD, _NOTICED)
        for own in [[m for m in movements(case) if m.subject == scaled and m.measure in measures]]
    )


_LOAD = (Measure.CPU, Measure.REQUESTS)
_NOTICED = (Measure.LATENCY,)


def _pressure(hpa: Object) -> Decimal | None:
    """How many times its target the metric is that asks for most; None when none can be compared.

    The controller wants as many times the replicas: https://kubernetes.io/docs/tasks/run-application/horizontal-pod-autoscale/#algorithm-details
    """
    wanted = {_metric_name(m): m for m in fields.items(hpa, "spec", "metrics")}
    answers: list[Decimal] = []
    for metric in fields.items(hpa, "status", "currentMetrics"):
        spec = wanted.get(_metric_name(metric))
        if spec is None:
            continue
        source = _source(metric)
        target, current = fields.mapping(_source(spec), "target"), fields.mapping(source, "current")
        for field in ("averageUtilization", "averageValue", "value"):
            aim, now = fields.quantity(target, field), fields.quantity(current, field)
            if aim and now is not None:
                answers.append(now / aim)
                break
    return max(answers, default=None)


_TOLERATED = Decimal("1.1")
"""The controller does not scale for less than a tenth (--horizontal-pod-autoscaler-tolerance)."""


def _source(metric: dict[str, Any]) -> dict[str, Any]:
    kind = fields.text(metric, "type")
    return fields.mapping(metric, kind[:1].lower() + kind[1:])


def _metric_name(metric: dict[str, Any]) -> tuple[str, str, str]:
    source = _source(metric)
    named = fields.text(source, "name") or fields.text(source, "metric", "name")
    return fields.text(metric, "type"), named, fields.text(source, "container")
