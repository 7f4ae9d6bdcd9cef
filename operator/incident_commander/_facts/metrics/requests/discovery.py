"""Find the request metrics that exist for a workload."""

import zlib
from collections.abc import Awaitable, Callable, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from datetime import datetime
from functools import partial

from incident_commander._core.ports import Cluster, Metrics, Object, Query
from incident_commander._core.ports.metrics import MAX_QUERY_LENGTH
from incident_commander._facts.kube import fields
from incident_commander._facts.metrics.requests.catalogue import Shape
from incident_commander._facts.metrics.requests.expressions import add_label
from incident_commander._facts.metrics.requests.flaws import (
    Labels,
    describe_unmatched,
    find_profile_flaw,
    find_status_flaw,
    has_known_status,
)
from incident_commander._facts.metrics.requests.names import match_any
from incident_commander._facts.metrics.requests.ownership import (
    FORWARDING_LABELS,
    format_claims,
    is_forwarded,
    is_scraped_pod,
    resolve_jobs,
)
from incident_commander._facts.metrics.requests.sources import (
    PROFILE,
    Matchers,
    RequestSignal,
    Source,
    find_source,
    get_metric,
    list_candidates,
    list_profile_sources,
    rename_metric,
)
from incident_commander._facts.metrics.symptoms import tree
from incident_commander._facts.metrics.symptoms.tenancy import CLUSTER_LABELS, find_mixed_clusters
from incident_commander._facts.promql.queries import matches
from incident_commander._facts.promql.selectors import METRIC_NAME
from incident_commander._facts.promql.syntax import Matcher, PromQLError
from incident_commander.api import kinds
from incident_commander.errors import Forbidden, NotFound, NotRecorded

_INGRESS_ROUTE = kinds.Kind("traefik.io", "v1alpha1", "ingressroutes", "IngressRoute")
_LOOKBACK_SECONDS = 600
_FAILURE_LOOKBACK_SECONDS = 86400
"""A profile's failure selector is known to be right if it matched a series this recently."""
_SCOPE, _PAST, _NATIVE = "request_scope", "request_past", "request_native"

_ListSeries = Callable[[str], Awaitable[Sequence[Labels]]]


@dataclass(frozen=True, slots=True)
class Survey:
    """A workload's usable sources, best first."""

    sources: Sequence[Source]
    flaw: str = ""
    """Why an absence of failures in these sources does not show that the workload serves well."""


async def read_objects(cluster: Cluster, namespace: str) -> list[Object]:
    """Read the objects that define the sources of a namespace's workloads, skipping absent and forbidden kinds."""
    objects: list[Object] = []

    async def read(kind: kinds.Kind, within: str | None) -> list[Object]:
        with suppress(Forbidden, NotFound, NotRecorded):
            return await cluster.list(kind, within) if await cluster.offers(kind) else []
        return []

    for kind in (kinds.SERVICE, kinds.INGRESS, kinds.HTTP_ROUTE, _INGRESS_ROUTE, kinds.SERVICE_PROFILE):
        objects += await read(kind, namespace)
    hosts = (fields.text(rule, "host") for obj in objects for rule in fields.items(obj, "spec", "rules"))
    domains = {host.rpartition(".")[2] for host in hosts}
    for other in await read(kinds.NAMESPACE, None):  # A host or a name of Traefik's can also mean these namespaces.
        if fields.name(other).startswith(f"{namespace}-") or fields.name(other) in domains:
            objects.append(other)
        elif namespace.startswith(f"{fields.name(other)}-"):
            for kind in (kinds.SERVICE, kinds.INGRESS):
                objects += await read(kind, fields.name(other))
    return objects


async def discover_sources(metrics: Metrics, workload: Object, objects: Sequence[Object], at: datetime) -> list[Source]:
    """Return the sources with samples in the ten minutes before ``at``, best first.

    Usually sends one query. Raises ``MetricsUnavailable``.
    """
    return await confirm_sources(metrics, list_candidates(workload, objects), at)


async def survey_sources(metrics: Metrics, workload: Object, objects: Sequence[Object], at: datetime) -> Survey:
    """Return the result of ``discover_sources``, and why it could miss a failure."""
    candidates = list_candidates(workload, objects)
    return build_survey(workload, objects, await _query_sources(metrics, candidates, at))


