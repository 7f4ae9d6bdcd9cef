"""Evidence for agents: gathered through their own identity, and shared where several live in one process."""

from __future__ import annotations

import asyncio
from collections.abc import Mapping
from dataclasses import dataclass
from datetime import datetime, timedelta
from weakref import WeakValueDictionary

from incident_agents.diagnosis.certainty import SURE, certain, needed
from incident_agents.diagnosis.engine import diagnose
from incident_commander.api.causes import Cause
from incident_commander.api.incident import Incident, IncidentSpec
from incident_commander.api.names import OPERATOR_NAMESPACE
from incident_commander.api.statement import Diagnosis, Hypothesis
from incident_commander.errors import Unavailable
from incident_commander.evidence.evidence import Evidence
from incident_commander.evidence.gatherer import gather
from incident_commander.evidence.scope import FULL, Scope
from incident_commander.ports import ChangeHistory, Clock, Cluster, Metrics
from incident_commander.ports.cache import TTLCache

_FRESH = timedelta(seconds=2)
"""Long enough that agents which wake up together read once, too short to vote on an old picture."""
_MAX_SNAPSHOTS = 8
_PATIENCE = timedelta(seconds=20)
"""How long an API server that restarts or throttles is waited for. A judgement on what is left of a cluster in that
moment would be a wrong one; well below the coordinator's wait for a diagnosis."""
_SAME_OUTAGE = timedelta(seconds=60)
"""A kind that was not answered for, and was not asked for again for so long, is waited for anew."""


@dataclass(slots=True)
class _Kept:
    scope: Scope
    evidence: Evidence
    changes: bool
    """Whether what is remembered of changes is in it."""
    diagnosed: tuple[IncidentSpec, Diagnosis] | None = None
    """What was made of it, for what was asked about."""


class EvidenceSource:
    """Gathers about an Incident's target. What could not be read is a gap.

    Raises ``Unavailable`` for what the API server does not answer now, within the patience for it; what is not
    answered for longer is a gap as well. ``metrics`` None: there is no Prometheus.
    ``whole``: all that this identity may read. ``parts``: less is read where that is enough, which saves nothing where
    several agents share the source. ``history``: what remembers changes, where somebody does; ``changes``: whether it
    is always read for the whole.
    """

    def __init__(
        self,
        cluster: Cluster,
        metrics: Metrics | None,
        clock: Clock,
        *,
        operator_namespace: str = OPERATOR_NAMESPACE,
        whole: Scope = FULL,
        parts: bool = False,
        history: ChangeHistory | None = None,
        changes: bool = True,
    ) -> None:
        self._cluster = cluster
        self._metrics = metrics
        self._clock = clock
        self._operator_namespace = operator_namespace
        self._whole = whole
        self._parts = parts
        self._history = history
        self._changes = changes
        self._kept: TTLCache[str, _Kept] = TTLCache(clock.now, _MAX_SNAPSHOTS)
        self._locks: WeakValueDictionary[str, asyncio.Lock] = WeakValueDictionary()
        self._unanswered: dict[str, tuple[datetime, datetime]] = {}

    async def evidence(self, incident: Incident, scope: Scope | None = None) -> Evidence:
        """What is known now, at most two seconds old. The whole also answers for a smaller scope."""
        return (await self._look(incident, scope or self._whole, changes=scope is None and self._changes)).evidence

    async def certain(self, incident: Incident, cause: Cause) -> tuple[Evidence, list[Hypothesis]] | None:
        """Hypotheses of a cause that a whole diagnosis would have among its best, and the evidence that tells it.

        None where that takes a whole diagnosis. That somebody claims to be sure only says that it is worth a look.
        """
        wanted = needed(cause, logs=self._whole.logs) if self._parts else ()
        if not wanted or not any(h.cause is cause and h.confidence >= SURE for h in incident.status.hypotheses):
            return None
        kinds = tuple(kind for kind in self._whole.kinds if kind in wanted)
        evidence = await self.evidence(incident, Scope(kinds, logs=False, metrics=False))
        found = certain(evidence, incident, self._clock.now(), cause)
        return (evidence, found) if found else None

    async def diagnosis(self, incident: Incident, *, changes: bool = False) -> tuple[Evidence, Diagnosis]:
        """All the evidence, and what the engine makes of it: once for all who share this source.

        ``changes``: also what is remembered of them, though that is not always read.
        """
        kept = await self._look(incident, self._whole, changes=changes or self._changes)
        if kept.diagnosed is None or kept.diagnosed[0] != incident.spec:
            kept.diagnosed = (incident.spec, diagnose(kept.evidence, incident, self._clock.now()))
        return kept.evidence, kept.diagnosed[1]

    async def _look(self, incident: Incident, scope: Scope, *, changes: bool = False) -> _Kept:
        uid = incident.metadata.uid
        lock = self._locks.setdefault(uid, asyncio.Lock())
        async with lock:
            self._kept.evict_expired()  # before another snapshot is allocated
            kept = self._kept.get(uid)
            if (
                kept is None
                or not (kept.scope is self._whole or kept.scope.covers(scope))
                or (changes and not kept.changes)
            ):
                found = await self._gather(incident, scope, self._history if changes else None)
                self._insist(found)
                kept = _Kept(scope, found, changes)
                self._kept.put(uid, kept, found.captured_at + _FRESH)
        return kept

    async def _gather(self, incident: Incident, scope: Scope, history: ChangeHistory | None) -> Evidence:
        target = incident.spec.target_ref
        namespace = (target.namespace if target is not None else None) or incident.metadata.namespace
        labels: list[Mapping[str, str]] = [alert.labels for alert in incident.spec.alerts]
        return await gather(
            target,
            cluster=self._cluster,
            metrics=self._metrics,
            clock=self._clock,
            namespace=namespace or self._operator_namespace,
            scope=scope,
            alert_labels=labels,
            history=history,
        )

    def _insist(self, found: Evidence) -> None:
        """Raises ``Unavailable`` when it is worth reading again."""
        now = self._clock.now()
        answered = {*found.objects, *(["metrics"] if found.metrics else [])}
        for resource in answered - set(found.unanswered):
            self._unanswered.pop(resource, None)
        for resource in found.unanswered:
            first, last = self._unanswered.get(resource, (now, now))
            self._unanswered[resource] = (now if now - last > _SAME_OUTAGE else first, now)
        recent = [r for r in found.unanswered if now - self._unanswered[r][0] < _PATIENCE]
        if recent:
            raise Unavailable(f"there is no answer about {', '.join(recent)}; asking again before judging")
