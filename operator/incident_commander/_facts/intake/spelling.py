"""Label names as senders spell them: ``namespace``, ``k8s.namespace.name``, ``exported_namespace``, ``podName``.

Sources: OpenTelemetry's conventions for Kubernetes resources, whose dots Prometheus, vmalert and Mimir turn into
underscores where they do not keep them; prometheus/prometheus, scrape/target.go (``exported_``) and its example
configuration for Kubernetes (``kubernetes_``); the metrics of Istio (``destination_``), Linkerd (``dst_``)
and cAdvisor on its own (``container_label_io_kubernetes_``).
"""

import enum
import re
from collections.abc import Mapping
from functools import lru_cache
from typing import NamedTuple


class Layer(enum.IntEnum):
    """A label's origin, in rising precedence. A metric's own labels override those of the scrape target."""

    SCRAPED = 0
    """``kubernetes_pod_name``: the scraped pod, in configurations without an operator."""
    PLAIN = 1
    """``pod``: either the scraped pod or the metric's subject."""
    CALLED = 2
    """``destination_workload``: the destination of a service mesh request."""
    RESOURCE = 3
    """``k8s.pod.name``: the resource that OpenTelemetry's metric is about."""
    EXPORTED = 4
    """``exported_pod``: the metric's own, where the scrape target has a label of that name."""


class ParsedLabel(NamedTuple):
    """A parsed label name. ``concept`` is its canonical meaning, such as ``pod`` or ``severity``."""

    layer: Layer
    concept: str


_LAYERS = {
    "k8s": Layer.RESOURCE,
    "destination": Layer.CALLED,
    "dest": Layer.CALLED,
    "dst": Layer.CALLED,
    "kubernetes": Layer.SCRAPED,
    "kube": Layer.SCRAPED,
}
_CONCEPTS = {
    **dict.fromkeys(
        ("namespace", "podnamespace", "involvedobjectnamespace", "workloadnamespace", "servicenamespace"), "namespace"
    ),
    **{kind: kind for kind in ("deployment", "statefulset", "daemonset", "rollout", "replicaset", "cronjob", "job")},
    **dict.fromkeys(("hpa", "horizontalpodautoscaler"), "horizontalpodautoscaler"),
    **dict.fromkeys(("pvc", "persistentvolumeclaim"), "persistentvolumeclaim"),
    **dict.fromkeys(("pdb", "poddisruptionbudget"), "poddisruptionbudget"),
    **dict.fromkeys(("workload", "owner", "createdby", "controller", "involvedobject"), "workload"),
    **dict.fromkeys(
        ("kind", "workloadtype", "workloadkind", "ownerkind", "createdbykind", "controllerkind", "involvedobjectkind"),
        "kind",
    ),
    **{part: part for part in ("pod", "container", "service", "node", "host", "cluster", "instance")},
    "iohostname": "node",
    **dict.fromkeys(("app", "application", "appkubernetesio"), "application"),
    **dict.fromkeys(("severity", "alertseverity", "priority", "criticality", "urgency"), "severity"),
}
"""Concepts by label name, after removing separators, the layer prefix and a ``name`` suffix."""
_OWN_NAMESPACE_CONCEPTS = {
    f"{label}namespace": f"{concept} namespace"
    for label, concept in (*_CONCEPTS.items(), ("claim", "persistentvolumeclaim"))
    if concept in ("persistentvolumeclaim", "deployment", "statefulset", "daemonset", "rollout", "cronjob")
}
"""Labels such as ``pvc_namespace``, which give the namespace of one named object."""
_UNPREFIXED_CONCEPTS = {"name": "named", "job": "scraped", "servicename": "application", "servicenamespace": "place"}
"""Unprefixed labels that do not name the Kubernetes kind they resemble.

``job`` is a Prometheus scrape job, an OpenTelemetry service is an application, and ``name`` identifies an object only
together with ``kind``.
"""
_SEPARATORS = re.compile(r"[\W_]+")
_MAX_NAME_LENGTH = 64


@lru_cache(maxsize=8192)
def parse_label_name(name: str) -> ParsedLabel | None:
    """Parse a label name, ignoring case and separators. Return None if it is not recognised."""
    if len(name) > _MAX_NAME_LENGTH:
        return None
    normalized = _SEPARATORS.sub("", name).lower()
    stripped = normalized.removeprefix("exported").removeprefix("containerlabel").removeprefix("io")
    prefix = next((prefix for prefix in _LAYERS if stripped.startswith(prefix)), "")
    rest = stripped.removeprefix(prefix)
    concept = None if prefix else _UNPREFIXED_CONCEPTS.get(rest)
    concept = concept or _CONCEPTS.get(rest) or _CONCEPTS.get(rest.removesuffix("name"))
    concept = concept or _OWN_NAMESPACE_CONCEPTS.get(rest)
    if prefix == "kubernetes" and rest == "name":
        concept = "service"
    if concept is None:
        return None
    return ParsedLabel(
        Layer.EXPORTED if normalized.startswith("exported") else _LAYERS.get(prefix, Layer.PLAIN), concept
    )


def find_label_value(labels: Mapping[str, str], concept: str) -> str:
    """Return the label value for a concept, preferring the highest layer and then the shortest name."""
    matches = [
        (-parsed.layer, len(name), name)
        for name in labels
        if labels[name] and (parsed := parse_label_name(name)) is not None and parsed.concept == concept
    ]
    return labels[min(matches)[-1]] if matches else ""
