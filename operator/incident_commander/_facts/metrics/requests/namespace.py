"""Request rate, error ratio and latency of every server in a namespace, for diagnosis and reports.

Client errors count as requests here, because they are load. The most common sources share one query per measure. The
others are queried only if they exist, which keeps each query within VictoriaMetrics' default limit of 16 KiB.
"""

import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from datetime import datetime
from functools import lru_cache

from incident_commander._core.ports import Cluster, Metrics, Query, Series
from incident_commander._facts.kube import fields
from incident_commander._facts.metrics.requests.catalogue import (
    CILIUM_PREFIX,
    FAMILIES,
    SCRAPED,
    Family,
    Identity,
    Naming,
    Shape,
)
from incident_commander._facts.metrics.requests.discovery import confirm_sources, read_objects
from incident_commander._facts.metrics.requests.expressions import (
    add_label,
    format_rates,
    format_signal,
    list_scrape_labels,
)
from incident_commander._facts.metrics.requests.names import Server
from incident_commander._facts.metrics.requests.sources import RequestSignal, Source, build_source, get_metric
from incident_commander._facts.metrics.symptoms.tree import format_names

RATE, ERRORS, LATENCY = _MEASURES = "request_rate", "request_error_ratio", "request_latency_milliseconds"
_MEASURE, _OTHER_SOURCES_QUERY = "request_measure", "request_measures"
_MAX_SOURCES = 6


@lru_cache(maxsize=48)
def list_common_expressions(measure: str, namespace: str) -> tuple[str, ...]:
    """Return the PromQL of a measure per server, for each common source."""
    expressions = (_format_common(measure, *pair, namespace) for pair in _iter_identities(is_common=True))
    return tuple(dict.fromkeys(expressions))


def build_client_error_query(namespace: str) -> Query:
    """Build the query for the ratio of 4xx responses (0 to 1) per server, from the common sources."""
    parts = []
    for family, identity in _iter_identities(is_common=True):
        if statuses := tuple(replace(s, failure=s.client_error) for s in family.statuses if s.client_error):
            parts.append(f"({_format_common(ERRORS, replace(family, statuses=statuses), identity, namespace)})")
    return Query("request_client_error_ratio", " or ".join(dict.fromkeys(parts)), {"namespace": namespace}, "ratio")


def _format_common(measure: str, family: Family, identity: Identity, namespace: str) -> str:
    source = _build_source(replace(family, path_labels=family.path_labels[:1]), identity, namespace)
    by = f"{identity.namespace_label}, {identity.label}{', ingress' if identity.naming is Naming.SERVICE else ''}"
    return _format_measure(measure, source, by)


async def read_other_sources(
    cluster: Cluster, metrics: Metrics, namespace: str, start: datetime, end: datetime, step_seconds: int
) -> dict[str, list[Series]]:
    """Return the series of the less common sources, by measure. Raises ``MetricsUnavailable`` or ``ClusterError``."""
    pairs = _list_other_sources(namespace)
    identities = {s.name: identity for source, identity in pairs for s in (source, source.to_native())}
    results: dict[str, list[Series]] = {}
    sources = await confirm_sources(metrics, [source for source, _ in pairs], end)
    sources = [source for source in sources if _list_unread_measures(source, namespace)]
    objects = await read_objects(cluster, namespace) if sources else []
    for source in sources[:_MAX_SOURCES]:
        identity = identities[source.name]
        patterns = {
            fields.name(obj): Server("", namespace, "", [obj], objects).build_pattern(identity.naming)
            for obj in objects
            if obj.get("kind") == "Service" and fields.namespace(obj) == namespace
        }
        measures, by = _list_unread_measures(source, namespace), format_names(identity.label)
        promql = " or ".join(add_label(_format_measure(m, source, by), _MEASURE, m) for m in measures)
        for series in await metrics.query_range(Query(_OTHER_SOURCES_QUERY, promql), start, end, step_seconds):
            if server := _identify_server(series.labels.get(identity.label, ""), identity.naming, patterns):
                labels = {"namespace": namespace, **server, "source": source.name}
                results.setdefault(series.labels[_MEASURE], []).append(Series(labels, series.points))
    return results


