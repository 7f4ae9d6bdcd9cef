"""Whose pod took the place of a workload's: the scheduler ends pods of lower priority where there is no room."""

from __future__ import annotations

import re
from dataclasses import dataclass

from incident_agents.diagnosis.case import Case
from incident_agents.diagnosis.reasons.changes import ago
from incident_agents.diagnosis.remedy import Remedy
from incident_agents.diagnosis.workload import Workload
from incident_commander.api import kinds
from incident_commander.api.statement import Citation
from incident_commander.evidence import citing, fields
from incident_commander.ports import Object

_REASON = "PreemptionByScheduler"
"""https://kubernetes.io/docs/concepts/workloads/pods/disruptions/#pod-disruption-conditions"""
_TAKER = re.compile(r"Preempted by (?:a )?pod (?P<uid>[0-9a-f-]{36})")
"""https://github.com/kubernetes/kubernetes/blob/master/pkg/scheduler/framework/preemption/executor.go"""


@dataclass(frozen=True, slots=True)
class Preemption:
    """``words`` are a clause. ``by_default``: the PriorityClass that puts every pod without one before the others."""

    words: str
    remedy: str
    cited: tuple[Citation, ...]
    by_default: Object | None = None


def preempted(case: Case, workload: Workload) -> Preemption | None:
    """Where it is told that the scheduler ended a pod of the workload for another one."""
    told = _condition(case, workload) or _event(case, workload)
    if told is None:
        return None
    cited, message = told
    uid = found["uid"] if (found := _TAKER.search(message)) is not None else None
    taker = next((p for p in case.evidence.of(kinds.POD) if fields.text(p, "metadata", "uid") == uid), None)
    class_ = case.find(kinds.PRIORITY_CLASS, "", fields.text(taker, "spec", "priorityClassName")) if taker else None
    if taker is None or class_ is None:
        words = "a pod of higher priority took the place of one before it"
        return Preemption(words, "Add nodes, or give it a PriorityClass as high as that of who took its place.", cited)
    owner = case.workload_of(taker)
    who = owner.ref if owner is not None else f"pod {fields.name(taker)}"
    name, made = fields.name(class_), fields.created(class_)
    cited = (*cited, citing.of_object(class_, "value"))
    words = f"{who} took the place of one before it, by its higher priority (PriorityClass {name})"
    if not fields.flag(class_, "globalDefault"):
        return Preemption(
            words,
            Remedy(f"Give {who} a lower PriorityClass, or {workload.short} one as high; or add nodes.", target=who),
            cited,
        )
    since = f" since {ago(case, made).removesuffix(' ago')}" if made is not None else ""
    return Preemption(
        f"{words}, which all pods without one get{since}",
        f"PriorityClass {name} puts every new pod before those that run: take globalDefault from it (make it anew "
        f"without), and name it only in what is urgent; {workload.short} gets a class of its own.",
        (*cited, citing.of_object(class_, "globalDefault")),
        class_,
    )


def _condition(case: Case, workload: Workload) -> tuple[tuple[Citation, ...], str] | None:
    for pod in workload.pods:
        for n, condition in enumerate(fields.items(pod, "status", "conditions")):
            lately = case.fresh(fields.moment(condition, "lastTransitionTime"))
            if condition.get("type") == "DisruptionTarget" and condition.get("reason") == _REASON and lately:
                events = case.events(pod, "Preempted")
                said = fields.text(events[0], "message") if events else fields.text(condition, "message")
                return (citing.of_object(pod, f"status.conditions[{n}].reason"),), said
    return None


def _event(case: Case, workload: Workload) -> tuple[tuple[Citation, ...], str] | None:
    ours = re.compile(rf"{re.escape(workload.name)}-[a-z0-9-]{{1,17}}")
    events = case.events_of("Pod", workload.namespace, "Preempted")
    found = (e for e in events if ours.fullmatch(fields.text(e, "involvedObject", "name")))
    return next((((citing.of_event(e),), fields.text(e, "message")) for e in found), None)