def build_survey(workload: Object, objects: Sequence[Object], present: Sequence[Source]) -> Survey:
    """Assess the result of ``run_discovery``. A sound source makes up for a flawed one, but not for a profile."""
    usable = [source for source in present if source.signals]
    try:
        declared = list_profile_sources(workload, objects)
    except PromQLError as error:
        return Survey(usable, str(error))
    if own := next((source for source in present if source.family == PROFILE), None):
        return Survey(usable, own.flaw)
    # A profile for many workloads, which has only a source by pod, need not fit each of them.
    if declared and (not usable or not all(source.pod_label for source in declared)):
        return Survey(usable, describe_unmatched(declared[0], "requests", declared[0].requests))
    flaws = [source.flaw for source in present if source.flaw or source.shape is not Shape.PROBE]
    return Survey(usable, flaws[0] if flaws and all(flaws) else "")


async def confirm_sources(metrics: Metrics, candidates: Sequence[Source], at: datetime) -> list[Source]:
    """Return the candidates that have samples. Raises ``MetricsUnavailable``."""
    return [source for source in await _query_sources(metrics, candidates, at) if source.signals]


async def restore_source(
    metrics: Metrics, name: str, workload: Object, objects: Sequence[Object], at: datetime
) -> Source | None:
    """Rebuild a source from its name, if it still belongs to the workload. Raises ``MetricsUnavailable``.

    Only a source that needs ``target_info`` costs queries.
    """
    source = find_source(name, workload, objects)
    if source is None or source.owner is None:
        return source
    run = partial(_run_parts, partial(_list_series, metrics, at))
    return next((s for s in await resolve_jobs(run, [source], await run(format_claims([source]))) if not s.flaw), None)


async def _query_sources(metrics: Metrics, candidates: Sequence[Source], at: datetime) -> list[Source]:
    return await run_discovery(partial(_list_series, metrics, at), candidates)


async def _list_series(metrics: Metrics, at: datetime, promql: str) -> list[Labels]:
    return [series.labels for series in await metrics.query(Query("request_sources", promql), at)]


async def _run_parts(list_series: _ListSeries, parts: Sequence[str]) -> list[Labels]:
    return [series for promql in _join_queries(parts) for series in await list_series(promql)]


async def run_discovery(list_series: _ListSeries, candidates: Sequence[Source]) -> list[Source]:
    """Return the candidates that have series, the sound ones first. A flawed one may have no signal.

    Older stores reject quoted names and the functions for native histograms, so these wait until such series exist.
    """
    dotted = {s.name: {s.metric, s.histogram} for s in candidates if "." in s.metric and s.family != PROFILE}
    names = match_any(name for pair in dotted.values() for name in pair)
    census = names and f"count by ({METRIC_NAME}) ({{{matches(METRIC_NAME, names)}}})"
    run = partial(_run_parts, list_series)
    plain = [source for source in candidates if source.name not in dotted]
    results = await run([*_format_scopes(plain), *format_claims(plain), census])
    present = {series.get(METRIC_NAME) for series in results}
    candidates = [s for s in candidates if s.name not in dotted or present.intersection(dotted[s.name])]
    quoted = [source for source in candidates if source.name in dotted]
    results += await run([*_format_scopes(quoted), *format_claims(quoted)])
    queried, candidates = {source.scope for source in candidates}, await resolve_jobs(run, candidates, results)
    results += await run(_format_scopes([source for source in candidates if source.scope not in queried]))
    present = {series.get(METRIC_NAME) for series in results}
    confirmed = []
    is_native: dict[tuple[str, str], bool] = {}
    for source in (source for source in candidates if present & {source.metric, source.histogram}):
        # A bundle may number its scopes instead. The metric's name then identifies the source.
        tag = _tag_scope(source)
        own = [s for s in results if s.get(_SCOPE) == tag or s.get(_SCOPE, "").isdigit()]
        histograms = [series for series in own if series.get(METRIC_NAME) == source.histogram]
        key = tag, source.histogram
        if histograms and key not in is_native and all(s.get(METRIC_NAME) != get_metric(source.latency) for s in own):
            is_native[key] = any(_NATIVE in series for series in await list_series(_format_native_check(source)))
        if is_native.get(key):
            own += [{**s, METRIC_NAME: get_metric(part)} for s in histograms for part in (source.latency, source.timed)]
        confirmed.append(_confirm(source.to_native() if is_native.get(key) else source, own))
    return _rank_sources(confirmed)