def _list_unread_measures(source: Source, namespace: str) -> list[str]:
    """Return the measures that the common queries miss. They read no native histogram, and only some spellings."""
    read = {
        get_metric(selector)
        for common, identity in _list_other_sources(namespace)
        if identity.is_common and common.scope == source.scope
        for selector in (common.requests, common.latency)
    }
    if source.is_native:
        read -= {get_metric(source.latency), get_metric(source.timed)}
    return [m for m in _MEASURES if get_metric(source.latency if m == LATENCY else source.requests) not in read]


def list_measure_series(series: Mapping[str, Sequence[Series]], measure: str) -> list[Series]:
    """Return a measure's series of all sources. A bundle stores the less common ones as Prometheus returned them."""
    recorded = (s for s in series.get(_OTHER_SOURCES_QUERY, ()) if s.labels.get(_MEASURE) == measure)
    others = (Series({k: v for k, v in s.labels.items() if k != _MEASURE}, s.points) for s in recorded)
    return [*series.get(measure, ()), *others]


@lru_cache(maxsize=16)
def _list_other_sources(namespace: str) -> Sequence[tuple[Source, Identity]]:
    """List the common sources too, for their native histograms. Discovery need not return a row for each pod."""
    pairs = (*_iter_identities(is_common=False), *_iter_identities(is_common=True))
    return [(_build_source(f, replace(i, pod_label="") if i.pod_label == "pod" else i, namespace), i) for f, i in pairs]


@lru_cache(maxsize=16)
def list_namespace_sources(namespace: str) -> Sequence[tuple[Source, Identity]]:
    """List every source and probe for all servers of a namespace. A probe's URL may belong to any namespace."""
    pairs = [(family, replace(identity, pod_label="")) for family in FAMILIES for identity in family.identities]
    return [
        (build_source(f, i, namespace, ".+" if f.shape is Shape.PROBE else _build_pattern(i, namespace)), i)
        for f, i in pairs
    ]


def _identify_server(name: str, naming: Naming, patterns: Mapping[str, str]) -> dict[str, str]:
    """Return the labels of a pod, workload or Service, or none for a proxy's backend in another namespace."""
    if naming in (Naming.POD, Naming.WORKLOAD, Naming.JOB, Naming.RESOLVED_JOB):
        return {"pod" if naming is Naming.POD else "workload": name.rpartition("/")[2]}
    return next(({"service": s, "backend": name} for s, pattern in patterns.items() if re.fullmatch(pattern, name)), {})


def _iter_identities(*, is_common: bool) -> Iterator[tuple[Family, Identity]]:
    """Yield the sources of real traffic. A passing probe would suggest that a failing workload has no errors."""
    return ((f, i) for f in FAMILIES if f.shape is not Shape.PROBE for i in f.identities if i.is_common == is_common)


def _build_pattern(identity: Identity, namespace: str) -> str:
    if identity.namespace_label or identity.owner_labels:
        return ".*" if identity.name == SCRAPED.name else ".+"
    if identity.naming is Naming.JOB:
        return re.escape(namespace) + "/.+"
    if identity.naming is Naming.CILIUM:
        return f"{CILIUM_PREFIX}{re.escape(namespace)}_.+"
    return f"(httproute[-/])?{re.escape(namespace)}[-_/].+"


def _build_source(family: Family, identity: Identity, namespace: str) -> Source:
    statuses = tuple(replace(status, client_error="") for status in family.statuses)
    return build_source(replace(family, statuses=statuses), identity, namespace, _build_pattern(identity, namespace))


def _format_measure(measure: str, source: Source, by: str) -> str:
    if measure == RATE:
        duplicates = ", ".join(list_scrape_labels(source))
        return f"sum by ({by}) (max without ({duplicates}) ({format_rates(source, source.requests)}))"
    if measure == LATENCY:
        return format_signal(
            replace(source, seconds_per_unit=1000 * source.seconds_per_unit), RequestSignal.LATENCY, by
        )
    return format_signal(source, RequestSignal.ERRORS, by)
