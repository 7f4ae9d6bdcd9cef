"""Evidence that a differing cluster label names another Kubernetes cluster.

Prometheus adds an external label only if the series lacks it, and Elasticsearch, Vault and others set ``cluster``.
"""

from collections.abc import Mapping

from incident_commander._facts.intake.spelling import find_label_value, parse_label_name
from incident_commander._facts.intake.subjects.readings import is_from_platform
from incident_commander._facts.intake.target import get_candidates
from incident_commander._facts.promql.alert_expression import list_selectors
from incident_commander.api import kinds
from incident_commander.api.incident import Alert

_PLATFORM_METRICS = ("kube_", "kubelet_", "container_", "node_", "apiserver_")
_APPLICATION_KINDS = (kinds.POD.kind, kinds.SERVICE.kind, kinds.NODE.kind)
"""Kinds that share their label name with applications' metrics."""


def list_differences(labels: Mapping[str, str], cluster: Mapping[str, str]) -> tuple[tuple[str, str], ...]:
    """Return the cluster labels for which the alert has another value, each with that value."""
    differences = []
    for name, value in cluster.items():
        parsed = parse_label_name(name)
        actual = labels.get(name) or (find_label_value(labels, parsed.concept) if parsed is not None else "")
        if actual and actual != value:
            differences.append((name, actual))
    return tuple(differences)


def is_certainly_foreign(alert: Alert, differences: tuple[tuple[str, str], ...]) -> bool:
    """Return True if the alert alone shows that no application set the differing labels."""
    values = {value for _, value in differences}
    names = (name.lower() for name, value in alert.labels.items() if value in values and "cluster" in name.lower())
    if len(differences) > 1 or is_from_platform(alert.labels) or any(n.startswith(("k8s", "kube")) for n in names):
        return True
    if any(ref.kind not in _APPLICATION_KINDS for ref in get_candidates(alert.labels).refs[:1]):
        return True
    selectors = list_selectors(alert)
    return bool(selectors) and all((selector.metric or "").startswith(_PLATFORM_METRICS) for selector in selectors)
