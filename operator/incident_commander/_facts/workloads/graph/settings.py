"""Calls to the addresses in environment variables, arguments, ConfigMaps and routes."""

from collections.abc import Iterator
from functools import partial

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.kube.backends import iter_route_backends
from incident_commander._facts.kube.cache import cached_per_version
from incident_commander._facts.kube.mounts import iter_env_references, iter_volume_references
from incident_commander._facts.snapshot import citing
from incident_commander._facts.snapshot.evidence import reference
from incident_commander._facts.workloads.calls import (
    TRIMMED_ADDRESS,
    list_container_hosts,
    parse_service_host,
    parse_setting,
)
from incident_commander._facts.workloads.graph.edges import Edge, EdgeKind, EdgeSource
from incident_commander._facts.workloads.graph.inventory import Inventory, Services
from incident_commander.api import kinds
from incident_commander.api.names import SERVICE_DNS_NAME


def find_container_calls(inventory: Inventory) -> Iterator[Edge]:
    """Yield calls to the addresses in the pods' environment and arguments, including those in other namespaces."""
    for pod in inventory.distinct_pods:
        namespace = fields.namespace(pod)
        for path, host in list_container_hosts(pod):
            origin, cite = reference(inventory.topology.top(pod)), partial(citing.cite_object, pod, path)
            if service := resolve_host(host, namespace, inventory.services):
                yield from inventory.iter_calls(origin, service, EdgeSource.SETTINGS, cite)
            elif remote := name_remote_service(inventory, host, namespace):
                yield Edge(origin, remote, EdgeKind.CALLS, EdgeSource.SETTINGS, cite)


def find_config_map_calls(inventory: Inventory) -> Iterator[Edge]:
    """Yield calls to the addresses in ConfigMaps that have one reader. A shared ConfigMap is ambiguous."""
    topology = inventory.topology
    config_maps = topology.list_objects(kinds.CONFIG_MAP)
    readers: dict[str, set[str]] = {}
    for pod in inventory.distinct_pods if config_maps else ():
        for name in _list_config_maps(pod):
            readers.setdefault(f"ConfigMap/{fields.namespace(pod)}/{name}", set()).add(reference(topology.top(pod)))
    for config_map in config_maps:
        if len(callers := readers.get(reference(config_map), set())) != 1:
            continue
        origin, namespace = next(iter(callers)), fields.namespace(config_map)
        for key, text in fields.strings(config_map, "data").items():
            for host, service, line in _resolve_entry(key, text, namespace, inventory.services):
                cite = partial(citing.cite_entry, config_map, key, line)
                if service:
                    yield from inventory.iter_calls(origin, service, EdgeSource.SETTINGS, cite)
                elif remote := name_remote_service(inventory, host, namespace):
                    yield Edge(origin, remote, EdgeKind.CALLS, EdgeSource.SETTINGS, cite)


def find_route_calls(inventory: Inventory) -> Iterator[Edge]:
    """Yield a call from each Ingress and HTTPRoute to its backends."""
    for route in (obj for kind in (kinds.INGRESS, kinds.HTTP_ROUTE) for obj in inventory.topology.list_objects(kind)):
        for backend in iter_route_backends(route):
            if not backend.is_service or not backend.name:
                continue
            cite = partial(citing.cite_object, route, backend.path.partition("[")[0])
            if service := inventory.services.get((backend.namespace, backend.name)):
                yield from inventory.iter_calls(reference(route), service, EdgeSource.ROUTES, cite)
            else:
                unread = f"Service/{backend.namespace}/{backend.name}"
                yield Edge(reference(route), unread, EdgeKind.CALLS, EdgeSource.ROUTES, cite)


def resolve_host(host: str, namespace: str, services: Services) -> Object | None:
    """Return the Service behind a hostname. A pod's name must be numbered, like kv-0.kv: shop.app may be external."""
    is_numbered = host.partition(".")[0].rpartition("-")[2].isdigit()
    member = services.get(parse_service_host(host.partition(".")[2], namespace)) if is_numbered else None
    return services.get(parse_service_host(host, namespace)) or member


def name_remote_service(inventory: Inventory, host: str, namespace: str) -> str:
    """Return the reference of the Service in another namespace that a host names, or an empty string.

    Without ``.svc``, the namespace must be known to exist, because shop.app may be an external domain.
    """
    if match := SERVICE_DNS_NAME.fullmatch(host):
        return f"Service/{match[2]}/{match[1]}" if match[2] != namespace else ""
    other, name = parse_service_host(host, namespace)
    is_remote = other not in ("", namespace) and inventory.topology.find(kinds.NAMESPACE, None, other) is not None
    return f"Service/{other}/{name}" if is_remote else ""


@cached_per_version
def _list_config_maps(pod: Object) -> tuple[str, ...]:
    """Return the names of a pod's ConfigMaps, ignoring projected volumes: every pod has one, for its token."""
    spec = fields.mapping(pod, "spec")
    uses = [use for v in fields.items(spec, "volumes") if "projected" not in v for use in iter_volume_references(v)]
    uses += [use for container in pods.all_containers(spec) for use in iter_env_references(container)]
    return tuple(use.name for use in uses if use.kind == kinds.CONFIG_MAP)


def _resolve_entry(key: str, text: str, namespace: str, services: Services) -> Iterator[tuple[str, Object | None, str]]:
    """Yield each host in a raw or trimmed ConfigMap entry, with its Service and the line that names it."""
    value = text.partition("\nsha256:")[0]  # A trimmed URL keeps its address, followed by a digest.
    for host in parse_setting(key, value) if "\n" not in value else ():
        yield host, resolve_host(host, namespace, services), value
    for match in filter(None, map(TRIMMED_ADDRESS.match, text.splitlines())):
        service = services.get(((match["domain"] or namespace).lstrip(".").split(".")[0], match["name"]))
        yield match["name"] + match["domain"], service, match.string
