"""An HTTPRoute CRD with the Gateway API's defaults, and routes that rely on them."""

from incident_commander.api import kinds


def _build_object(defaults, **properties):
    types = {str: "string", int: "integer"}
    properties |= {key: {"type": types[type(value)], "default": value} for key, value in defaults.items()}
    return {"type": "object", "x-kubernetes-preserve-unknown-fields": True, "properties": properties}


def _build_array(defaults, **properties):
    return {"type": "array", "x-kubernetes-list-type": "atomic", "items": _build_object(defaults, **properties)}


_ROOT = {"type": "PathPrefix", "value": "/"}
_SPEC = _build_object(
    {},
    parentRefs=_build_array({"group": kinds.HTTP_ROUTE.group, "kind": "Gateway"}),
    rules=_build_array(
        {},
        backendRefs=_build_array({"group": "", "kind": "Service", "weight": 1}),
        matches=_build_array(
            {}, path=_build_object(_ROOT) | {"default": _ROOT}, headers=_build_array({"type": "Exact"})
        )
        | {"default": [{"path": _ROOT}]},
    ),
)
_VERSION = {"schema": {"openAPIV3Schema": _build_object({}, spec=_SPEC)}, "subresources": {"status": {}}}
CRD = {
    "apiVersion": "apiextensions.k8s.io/v1",
    "kind": "CustomResourceDefinition",
    "metadata": {"name": kinds.HTTP_ROUTE.resource, "annotations": {"api-approved.kubernetes.io": "unapproved"}},
    "spec": {
        "group": kinds.HTTP_ROUTE.group,
        "scope": "Namespaced",
        "names": {"kind": "HTTPRoute", "plural": "httproutes"},
        "versions": [{"name": "v1", "served": True, "storage": True, **_VERSION}],
    },
}


def route(backend="web", gateway="public", **rule):
    rules = [{"backendRefs": [{"name": backend, "port": 80}], **rule}]
    return {"spec": {"parentRefs": [{"name": gateway}], "hostnames": ["shop.example"], "rules": rules}}


MATCHES = [{"path": {"value": "/v2"}, "headers": [{"name": "canary", "value": "on"}]}]
ROUTE_STORIES = {
    "edited HTTPRoute": (kinds.HTTP_ROUTE, [route(), route("api"), route("api", "internal", matches=MATCHES)]),
    "created HTTPRoute": (kinds.HTTP_ROUTE, [None, route(matches=MATCHES)]),
    "deleted HTTPRoute": (kinds.HTTP_ROUTE, [route(matches=MATCHES), None]),
    "replaced HTTPRoute": (kinds.HTTP_ROUTE, [route(matches=MATCHES), None, route("api")]),
}
