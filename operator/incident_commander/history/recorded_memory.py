"""Memory of everybody: the records of the last twelve months, what people imported, and a store of one's own."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from datetime import datetime
from types import MappingProxyType

from incident_commander.api.pattern import Pattern
from incident_commander.errors import Forbidden, StoreError
from incident_commander.evidence.texts import near
from incident_commander.history.audience import may_recall
from incident_commander.history.imported import Imported
from incident_commander.history.meaning import ordered
from incident_commander.history.memory import similar
from incident_commander.history.records import month_of, months_until, read_records
from incident_commander.ports import Cluster, PatternStore, Recalled, Similar

_OF_A_STORE = 10
"""The nearest of a store, which may hold 100,000."""
_MAX_STORE_CANDIDATES = 50
"""A store ranks across namespaces, so more results are requested than are shown."""


class RecordedMemory:
    """An ``IncidentMemory``."""

    def __init__(
        self,
        cluster: Cluster,
        now: Callable[[], datetime],
        namespace: str,
        store: PatternStore | None = None,
        recent: Sequence[Pattern] = (),
        likenesses: Mapping[str, int] = MappingProxyType({}),
    ) -> None:
        """``recent``: what ended lately, of which there may be no record yet.

        ``likenesses``: by UID, in percent, how near a model found what was imported; they order that.
        """
        self._recent = recent
        self._likenesses = likenesses
        self._cluster = cluster
        self._now = now
        self._namespace = namespace
        self._store = store

    async def similar(self, to: Pattern) -> Recalled:
        """Return similar Incidents of the same namespace, and shared post-mortems. Raises ``ClusterError``."""
        records, incomplete = await read_records(self._cluster, self._namespace, months_until(month_of(self._now())))
        gaps = [f"the records of {', '.join(incomplete)} are not whole"] if incomplete else []
        imported: Sequence[Pattern] = []
        try:
            imported = await Imported(self._cluster, self._namespace).read()
        except Forbidden as error:
            gaps.append(f"what was imported was not asked: {error}")
        known_to_records = {record.uid for record in records}
        recent = [one for one in self._recent if one.uid not in known_to_records]
        found = [*similar(to, [*records, *recent, *imported]), *near(to.text, imported)]
        if self._store is not None:
            try:
                nearest = await self._store.nearest(to.text, _MAX_STORE_CANDIDATES)
                found += [one for one in nearest if may_recall(one.pattern, to)][:_OF_A_STORE]
            except StoreError as error:
                gaps.append(f"the store was not asked: {error}")
        known = {one.pattern.uid: one for one in reversed(found) if may_recall(one.pattern, to)}
        return Recalled(ordered(sorted(known.values(), key=_order, reverse=True), self._likenesses), gaps)


def _order(found: Similar) -> tuple[float, datetime]:
    return round(found.share, 2), found.pattern.began
