"""Explain states that look like failures in ``kubectl get`` but are harmless."""

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.topology.custom_owners import find_replica_controllers
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.kube.ownership import list_claims
from incident_commander._facts.snapshot.evidence import reference
from incident_commander.api import kinds

_MAX_REASONS = 3


def describe_leftover_pods(case: Case) -> list[str]:
    """Describe the Failed pods that remain from workloads that are now healthy."""
    healthy = (w for w in case.workloads if case.is_in_scope(w.ref, w.namespace) and w.health.healthy)
    failed = [pod for w in healthy for pod in w.pods if pods.phase(pod) == "Failed"]
    if not failed:
        return []
    reasons = ", ".join(sorted({_get_failure_reason(pod) for pod in failed})[:_MAX_REASONS])
    subject = (
        f"{len(failed)} pods ({reasons}) are" if len(failed) > 1 else f"pod {fields.name(failed[0])} ({reasons}) is"
    )
    return [f"{subject} left over and already replaced"]


def _get_failure_reason(pod: Object) -> str:
    return fields.text(pod, "status", "reason") or next(
        (problem.reason for problem in pods.find_container_problems(pod)), "Failed"
    )


def describe_idle_objects(case: Case) -> list[str]:
    """Describe a PVC that waits for its first consumer, and a workload that its autoscaler keeps at zero.

    https://kubernetes.io/docs/concepts/storage/storage-classes/#volume-binding-mode
    """
    used = {
        (fields.namespace(pod), claim) for pod in case.evidence.list_objects(kinds.POD) for claim in list_claims(pod)
    }
    claims = [
        f"PVC {fields.name(claim)} is Pending by design until a pod that uses it is scheduled (WaitForFirstConsumer)"
        for claim in case.evidence.list_objects(kinds.PERSISTENT_VOLUME_CLAIM)
        if case.is_in_scope(reference(claim), fields.namespace(claim))
        and fields.text(claim, "status", "phase") == "Pending"
        and (fields.namespace(claim), fields.name(claim)) not in used
        and case.events(claim, "WaitForFirstConsumer")
    ]
    idle = [
        f"{w.ref} is intentionally scaled to zero by {fields.text(scaler, 'kind')} {fields.name(scaler)}"
        for w in case.workloads
        if case.is_in_scope(w.ref, w.namespace)
        and fields.integer(w.object, "spec", "replicas") == 0
        and (scaler := find_replica_controllers(case).get(w.ref)) is not None
    ]
    return [*claims[:1], *idle[:1]]
