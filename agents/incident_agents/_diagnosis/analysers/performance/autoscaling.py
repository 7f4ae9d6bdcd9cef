"""An HPA needs more replicas than maxReplicas allows."""

from collections.abc import Iterator
from datetime import datetime
from decimal import Decimal
from math import ceil
from typing import Any

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.confidence import Basis, estimate
from incident_agents._diagnosis.finding import Finding, Needs, Question, build_object_finding
from incident_agents._diagnosis.remedy import Remedy
from incident_agents._diagnosis.symptoms.presumed_callers import find_callers_by_log
from incident_agents._diagnosis.topology.calls import build_call_graph, transitive_callers
from incident_agents._diagnosis.workload import Workload
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.kube.owners import custom_owner
from incident_commander._facts.kube.versions import list_versions
from incident_commander._facts.redaction.trim import event_time
from incident_commander._facts.snapshot import citing
from incident_commander._facts.snapshot.evidence import reference
from incident_commander.api import kinds
from incident_commander.api.causes import Cause

QUESTION = Question(
    topic="autoscaling and disruption budgets",
    causes={Cause.HPA_AT_MAXIMUM},
    needs=Needs(kinds=(kinds.HORIZONTAL_POD_AUTOSCALER,)),
)


def analyse(case: Case) -> Iterator[Finding]:
    """Yield a finding for each HPA that is capped at maxReplicas or whose lowered bounds affect other workloads."""
    for hpa in case.evidence.list_objects(kinds.HORIZONTAL_POD_AUTOSCALER):
        max_replicas = fields.integer(hpa, "spec", "maxReplicas")
        current = fields.integer(hpa, "status", "currentReplicas") or 0
        limited = fields.condition(hpa, "ScalingLimited")
        capped = limited.get("status") == "True" and limited.get("reason") == "TooManyReplicas"
        if max_replicas is not None and current >= max_replicas and capped:
            yield _build_finding(case, hpa, max_replicas, current)
        elif max_replicas is not None:
            yield from _check_lowered_bounds(case, hpa, max_replicas, current)


def _find_scale_down_event(case: Case, hpa: Object, max_replicas: int, current: int) -> Object | None:
    """Return the rescale event caused by lowering maxReplicas or, according to the change journal, minReplicas."""
    events = case.events(hpa, "SuccessfulRescale")
    versions = list_versions(
        case.evidence.versions, kinds.HORIZONTAL_POD_AUTOSCALER, fields.namespace(hpa), fields.name(hpa)
    )
    if len(versions) > 1 and case.fresh(versions[0].at) and current < _min_replicas(versions[1].content or {}):
        return next(iter(events), None)
    constrained = current >= max_replicas or current < _min_replicas(hpa)
    return next(
        (event for event in events if constrained and _ABOVE_MAX_MESSAGE in fields.text(event, "message")), None
    )


def _min_replicas(hpa: Object) -> int:
    return fields.integer(hpa, "spec", "minReplicas") or 1


_ABOVE_MAX_MESSAGE = "above Spec.MaxReplicas"
"""https://github.com/kubernetes/kubernetes/blob/v1.35.0/pkg/controller/podautoscaler/horizontal.go"""


def _check_lowered_bounds(case: Case, hpa: Object, max_replicas: int, current: int) -> Iterator[Finding]:
    """Yield a finding if related workloads are unhealthy after the HPA's bounds were lowered.

    Callers may be waiting for the removed replicas, which the HPA's metrics do not show. So may a dependency that hands
    out work, unless it was already unhealthy: then the maximum was probably lowered to protect it.
    """
    event, scaled = _find_scale_down_event(case, hpa, max_replicas, current), case.topology.scale_target(hpa)
    if event is None or scaled is None:
        return
    ref, lowered_at = reference(scaled), fields.parse_moment(event_time(event))
    callees = (case.by_ref[callee] for callee in build_call_graph(case).get(ref, ()) if callee in case.by_ref)
    related = {
        *transitive_callers(build_call_graph(case), ref),
        *(w.ref for w in callees if lowered_at is not None and _was_healthy_until(case, w, lowered_at)),
    }
    related |= {w.ref for w in find_callers_by_log(case, case.by_ref[ref], lowered_at)} if ref in case.by_ref else set()
    waiting = [w for w in case.workloads if w.ref in related and case.list_unhealthy_pods(w) and not w.recent_release]
    if waiting:
        yield build_object_finding(
            Cause.HPA_AT_MAXIMUM,
            hpa,
            confidence=estimate(Basis.OBSERVED),
            summary=(
                f"{reference(hpa)} runs {current} of at most {max_replicas} replicas since its bounds were lowered, "
                f"and {waiting[0].ref} is waiting for the scaled workload"
            ),
            evidence=(citing.cite_event(event), citing.cite_object(hpa, "spec.maxReplicas")),
            facts={"hpa": fields.name(hpa), "currentReplicas": str(current), "maxReplicas": str(max_replicas)},
            affected=[scaled, *waiting],
        )


