"""Why the name of a Service, or of a pod behind it, leads nowhere though the cluster's DNS works: objects say so."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

from incident_agents.diagnosis.case import Case
from incident_agents.diagnosis.remedy import Remedy
from incident_agents.diagnosis.workload import Workload
from incident_commander.api.meta import TargetRef
from incident_commander.api.statement import Citation
from incident_commander.evidence import citing, fields, pods
from incident_commander.evidence.addresses import Complaint
from incident_commander.evidence.evidence import reference, target_of
from incident_commander.ports import Object


@dataclass(frozen=True, slots=True)
class Unnamed:
    """``object`` holds what is wrong; ``reason`` is one word for the facts of a finding."""

    object: TargetRef
    words: str
    reason: str
    cited: Citation
    remedy: str = ""


def unnamed(case: Case, asking: Workload, said: Sequence[Complaint]) -> Unnamed | None:
    """What the names have in common that a workload cannot resolve; None when the objects do not explain it."""
    place = asking.namespace
    services = {reference(s): s for c in said if (s := case.service_at(c.address, place)) is not None}
    if len(services) != 1:
        return None
    [service] = services.values()
    if fields.text(service, "spec", "type") == "ExternalName":
        alias = fields.text(service, "spec", "externalName")
        words = f"Service {fields.name(service)} is an alias of {alias}, a name that nobody knows"
        return Unnamed(target_of(service), words, "ExternalName", citing.of_object(service, "spec.externalName"))
    if fields.text(service, "spec", "clusterIP") != "None":
        return None
    return _without_names(case, service, said) or _too_early(case, asking, service)


def _without_names(case: Case, service: Object, said: Sequence[Complaint]) -> Unnamed | None:
    """A pod has a name of its own below the Service that its subdomain says, and below no other."""
    asked = {c.address.host.split(".")[0] for c in said}
    for pod in case.topology.pods_of(service):
        subdomain, workload = fields.text(pod, "spec", "subdomain"), case.workload_of(pod)
        if fields.name(pod) in asked and workload is not None and subdomain != fields.name(service):
            named = f"are named below {subdomain}" if subdomain else "have no names of their own"
            words = f"the pods of {workload.ref} {named}, not below the Service {fields.name(service)}"
            return Unnamed(workload.target, words, "ServiceName", citing.of_object(pod, "spec.subdomain"))
    return None


def _too_early(case: Case, asking: Workload, service: Object) -> Unnamed | None:
    """Pods that look for each other before they are ready, behind a Service that names only those that are."""
    behind = case.topology.pods_of(service)
    own = any(case.workload_of(pod) is asking for pod in behind)
    if not own or any(map(pods.ready, behind)) or fields.flag(service, "spec", "publishNotReadyAddresses"):
        return None
    words = (
        f"Service {fields.name(service)} names its pods only once they are ready, and they need each other for that: "
        "it lacks publishNotReadyAddresses"
    )
    remedy = Remedy(
        f"Set publishNotReadyAddresses: true in the spec of Service {fields.name(service)}.",
        target=f"Service/{fields.name(service)}",
    )
    return Unnamed(target_of(service), words, "NotReadyAddresses", citing.of_object(service, "spec.clusterIP"), remedy)
