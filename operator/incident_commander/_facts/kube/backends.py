"""Which Services an Ingress or HTTPRoute sends requests to. Pure."""

from collections.abc import Iterator
from typing import NamedTuple

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields


class Backend(NamedTuple):
    """A route's reference to a backend. ``path`` is its field path, and ``label`` names its rule in messages."""

    path: str
    label: str
    namespace: str
    name: str
    port: int | str | None
    ref: Object
    rule: int | None
    """The index of the rule, or None for an Ingress's default backend."""
    matches: list[tuple[str, str, bool]]
    """The requests that it serves: the host (empty for any), the URL path, and whether the path is exact."""
    is_service: bool
    has_traffic: bool


def iter_route_backends(route: Object) -> Iterator[Backend]:
    """Yield the backends of an Ingress or HTTPRoute."""

    def build(path: str, label: str, ref: Object, rule: int | None, matches: list[tuple[str, str, bool]]) -> Backend:
        namespace, name = fields.text(ref, "namespace") or fields.namespace(route), fields.text(ref, "name")
        port = fields.integer(ref, "port", "number") or fields.text(ref, "port", "name") or fields.integer(ref, "port")
        is_service = fields.text(ref, "kind") in ("", "Service")
        return Backend(path, label, namespace, name, port, ref, rule, matches, is_service, ref.get("weight") != 0)

    rules = fields.items(route, "spec", "rules")
    if ref := fields.mapping(route, "spec", "defaultBackend", "service"):
        matches = [(fields.text(rule, "host"), "", False) for rule in rules or [{}]]
        yield build("spec.defaultBackend", "the default", ref, None, matches)
    for n, rule in enumerate(rules):
        for m, entry in enumerate(fields.items(rule, "http", "paths")):
            if ref := fields.mapping(entry, "backend", "service"):
                host, path = fields.text(rule, "host"), fields.text(entry, "path")
                matches = [(host, path, entry.get("pathType") == "Exact")]
                yield build(f"spec.rules[{n}].http.paths[{m}].backend", host + path or "/", ref, n, matches)
        matches = [
            (host, fields.text(match, "path", "value") or "/", fields.text(match, "path", "type") == "Exact")
            for host in fields.get_strings(route, "spec", "hostnames") or [""]
            for match in fields.items(rule, "matches") or [{}]
        ]
        for m, ref in enumerate(fields.items(rule, "backendRefs")):
            yield build(f"spec.rules[{n}].backendRefs[{m}]", f"rule {n}", ref, n, matches)


def list_backend_names(route: Object) -> set[str]:
    """Return the names of a route's backends, of any kind and namespace."""
    return {backend.name for backend in iter_route_backends(route)} - {""}
