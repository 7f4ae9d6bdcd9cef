"""Similarity search over twelve months of records, imported post-mortems and an optional local store."""

import heapq
from collections.abc import Callable, Mapping, Sequence
from datetime import datetime
from types import MappingProxyType

from incident_commander._core.ports import Cluster, PatternStore, Recalled, Similar
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.incidents import iter_incidents
from incident_commander._facts.text.search.texts import find_similar_texts
from incident_commander._reporting.history.audience import may_recall
from incident_commander._reporting.history.imported import Imported
from incident_commander._reporting.history.meaning import rerank_by_embedding
from incident_commander._reporting.history.memory import build_pattern, build_search_pattern, rank_visible_incidents
from incident_commander._reporting.history.records import format_month, months_until, read_records
from incident_commander.api.incident import Incident
from incident_commander.api.pattern import Pattern
from incident_commander.errors import Forbidden, StoreError

_MAX_STORE_RESULTS = 10
"""Results used from a local store, which may hold 100,000 patterns."""
MAX_STORE_CANDIDATES = 50
"""A store ranks across namespaces, so more results are requested than are shown."""


class RecordedMemory:
    """A search for similar past Incidents in the record ConfigMaps."""

    def __init__(
        self,
        cluster: Cluster,
        now: Callable[[], datetime],
        namespace: str,
        store: PatternStore | None = None,
        recent: Sequence[Pattern] = (),
        similarities: Mapping[str, int] = MappingProxyType({}),
    ) -> None:
        """Configure the sources. ``recent`` holds finished Incidents that may not have a record yet.

        ``similarities`` holds embedding similarities (percent, by UID) that rerank imported patterns.
        """
        self._recent = recent
        self._likenesses = similarities
        self._cluster = cluster
        self._now = now
        self._namespace = namespace
        self._store = store

    async def similar(self, to: Pattern) -> Recalled:
        """Return similar Incidents of the same namespace, and shared post-mortems. Raises ``ClusterError``."""
        records, incomplete = await read_records(
            self._cluster, self._namespace, months_until(format_month(self._now()))
        )
        gaps = [f"the records of {', '.join(incomplete)} are incomplete"] if incomplete else []
        imported: Sequence[Pattern] = []
        try:
            imported = await Imported(self._cluster, self._namespace).read()
        except Forbidden as error:
            gaps.append(f"imported post-mortems were not searched: {error}")
        recorded_uids = {record.uid for record in records}
        recent = [entry for entry in self._recent if entry.uid not in recorded_uids]
        matches = [*rank_visible_incidents(to, [*records, *recent, *imported]), *find_similar_texts(to.text, imported)]
        if self._store is not None:
            try:
                nearest = await self._store.nearest(to.text, MAX_STORE_CANDIDATES)
                matches += [entry for entry in nearest if may_recall(entry.pattern, to)][:_MAX_STORE_RESULTS]
            except StoreError as error:
                gaps.append(f"the store was not searched: {error}")
        by_uid = {entry.pattern.uid: entry for entry in reversed(matches) if may_recall(entry.pattern, to)}
        return Recalled(
            rerank_by_embedding(sorted(by_uid.values(), key=_get_sort_key, reverse=True), self._likenesses), gaps
        )


def _get_sort_key(match: Similar) -> tuple[float, datetime]:
    return round(match.share, 2), match.pattern.began


async def search_similar_incidents(
    cluster: Cluster,
    incident: Incident,
    now: Callable[[], datetime],
    operator_namespace: str,
    store: PatternStore | None = None,
) -> Recalled:
    """Search the records, if the user may read them, and the namespace's recent Incidents. Raises ``ClusterError``."""
    query = build_search_pattern(incident)
    if query is None:
        return Recalled([])
    recent = await _list_recent_patterns(cluster, incident.metadata.namespace)
    explanation = incident.status.explanation
    scores = {score.uid: score.percent for score in explanation.likenesses} if explanation is not None else {}
    try:
        result = await RecordedMemory(cluster, now, operator_namespace, store, recent, scores).similar(query)
    except Forbidden:
        role = f"Role incident-commander-records-reader in namespace {operator_namespace}"
        gap = f"only recent Incidents in this namespace were searched; {role} grants access to a year of history"
        result = Recalled(rank_visible_incidents(query, recent), [gap])
    if (memory := incident.status.memory) is None:
        return result
    known = {match.pattern.uid for match in result.similar}
    stored = [
        Similar(match.record, match.percent / 100, ()) for match in memory.matches if match.record.uid not in known
    ]
    gaps = ["the memory store was unavailable; see the coordinator's log"] if memory.failed else []
    return Recalled([*heapq.merge(result.similar, stored, key=lambda match: -match.share)], [*result.gaps, *gaps])


async def _list_recent_patterns(cluster: Cluster, namespace: str | None) -> list[Pattern]:
    """Return searchable summaries of the namespace's finished Incidents that are not yet archived."""
    finished = iter_incidents(cluster, namespace, where=lambda obj: fields.text(obj, "status", "outcome"))
    return [pattern async for incident in finished if (pattern := build_pattern(incident)) is not None]
