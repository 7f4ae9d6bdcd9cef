"""Resolve the labels of a series or alert to the workload or node that it describes."""

import re
from collections.abc import Mapping

from incident_agents._diagnosis.case import Case, cached_per_case
from incident_agents._diagnosis.metrics.exporters.series import get_pod_name
from incident_agents._diagnosis.topology.stores import find_service_backend
from incident_commander._facts.intake.target import suggested_owners
from incident_commander._facts.kube import fields
from incident_commander._facts.logs.addresses import parse_config_addresses
from incident_commander.api import kinds

NODE_LABELS = ("node", "k8s_node_name", "node_name", "instance", "nodename", "kubernetes_node", "hostname", "host_name")
WORKLOAD_LABELS = (
    "deployment",
    "statefulset",
    "workload",
    "destination_workload",
    "destination_canonical_service",
    "k8s_deployment_name",
    "k8s_statefulset_name",
    "k8s_daemonset_name",
    "service",
    "service_name",
    "destination_service_name",
    "exported_service",
    "app",
    "app_kubernetes_io_name",
    "pod",
    "k8s_pod_name",
    "pod_name",
    "kubernetes_pod_name",
    "exported_pod",
    "job",
)
NAMESPACE_LABELS = (
    "destination_workload_namespace",
    "exported_namespace",
    "k8s_namespace_name",
    "namespace",
    "kubernetes_namespace",
    "service_namespace",
    "namespace_name",
)

_GROUPS = ("consumergroup", "consumer_group", "group_id")
"""Kafka consumer group labels. Groups are usually named after the consuming workload."""

_YACE_PREFIX, _CAPITAL = "dimension_", re.compile(r"(?<=[a-z])([A-Z])")
"""YACE exports CloudWatch's PodName as dimension_PodName, whereas cloudwatch_exporter uses pod_name.

https://github.com/prometheus-community/yet-another-cloudwatch-exporter
"""

_NODE_EXPORTER = re.compile(r"node[-_]?exporter")
"""node_exporter's series describe the node, not the exporter's pod."""


class Subjects:
    """A resolver from metric labels to a workload or node."""

    def __init__(self, case: Case) -> None:
        self._case = case
        self._nodes = {fields.name(n): f"Node/{fields.name(n)}" for n in case.evidence.list_objects(kinds.NODE)}
        for node in case.evidence.list_objects(kinds.NODE):
            for address in fields.items(node, "status", "addresses"):
                self._nodes.setdefault(fields.text(address, "address"), f"Node/{fields.name(node)}")
        self._workloads: dict[tuple[str, str], str] = {}
        self._exporter_nodes = {
            fields.name(p): f"Node/{fields.text(p, 'spec', 'nodeName')}"
            for w in case.workloads
            if _NODE_EXPORTER.search(w.ref)
            for p in w.pods
        }
        for workload in case.workloads:
            self._workloads[workload.namespace, workload.name] = workload.ref
            for pod in workload.pods:
                self._workloads.setdefault((workload.namespace, fields.name(pod)), workload.ref)
        for service in case.evidence.list_objects(kinds.SERVICE):
            if (backend := find_service_backend(case, service)) is not None:
                self._workloads.setdefault((fields.namespace(service), fields.name(service)), backend.ref)
        self._instances = {
            name: w.ref
            for w in case.workloads
            for p in w.active_pods
            if not fields.flag(p, "spec", "hostNetwork")
            for name in {fields.text(p, "status", "podIP"), fields.name(p)} - {""}
        }
        self._by_name: dict[str, str] = {}
        for (_, name), ref in self._workloads.items():
            self._by_name.setdefault(name, ref)

    def resolve(self, labels: Mapping[str, str]) -> str:
        """Return the reference of the workload or node that the labels identify, or an empty string."""
        if any(key.startswith(_YACE_PREFIX) for key in labels):
            labels = {
                _CAPITAL.sub(r"_\1", key.removeprefix(_YACE_PREFIX)).lower(): text for key, text in labels.items()
            }
        namespace = next((labels[key] for key in NAMESPACE_LABELS if labels.get(key)), "")
        if consumer := self._resolve_consumer(next((labels[key] for key in _GROUPS if labels.get(key)), "")):
            return consumer
        for key in WORKLOAD_LABELS:
            name = labels.get(key, "")
            if name:
                name = name.rsplit("/", 1)[-1]  # OpenTelemetry's job: NAMESPACE/SERVICE
                ref = self._workloads.get((namespace, name)) or self._by_name.get(name)
                if ref is not None:
                    return (self._resolve_node(labels) or ref) if _NODE_EXPORTER.search(ref) else ref
        scraped = self._instances.get(labels.get("instance", "").rsplit(":", 1)[0], "")
        return (
            self._resolve_node(labels)
            or self._resolve_deleted_pod(labels, namespace)
            or scraped
            or self._resolve_probe_target(labels, namespace)
        )

    def resolve_workload(self, namespace: str, *names: str) -> str:
        """Return the workload behind the first known pod, Service or workload name, never from another namespace."""
        namespace = namespace or self._case.evidence.namespace or ""
        for name in (name.partition(f".{namespace}.svc")[0].removesuffix(f".{namespace}") for name in names if name):
            ref = self._workloads.get((namespace, name)) if namespace else self._by_name.get(name)
            if ref := ref or self._resolve_deleted_pod({"pod": name}, namespace):
                return ref
        return ""

    def _resolve_deleted_pod(self, labels: Mapping[str, str], namespace: str) -> str:
        """Infer the workload of a deleted pod from the pod's name."""
        owners = (self._workloads.get((namespace, name), "") for _, name in suggested_owners(get_pod_name(labels)))
        return next(filter(None, owners), "")

    def _resolve_consumer(self, group: str) -> str:
        """Return the workload that a consumer group is named after, or an empty string."""
        if not group or group in self._by_name:
            return self._by_name.get(group, "")
        within = [name for name in self._by_name if re.search(rf"\b{re.escape(name)}\b", group)]
        return self._by_name[max(within, key=len)] if within else ""

    def _resolve_node(self, labels: Mapping[str, str]) -> str:
        """Return the node that the labels identify by name, address or node_exporter pod, or an empty string."""
        for key in NODE_LABELS:
            name = labels.get(key, "").rsplit(":", 1)[0]
            if name in self._nodes:
                return self._nodes[name]
        return self._exporter_nodes.get(get_pod_name(labels), "")

    def _resolve_probe_target(self, labels: Mapping[str, str], namespace: str) -> str:
        """Return the workload behind a probed address, as reported by the blackbox exporter."""
        for key in ("target", "instance"):
            for address in parse_config_addresses(labels.get(key, "")):
                if (backend := find_service_backend(self._case, self._case.service_at(address, namespace))) is not None:
                    return backend.ref
        return ""


@cached_per_case
def get_subject_resolver(case: Case) -> Subjects:
    """Return the case's cached label resolver."""
    return Subjects(case)
