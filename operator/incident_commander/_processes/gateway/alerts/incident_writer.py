"""Storage of one lane's batch of alerts: read, decide, write, and retry on conflict."""

import asyncio
import random
import time
from collections.abc import Awaitable, Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from functools import partial

from incident_commander import errors
from incident_commander._adapters.telemetry.span_types import IncidentRef
from incident_commander._adapters.telemetry.tracing import trace_incident
from incident_commander._core.ports import Clock, Cluster, PatchType
from incident_commander._core.ports.cluster import iter_pages
from incident_commander._facts.intake.correlate import Arrival, Create, Decision, Fate, Patch, decide
from incident_commander._facts.intake.correlation_key import Lane
from incident_commander._facts.intake.known import StoredIncident, find_primary_incident, summarise_incident
from incident_commander._facts.intake.storm import StormControl
from incident_commander._processes.gateway.alerts import request_log
from incident_commander._processes.gateway.alerts.fix_jobs import count_job_alerts, find_job_incident
from incident_commander._processes.gateway.alerts.incident_cache import IncidentCache, Reading
from incident_commander._processes.gateway.alerts.late_alerts import find_outdated_alerts
from incident_commander._processes.gateway.metrics import GatewayMetrics
from incident_commander.api.kinds import INCIDENT
from incident_commander.api.names import FIELD_MANAGER_GATEWAY, LABEL_ARCHIVED, LABEL_TARGET_HASH

_MAX_ATTEMPTS = 10
_BACKOFF_SECONDS = 0.02
_STORM_SLOTS = 4
_MIN_ALERTS_FOR_THREAD = 500


@dataclass(frozen=True, slots=True)
class AlertOutcome:
    """The outcome for one alert. ``incident`` is ``namespace/name``, or empty if there is none."""

    outcome: Fate
    incident: str


@dataclass(slots=True)
class Batch:
    """One lane's pending alerts and the outcomes so far, keyed by batch index.

    ``overflow`` means that the remaining alerts go to the namespace's storm Incident.
    """

    arrivals: dict[int, Arrival]
    truncated: dict[str, int]
    settled: dict[int, AlertOutcome] = field(default_factory=dict)
    overflow: bool = False
    written: bool = False
    """Whether anything was written."""

    def iter_changed(self, outcomes: Mapping[int, Fate]) -> Iterator[Arrival]:
        """Yield the alerts in ``outcomes`` that are new or changed."""
        return (self.arrivals[index] for index, fate in outcomes.items() if fate is not Fate.UNCHANGED)

    def settle(self, outcomes: Mapping[int, Fate], incident: str) -> None:
        """Record the outcomes of stored alerts and remove them from the pending set."""
        for index, fate in outcomes.items():
            self.settled[index] = AlertOutcome(fate, incident)
            self.arrivals.pop(index, None)


@dataclass(slots=True)
class _CommitState:
    """State carried between the attempts of one commit."""

    admitted: bool | None
    """Whether storm control admitted the new alerts, or None if it has not been consulted."""
    by_name: list[StoredIncident] = field(default_factory=list)
    creating: str = ""
    """Name of the Incident that the last attempt was about to create, or empty."""


