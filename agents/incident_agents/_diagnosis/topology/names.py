"""Match names by their distinctive keywords: ``PAINT_SERVICE_URL`` and ``paint-svc`` both yield ``paint``."""

import re
from collections import Counter
from collections.abc import Mapping, Sequence
from difflib import SequenceMatcher

from incident_agents._diagnosis.case import Case, cached_per_case
from incident_agents._diagnosis.workload import Workload
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.workloads.calls import parse_service_host

_GENERIC_WORDS = frozenset(
    {"service", "services", "svc", "server", "app", "api", "addr", "address", "host", "port", "url", "uri"}
    | {"http", "https", "v1", "v2", "v3"}
)


def name_keywords(name: str) -> frozenset[str]:
    """Return a name's keywords in lowercase singular form, without generic words."""
    parts = re.split(r"[^a-z0-9]+", name.lower())
    stripped = {part.removesuffix("service") or part for part in parts}
    return frozenset(_singular(w) for w in stripped if w and w not in _GENERIC_WORDS and not w.isdigit())


def _singular(word: str) -> str:
    return word[:-1] if len(word) > 3 and word.endswith("s") and not word.endswith("ss") else word


@cached_per_case
def get_services(case: Case, namespace: str) -> dict[str, tuple[Object, frozenset[str]]]:
    """Return a namespace's Services and their keywords by name, omitting keywords that most of them share."""
    by_name = {fields.name(s): s for s in case.services(namespace)}
    counted = Counter(word for name in by_name for word in name_keywords(name))
    common = {word for word, n in counted.items() if n > max(2, len(by_name) / 2)}
    return {name: (service, name_keywords(name) - common) for name, service in by_name.items()}


def match_services(case: Case, namespace: str, search_terms: frozenset[str]) -> list[str]:
    """Return the namespace's Services whose keywords are all in ``search_terms``, most specific first."""
    return match_keywords(get_services(case, namespace), search_terms)


def match_keywords(known: Mapping[str, tuple[Object, frozenset[str]]], search_terms: frozenset[str]) -> list[str]:
    """Return the names in ``known`` whose keywords are all in ``search_terms``, most specific first."""
    matches = [(len(keywords), name) for name, (_, keywords) in known.items() if keywords and keywords <= search_terms]
    return [name for _, name in sorted(matches, reverse=True)]


def format_address(host: str, port: int | None) -> str:
    """Format an address as ``host:port``, or ``host`` without a port."""
    return f"{host}:{port}" if port else host


_MIN_SIMILARITY = 0.72


def find_closest_name(name: str, known: Sequence[str]) -> str:
    """Return the most similar known name, or an empty string if none is close."""
    # On a tie, prefer the shorter name: db over db-headless.
    scored = [(_similarity(name, other), -len(other), other) for other in known]
    ratio, _, best = max(scored, default=(0.0, 0, ""))
    return best if ratio >= _MIN_SIMILARITY else ""


def _similarity(name: str, other: str) -> float:
    """Return the similarity of two names from 0 to 1. A prefix, such as ``redis`` of ``redis-master``, scores high."""
    if len(min(name, other, key=len)) >= 3 and (name.startswith(other) or other.startswith(name)):
        return 0.9
    return SequenceMatcher(None, name, other).ratio()


def is_cluster_host(host: str, namespace: str) -> bool:
    """Return True if the host is a short name or is qualified with the namespace ``namespace``."""
    return parse_service_host(host, namespace) == (namespace, host.partition(".")[0])


_GATEWAYS = (
    *("gateway", "ingress", "proxy", "nginx", "envoy", "kong", "traefik", "apisix", "zuul", "haproxy", "caddy"),
    *("krakend", "tyk", "ambassador"),
)
_GATEWAY = re.compile(r"(?:^|-)(?:api)?gw(?:-|$)")
"""Common abbreviations of "gateway"."""


def has_gateway_name(workload: Workload) -> bool:
    """Return True if the workload's name or image identifies a gateway."""
    names = (workload.name, workload.image.rsplit("/", 1)[-1])
    return _GATEWAY.search(names[0]) is not None or any(marker in n.lower() for n in names for marker in _GATEWAYS)
