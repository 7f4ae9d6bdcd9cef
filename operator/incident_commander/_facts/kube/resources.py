"""The resources that the scheduler and quotas count for a pod. Pure."""

from decimal import Decimal

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields, pods


def compute_request(pod: Object, resource: str) -> Decimal:
    """Return the effective request of a pod or template: its own or its containers' peak, plus overhead.

    A native sidecar runs beside the later init containers and beside the regular containers:
    https://github.com/kubernetes/enhancements/tree/master/keps/sig-node/753-sidecar-containers
    """
    running = init_peak = Decimal(0)
    for container in pods.containers(pod):
        amount = fields.quantity(container.spec, "resources", "requests", resource)
        if amount is None:  # The API server defaults a missing request to the limit, but keeps a request of 0.
            amount = fields.quantity(container.spec, "resources", "limits", resource) or Decimal(0)
        if container.init and fields.text(container.spec, "restartPolicy") != "Always":
            init_peak = max(init_peak, running + amount)
        else:
            running += amount
    pod_level = fields.quantity(pod, "spec", "resources", "requests", resource)
    overhead = fields.quantity(pod, "spec", "overhead", resource) or Decimal(0)
    return (max(running, init_peak) if pod_level is None else pod_level) + overhead