class Committer:
    """The writer of Incidents. ``Lanes`` serialises each lane's batches, but other replicas can cause conflicts."""

    def __init__(
        self,
        cluster: Cluster,
        clock: Clock,
        storms: StormControl,
        slots: asyncio.Semaphore,
        metrics: GatewayMetrics,
        present: Callable[[Lane], Awaitable[Lane]],
    ) -> None:
        """Create the writer. ``present`` refreshes a lane's target UID and revision."""
        self._cluster = cluster
        self._clock = clock
        self._storms = storms
        self._slots = slots
        # A separate pool, so that storm writes do not queue behind target lookups.
        self._storm_slots = asyncio.Semaphore(_STORM_SLOTS)
        self._metrics = metrics
        self._refresh_lane = present
        self._incidents = IncidentCache(cluster, clock)

    async def commit(self, lane: Lane, batch: Batch) -> None:
        """Store the batch. After a ``ClusterError``, ``batch.settled`` lists the alerts already stored."""
        state = _CommitState(admitted=True if lane.storm else None)
        for attempt in range(_MAX_ATTEMPTS):
            if attempt:
                self._metrics.conflicts.inc()
                self._incidents.invalidate(lane)
                await self._clock.sleep(random.uniform(0.0, _BACKOFF_SECONDS * 2 ** min(attempt, 5)))
            try:
                async with self._storm_slots if lane.storm else self._slots:
                    await self._attempt(lane, batch, state)
                return
            except errors.AlreadyExists:
                # The Incident's labels may have been edited, so fetch it by name.
                state.by_name += await self._get_by_name(lane, state.creating)
            except errors.Conflict:
                continue
            except errors.NotFound:
                if state.creating:
                    raise
        raise errors.Conflict(f"could not add alerts to Incidents in {lane.namespace}: {_MAX_ATTEMPTS} write conflicts")

    async def list_incidents(self, lane: Lane) -> list[StoredIncident]:
        """Return the lane's Incidents, from the cache if possible."""
        if (reading := self._incidents.get(lane)) is None:
            async with self._slots:
                reading = await self._incidents.load(lane)
        return [known for known in reading.incidents if known.lane == lane.hash]

    async def _attempt(self, lane: Lane, batch: Batch, state: _CommitState) -> None:
        state.creating = ""
        reading = self._incidents.get(lane)
        fresh = reading is None
        if reading is None:
            if not state.admitted and self._storms.storming(lane.namespace, self._clock.now()):
                batch.overflow = True
                return
            reading = await self._incidents.load(lane)
        # An Incident about the Job itself must still receive its alerts' resolutions.
        if not batch.truncated and all(known.lane != lane.hash for known in reading.incidents):
            await self._count_job_alerts(lane, batch)
        decision = await self._decide(reading, lane, batch, state)
        if decision.create is not None:
            # Never create from cached data: the target may have been recreated, or another replica may have created the
            # Incident.
            lane = await self._refresh_lane(lane)
            if not fresh:
                reading = await self._incidents.load(lane)
            # The count of truncated alerts is stored with the listed ones, so none of those is dropped.
            if not batch.truncated:
                outdated = await find_outdated_alerts(
                    self._cluster, reading.incidents, batch.arrivals, self._clock.now()
                )
                batch.settle(dict.fromkeys(outdated, Fate.ALREADY_OVER), "")
            decision = await self._decide(reading, lane, batch, state)
        for index, (fate, incident) in decision.settled.items():
            batch.settle({index: fate}, incident)
        home = find_primary_incident(reading.incidents, lane.hash)
        for patch in decision.patches:
            await self._patch(lane, patch, batch, home)
        if decision.create is not None:
            state.creating = decision.create.name
            await self._create(lane, decision.create, batch)
        if state.admitted is None or state.admitted:
            batch.truncated.clear()
        else:
            batch.overflow = True

    async def _count_job_alerts(self, lane: Lane, batch: Batch) -> None:
        if (incident := await find_job_incident(self._cluster, lane)) is None:
            return
        patch = count_job_alerts(incident, lane, batch.arrivals)
        if patch.operations:
            await self._patch(lane, patch, batch, None)
            self._incidents.invalidate(lane)  # The patched Incident belongs to another lane.
        else:
            batch.settle(patch.outcomes, incident.key)

    async def _decide(self, reading: Reading, lane: Lane, batch: Batch, state: _CommitState) -> Decision:
        """Decide the writes. Consult storm control at most once per commit, and only for new alerts."""
        storm = self._incidents.get(Lane.for_storm(lane.namespace)) if not lane.storm else None
        candidates = [*state.by_name, *reading.incidents, *(storm.incidents if storm is not None else ())]
        incidents = list({known.key: known for known in candidates}.values())
        decision = await _run_decide(lane, incidents, batch, accept_new=state.admitted is not False)
        if decision.extends_ended and (current := await self._refresh_lane(lane)).revision != lane.revision:
            lane = current
            decision = await _run_decide(lane, incidents, batch, accept_new=state.admitted is not False)
        if state.admitted is None and (decision.create is not None or decision.joins):
            admits = self._storms.admits_incident if decision.create is not None else self._storms.admits_join
            state.admitted = admits(lane.namespace, self._clock.now())
            if not state.admitted:
                decision = await _run_decide(lane, incidents, batch, accept_new=False)
        return decision

    async def _patch(self, lane: Lane, patch: Patch, batch: Batch, home: StoredIncident | None) -> None:
        batch.written = True
        start_ns = time.time_ns()
        stored = await self._cluster.patch(
            INCIDENT,
            patch.incident.namespace,
            patch.incident.name,
            patch.operations,
            patch_type=PatchType.JSON,
            field_manager=FIELD_MANAGER_GATEWAY,
        )
        known = summarise_incident(stored)
        with trace_incident("add alerts", IncidentRef.from_object(stored), start_ns):
            request_log.log_updated(known.key, lane, batch.iter_changed(patch.outcomes), patch.outcomes.values())
        batch.settle(patch.outcomes, known.key)
        self._incidents.stored(lane, known)
        if home is not None and known.key == home.key:
            batch.truncated.clear()

    async def _create(self, lane: Lane, create: Create, batch: Batch) -> None:
        batch.written = True
        start_ns = time.time_ns()
        stored = await self._cluster.create(INCIDENT, lane.namespace, create.body, field_manager=FIELD_MANAGER_GATEWAY)
        known = summarise_incident(stored)
        with trace_incident("create incident", IncidentRef.from_object(stored), start_ns):
            request_log.log_created(known.key, lane, batch.iter_changed(create.outcomes), create.outcomes.values())
        batch.settle(create.outcomes, known.key)
        batch.truncated.clear()
        self._incidents.stored(lane, known)

    async def _get_by_name(self, lane: Lane, name: str) -> list[StoredIncident]:
        """Get an Incident regardless of its labels. An archived one comes with the other archived ones."""
        try:
            obj = await self._cluster.get(INCIDENT, lane.namespace, name)
        except errors.NotFound:
            return []
        incidents = [summarise_incident(obj)]
        if LABEL_ARCHIVED in (obj["metadata"].get("labels") or {}):
            pages = iter_pages(
                self._cluster, INCIDENT, f"{LABEL_TARGET_HASH}={lane.hash},{LABEL_ARCHIVED}", lane.namespace
            )
            incidents += [summarise_incident(archived) async for page in pages for archived in page]
        return incidents


async def _run_decide(lane: Lane, incidents: Sequence[StoredIncident], batch: Batch, *, accept_new: bool) -> Decision:
    """Call ``decide``, in a thread for a large batch so that other requests are not blocked."""
    run = partial(decide, lane, incidents, batch.arrivals, batch.truncated, accept_new=accept_new)
    return run() if len(batch.arrivals) < _MIN_ALERTS_FOR_THREAD else await asyncio.to_thread(run)
