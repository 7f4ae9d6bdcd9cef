"""Per-kind API server behaviour (each registry's ``strategy.go``): status, generation and QoS."""

from typing import Any

from incident_commander._core.ports import Object, Propagation
from incident_commander.api.kinds import DEPLOYMENT, JOB, Kind
from incident_commander.api.names import GROUP
from incident_rehearsal._simulator.objects import annotations_of, dig

_RESOURCES_WITH_GENERATION = frozenset(
    {
        "pods",
        "deployments.apps",
        "replicasets.apps",
        "statefulsets.apps",
        "daemonsets.apps",
        "rollouts.argoproj.io",
        "jobs.batch",
        "cronjobs.batch",
        "poddisruptionbudgets.policy",
        "ingresses.networking.k8s.io",
        "networkpolicies.networking.k8s.io",
        "endpointslices.discovery.k8s.io",
    }
)
_RESOURCES_WITH_STATUS = frozenset(
    {
        "pods",
        "services",
        "nodes",
        "namespaces",
        "persistentvolumes",
        "persistentvolumeclaims",
        "resourcequotas",
        "deployments.apps",
        "replicasets.apps",
        "statefulsets.apps",
        "daemonsets.apps",
        "rollouts.argoproj.io",
        "jobs.batch",
        "cronjobs.batch",
        "horizontalpodautoscalers.autoscaling",
        "poddisruptionbudgets.policy",
        "ingresses.networking.k8s.io",
        f"incidents.{GROUP}",
        f"remediationpolicies.{GROUP}",
        f"notificationpolicies.{GROUP}",
        f"runbooks.{GROUP}",
        f"diagnosisrules.{GROUP}",
        f"fixproposals.{GROUP}",
        f"agents.{GROUP}",
    }
)


def counts_generation(kind: Kind) -> bool:
    """Return True if the kind has a ``metadata.generation``."""
    return kind.resource in _RESOURCES_WITH_GENERATION or kind.group == GROUP


def has_status(kind: Kind) -> bool:
    """Return True if the kind's status can be written only through the status subresource."""
    return kind.resource in _RESOURCES_WITH_STATUS


def get_generation_fields(kind: Kind, obj: Object) -> dict[str, Any]:
    """Return the fields whose change increments the generation. For a Deployment these include annotations."""
    counted = {key: value for key, value in obj.items() if key not in ("metadata", "status")}
    if kind == DEPLOYMENT:
        counted["annotations"] = annotations_of(obj)
    return counted


def default_propagation(kind: Kind) -> Propagation:
    """Return the kind's default deletion propagation. Jobs orphan their pods, for backward compatibility."""
    return Propagation.ORPHAN if kind == JOB else Propagation.BACKGROUND


def qos_class(pod: Object) -> str:
    """Return a pod's QoS class: Guaranteed, Burstable or BestEffort."""
    containers = [container.get("resources") or {} for container in dig(pod, "spec", "containers") or []]
    if not any(resources.get("limits") or resources.get("requests") for resources in containers):
        return "BestEffort"
    guaranteed = all(
        set(resources.get("limits") or {}) >= {"cpu", "memory"} and resources.get("limits") == resources.get("requests")
        for resources in containers
    )
    return "Guaranteed" if guaranteed else "Burstable"
