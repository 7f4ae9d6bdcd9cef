"""Map Ingresses to their backend Services."""

from collections.abc import Iterator
from typing import Any

from incident_agents._diagnosis.case import Case, cached_per_case
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.backends import iter_route_backends, list_backend_names
from incident_commander.api import kinds


def iter_backends(ingress: Object) -> Iterator[tuple[str, dict[str, Any]]]:
    """Yield (host, Service backend) for each path of an Ingress."""
    for backend in iter_route_backends(ingress):
        yield from ((host, backend.ref) for host, _, _ in backend.matches if backend.rule is not None)


def find_ingresses_for(case: Case, service: Object) -> Iterator[Object]:
    """Yield the Ingresses that route to a Service."""
    for ingress in case.evidence.list_objects(kinds.INGRESS):
        names = list_backend_names(ingress) if fields.namespace(ingress) == fields.namespace(service) else ()
        if fields.name(service) in names:
            yield ingress


@cached_per_case
def get_upstreams(case: Case) -> dict[str, Object]:
    """Map ingress-nginx upstream names (``NAMESPACE-SERVICE-PORT``) to their Ingress."""
    index: dict[str, Object] = {}
    for ingress in case.evidence.list_objects(kinds.INGRESS):
        for backend in iter_route_backends(ingress):
            if backend.rule is not None:
                index.setdefault(f"{backend.namespace}-{backend.name}-{backend.port or ''}", ingress)
    return index
