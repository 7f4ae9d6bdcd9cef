"""Evidence gathered with an agent's own identity and shared among agents in one process."""

import asyncio
from collections.abc import AsyncIterator, Mapping
from contextlib import asynccontextmanager, closing
from dataclasses import dataclass, field, replace
from datetime import datetime, timedelta
from weakref import WeakValueDictionary

from incident_agents._diagnosis.certainty import MIN_CERTAIN_CONFIDENCE, confirm_cause, get_required_kinds
from incident_agents._diagnosis.engine import build_case, diagnose
from incident_agents._diagnosis.predicted import apply_forecast
from incident_agents._diagnosis.survey.namespace import survey_namespace
from incident_agents._diagnosis.topology.callers import list_failed_calls
from incident_agents._voters.alert_series import AlertSeries
from incident_agents._voters.failing_calls import mark_failing_call, name_uninspected_services, require_owners_approval
from incident_agents._voters.group_dependencies import add_shared_changes
from incident_agents._voters.pacing import Pacer
from incident_agents._voters.remote_calls import add_shared_health
from incident_commander._core.ports import ChangeHistory, Clock, Cluster, Metrics, Traces
from incident_commander._core.ports.cache import TTLCache
from incident_commander._core.ports.freshness import may_reuse, require_fresh_reads, stamp_read
from incident_commander._core.ports.log_store import LogStore
from incident_commander._facts.collect.gatherer import gather
from incident_commander._facts.collect.narrowing import (
    Precondition,
    is_degraded,
    is_rollout_failing,
    is_settled,
    logs_mention_omitted,
)
from incident_commander._facts.collect.release_growth import read_release_growth
from incident_commander._facts.collect.runway import read_runway
from incident_commander._facts.collect.scope import FULL, Scope
from incident_commander._facts.kube.namespace_groups import read_group_namespaces
from incident_commander._facts.metrics.symptoms.regressions import measure_regressions
from incident_commander._facts.metrics.workers.gather import measure_queues
from incident_commander._facts.snapshot.evidence import Evidence, RunRecords
from incident_commander._fixes.planning.deployments import list_needed
from incident_commander._fixes.planning.provenance import same_object
from incident_commander.api.causes import Cause
from incident_commander.api.detection import is_backlog
from incident_commander.api.forwarding import get_origin_namespace
from incident_commander.api.incident import Alert, Incident, IncidentSpec
from incident_commander.api.names import OPERATOR_NAMESPACE
from incident_commander.api.plan import ActionName
from incident_commander.api.statement import MIN_CONFIDENCE, Diagnosis, Hypothesis
from incident_commander.errors import Unavailable

_SNAPSHOT_TTL = timedelta(seconds=2)
"""Long enough for agents triggered together to share one read. A vote never uses a snapshot that predates it."""
_MAX_SNAPSHOTS = 8
_MAX_FULL_COLLECTIONS = 3
"""Each holds a whole namespace, so this bounds memory. A collection's timeout starts when it gets a slot."""
_OUTAGE_GRACE_PERIOD = timedelta(seconds=20)
"""How long to retry a restarting or throttling API server, because partial evidence would mislead.

This is well below the coordinator's diagnosis timeout.
"""
_MAX_OUTAGE_GAP = timedelta(seconds=60)
"""Failed reads of a kind that are further apart than this start a new grace period."""


@dataclass(slots=True)
class _Snapshot:
    scope: Scope
    evidence: Evidence
    changes: bool
    """Whether the evidence includes change history."""
    stamp: int
    confirmed: dict[tuple[Cause, int | None], list[Hypothesis]] = field(default_factory=dict)
    """The results of ``confirm_cause``, by cause and Incident generation."""
    diagnosed: tuple[IncidentSpec, Diagnosis] | None = None
    """The cached diagnosis and the Incident spec it was computed for."""


