"""Extract routes from gateway configuration, so that the rest of the ConfigMap can be discarded."""

from incident_commander._facts.text.placeholders import normalise_placeholders
from incident_commander._facts.text.routes.blocks import resolve_upstreams
from incident_commander._facts.text.routes.lines import parse_route_lines
from incident_commander._facts.text.routes.structure import parse_route_file


def extract_routes(text: str) -> list[str]:
    """Return a configuration's routes as ``name NAME``, ``path PATH`` and ``to URL`` lines; empty without a URL.

    Envoy, Traefik and Kong define routes and upstreams separately, so they are parsed structurally. nginx, HAProxy and
    Caddy are read line by line. Placeholders are preserved: ``to ${ORDERS_URL:http://orders:8080}``.
    """
    return parse_route_file(text) or parse_route_lines(resolve_upstreams(normalise_placeholders(text)))


__all__ = ["extract_routes"]
