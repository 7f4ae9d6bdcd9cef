"""Find the workloads behind an image registry that runs in the cluster."""

import re
from collections.abc import Iterator

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.topology.ingresses import iter_backends
from incident_agents._diagnosis.topology.stores import find_service_backend
from incident_commander._facts.kube import fields
from incident_commander._facts.logs.addresses import Address
from incident_commander.api import kinds

_REGISTRY = re.compile(
    r"(?:^|/)(?:goharbor|distribution|project-zot|sonatype)/|/(?:registry|nexus3|quay|zot)(?:-\w+)?(?=[:@]|$)"
)
"""Images of self-hosted registries."""
_PUBLIC = re.compile(
    r"(?:^|\.)(?:docker\.io|ghcr\.io|quay\.io|gcr\.io|pkg\.dev|k8s\.io|amazonaws\.com|ecr\.aws|azurecr\.io|microsoft\.com"
    r"|gitlab\.com|redhat\.(?:com|io))$"
)


def find_registry_workloads(case: Case, image: str) -> frozenset[str]:
    """Return the workloads that serve an image's registry; empty for a public registry.

    Matches the host against Ingresses and Services, and falls back to workloads that run a registry image.
    """
    host = image.partition("/")[0].partition(":")[0]
    if "." not in host or _PUBLIC.search(host):
        return frozenset()
    return frozenset(_find_backends(case, host)) or frozenset(
        w.ref for w in case.workloads if _REGISTRY.search(w.image)
    )


def _find_backends(case: Case, host: str) -> Iterator[str]:
    """Yield references of the workloads that serve a host name through an Ingress or a Service."""
    for ingress in case.evidence.list_objects(kinds.INGRESS):
        for ref in (backend for rule_host, backend in iter_backends(ingress) if rule_host == host):
            service = case.find(kinds.SERVICE, fields.namespace(ingress), fields.text(ref, "name"))
            if service is not None and (workload := find_service_backend(case, service)) is not None:
                yield workload.ref
    service = case.service_at(Address(host, None), "")
    if service is not None and (workload := find_service_backend(case, service)) is not None:
        yield workload.ref
