"""Select the series of a pod's siblings and predecessors by their names. This module does not import numpy."""

import re
from collections.abc import Iterable, Mapping

from incident_commander._facts.forecasting.catalogue import Resource
from incident_commander.api.phrases import find_common_prefix

_GENERATED = "[bcdfghjklmnpqrstvwxz2456789]"
"""The alphabet of template hashes and generated names. It has no vowels, so words are not taken for either."""
_POD_SUFFIX = f"((-{_GENERATED}{{6,10}})?-{_GENERATED}{{5}}|-[0-9]+)"


def belongs_to_containers(resource: Resource) -> bool:
    """Return True if the resource's usage starts again with each container."""
    return resource.kind == "Pod" and not resource.deadline


def identify_workload(resource: Resource, labels: Mapping[str, str]) -> tuple[str, ...]:
    """Return the key that a pod's series shares with the same series of the workload's other pods."""
    values = {**labels, "pod": _strip_suffix(labels.get("pod", ""))}
    return resource.name, *(values.get(label, "") for label in resource.labels)


def identify_pod_owner(labels: Mapping[str, str]) -> tuple[str, str]:
    """Return the namespace and the workload's name, as far as the pod's name shows it."""
    return labels.get("namespace", ""), _strip_suffix(labels.get("pod", ""))


def identify_template(labels: Mapping[str, str]) -> tuple[str, ...]:
    """Return the key that a container shares with those of the same ReplicaSet or DaemonSet."""
    prefix = re.sub(f"-{_GENERATED}{{5}}$", "", labels.get("pod", ""))
    return labels.get("namespace", ""), prefix, labels.get("container", "")


def are_rival_limits(
    resource: Resource, labels: Mapping[str, str], other: Resource, other_labels: Mapping[str, str]
) -> bool:
    """Return True if two series of one workload are different limits of a container that one restart frees.

    A series without a container label may belong to any container.
    """
    containers = {labels.get("container"), other_labels.get("container")} - {None, ""}
    return bool(resource.restart and other.restart) and resource.name != other.name and len(containers) <= 1


def build_restarts_resource(resource: Resource) -> Resource:
    """Return the restart counters of the resource's containers. The UID tells apart pods that had the same name."""
    labels = (*(label for label in resource.labels if label in ("pod", "container", "namespace")), "uid")
    return Resource(f"{resource.name}-restarts", "kube_pod_container_status_restarts_total{$scope}", labels=labels)


def narrow_to_workloads(resource: Resource, pods: Iterable[Mapping[str, str]]) -> Resource:
    """Restrict the queries to the workloads of these series. They may also return namesakes in the other namespaces."""
    members = list(pods)
    namespaces = build_pattern(labels.get("namespace", "") for labels in members)
    workloads = build_pattern(_strip_suffix(labels.get("pod", "")) for labels in members)
    return resource.narrow(f'namespace=~"{namespaces}",pod=~"({workloads}){_POD_SUFFIX}?"')


def _strip_suffix(pod: str) -> str:
    return re.sub(f"{_POD_SUFFIX}$", "", pod)


def build_pattern(values: Iterable[str]) -> str:
    """Build a regex for any of the values. Punctuation becomes a wildcard, so filter the results exactly afterwards."""
    names = [re.sub(r"[^A-Za-z0-9_-]", ".", value) for value in sorted(set(values))]
    # A query repeats the pattern in every selector, so it names a shared prefix once.
    prefix = find_common_prefix(*names)
    return min("|".join(names), f"{prefix}({'|'.join(name.removeprefix(prefix) for name in names)})", key=len)
