"""Find the workloads of a namespace that fail requests, with a number of queries that does not depend on theirs."""

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from datetime import datetime

from incident_commander._core.ports import Metrics, Query
from incident_commander._facts.metrics.requests.catalogue import Identity, Shape
from incident_commander._facts.metrics.requests.discovery import confirm_sources
from incident_commander._facts.metrics.requests.expressions import add_label, format_signal
from incident_commander._facts.metrics.requests.names import Server
from incident_commander._facts.metrics.requests.namespace import list_namespace_sources
from incident_commander._facts.metrics.requests.sources import RequestSignal, Source, list_profile_sources
from incident_commander._facts.metrics.symptoms.tree import format_names
from incident_commander._facts.promql.syntax import PromQLError
from incident_commander._facts.releases.gather import list_source_objects
from incident_commander._facts.releases.release import Release, Role
from incident_commander._facts.snapshot.evidence import Evidence

_MIN_ERROR_RATIO = 0.02
"""Over five minutes. A fifth of the requests reach this within a minute."""
_SOURCES_PER_QUERY, _INDEX_LABEL = 4, "request_screen"

Screen = Sequence[tuple[Source, Identity]]
"""The sources that exist in a namespace. Each covers all its servers, and counts client errors as failures."""


@dataclass(frozen=True, slots=True)
class FailingServer:
    """The label value by which a source names a server that fails requests."""

    name: str
    identity: Identity
    is_probe: bool


async def discover_screen(metrics: Metrics, namespace: str, at: datetime) -> Screen:
    """Return the namespace's sources that record errors. Raises ``MetricsUnavailable``."""
    pairs = list_namespace_sources(namespace)
    identities = {s.name: identity for source, identity in pairs for s in (source, source.to_native())}
    present = await confirm_sources(metrics, [source for source, _ in pairs], at)
    return [(s.include_client_errors(), identities[s.name]) for s in present if RequestSignal.ERRORS in s.signals]


async def list_failing_servers(metrics: Metrics, screen: Screen, at: datetime) -> list[FailingServer]:
    """Return the servers with errors in the last minutes. Usually sends one query. Raises ``MetricsUnavailable``."""
    ratios = (format_signal(source, RequestSignal.ERRORS, format_names(identity.label)) for source, identity in screen)
    parts = [add_label(f"({ratio}) > {_MIN_ERROR_RATIO}", _INDEX_LABEL, str(n)) for n, ratio in enumerate(ratios)]
    failing = []
    for start in range(0, len(parts), _SOURCES_PER_QUERY):
        query = Query("request_screen", " or ".join(parts[start : start + _SOURCES_PER_QUERY]))
        for series in await metrics.query(query, at):
            source, identity = screen[int(series.labels[_INDEX_LABEL])]
            failing.append(FailingServer(series.labels.get(identity.label, ""), identity, source.shape is Shape.PROBE))
    return failing


def may_be_failing(release: Release, evidence: Evidence, failing: Sequence[FailingServer]) -> bool:
    """Return True if a bystander is worth judging. The screen does not cover a ServiceProfile's own metrics."""
    objects = list_source_objects(evidence)
    relevant = [server for server in failing if server.is_probe or release.role is Role.SIBLING]
    if relevant and any(_iter_matches(Server.of(release.workload, objects), relevant)):
        return True
    try:
        return release.role is Role.SIBLING and bool(list_profile_sources(release.workload, objects))
    except PromQLError:
        return False


def _iter_matches(server: Server, failing: Sequence[FailingServer]) -> Iterator[bool]:
    patterns = {naming: server.build_pattern(naming) for naming in {entry.identity.naming for entry in failing}}
    return (bool((p := patterns[entry.identity.naming]) and re.fullmatch(p, entry.name)) for entry in failing)
