"""Object settings that leave a Service or pod without a DNS record although the cluster DNS works."""

from collections.abc import Sequence
from dataclasses import dataclass

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.remedy import Remedy
from incident_agents._diagnosis.workload import Workload
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.logs.addresses import LoggedConnectionError
from incident_commander._facts.snapshot import citing
from incident_commander._facts.snapshot.evidence import build_target_ref, reference
from incident_commander.api.meta import TargetRef
from incident_commander.api.statement import Citation


@dataclass(frozen=True, slots=True)
class MissingRecord:
    """The explanation for a missing record. ``object`` is misconfigured; ``reason`` is a one-word fact value."""

    object: TargetRef
    description: str
    reason: str
    citation: Citation
    remedy: str = ""


def explain_missing_record(
    case: Case, client: Workload, errors: Sequence[LoggedConnectionError]
) -> MissingRecord | None:
    """Explain a workload's failed lookups of a single Service, or return None if the objects show no reason."""
    namespace = client.namespace
    services = {reference(s): s for c in errors if (s := case.service_at(c.address, namespace)) is not None}
    if len(services) != 1:
        return None
    [service] = services.values()
    if fields.text(service, "spec", "type") == "ExternalName":
        alias = fields.text(service, "spec", "externalName")
        summary = f"Service {fields.name(service)} is an alias of {alias}, which does not resolve"
        return MissingRecord(
            build_target_ref(service), summary, "ExternalName", citing.cite_object(service, "spec.externalName")
        )
    if fields.text(service, "spec", "clusterIP") != "None":
        return None
    return _check_pod_subdomain(case, service, errors) or _check_unpublished_peers(case, client, service)


def _check_pod_subdomain(case: Case, service: Object, errors: Sequence[LoggedConnectionError]) -> MissingRecord | None:
    """Detect a lookup of a pod under a Service other than its subdomain, the only one that has a record for it."""
    hostnames = {c.address.host.split(".")[0] for c in errors}
    for pod in case.topology.pods_of(service):
        subdomain, workload = fields.text(pod, "spec", "subdomain"), case.workload_of(pod)
        if fields.name(pod) in hostnames and workload is not None and subdomain != fields.name(service):
            records = f"have DNS records under {subdomain}, not" if subdomain else "have no per-pod DNS records"
            summary = f"the pods of {workload.ref} {records} under Service {fields.name(service)}"
            return MissingRecord(workload.target, summary, "ServiceName", citing.cite_object(pod, "spec.subdomain"))
    return None


def _check_unpublished_peers(case: Case, client: Workload, service: Object) -> MissingRecord | None:
    """Detect pods that must resolve each other to become ready while their Service publishes only ready pods."""
    backend_pods = case.topology.pods_of(service)
    is_member = any(case.workload_of(pod) is client for pod in backend_pods)
    if (
        not is_member
        or any(map(pods.is_ready, backend_pods))
        or fields.flag(service, "spec", "publishNotReadyAddresses")
    ):
        return None
    summary = (
        f"Service {fields.name(service)} publishes only ready pods, but its pods need each other to become ready: it "
        "lacks publishNotReadyAddresses"
    )
    remedy = Remedy(
        f"Set publishNotReadyAddresses: true in the spec of Service {fields.name(service)}.",
        target=f"Service/{fields.name(service)}",
    )
    return MissingRecord(
        build_target_ref(service), summary, "NotReadyAddresses", citing.cite_object(service, "spec.clusterIP"), remedy
    )
