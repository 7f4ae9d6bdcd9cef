"""Job pods terminated externally: by a descheduler, an autoscaler, a drain or preemption."""

from collections.abc import Mapping
from dataclasses import dataclass

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.node_faults.removers import advise_on_remover, get_source, list_removals
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.redaction.lines import clean_line
from incident_commander._facts.redaction.structured import truncate_middle
from incident_commander._facts.snapshot import citing
from incident_commander.api.statement import Citation

_REMEDIES: Mapping[str, str] = {
    "PreemptionByScheduler": (
        "The Job's pods were preempted. Give the Job a higher priorityClassName or dedicated capacity, then rerun it."
    ),
    "DeletionByTaintManager": (
        "Rerun the Job. Let its pods tolerate the taint for the duration of the run, or schedule them on stable nodes."
    ),
}
_DEFAULT_REMEDY = (
    "Rerun the Job. Add a podFailurePolicy that ignores DisruptionTarget so that disruptions do not count as failures."
)
"""https://kubernetes.io/docs/concepts/workloads/pods/disruptions/#pod-disruption-conditions"""
_SHUTDOWN = "imminent node shutdown"
"""Part of the pod's status message: https://kubernetes.io/docs/concepts/cluster-administration/node-shutdown/"""
_SHUTDOWN_REMEDY = (
    "Rerun the Job. Add a podFailurePolicy that ignores DisruptionTarget so that such pods are replaced. Run work "
    "that cannot be repeated on on-demand nodes, not spot nodes."
)
_MIN_EVICTED_RATIO = 0.5
"""The fraction of a Job's failures that evictions must explain. Below it, the Job also has another problem."""


@dataclass(frozen=True, slots=True)
class Interruption:
    """An external termination of a Job's pods. ``description`` is appended to the Job's failure reason."""

    description: str
    remedy: str
    citations: tuple[Citation, ...]


def find_interruption(case: Case, job: Object) -> Interruption | None:
    """Return how the Job was interrupted, or None if the application failed or the reason is unknown."""
    return _detect_from_events(case, job) or _detect_from_conditions(case, job)


def _detect_from_events(case: Case, job: Object) -> Interruption | None:
    """Detect an interruption from eviction events, which outlive the evicted pods."""
    events = list_removals(case, job)
    evicted = {fields.text(event, "involvedObject", "name") for event in events}
    failures = fields.integer(job, "status", "failed") or 0
    if not evicted or len(evicted) < _MIN_EVICTED_RATIO * failures or _has_application_failure(case, job):
        return None
    last = events[-1]
    source, reason = get_source(last).rpartition("/")[2], clean_line(fields.text(last, "reason"))[:80]
    message = truncate_middle(clean_line(fields.text(last, "message")), 160)
    return Interruption(
        f"{source} evicted {len(evicted)} of its pods ({reason}: {message}); the application did not fail",
        advise_on_remover(f"{source} {reason}", fields.name(job)),
        tuple(citing.cite_event(event) for event in events[-2:]),
    )


def _has_application_failure(case: Case, job: Object) -> bool:
    """Return True if any of the Job's remaining pods failed without a DisruptionTarget condition."""
    failed = [pod for pod in case.topology.pods_of(job) if pods.phase(pod) == "Failed"]
    return any(fields.condition(pod, "DisruptionTarget").get("status") != "True" for pod in failed)


def _detect_from_conditions(case: Case, job: Object) -> Interruption | None:
    """Detect an interruption from pod conditions. Every failed pod must have been evicted, preempted or deleted."""
    failed = [pod for pod in case.topology.pods_of(job) if pods.phase(pod) == "Failed"]
    if not failed or _has_application_failure(case, job):
        return None
    disruptions = [
        (pod, n, condition)
        for pod in failed
        for n, condition in enumerate(fields.items(pod, "status", "conditions"))
        if condition.get("type") == "DisruptionTarget"
    ]
    if all(_SHUTDOWN in fields.text(pod, "status", "message") for pod in failed):
        cited = tuple(citing.cite_object(pod, "status.message") for pod in failed[:2])
        return Interruption(
            "its pods were terminated by a node shutdown; the application did not fail", _SHUTDOWN_REMEDY, cited
        )
    reasons = sorted({fields.text(condition, "reason") for _, _, condition in disruptions} - {""})
    reason_list = f" ({', '.join(reasons)})" if reasons else ""
    return Interruption(
        f"its pods were terminated externally{reason_list}; the application did not fail",
        next((_REMEDIES[reason] for reason in reasons if reason in _REMEDIES), _DEFAULT_REMEDY),
        tuple(citing.cite_object(pod, f"status.conditions[{n}].reason") for pod, n, _ in disruptions[:2]),
    )
