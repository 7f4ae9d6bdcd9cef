"""The resource whose exhaustion caused an Incident, and the series that belong to it. Pure."""

import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass

from incident_commander._core.ports import Series
from incident_commander._facts.forecasting.catalogue import Resource, load_catalogue
from incident_commander._facts.promql.queries import KINDS_WITH_PODS, pod_pattern
from incident_commander.api.incident import Incident

_PLOTS = {
    "memory": ("memory_usage", "container_memory_working_set"),
    "cpu": ("cpu_usage", "container_cpu_usage"),
    "volume": ("volume_usage", "volume_used"),
    "hpa": ("desired_replicas", ""),
    "postgresql-connections": ("database_connections", "database_sessions"),
}
"""The name of a resource's plot, and of the evidence query that shows the same usage."""
_CPU = Resource(
    "cpu",
    'rate(container_cpu_usage_seconds_total{$scope,container!="",container!="POD"}[300s])',
    'kube_pod_container_resource_limits{$scope,resource="cpu"}',
    "cores",
    "Pod",
    ("pod", "container", "namespace"),
)


@dataclass(frozen=True, slots=True)
class CausalResource:
    """A resource to plot with its limit. ``patterns`` holds a regular expression per identifying label."""

    resource: Resource
    patterns: Mapping[str, str]
    name: str
    replaced_query: str

    def select(self, series: Sequence[Series]) -> list[Series]:
        """Return the series of the Incident's object, including those of replacement pods."""
        patterns = self.patterns.items()
        return [line for line in series if all(re.fullmatch(p, line.labels.get(key, "")) for key, p in patterns)]


def find_causal_resource(incident: Incident) -> CausalResource | None:
    """Return the namespaced resource that the forecast or the top hypothesis is about, if any."""
    prediction, top = incident.spec.prediction, next(iter(incident.status.hypotheses), None)
    name = prediction.resource if prediction else top.cause.record.resource if top else None
    resource = next((entry for entry in (*load_catalogue(), _CPU) if entry.name == name), None)
    ref = (top.object if top else None) or incident.spec.target_ref
    if resource is None or resource.deadline or "$scope" not in resource.usage or ref is None:
        return None
    if ref.namespace != incident.metadata.namespace:
        return None
    facts = top.facts if top else {}
    labels = prediction.labels if prediction else {"container": facts.get("container", "")}
    patterns = {key: re.escape(value) for key, value in labels.items() if value and key in resource.labels}
    # The hypothesis may name a client, while its controller fact names the workload with the exhausted resource.
    kind, _, workload = facts.get("controller", ref.short_ref).partition("/")
    if resource.kind == "Pod" and kind in KINDS_WITH_PODS:
        patterns["pod"] = pod_pattern(kind, workload)
    elif resource.kind == ref.kind:
        patterns[resource.labels[0]] = re.escape(ref.name)
    if resource.labels[0] not in patterns:
        return None
    return CausalResource(resource, patterns, *_PLOTS.get(resource.name, (resource.name.replace("-", "_"), "")))
