"""Which Services an Ingress or HTTPRoute sends requests to. Pure."""

from __future__ import annotations

from collections.abc import Iterator
from typing import NamedTuple

from incident_commander.evidence.kube import fields
from incident_commander.ports import Object


class Backend(NamedTuple):
    """A route's reference to a backend. ``path`` is its field path, and ``label`` names its rule in messages."""

    path: str
    label: str
    namespace: str
    name: str
    port: int | str | None
    is_service: bool = True
    has_traffic: bool = True


def iter_route_backends(route: Object) -> Iterator[Backend]:
    """Yield the backends of an Ingress or HTTPRoute."""
    default = fields.mapping(route, "spec", "defaultBackend")
    yield from _read_ingress_backend(route, default, "spec.defaultBackend", "the default")
    for n, rule in enumerate(fields.items(route, "spec", "rules")):
        for m, path in enumerate(fields.items(rule, "http", "paths")):
            label, backend = f"{fields.text(rule, 'host')}{fields.text(path, 'path')}", fields.mapping(path, "backend")
            yield from _read_ingress_backend(route, backend, f"spec.rules[{n}].http.paths[{m}].backend", label or "/")
        for m, ref in enumerate(fields.items(rule, "backendRefs")):
            yield Backend(
                f"spec.rules[{n}].backendRefs[{m}]",
                f"rule {n}",
                fields.text(ref, "namespace") or fields.namespace(route),
                fields.text(ref, "name"),
                fields.integer(ref, "port"),
                is_service=fields.text(ref, "kind") in ("", "Service"),
                has_traffic=ref.get("weight") != 0,
            )


def list_backend_names(route: Object) -> set[str]:
    """Return the names of a route's backends, of any kind and namespace."""
    return {backend.name for backend in iter_route_backends(route)} - {""}


def _read_ingress_backend(route: Object, backend: Object, path: str, label: str) -> Iterator[Backend]:
    if service := fields.mapping(backend, "service"):
        port = fields.integer(service, "port", "number") or fields.text(service, "port", "name") or None
        yield Backend(path, label, fields.namespace(route), fields.text(service, "name"), port)