class EvidenceSource:
    """A short-lived cache of evidence about each Incident's target. Unreadable data is recorded as a gap.

    A failed API read raises ``Unavailable`` during a grace period and becomes a gap after it.

    ``metrics`` is None without Prometheus. ``full_scope`` is everything this identity may read. ``parts`` allows
    narrower reads, which saves nothing if several agents share the source. ``changes`` makes every full read include
    ``history``. ``recorded_runs`` are the records of this identity's ``RunRecorder``.
    """

    def __init__(
        self,
        cluster: Cluster,
        metrics: Metrics | None,
        clock: Clock,
        *,
        operator_namespace: str = OPERATOR_NAMESPACE,
        full_scope: Scope = FULL,
        parts: bool = False,
        history: ChangeHistory | None = None,
        changes: bool = True,
        traces: Traces | None = None,
        log_store: LogStore | None = None,
        recorded_runs: RunRecords | None = None,
    ) -> None:
        self._cluster = cluster
        self._metrics = metrics
        self._traces = traces
        self._log_store = log_store
        self._recorded_runs = recorded_runs
        self._clock = clock
        self._operator_namespace = operator_namespace
        self._full_scope = full_scope
        self._allow_partial = parts
        self._history = history
        self._changes = changes
        self._snapshots: TTLCache[str, _Snapshot] = TTLCache(clock.now, _MAX_SNAPSHOTS)
        self._locks: WeakValueDictionary[str, asyncio.Lock] = WeakValueDictionary()
        self._pacer = Pacer(clock)
        self._slots = asyncio.Semaphore(_MAX_FULL_COLLECTIONS)
        self._outages: dict[str, tuple[datetime, datetime]] = {}
        self.was_narrowed = False
        """Whether the latest collection omitted unrelated objects. Health polls do not change it."""

    def has_read_logs(self, evidence: Evidence) -> bool:
        """Return True if evidence from ``diagnosis`` or ``certain`` lacks no log that could affect the result."""
        return self._full_scope.logs and not evidence.has_unread_logs

    def restrict(self, scope: Scope) -> Scope:
        """Return the scope without the kinds and logs that this identity may not read."""
        kinds = tuple(kind for kind in scope.kinds if kind in self._full_scope.kinds)
        return replace(scope, kinds=kinds, logs=scope.logs and self._full_scope.logs)

    async def evidence(self, incident: Incident, scope: Scope | None = None, *, changes: bool = False) -> Evidence:
        """Return evidence at most two seconds old. A cached wider snapshot also serves a narrower scope.

        ``changes`` adds the change history to a full read, even if this source omits it by default.
        """
        if scope is not None:
            return (await self._get_snapshot(incident, scope)).evidence
        async with self._slots:
            return (await self._get_snapshot(incident, self._full_scope, changes=changes or self._changes)).evidence

    async def is_regression_ongoing(self, incident: Incident, alert: Alert) -> bool:
        """Measure the signal that a regression alert names. Raises ``ClusterError`` or ``MetricsUnavailable``."""
        namespace, now = incident.metadata.namespace or self._operator_namespace, self._clock.now()
        if self._metrics is None:
            return False
        if (origin := get_origin_namespace(alert)) and origin in await read_group_namespaces(self._cluster, namespace):
            namespace = origin
        if is_backlog(alert) and (target := incident.spec.target_ref):
            queues = await measure_queues(self._cluster, self._metrics, target, [alert], now)
            return any(symptom.fingerprint and symptom.is_ongoing(now) for symptom in queues)
        symptoms = await measure_regressions(self._cluster, self._metrics, [alert], namespace, now, with_counts=False)
        return any(symptom.is_ongoing(now) for symptom in symptoms)

    @asynccontextmanager
    async def collect_after_change(self, incident: Incident) -> AsyncIterator[Evidence]:
        """Yield the evidence for verifying a fix, narrowed if a rollback of the target has settled.

        Diagnose it inside the block, which holds a collection slot and the pacer's turn.
        """
        target, steps = incident.spec.target_ref, incident.status.plan.steps if incident.status.plan else ()
        is_rollback = target is not None and all(
            step.action is ActionName.ROLLBACK_ROLLOUT and same_object(step.target, target)
            for step in steps
            if step.action is not ActionName.ESCALATE
        )
        with require_fresh_reads():  # A slow vote may have just cached evidence from before the change.
            async with self._slots:
                if is_rollback:
                    snapshot = await self._get_narrowed_snapshot(incident, is_settled, changes=self._changes)
                else:
                    snapshot = await self._get_snapshot(incident, self._full_scope, changes=self._changes)
                async with self._pacer.take_turn():
                    yield snapshot.evidence

    async def certain(self, incident: Incident, cause: Cause) -> tuple[Evidence, list[Hypothesis]] | None:
        """Confirm a cause from partial evidence, and return that evidence with the matching top hypotheses.

        Return None if a full diagnosis is needed. The confidence in the Incident's status is not trusted: it only
        decides whether this shortcut is attempted.
        """
        needed_kinds = get_required_kinds(cause, logs=self._full_scope.logs) if self._allow_partial else ()
        if not needed_kinds or not any(
            h.cause is cause and h.confidence >= MIN_CERTAIN_CONFIDENCE for h in incident.status.hypotheses
        ):
            return None
        kinds = tuple(kind for kind in self._full_scope.kinds if kind in needed_kinds)
        # Without logs and metrics, a healthy workload shows no fault and offers nothing to compare.
        retention = replace(self._full_scope.retention, peers=0, dependencies=0)
        scope = Scope(kinds, logs=False, metrics=False, narrow_if=is_degraded, retention=retention)
        snapshot = await self._get_snapshot(incident, scope)
        key = (cause, incident.metadata.generation)
        if key not in snapshot.confirmed:
            snapshot.confirmed[key] = confirm_cause(snapshot.evidence, incident, self._clock.now(), cause)
        return (snapshot.evidence, snapshot.confirmed[key]) if snapshot.confirmed[key] else None

    async def diagnosis(
        self, incident: Incident, *, changes: bool = False, narrow: bool = True
    ) -> tuple[Evidence, Diagnosis]:
        """Return the evidence and its diagnosis, computed once per snapshot.

        With ``narrow``, a failing rollout is diagnosed from narrowed evidence, and again from all evidence unless the
        cause is clearly in the target. ``changes`` includes change history even if this source omits it by default.
        """
        changes = changes or self._changes
        async with self._slots:
            if narrow:
                snapshot = await self._get_narrowed_snapshot(incident, is_rollout_failing, changes=changes)
                evidence, diagnosis = await self._diagnose(incident, snapshot)
                if not evidence.omitted_hosts or _is_conclusive(evidence, diagnosis):
                    return evidence, diagnosis
            return await self._diagnose(incident, await self._get_snapshot(incident, self._full_scope, changes=changes))

    async def _get_narrowed_snapshot(self, incident: Incident, narrow_if: Precondition, *, changes: bool) -> _Snapshot:
        """Return a snapshot of every kind, without unrelated objects unless the logs call for them."""
        if self._allow_partial:
            snapshot = await self._get_snapshot(
                incident, replace(self._full_scope, narrow_if=narrow_if), changes=changes
            )
            if not _do_logs_need_omitted(snapshot.evidence):
                return snapshot
        return await self._get_snapshot(incident, self._full_scope, changes=changes)

    async def _diagnose(self, incident: Incident, snapshot: _Snapshot) -> tuple[Evidence, Diagnosis]:
        """Return the evidence and its diagnosis, recomputed if the snapshot or the Incident's spec has changed.

        The diagnosis also uses the alert's series, the health of Services in other namespaces, and any usage forecast.
        """
        if snapshot.diagnosed is None or snapshot.diagnosed[0] != incident.spec:
            series = AlertSeries(self._cluster, self._metrics, self._clock, incident, self._operator_namespace)
            evidence = await add_shared_health(self._cluster, self._clock, await series.infer_target(snapshot.evidence))
            evidence = await add_shared_changes(self._cluster, self._clock, self._history, evidence)
            async with self._pacer.take_turn():
                if snapshot.diagnosed is not None and snapshot.diagnosed[0] == incident.spec:
                    return snapshot.evidence, snapshot.diagnosed[1]  # computed while this task waited
                diagnosis = diagnose(evidence, incident, self._clock.now())
                if self._full_scope.custom:
                    diagnosis = survey_namespace(evidence, incident, diagnosis, self._clock.now())
            diagnosis = require_owners_approval(incident, diagnosis)
            if self._full_scope.custom:  # Voters do not publish their diagnosis.
                diagnosis = mark_failing_call(evidence, incident, await series.annotate(diagnosis))
                diagnosis = name_uninspected_services(evidence, diagnosis)
            runway = await read_runway(self._cluster, self._metrics, self._clock, incident, self._operator_namespace)
            if runway is not None:
                growth = await read_release_growth(self._cluster, self._metrics, self._clock, incident, runway)
                diagnosis = apply_forecast(diagnosis, incident, runway, growth, evidence)
            snapshot.diagnosed = (incident.spec, diagnosis)
        return snapshot.evidence, snapshot.diagnosed[1]

    async def _get_snapshot(self, incident: Incident, scope: Scope, *, changes: bool = False) -> _Snapshot:
        """Return the Incident's cached evidence, or collect it if it is too old, too narrow or lacks change history.

        A lock per Incident lets concurrent callers share one collection.
        """
        uid = incident.metadata.uid
        lock = self._locks.setdefault(uid, asyncio.Lock())
        async with lock:
            self._snapshots.evict_expired()  # before another snapshot is allocated
            snapshot = self._snapshots.get(uid)
            if (
                snapshot is None
                or not may_reuse(snapshot.stamp)
                or not (snapshot.scope == self._full_scope or snapshot.scope.covers(scope))
                or (changes and not snapshot.changes)
            ):
                stamp = stamp_read()
                with self._pacer.track_collection():
                    evidence = await self._gather(incident, scope, self._history if changes else None)
                self._raise_if_retryable(evidence)
                self.was_narrowed = self.was_narrowed if scope.target_only else bool(evidence.omitted_hosts)
                collected = scope if evidence.omitted_hosts else replace(scope, narrow_if=None)
                snapshot = _Snapshot(collected, evidence, changes, stamp)
                # A vote that was slow to collect its evidence must not collect it again.
                since = self._clock.now() if stamp else evidence.captured_at
                self._snapshots.put(uid, snapshot, since + _SNAPSHOT_TTL)
        return snapshot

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
            measured_alerts=incident.spec.alerts,
            traces=self._traces,
            log_store=self._log_store,
            alerted_at=min((alert.starts_at for alert in incident.spec.alerts), default=None),
            history=history,
            recorded_runs=self._recorded_runs,
        )

    def _raise_if_retryable(self, evidence: Evidence) -> None:
        """Raise ``Unavailable`` if any failed read is still within its grace period."""
        now = self._clock.now()
        available = {*evidence.objects, *(["metrics"] if evidence.metrics else [])}
        for resource in available - set(evidence.unanswered):
            self._outages.pop(resource, None)
        for resource in evidence.unanswered:
            first, last = self._outages.get(resource, (now, now))
            self._outages[resource] = (now if now - last > _MAX_OUTAGE_GAP else first, now)
        recent = [r for r in evidence.unanswered if now - self._outages[r][0] < _OUTAGE_GRACE_PERIOD]
        if recent:
            raise Unavailable(f"could not read {', '.join(recent)}; retrying before evaluating the evidence")