def _was_healthy_until(case: Case, workload: Workload, moment: datetime) -> bool:
    """Return True if all unhealthy pods became unready after ``moment`` and none has restarted."""
    unhealthy = case.list_unhealthy_pods(workload)
    transitions = (fields.moment(fields.condition(pod, "Ready"), "lastTransitionTime") for pod in unhealthy)
    crashed = any(container.restarts for pod in unhealthy for container in pods.containers(pod))
    return not crashed and all(at is not None and at > moment for at in transitions)


def _build_finding(case: Case, hpa: Object, max_replicas: int, current: int) -> Finding:
    """Build the finding for an HPA at its maximum replica count."""
    usage_ratio = _max_usage_ratio(hpa)
    above_target = usage_ratio >= _TOLERANCE_RATIO if usage_ratio is not None else None
    # With minReplicas equal to maxReplicas, running at the maximum is intentional.
    pinned = fields.integer(hpa, "spec", "minReplicas") == max_replicas
    confidence = estimate(
        Basis.OBSERVED,
        above_target,
        gaps=above_target is None,
        impact=not pinned if above_target is None else above_target,
    )
    scaled = case.topology.scale_target(hpa)
    members = [p for p in case.topology.pods_of(hpa) if not pods.is_terminating(p)]
    ready = sum(pods.is_ready(p) for p in members)
    if members and ready < len(members) / 2:
        confidence = estimate(confidence, alternatives=2, gaps=1)  # startup or a failure may drive the metrics
    condition_index = next(
        n for n, c in enumerate(fields.items(hpa, "status", "conditions")) if c.get("type") == "ScalingLimited"
    )
    # Add one replica of headroom so that the HPA is not immediately at its maximum again.
    suggested = max(ceil(current * (usage_ratio or _TOLERANCE_RATIO)), max_replicas) + 1
    cited_paths = ["spec.maxReplicas", "status.currentReplicas", f"status.conditions[{condition_index}].reason"]
    cited_paths += ["status.currentMetrics"] if above_target is not None else []
    return build_object_finding(
        Cause.HPA_AT_MAXIMUM,
        hpa,
        confidence=confidence,
        summary=f"{reference(hpa)} runs {current} of at most {max_replicas} replicas and its metrics require more",
        evidence=tuple(citing.cite_object(hpa, path) for path in cited_paths),
        facts={
            "hpa": fields.name(hpa),
            "currentReplicas": str(current),
            "maxReplicas": str(max_replicas),
            "readyReplicas": str(ready),
        }
        | (_owner_advice(hpa, max_replicas) or {"suggestedMaxReplicas": str(suggested)}),
        affected=[scaled],
    )


def _owner_advice(hpa: Object, max_replicas: int) -> dict[str, str]:
    """Return advice for an HPA managed by a custom resource.

    https://keda.sh/docs/latest/reference/scaledobject-spec/
    """
    if (ownership := custom_owner(hpa)) is None:
        return {}
    owner, kind = ownership
    setting = "maxReplicaCount" if owner.kind == "ScaledObject" else "the maximum"
    edit = f"kubectl edit {kind.resource} {owner.name} -n {fields.namespace(hpa)}"
    return {
        "remedy": Remedy(
            f"Raise {setting} of {owner.kind} {owner.name} from {max_replicas}, or find out why the load increased: "
            f"`{edit}`",
            target=f"{owner.kind}/{owner.name}",
        ),
        "avoid": f"editing the HPA: {owner.kind} {owner.name} reverts the change",
    }


def _max_usage_ratio(hpa: Object) -> Decimal | None:
    """Return the highest ratio of a metric's current value to its target, or None if none is comparable.

    The controller multiplies the replica count by this ratio:
    https://kubernetes.io/docs/tasks/run-application/horizontal-pod-autoscale/#algorithm-details
    """
    specs = {_metric_name(m): m for m in fields.items(hpa, "spec", "metrics")}
    ratios: list[Decimal] = []
    for metric in fields.items(hpa, "status", "currentMetrics"):
        spec = specs.get(_metric_name(metric))
        if spec is None:
            continue
        source = _metric_source(metric)
        target, current = fields.mapping(_metric_source(spec), "target"), fields.mapping(source, "current")
        for field in ("averageUtilization", "averageValue", "value"):
            target_value, current_value = fields.quantity(target, field), fields.quantity(current, field)
            if target_value and current_value is not None:
                ratios.append(current_value / target_value)
                break
    return max(ratios, default=None)


_TOLERANCE_RATIO = Decimal("1.1")
"""The controller ignores deviations below 10% (--horizontal-pod-autoscaler-tolerance)."""


def _metric_source(metric: dict[str, Any]) -> dict[str, Any]:
    kind = fields.text(metric, "type")
    return fields.mapping(metric, kind[:1].lower() + kind[1:])


def _metric_name(metric: dict[str, Any]) -> tuple[str, str, str]:
    source = _metric_source(metric)
    name = fields.text(source, "name") or fields.text(source, "metric", "name")
    return fields.text(metric, "type"), name, fields.text(source, "container")
