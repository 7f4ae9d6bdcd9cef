"""Recognise the platform controllers that provision nodes, volumes and load balancers."""

import re
from collections.abc import Iterable

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.kube.ownership import find_controller

_NAMES = re.compile(
    r"cloud-controller|cloud-provider|(^|-)ccm\b|csi.*(controller|provisioner|attacher)|provisioner|autoscaler|karpenter|"
    r"load-?balancer|metallb|kube-vip|metrics-server"
)


def waits_for_platform(candidates: Iterable[Object]) -> bool:
    """Return True if any of the pods is Pending and is unscheduled or uses a PVC."""
    return any(
        pods.phase(pod) == "Pending"
        and (not fields.text(pod, "spec", "nodeName") or any("persistentVolumeClaim" in v for v in _volumes(pod)))
        for pod in candidates
    )


def is_platform_controller(pod: Object) -> bool:
    """Return True if the pod runs a platform controller. DaemonSet pods are excluded."""
    owner = find_controller(pod)
    return _NAMES.search(fields.name(pod)) is not None and (owner is None or owner.kind != "DaemonSet")


def _volumes(pod: Object) -> list[Object]:
    return fields.items(pod, "spec", "volumes")
