"""Extract routes from YAML or JSON gateway configuration.

Supports Envoy, Traefik, YARP, Kong, Spring Cloud Gateway, and any format with the path and address in one mapping
(Ocelot, KrakenD, APISIX, custom gateways).
"""

import re
from collections.abc import Iterator
from typing import Any

from incident_commander._facts.text.documents import parse_document
from incident_commander._facts.text.placeholders import expand_placeholders, list_placeholder_variables, to_env_name
from incident_commander._lazy_regex import compile_lazily

_MAX_DEPTH, _MAX_ENTRIES = 40, 300
_HINTS = ("route", "Route", "paths", "predicates", "endpoint")
"""Prefilter: every routing configuration contains one of these."""
_NAME = compile_lazily(r"[A-Za-z][A-Za-z0-9_.@-]{0,62}")
_PATH = compile_lazily(r"/[A-Za-z0-9_./*{}-]{0,200}")
_URL = compile_lazily(r"(?:https?|lb|grpcs?|h2c|wss?)://[a-z0-9][a-z0-9.-]{0,252}(?::\d{2,5})?(?=$|[/?#])")
_MATCH_KEYS = ("prefix", "path", "path_separated_prefix", "regex")

Route = tuple[str, list[str], str]
"""A route's name, paths and upstream URL."""


def parse_route_file(text: str) -> list[str]:
    """Parse a configuration file and return its route entries; empty if it defines no routes."""
    return extract_routes(parse_document(text)) if any(hint in text for hint in _HINTS) else []


def extract_routes(written: Any) -> list[str]:
    """Return the ``name``, ``path`` and ``to`` entries for the routes in a parsed configuration."""
    routes = (
        [*_parse_envoy(written), *_parse_traefik(written), *_parse_yarp(written)]
        or list(_parse_referenced_routes(written))
        or list(_parse_inline_routes(written))
        or list(_parse_generic_routes(written))
    )
    entries: list[str] = []
    for name, paths, url in routes:
        if len(entries) >= _MAX_ENTRIES:
            break
        entries += [f"name {name}"] if _NAME.fullmatch(name) else []
        entries += [f"path {path}" for path in paths[:4]]
        entries.append(f"to {url}")
    return entries[:_MAX_ENTRIES]


def _walk_mappings(node: Any, depth: int = 0) -> Iterator[dict[str, Any]]:
    """Yield every nested mapping in document order."""
    if depth > _MAX_DEPTH:
        return
    if isinstance(node, dict):
        yield node
    inner = node.values() if isinstance(node, dict) else node if isinstance(node, list) else ()
    for child in inner:
        yield from _walk_mappings(child, depth + 1)


def _text(mapping: Any, *keys: str) -> str:
    """Return the string at the nested keys, or an empty string."""
    for key in keys:
        mapping = mapping.get(key) if isinstance(mapping, dict) else None
    return mapping if isinstance(mapping, str) else ""


def _parse_envoy(config: Any) -> Iterator[Route]:
    """Yield Envoy routes, resolving each cluster to its first endpoint."""
    clusters: dict[str, str] = {}
    for node in _walk_mappings(config):
        if (name := _text(node, "name")) and ("load_assignment" in node or "hosts" in node):
            sockets = (m for m in _walk_mappings(node) if "port_value" in m and _text(m, "address"))
            address = next((f"http://{m['address'].lower()}:{m['port_value']}" for m in sockets), "")
            if _URL.fullmatch(address):
                clusters[name] = address
    for node in _walk_mappings(config) if clusters else ():
        match, route = node.get("match"), node.get("route")
        if isinstance(match, dict) and isinstance(route, dict):
            paths = [path for key in _MATCH_KEYS if (path := _parse_path(_text(match, key)))]
            for name in [
                _text(route, "cluster"),
                *(_text(m, "name") for m in _walk_mappings(route.get("weighted_clusters"))),
            ]:
                if name in clusters:
                    yield _text(node, "name"), paths, clusters[name]


def _parse_traefik(config: Any) -> Iterator[Route]:
    """Yield Traefik routers, resolving each service to its first server."""
    for name, router, services in _find_named_routes(config, "routers", "services"):
        service = services.get(_text(router, "service").partition("@")[0])
        urls = (url for node in _walk_mappings(service) if (url := _parse_url(_text(node, "url"))))
        paths = [
            path for quoted in re.findall(r"`([^`]{1,300})`", _text(router, "rule")) if (path := _parse_path(quoted))
        ]
        if first := next(urls, ""):
            yield name, paths, first


def _parse_yarp(config: Any) -> Iterator[Route]:
    """Yield YARP routes, resolving each cluster to its first destination."""
    for name, route, clusters in _find_named_routes(config, "Routes", "Clusters"):
        if address := _find_address(clusters.get(_text(route, "ClusterId"))):
            yield name, [path] if (path := _parse_path(_text(route, "Match", "Path"))) else [], address


_TARGETS = ("upstreams", "services", "clusters", "backends")
_REFERENCE_KEYS = ("upstream_id", "service_id", "service", "upstream", "backend", "cluster")


