"""Build, from Kubernetes objects, the exact names by which exporters refer to a workload. Pure."""

import hashlib
import re
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass
from itertools import groupby

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.backends import iter_route_backends, list_backend_names
from incident_commander._facts.kube.ownership import selects
from incident_commander._facts.metrics.requests.catalogue import CILIUM_PREFIX, Naming
from incident_commander._facts.metrics.symptoms.tenancy import is_public_host
from incident_commander._facts.promql.queries import pod_pattern

_SCHEME, _PORT_AND_PATH = "(?:https?://)?", "(?::[0-9]+)?(?:/.*)?"


def match_any(names: Iterable[str]) -> str:
    """Return an RE2 pattern for exactly these names."""
    return "|".join(re.escape(name).replace(r"\-", "-") for name in sorted(set(names)))


@dataclass(frozen=True, slots=True)
class Server:
    """A workload and its Services. ``objects`` includes routes, and the other tenants that a name could mean."""

    kind: str
    namespace: str
    name: str
    services: Sequence[Object]
    objects: Sequence[Object]

    @classmethod
    def of(cls, workload: Object, objects: Sequence[Object]) -> Server:
        """Find the Services that select the workload's pods."""
        namespace, labels = (
            fields.namespace(workload),
            fields.strings(workload, "spec", "template", "metadata", "labels"),
        )
        services = [
            s for s in _select(objects, "Service", namespace) if selects(fields.strings(s, "spec", "selector"), labels)
        ]
        return cls(fields.text(workload, "kind"), namespace, fields.name(workload), services, objects)

    def build_pattern(self, naming: Naming) -> str:
        """Return an RE2 pattern for the label values that mean this server, or an empty string if there are none."""
        services = match_any(map(fields.name, self.services))
        match naming:
            case Naming.POD:
                return pod_pattern(self.kind, self.name)
            case Naming.RESOLVED_JOB:  # Only a likely name: ``target_info`` decides.
                return f"(?:.+/)?{match_any([self.name])}"
            case Naming.CILIUM:
                clusters = match_any(map("_".join, _iter_ports(self.services)))
                return clusters and f"{CILIUM_PREFIX}(?:{clusters})"
            case Naming.TRAEFIK:
                return services and "|".join(self._iter_traefik_patterns())
            case Naming.URL:
                address = rf"(?:{services})\.{self.namespace}(?:\.svc(?:\.[a-z0-9.-]+)?)?{_PORT_AND_PATH}"
                urls = match_any(self.iter_ingress_urls())
                return services and f"{_SCHEME}(?:{address}{urls and f'|(?:{urls})/?'})"
            case Naming.LOCAL_URL:
                return services and f"{_SCHEME}(?:{services}){_PORT_AND_PATH}"
        names: dict[Naming, Iterable[str]] = {
            Naming.WORKLOAD: [self.name],
            Naming.JOB: [f"{self.namespace}/{self.name}"],
            Naming.SERVICE: map(fields.name, self.services),
            Naming.TRAEFIK_FILE: (f"{fields.name(service)}@file" for service in self.services),
            Naming.HAPROXY: (
                f"{ns}_{tag}{name}_{port}" for ns, name, port in _iter_ports(self.services) for tag in ("", "svc_")
            ),
            Naming.ENVOY: self._iter_envoy_clusters(),
        }
        return match_any(names[naming])

    def _iter_traefik_patterns(self) -> Iterator[str]:
        """Match the unambiguous names. ``shop-eu-web-80`` can be ``eu-web`` in ``shop`` or ``web`` in ``shop-eu``.

        Common parts appear once, because a query repeats the pattern in every selector.
        """
        ns, namespaces = self.namespace, map(fields.name, _select(self.objects, "Namespace", ""))
        longer = tuple(f"{name}-" for name in namespaces if name.startswith(f"{ns}-"))
        foreign = [o for o in self.objects if o.get("kind") == "Service" and fields.namespace(o) != ns]
        taken = {"-".join(parts) for parts in _iter_ports(foreign)}
        for service in self.services:
            name = f"{ns}-{fields.name(service)}"
            if name.startswith(longer):
                continue
            if ports := match_any(port for *_, port in _iter_ports([service]) if f"{name}-{port}" not in taken):
                yield f"{name}-(?:(?:{ports})@kubernetes(?:crd|gateway)?|http-(?:{ports})@kubernetesgateway)"
            routes = match_any(
                _normalize(f"{ns}-{fields.name(route)}")
                for route in _select(self.objects, "HTTPRoute", ns)
                if fields.name(service) in list_backend_names(route)
            )
            if routes and all(f"{fields.namespace(other)}-{fields.name(other)}" != name for other in foreign):
                yield f"httproute-(?:{routes})-gw-.+-[0-9a-f]{{20}}-svc-{name}-[0-9]+@kubernetesgateway"
        # With safeNaming, underscores separate the parts of a name.
        patterns = [f"_.+_{ns}_(?:{match_any(map(fields.name, self.services))})_[^_]+"]
        for route in _select(self.objects, "IngressRoute", ns):
            rules = {
                str(index): hashlib.sha256(fields.text(rule, "match").encode()).hexdigest()[:20]
                for index, rule in enumerate(fields.items(route, "spec", "routes"))
                if self._is_only_backend(fields.items(rule, "services"))
            }
            if rules:
                patterns.append(f"_{match_any([fields.name(route)])}_(?:{match_any(rules)})_lb")
            if rules and not (name := _normalize(f"{ns}-{fields.name(route)}")).startswith(longer):
                yield f"{name}-(?:{match_any(rules.values())})@kubernetescrd"
        yield f"{ns}(?:{'|'.join(patterns)})@kubernetescrd"
        if names := match_any(name for name in self._list_traefik_nginx_names() if not name.startswith(longer)):
            yield f"(?:{names})@kubernetesingressnginx"

    def _list_traefik_nginx_names(self) -> list[str]:
        """Return the names that Traefik's ingress-nginx provider gives to this server and to no other backend."""
        is_own: dict[str, bool] = {}
        for ingress in (obj for obj in self.objects if obj.get("kind") == "Ingress"):
            for backend in iter_route_backends(ingress):
                suffix = "default-backend" if backend.rule is None else f"{backend.name}-{backend.port}"
                name = _normalize(f"{backend.namespace}-{fields.name(ingress)}-{suffix}")
                is_local = backend.namespace == self.namespace
                is_own[name] = is_own.get(name, True) and is_local and self._is_only_backend([backend.ref])
        return [name for name in is_own if is_own[name]]

    def _iter_envoy_clusters(self) -> Iterator[str]:
        yield from ("_".join(parts) for parts in _iter_ports(self.services))
        for route in _select(self.objects, "HTTPRoute", self.namespace):
            for index, backends in groupby(iter_route_backends(route), lambda backend: backend.rule):
                if self._is_only_backend([backend.ref for backend in backends]):
                    yield f"httproute/{self.namespace}/{fields.name(route)}/rule/{index}"

    def iter_ingress_urls(self) -> Iterator[str]:
        """Yield each rule's own host and path. A longer path may be routed to another namespace."""
        namespaces = set(map(fields.name, _select(self.objects, "Namespace", "")))
        for ingress in _select(self.objects, "Ingress", self.namespace):
            for backend in iter_route_backends(ingress):
                if backend.rule is not None and self._is_only_backend([backend.ref]):
                    yield from (
                        host + path.rstrip("/") for host, path, _ in backend.matches if is_public_host(host, namespaces)
                    )

    def _is_only_backend(self, backends: Sequence[Object]) -> bool:
        own = {("Service", self.namespace, fields.name(service)) for service in self.services}
        return bool(backends) and all(
            (fields.text(b, "kind") or "Service", fields.text(b, "namespace") or self.namespace, fields.text(b, "name"))
            in own
            for b in backends
        )


def _normalize(name: str) -> str:
    return re.sub("[^a-z0-9]+", "-", name)


def _select(objects: Iterable[Object], kind: str, namespace: str) -> Iterator[Object]:
    return (obj for obj in objects if obj.get("kind") == kind and fields.namespace(obj) == namespace)


def _iter_ports(services: Iterable[Object]) -> Iterator[tuple[str, str, str]]:
    """Yield the namespace, the Service and each spelling of each port."""
    for service in services:
        for port in fields.items(service, "spec", "ports"):
            for spelling in filter(None, map(port.get, ("port", "name", "targetPort"))):
                yield fields.namespace(service), fields.name(service), str(spelling)
