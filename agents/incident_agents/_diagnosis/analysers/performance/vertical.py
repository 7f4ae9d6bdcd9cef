"""A VerticalPodAutoscaler recommends more than a container's limit, has no recommendation, or evicts repeatedly."""

from collections.abc import Iterator
from decimal import Decimal

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.confidence import Basis, estimate
from incident_agents._diagnosis.finding import Finding, Needs, Question, build_object_finding, build_workload_finding
from incident_agents._diagnosis.workload import Workload
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.redaction.lines import clean_line
from incident_commander._facts.snapshot import citing
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.quantity import format_memory
from incident_commander.api.statement import Citation

QUESTION = Question(
    topic="autoscaling and disruption budgets",
    causes={Cause.HPA_CANNOT_SCALE, Cause.MEMORY_LIMIT_TOO_LOW},
    needs=Needs(kinds=(kinds.VERTICAL_POD_AUTOSCALER,), events=True),
)

_FAILURE_CONDITIONS = ("NoPodsMatched", "ConfigUnsupported", "FetchingHistory")
"""Conditions that indicate a problem when True. RecommendationProvided indicates one when False."""
_MIN_EVICTIONS = 3
_UPDATING_MODES = ("", "Auto", "Recreate", "InPlaceOrRecreate", "InPlace")
"""Update modes that change running pods, unlike Initial and Off."""


def analyse(case: Case) -> Iterator[Finding]:
    """Yield findings for malfunctioning VPAs and for containers whose memory limit is below the recommendation."""
    for vpa in case.evidence.list_objects(kinds.VERTICAL_POD_AUTOSCALER):
        workload = _find_target(case, vpa)
        yield from _check_conditions(vpa, workload)
        if workload is not None:
            yield from _check_evictions(case, vpa, workload)
            yield from _check_memory_recommendation(vpa, workload)


def _find_target(case: Case, vpa: Object) -> Workload | None:
    ref = fields.mapping(vpa, "spec", "targetRef")
    return case.by_ref.get(f"{fields.text(ref, 'kind')}/{fields.namespace(vpa)}/{fields.text(ref, 'name')}")


def _check_conditions(vpa: Object, workload: Workload | None) -> Iterator[Finding]:
    for n, condition in enumerate(fields.items(vpa, "status", "conditions")):
        type_, status = fields.text(condition, "type"), fields.text(condition, "status")
        not_provided = type_ == "RecommendationProvided" and status == "False"
        if not_provided or (type_ in _FAILURE_CONDITIONS[:2] and status == "True"):
            reason = clean_line(fields.text(condition, "reason") or type_)[:200]
            problem = f"cannot provide a recommendation ({type_}: {fields.text(condition, 'message') or reason})"
            cited = [citing.cite_object(vpa, f"status.conditions[{n}].{field}") for field in ("type", "message")]
            yield _build_vpa_finding(vpa, workload, estimate(Basis.OBSERVED, gaps=2), problem, cited, reason)
            return


def _build_vpa_finding(
    vpa: Object, workload: Workload | None, confidence: int, problem: str, cited: list[Citation], reason: str
) -> Finding:
    return build_object_finding(
        Cause.HPA_CANNOT_SCALE,
        vpa,
        confidence=confidence,
        summary=f"VerticalPodAutoscaler {fields.name(vpa)} {problem}",
        evidence=cited,
        facts={"vpa": fields.name(vpa), "reason": reason},
        affected=[workload],
    )


def _check_evictions(case: Case, vpa: Object, workload: Workload) -> Iterator[Finding]:
    """Yield a finding if the VPA keeps evicting pods, which indicates an unstable recommendation."""
    events = case.events_of("Pod", fields.namespace(vpa), "EvictedByVPA")
    evicted = [e for e in events if fields.text(e, "involvedObject", "name").startswith(f"{workload.name}-")]
    if sum(fields.integer(e, "count") or 1 for e in evicted) >= _MIN_EVICTIONS:
        problem = f"has evicted pods of {workload.ref} {len(evicted)} times within an hour"
        cited = [citing.cite_event(e) for e in evicted[:3]]
        yield _build_vpa_finding(vpa, workload, estimate(Basis.OBSERVED, gaps=2), problem, cited, "EvictsAgain")


def _check_memory_recommendation(vpa: Object, workload: Workload) -> Iterator[Finding]:
    """Yield a finding if the VPA's lower bound, which reflects days of usage, exceeds a container's memory limit."""
    applies = fields.text(vpa, "spec", "updatePolicy", "updateMode") in _UPDATING_MODES
    for n, recommendation in enumerate(fields.items(vpa, "status", "recommendation", "containerRecommendations")):
        name = fields.text(recommendation, "containerName")
        pod = next(iter(workload.active_pods), None)
        container = pods.container(pod, name) if pod is not None else None
        if pod is None or container is None:
            continue
        limit = fields.quantity(container.spec, "resources", "limits", "memory")
        lower_bound = fields.quantity(recommendation, "lowerBound", "memory")
        recommended = fields.quantity(recommendation, "uncappedTarget", "memory") or fields.quantity(
            recommendation, "target", "memory"
        )
        if limit is None or lower_bound is None or recommended is None or lower_bound <= limit:
            continue
        killed = fields.text(container.status, "lastState", "terminated", "reason") == "OOMKilled"
        capped = _is_capped(recommendation)
        path = f"status.recommendation.containerRecommendations[{n}]"
        problem = (
            f"needs {format_memory(int(recommended))} based on its usage, but its limit is {format_memory(int(limit))}"
        )
        problem += "; its VPA is capped below that" if capped else "" if applies else "; its VPA only recommends"
        yield build_workload_finding(
            Cause.MEMORY_LIMIT_TOO_LOW,
            workload,
            [pod],
            name,
            confidence=estimate(Basis.OBSERVED, killed) if killed else estimate(Basis.CIRCUMSTANTIAL),
            summary=f"container {name} {problem}",
            evidence=[
                citing.cite_object(vpa, f"{path}.lowerBound.memory"),
                citing.cite_object(vpa, f"{path}.target.memory"),
                *([citing.cite_object(pod, f"{container.path}.lastState.terminated.reason")] if killed else []),
            ],
            facts={"memoryLimit": format_memory(int(limit))},
        )


def _is_capped(recommendation: Object) -> bool:
    target, uncapped = (
        fields.quantity(recommendation, key, "memory") or Decimal(0) for key in ("target", "uncappedTarget")
    )
    return uncapped > target > 0
