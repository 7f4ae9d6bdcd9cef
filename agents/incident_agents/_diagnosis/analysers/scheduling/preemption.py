"""Detection of preempted pods and of the higher-priority workload that displaced them."""

import re
from dataclasses import dataclass

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.reasons.changes import format_age
from incident_agents._diagnosis.remedy import Remedy
from incident_agents._diagnosis.workload import Workload
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.snapshot import citing
from incident_commander.api import kinds
from incident_commander.api.statement import Citation

_REASON = "PreemptionByScheduler"
"""https://kubernetes.io/docs/concepts/workloads/pods/disruptions/#pod-disruption-conditions"""
_PREEMPTED_BY = re.compile(r"Preempted by (?:a )?pod (?P<uid>[0-9a-f-]{36})")
"""https://github.com/kubernetes/kubernetes/blob/master/pkg/scheduler/framework/preemption/executor.go"""


@dataclass(frozen=True, slots=True)
class Preemption:
    """A preemption. ``description`` is a summary clause; ``by_default`` is the globalDefault PriorityClass at fault."""

    description: str
    remedy: str
    citations: tuple[Citation, ...]
    by_default: Object | None = None


def find_preemption(case: Case, workload: Workload) -> Preemption | None:
    """Return the recent preemption of one of the workload's pods, or None."""
    report = _find_in_conditions(case, workload) or _find_in_events(case, workload)
    if report is None:
        return None
    cited, message = report
    uid = match["uid"] if (match := _PREEMPTED_BY.search(message)) is not None else None
    preemptor = next(
        (p for p in case.evidence.list_objects(kinds.POD) if fields.text(p, "metadata", "uid") == uid), None
    )
    class_ = (
        case.find(kinds.PRIORITY_CLASS, "", fields.text(preemptor, "spec", "priorityClassName")) if preemptor else None
    )
    if preemptor is None or class_ is None:
        detail = "an earlier pod was preempted by a pod of higher priority"
        return Preemption(
            detail, "Add nodes, or give the workload a PriorityClass as high as that of the preempting pod.", cited
        )
    owner = case.workload_of(preemptor)
    preemptor_ref = owner.ref if owner is not None else f"pod {fields.name(preemptor)}"
    name, created_at = fields.name(class_), fields.created(class_)
    cited = (*cited, citing.cite_object(class_, "value"))
    detail = f"an earlier pod was preempted by {preemptor_ref}, which has a higher priority (PriorityClass {name})"
    if not fields.flag(class_, "globalDefault"):
        return Preemption(
            detail,
            Remedy(
                f"Give {preemptor_ref} a lower PriorityClass, or {workload.short_ref} an equal one; or add nodes.",
                target=preemptor_ref,
            ),
            cited,
        )
    age_note = f", created {format_age(case, created_at)}" if created_at is not None else ""
    return Preemption(
        f"{detail}; that class is the global default{age_note}",
        f"PriorityClass {name} lets every new pod preempt running pods. Recreate it without globalDefault, use it "
        f"only for critical workloads, and give {workload.short_ref} its own class.",
        (*cited, citing.cite_object(class_, "globalDefault")),
        class_,
    )


def _find_in_conditions(case: Case, workload: Workload) -> tuple[tuple[Citation, ...], str] | None:
    for pod in workload.pods:
        for n, condition in enumerate(fields.items(pod, "status", "conditions")):
            is_recent = case.fresh(fields.moment(condition, "lastTransitionTime"))
            if condition.get("type") == "DisruptionTarget" and condition.get("reason") == _REASON and is_recent:
                events = case.events(pod, "Preempted")
                message = fields.text(events[0], "message") if events else fields.text(condition, "message")
                return (citing.cite_object(pod, f"status.conditions[{n}].reason"),), message
    return None


def _find_in_events(case: Case, workload: Workload) -> tuple[tuple[Citation, ...], str] | None:
    pod_name = re.compile(rf"{re.escape(workload.name)}-[a-z0-9-]{{1,17}}")
    events = case.events_of("Pod", workload.namespace, "Preempted")
    matches = (e for e in events if pod_name.fullmatch(fields.text(e, "involvedObject", "name")))
    return next((((citing.cite_event(e),), fields.text(e, "message")) for e in matches), None)