def _do_logs_need_omitted(evidence: Evidence) -> bool:
    """Return True if a log names an omitted object, or the target logs a failed call to a Service that may be gone."""
    if not evidence.omitted_hosts or not evidence.logs:
        return False
    with closing(build_case(evidence, None, evidence.captured_at)) as case:
        targets = (workload for workload in case.workloads if workload.ref in case.target_refs)
        return logs_mention_omitted(evidence) or any(list_failed_calls(case, workload) for workload in targets)


def _is_conclusive(evidence: Evidence, diagnosis: Diagnosis) -> bool:
    """Return True if narrowed evidence shows a cause in the target, and no hypothesis concerns an omitted object."""
    top = diagnosis.hypotheses[0] if diagnosis.hypotheses else None
    if top is None or top.object is None or evidence.target is None or top.cause is Cause.UNKNOWN:
        return False
    names = (hypothesis.object.name for hypothesis in diagnosis.hypotheses if hypothesis.object is not None)
    is_in_target = top.confidence >= MIN_CONFIDENCE and same_object(top.object, evidence.target)
    # Failing peers are only sampled, so the same deployment may have broken omitted ones too.
    has_failing_peer = any(
        w.target.kind == top.object.kind and w.target.name != top.object.name for w in list_needed(top)
    )
    return is_in_target and not has_failing_peer and evidence.omitted_hosts.isdisjoint(names)
