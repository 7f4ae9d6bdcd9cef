"""How gateways are given their routes: one function for each product and place."""

import json
from collections.abc import Sequence

from tests.unit.agents.diagnosis.applications.world import Route, Written


def _lines(head: str, routes: Sequence[Route], each: str, tail: str = "") -> str:
    made = (
        each.format(
            n=n, path=r.path, name=r.path[1:], upper=r.path[1:].upper().replace("-", "_"), host=r.host, port=r.port
        )
        for n, r in enumerate(routes)
    )
    return head + "".join(made) + tail


def spring(routes: Sequence[Route]) -> Written:
    """Spring Cloud Gateway: placeholders with defaults."""
    each = """
        - id: {name}
          uri: ${{{upper}_URL:http://{host}:{port}}}
          predicates:
            - Path=/api{path}/**
          filters:
            - StripPrefix=1"""
    return Written(files={"application.yml": _lines("spring:\n  cloud:\n    gateway:\n      routes:", routes, each)})


def spring_discovery(routes: Sequence[Route]) -> Written:
    """Spring Cloud Gateway, by names of a registry; its newer prefix."""
    each = """
          - id: r{n}
            uri: lb://{host}
            predicates:
              - Path={path}/**,/v2{path}/**"""
    head = "spring:\n  cloud:\n    gateway:\n      server:\n        webflux:\n          routes:"
    return Written(files={"gateway.yaml": _lines(head, routes, each.replace("\n          ", "\n            "))})


def spring_env(routes: Sequence[Route]) -> Written:
    """Spring Cloud Gateway by relaxed binding of variables."""
    env = []
    for n, one in enumerate(routes):
        stem = f"SPRING_CLOUD_GATEWAY_ROUTES_{n}"
        env += [
            {"name": f"{stem}_ID", "value": f"r{n}"},
            {"name": f"{stem}_URI", "value": f"http://{one.host}:{one.port}"},
            {"name": f"{stem}_PREDICATES_0", "value": f"Path={one.path}/**"},
        ]
    return Written(env=env)


def spring_properties(routes: Sequence[Route]) -> Written:
    """Spring Cloud Gateway as properties."""
    each = """spring.cloud.gateway.routes[{n}].id=r{n}
spring.cloud.gateway.routes[{n}].uri=http://{host}:{port}
spring.cloud.gateway.routes[{n}].predicates[0]=Path={path}/**
"""
    return Written(files={"application.properties": _lines("server.port=8080\n", routes, each)})


def kong(routes: Sequence[Route]) -> Written:
    """Kong's declarative configuration: services by host and port."""
    each = """
- name: s{n}
  host: {host}
  port: {port}
  protocol: http
  routes:
  - name: r{n}
    strip_path: true
    paths:
    - {path}"""
    return Written(files={"kong.yml": _lines('_format_version: "3.0"\nservices:', routes, each)})


def apisix(routes: Sequence[Route]) -> Written:
    """APISIX standalone: routes name upstreams."""
    first = _lines("routes:", routes, "\n  - uri: {path}/*\n    upstream_id: {n}")
    each = '\n  - id: {n}\n    type: roundrobin\n    nodes:\n      "{host}:{port}": 1'
    return Written(files={"apisix.yaml": first + _lines("\nupstreams:", routes, each, "\n#END\n")})


def traefik(routes: Sequence[Route]) -> Written:
    """Traefik's file provider."""
    first = _lines("http:\n  routers:", routes, "\n    r{n}:\n      rule: PathPrefix(`{path}`)\n      service: s{n}")
    each = "\n    s{n}:\n      loadBalancer:\n        servers:\n          - url: http://{host}:{port}"
    return Written(files={"dynamic.yml": first + _lines("\n  services:", routes, each)})


def traefik_toml(routes: Sequence[Route]) -> Written:
    """The same in TOML."""
    first = _lines("", routes, '[http.routers.r{n}]\n  rule = "PathPrefix(`{path}`)"\n  service = "s{n}"\n')
    each = '[http.services.s{n}.loadBalancer]\n  [[http.services.s{n}.loadBalancer.servers]]\n    url = "http://{host}:{port}"\n'
    return Written(files={"dynamic.toml": first + _lines("", routes, each)})


def envoy(routes: Sequence[Route]) -> Written:
    """Envoy: clusters by name."""
    matches = [{"match": {"prefix": r.path}, "route": {"cluster": f"c{n}"}} for n, r in enumerate(routes)]
    clusters = [
        {
            "name": f"c{n}",
            "type": "STRICT_DNS",
            "load_assignment": {
                "cluster_name": f"c{n}",
                "endpoints": [
                    {
                        "lb_endpoints": [
                            {"endpoint": {"address": {"socket_address": {"address": r.host, "port_value": r.port}}}}
                        ]
                    }
                ],
            },
        }
        for n, r in enumerate(routes)
    ]
    manager = {"route_config": {"virtual_hosts": [{"name": "all", "domains": ["*"], "routes": matches}]}}
    listener = {"name": "main", "filter_chains": [{"filters": [{"typed_config": manager}]}]}
    text = json.dumps({"static_resources": {"listeners": [listener], "clusters": clusters}}, indent=1)
    return Written(files={"envoy.json": text})


def nginx(routes: Sequence[Route]) -> Written:
    """nginx with upstreams."""
    first = _lines("", routes, "upstream u{n} {{\n  server {host}:{port};\n  keepalive 16;\n}}\n")
    each = "  location {path}/ {{\n    proxy_set_header Host $host;\n    proxy_pass http://u{n}/;\n  }}\n"
    return Written(files={"default.conf": first + _lines("server {\n  listen 8080;\n", routes, each, "}\n")})


def nginx_template(routes: Sequence[Route]) -> Written:
    """The image's templates, whose variables are in the environment."""
    each = "  location {path}/ {{\n    proxy_pass ${{{upper}_UPSTREAM}};\n  }}\n"
    env = [
        {"name": f"{r.path[1:].upper().replace('-', '_')}_UPSTREAM", "value": f"http://{r.host}:{r.port}"}
        for r in routes
    ]
    return Written(env=env, files={"default.conf.template": _lines("server {\n  listen 8080;\n", routes, each, "}\n")})


def haproxy(routes: Sequence[Route]) -> Written:
    """HAProxy."""
    first = _lines(
        "frontend all\n  bind *:8080\n",
        routes,
        "  acl is_{n} path_beg {path}\n  use_backend b{n} if is_{n}\n",
    )
    return Written(files={"haproxy.cfg": first + _lines("", routes, "backend b{n}\n  server s1 {host}:{port} check\n")})


def caddy(routes: Sequence[Route]) -> Written:
    """Caddy."""
    each = "  handle_path {path}/* {{\n    reverse_proxy {host}:{port}\n  }}\n"
    return Written(files={"Caddyfile": _lines(":8080 {\n", routes, each, "}\n")})


def caddy_short(routes: Sequence[Route]) -> Written:
    """Caddy with the path in the directive."""
    return Written(files={"Caddyfile": _lines(":8080 {\n", routes, "  reverse_proxy {path}/* {host}:{port}\n", "}\n")})


ALL = (
    spring,
    spring_discovery,
    spring_env,
    spring_properties,
    kong,
    apisix,
    traefik,
    traefik_toml,
    envoy,
    nginx,
    nginx_template,
    haproxy,
    caddy,
    caddy_short,
)
