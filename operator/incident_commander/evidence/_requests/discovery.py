"""Find the request metrics that exist for a workload."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from datetime import datetime

from incident_commander.api import kinds
from incident_commander.errors import Forbidden, NotFound, NotRecorded
from incident_commander.evidence._promql_syntax import Matcher, PromQLError
from incident_commander.evidence._requests.catalogue import Shape
from incident_commander.evidence._requests.expressions import add_label
from incident_commander.evidence._requests.flaws import (
    describe_unmatched,
    find_profile_flaw,
    find_status_flaw,
    has_known_status,
)
from incident_commander.evidence._requests.sources import (
    PROFILE,
    Matchers,
    RequestSignal,
    Source,
    get_metric,
    list_candidates,
    list_profile_sources,
)
from incident_commander.evidence._symptoms import tree
from incident_commander.evidence._symptoms.tenancy import CLUSTER_LABELS, find_mixed_clusters
from incident_commander.evidence.kube import fields
from incident_commander.evidence.promql import METRIC_NAME
from incident_commander.ports import Cluster, Metrics, Object, Query

_INGRESS_ROUTE = kinds.Kind("traefik.io", "v1alpha1", "ingressroutes", "IngressRoute")
_LOOKBACK_SECONDS = 600
_FAILURE_LOOKBACK_SECONDS = 86400
"""A profile's failure selector is known to be right if it matched a series this recently."""
_SCOPE, _PAST = "request_scope", "request_past"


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
            objects += await read(kinds.SERVICE, fields.name(other))
    return objects


async def discover_sources(metrics: Metrics, workload: Object, objects: Sequence[Object], at: datetime) -> list[Source]:
    """Return the sources with samples in the ten minutes before ``at``, best first.

    Sends one query. Raises ``MetricsUnavailable``.
    """
    return await confirm_sources(metrics, list_candidates(workload, objects), at)


async def survey_sources(metrics: Metrics, workload: Object, objects: Sequence[Object], at: datetime) -> Survey:
    """Return the result of ``discover_sources``, and why it could miss a failure."""
    candidates = list_candidates(workload, objects)
    return build_survey(workload, objects, await _query_sources(metrics, candidates, at))


def build_survey(workload: Object, objects: Sequence[Object], present: Sequence[Source]) -> Survey:
    """Assess the result of ``parse_discovery``. A sound source makes up for a flawed one, but not for a profile."""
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


async def _query_sources(metrics: Metrics, candidates: Sequence[Source], at: datetime) -> list[Source]:
    results = await metrics.query(Query("request_sources", format_discovery(candidates)), at)
    return parse_discovery(candidates, [series.labels for series in results])


def format_discovery(candidates: Sequence[Source]) -> str:
    """Return the instant query whose result ``parse_discovery`` reads."""
    return " or ".join(
        add_label(_count_series([source for source in candidates if source.scope == scope]), _SCOPE, tag)
        for scope, tag in _number_scopes(candidates).items()
    )


def parse_discovery(candidates: Sequence[Source], results: Sequence[Mapping[str, str]]) -> list[Source]:
    """Return the candidates that have series, the sound ones first. A flawed one may have no signal."""
    tags = _number_scopes(candidates)
    sources: dict[object, Source] = {}
    confirmed = [_confirm(c, [series for series in results if series.get(_SCOPE) == tags[c.scope]]) for c in candidates]
    for source in sorted(
        confirmed,
        key=lambda source: (RequestSignal.ERRORS not in source.signals, bool(source.flaw) and source.family != PROFILE),
    ):
        if source.signals or source.flaw:  # Families that share a histogram count the same requests.
            key = PROFILE if source.family == PROFILE else (source.scope, get_metric(source.latency))
            sources.setdefault(key, source)
    return sorted(sources.values(), key=lambda source: bool(source.flaw))


def _number_scopes(candidates: Sequence[Source]) -> dict[Matchers, str]:
    return {source.scope: str(index) for index, source in enumerate(candidates)}


def _count_series(group: Sequence[Source]) -> str:
    """Return the PromQL that lists the metrics and labels of sources with one scope."""
    first = group[0]
    names = sorted({get_metric(matchers) for source in group for matchers in (source.requests, source.latency)} - {""})
    labels = {label for source in group for label in (METRIC_NAME, source.pod_label, *source.status_labels)} - {""}
    selectors: list[Matchers] = [(Matcher(METRIC_NAME, "=~", "|".join(names)),)]
    if first.family == PROFILE:
        labels |= {matcher.label for matcher in first.failures[0]}
        selectors = [first.requests, first.latency]
    if first.pod_label:
        labels.add("instance")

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
    if not counted:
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