def _parse_referenced_routes(config: Any) -> Iterator[Route]:
    """Yield routes that reference an upstream or service by ID or name, as in APISIX and Kong.

    https://apisix.apache.org/docs/apisix/stand-alone/, https://developer.konghq.com/gateway/entities/route/
    """
    for part in _walk_mappings(config):
        if not isinstance(routes := part.get("routes"), list):
            continue
        targets = [item for key in _TARGETS if isinstance(part.get(key), list) for item in part[key]]
        by_id = {
            str(item[key]): item for item in targets if isinstance(item, dict) for key in ("id", "name") if key in item
        }
        for route in routes if by_id else ():
            target = route
            for _ in range(3):
                names = (target.get(key) for key in _REFERENCE_KEYS) if isinstance(target, dict) else ()
                referenced = (
                    by_id.get(str(n.get("name", n.get("id")) if isinstance(n, dict) else n))
                    for n in names
                    if n is not None
                )
                target = next((item for item in referenced if item is not None), target)
            paths = [
                p
                for key in ("uri", "uris", "paths")
                for word in _walk_strings(route.get(key))
                if (p := _parse_path(word))
            ]
            if target is not route and paths and (address := _find_address(target)):
                yield _text(route, "name"), paths, address


def _find_named_routes(config: Any, routes: str, targets: str) -> Iterator[tuple[str, Any, dict[str, Any]]]:
    """Yield (name, route, targets) from every mapping that has both a ``routes`` and a ``targets`` map."""
    for part in _walk_mappings(config):
        route_map, target_map = part.get(routes), part.get(targets)
        if isinstance(route_map, dict) and isinstance(target_map, dict):
            yield from ((str(name), route, target_map) for name, route in route_map.items())


def _parse_generic_routes(config: Any) -> Iterator[Route]:
    """Yield a route for any mapping with a path key and a nested address, ignoring upstream-side paths."""
    for node in _walk_mappings(config):
        paths = [p for key, value in node.items() if _PATH_KEY.search(str(key)) and (p := _parse_path(str(value)))]
        if paths and (address := _find_address(node)):
            yield _text(node, "name"), paths[:1], address


_PATH_KEY = compile_lazily(
    r"^(?!metrics|health|downstream).*path|^(?:prefix|match|endpoint|uri|route|location|from)$", re.I
)
_HOST_AND_PORT = compile_lazily(r"[a-z][a-z0-9.-]{0,252}:\d{2,5}")


def _find_address(config: Any) -> str:
    """Return the first nested address as a URL, from ``host`` and ``port`` keys, a URL or ``host:port``."""
    from_keys = next((url for node in _walk_mappings(config) if (url := _host_and_port(node))), "")
    if from_keys:
        return from_keys
    words = (word.strip().lower() for word in _walk_strings(config, keys=True))
    return next((url for w in words if (url := _parse_url(f"http://{w}" if _HOST_AND_PORT.fullmatch(w) else w))), "")


def _host_and_port(node: dict[str, Any]) -> str:
    """Build an HTTP URL from a mapping's ``host`` and ``port`` keys; empty if either is missing."""
    parts = {str(key).lower(): value for key, value in node.items()}
    complete = isinstance(parts.get("host"), str) and isinstance(parts.get("port"), int)
    return _parse_url(f"http://{parts['host']}:{parts['port']}") if complete else ""


def _parse_inline_routes(config: Any) -> Iterator[Route]:
    """Yield routes that declare their address and paths in one mapping, as in Spring Cloud Gateway and Kong."""
    for node in _walk_mappings(config):
        address = next((url for key in ("uri", "url") if (url := _parse_url(_text(node, key)))), "") or _host_and_port(
            node
        )
        matchers = node.get("predicates") or node.get("routes") or node.get("paths")
        if address and matchers:
            paths = [path for word in _walk_strings(matchers) if (path := _parse_path(word.removeprefix("Path=")))]
            yield _text(node, "id") or _text(node, "name"), paths, address


def _walk_strings(node: Any, depth: int = 0, *, keys: bool = False) -> Iterator[str]:
    if isinstance(node, str):
        yield from node.split(",")
    elif depth < _MAX_DEPTH:
        if isinstance(node, dict) and keys:
            yield from (str(key) for key in node)
        inner = node.values() if isinstance(node, dict) else node if isinstance(node, list) else ()
        for child in inner:
            yield from _walk_strings(child, depth + 1, keys=keys)


def _parse_path(text: str) -> str:
    match = _PATH.match(text.strip().removeprefix("^"))
    return match[0] if match is not None else ""


def _parse_literal_url(text: str) -> str:
    match = _URL.match(text.strip().lower())
    return match[0] if match is not None else ""


def _parse_url(text: str) -> str:
    """Return the scheme, host and port of a URL, preserving placeholders and their defaults."""
    variables = list_placeholder_variables(text)
    if not variables:
        return _parse_literal_url(text)
    expanded = expand_placeholders(text, {})
    default = _parse_url(expanded) if expanded != text else _parse_literal_url(text)
    if _WHOLE.fullmatch(text.strip()):
        return f"${{{variables[0]}:{default}}}" if default else f"${{{variables[0]}}}"
    templated = _TEMPLATED_URL.match(text.strip())
    return (
        _PLACEHOLDER.sub(lambda m: f"${{{to_env_name(m[1])}{m[2] or ''}}}", templated[0])
        if templated is not None
        else default
    )


_WHOLE = compile_lazily(r"\$\{[^{}]{1,500}\}")
_PART = r"(?:[a-z0-9][a-z0-9.-]{0,252}|\$\{[\w.-]{1,100}(?::-?[a-z0-9][a-z0-9.-]{0,252})?\})"
_TEMPLATED_URL = compile_lazily(rf"(?:https?|lb|grpcs?|h2c|wss?)://{_PART}(?::{_PART})?(?=$|[/?#])")
_PLACEHOLDER = compile_lazily(r"\$\{([\w.-]{1,100})(:-?[^{}]{0,260})?\}")