def _join_queries(parts: Sequence[str]) -> list[str]:
    queries: list[str] = []
    for part in filter(None, parts):
        if queries and len(queries[-1]) + len(part) < MAX_QUERY_LENGTH:
            queries[-1] += f" or {part}"
        else:
            queries.append(part)
    return queries


def _format_scopes(candidates: Sequence[Source]) -> list[str]:
    """Return an instant query for the metrics and labels in each of the candidates' scopes."""
    groups: dict[Matchers, list[Source]] = {}
    for source in (source for source in candidates if source.owner is None):
        groups.setdefault(source.scope, []).append(source)
    return [add_label(_count_series(group), _SCOPE, _tag_scope(group[0])) for group in groups.values()]


def _format_native_check(source: Source) -> str:
    """Tell a native histogram from a gauge or summary of the same name. A comparison keeps only float samples."""
    last = f"last_over_time({source.select(rename_metric(source.latency, source.histogram))}[{_LOOKBACK_SECONDS}s])"
    return add_label(f"count({last} unless {last} != -1)", _NATIVE, "true")


def _rank_sources(confirmed: Sequence[Source]) -> list[Source]:
    sources: dict[object, Source] = {}
    for source in sorted(
        confirmed,
        key=lambda source: (RequestSignal.ERRORS not in source.signals, bool(source.flaw) and source.family != PROFILE),
    ):
        if source.signals or source.flaw:  # Families that share a histogram count the same requests.
            key = PROFILE if source.family == PROFILE else (source.scope, get_metric(source.latency))
            sources.setdefault(key, source)
    return sorted(sources.values(), key=lambda source: bool(source.flaw))


def _tag_scope(source: Source) -> str:
    """Return a short name for a scope. Bundles store it, so it does not depend on the rest of the catalogue."""
    return f"s{zlib.crc32(repr([tuple(matcher) for matcher in source.scope]).encode()):x}"


def _count_series(group: Sequence[Source]) -> str:
    """Return the PromQL that lists the metrics and labels of sources with one scope."""
    first = group[0]
    names = {name for s in group for name in (s.metric.removesuffix("_count"), s.histogram or get_metric(s.latency))}
    labels = {label for source in group for label in (METRIC_NAME, source.pod_label, *source.status_labels)} - {""}
    selectors: list[Matchers] = [(Matcher(METRIC_NAME, "=~", f"({match_any(names)})(_sum|_count)?"),)]
    if first.family == PROFILE:
        labels |= {matcher.label for matcher in first.failures[0]}
        selectors = [first.requests, first.latency, rename_metric(first.latency, first.histogram)]
    if first.pod_label:
        labels.add("instance")
    if is_scraped_pod(first):
        labels.update(FORWARDING_LABELS)

    def count(matchers: Matchers, seconds: int) -> str:
        grouping = tree.format_names(*sorted(labels), *CLUSTER_LABELS)
        return f"count by ({grouping}) (last_over_time({first.select(matchers)}[{seconds}s]))"

    counts = f" or on ({METRIC_NAME}) ".join(count(matchers, _LOOKBACK_SECONDS) for matchers in selectors if matchers)
    if first.family == PROFILE:
        counts += " or " + add_label(count(first.failures[0], _FAILURE_LOOKBACK_SECONDS), _PAST, "true")
    return counts


def _confirm(source: Source, results: Sequence[Mapping[str, str]]) -> Source:
    """Reduce a source to the signals and labels that its series have."""
    counted = [series for series in results if series.get(METRIC_NAME) == source.metric and _PAST not in series]
    if not counted or is_forwarded(source, counted):
        return replace(source, signals=frozenset(), flaw="")
    if source.flaw:
        return replace(source, signals=frozenset())
    if label := find_mixed_clusters(counted):
        advice = f"set INCIDENT_COMMANDER_CLUSTER_LABELS={label}=NAME, or clusterLabels in the chart"
        return replace(
            source, signals=frozenset(), flaw=f"{source.metric} has several values of the {label} label; {advice}"
        )
    signals = set()
    if any(has_known_status(source, series) for series in counted):
        signals.add(RequestSignal.ERRORS)
    if any(series.get(METRIC_NAME) == get_metric(source.latency) for series in results):
        signals.add(RequestSignal.LATENCY)
    return replace(
        source,
        signals=frozenset(signals),
        pod_label=source.pod_label if any(source.pod_label in series for series in counted) else "",
        flaw=find_profile_flaw(source, results) if source.family == PROFILE else find_status_flaw(source, counted),
    )
