"""Read the failures of all namespaces, from their Incidents and from the workloads that have none yet."""

import asyncio
from collections.abc import Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field, replace
from datetime import datetime, timedelta
from functools import partial

from pydantic import ValidationError

from incident_commander._core.ports import Clock, Cluster, Metrics, Object
from incident_commander._core.ports.cache import LoadingCache
from incident_commander._core.ports.cluster import iter_pages
from incident_commander._facts.kube import fields
from incident_commander._facts.metrics.service.comparison import Aspect
from incident_commander._facts.workloads.calls import parse_service_host
from incident_commander._fixes.planning.change_steps import decode_failing
from incident_commander._processes.coordinator.relations.calls import PeerCalls
from incident_commander._processes.coordinator.relations.failure import (
    Audience,
    Failure,
    has_own_suspect,
    is_confirmed_local,
    shares_error,
    summarise_failure,
    summarise_shareable_failure,
)
from incident_commander._processes.coordinator.relations.peers import MAX_ONSET_DIFFERENCE, Peers, may_share_cause
from incident_commander._processes.coordinator.relations.usual_rate import PastFailure, is_usual_count
from incident_commander._processes.coordinator.relations.workloads import (
    PeerMeasurement,
    PeerSearch,
    Workload,
    read_degradation,
    read_degraded_peers,
    read_unready_peers,
    read_workloads,
    shares_host,
)
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.failure import OutageMode
from incident_commander.api.incident import Incident, Phase
from incident_commander.api.names import NOT_ARCHIVED
from incident_commander.api.onset import FailureMode
from incident_commander.api.statement import Hypothesis
from incident_commander.errors import NotFound

_CACHE_SECONDS = 5.0
_SEARCH_SECONDS, _MAX_SEARCHES = 30.0, 256
_MEASUREMENT_TIMEOUT_SECONDS = 3.0
"""A slower measurement continues in the background. An automatic fix waits for it, and a page does not."""
_MAX_EXPLANATION_LEAD = timedelta(minutes=4)
"""An Incident that began earlier is part of the baseline with which a peer's requests are compared."""


@dataclass(frozen=True, slots=True)
class _ExplainedOutage:
    """An Incident with a confirmed cause or a suspect of its own. It also explains its callers' failures."""

    namespace: str
    workloads: frozenset[str]
    started_at: datetime
    is_confirmed: bool


@dataclass(frozen=True, slots=True)
class _Listing:
    """The cluster's Incidents. The mappings give the name of a workload's open Incident."""

    failures: list[Failure] = field(default_factory=list)
    """The failures whose cause may be shared."""
    undiagnosed: dict[str, str] = field(default_factory=dict)
    diagnosed: dict[str, str] = field(default_factory=dict)
    undated: dict[str, datetime] = field(default_factory=dict)
    """When a diagnosis began that gave neither an onset nor a confirmed cause, for workloads whose pods are ready."""
    history: list[PastFailure] = field(default_factory=list)
    explained: list[_ExplainedOutage] = field(default_factory=list)


class PeerIndex:
    """Finds the workloads that began failing together. Concurrent Incidents share its lists."""

    def __init__(self, cluster: Cluster, metrics: Metrics | None, clock: Clock, audience: Audience) -> None:
        self._cluster, self._metrics, self._clock, self._audience = cluster, metrics, clock, audience
        self._calls = PeerCalls(cluster, clock)
        self._incidents: LoadingCache[None, _Listing] = LoadingCache(clock, 1, lambda _: _CACHE_SECONDS)
        self._workloads: LoadingCache[None, list[Workload]] = LoadingCache(clock, 1, lambda _: _CACHE_SECONDS)
        self._measured: LoadingCache[tuple[str, ...], PeerMeasurement] = LoadingCache(
            clock, _MAX_SEARCHES, lambda _: _SEARCH_SECONDS
        )

    def forget_incidents(self) -> None:
        """Make the next read list the Incidents again."""
        self._incidents.forget(None)

    async def read_undiagnosed(self, own: Failure, *, is_grouped: bool) -> Peers:
        """Find the peers that their pods or requests reveal. Raises ``ClusterError``.

        A member of a group needs them only while another Incident is being diagnosed.
        """
        listing = await self._incidents.get(None, self._list_incidents)
        if is_grouped and not listing.undiagnosed:
            return Peers(own)
        workloads = await self._workloads.get(None, partial(read_workloads, self._cluster))
        others = [workload for workload in workloads if str(workload.ref) != own.workload]
        unexplained = [workload for workload in others if str(workload.ref) not in listing.diagnosed]
        if own.mode == FailureMode.UNREADY:
            local = listing.diagnosed.keys() - {failure.workload for failure in listing.failures}
            unexplained += [workload for workload in others if str(workload.ref) in local]
        unready = [peer async for peer in read_unready_peers(self._cluster, unexplained, listing.diagnosed)]
        hosts = own.endpoints | await self._calls.list_hosts(own.workload)
        remote = frozenset(host for host in hosts if parse_service_host(host, own.namespace)[0] != own.namespace)
        undated = {workload for workload, at in listing.undated.items() if at >= own.started_at - MAX_ONSET_DIFFERENCE}
        alerting, explained = listing.undiagnosed.keys() | undated, listing.diagnosed.keys() - undated
        search = PeerSearch(own.namespace, own.started_at, remote, alerting, explained)
        serving = [workload for workload in others if not workload.is_down]
        read = partial(read_degraded_peers, self._cluster, self._metrics, serving, search, self._clock.now())
        try:
            async with asyncio.timeout(_MEASUREMENT_TIMEOUT_SECONDS):
                measured = await self._measured.get((own.incident, own.started_at.isoformat()), read)
        except TimeoutError:
            return Peers(own, unready, may_be_hidden=True)
        # The namespace's own workloads are not measured. The diagnosis of a change has already compared them.
        neighbours = [] if own.follows_change else [w for w in serving if w.ref.namespace == own.namespace]
        return Peers(
            own,
            [*unready, *measured.degraded],
            may_be_hidden=own.names_remote_host and any(map(search.is_linked, measured.unmeasured)),
            awaits_diagnosis=any(str(w.ref) in listing.undiagnosed for w in (*measured.unmeasured, *neighbours)),
        )

    async def add_diagnosed(self, found: Peers) -> Peers:
        """Add the peers that their Incidents reveal, drop callers and mark dependencies. Raises ``ClusterError``."""
        own, listing = found.own, await self._incidents.get(None, self._list_incidents)
        others = [f for f in _filter_simultaneous(own, listing.failures) if f.incident != own.incident]
        known = {other.workload for other in others}
        others += [other for other in _filter_simultaneous(own, found.others) if other.workload not in known]
        for outage in listing.explained:
            if outage.namespace != own.namespace and outage.started_at >= own.started_at - _MAX_EXPLANATION_LEAD:
                others = await self._mark_explained(others, outage, listing)
        callers, dependencies = await self._calls.classify(own.workload, {other.workload for other in others})
        peers = [
            await self._mark_dependency(other, listing) if other.workload in dependencies else other
            for other in others
            if other.workload not in callers
        ]
        counted = [peer for peer in peers if may_share_cause(own, peer)]
        is_few = bool(counted) and is_usual_count(own, counted, listing.history)
        is_usual = is_few and await self._is_only_timing(own, counted)
        return replace(found, others=peers, is_usual=is_usual, being_diagnosed=listing.undiagnosed.keys())

    async def _mark_explained(
        self, peers: Sequence[Failure], outage: _ExplainedOutage, listing: _Listing
    ) -> list[Failure]:
        """Pass an outage's cause or suspect on to the peers that it covers, and to their callers in its namespace."""
        local = {peer.workload for peer in peers if peer.namespace == outage.namespace}
        covered = set(outage.workloads)
        for workload in outage.workloads:
            covered |= (await self._calls.classify(workload, local - covered))[0]
        # A diagnosed workload that only its pods revealed was unready before the crashes that its cause explains.
        hung = {p.workload for p in peers if not p.incident and p.mode == FailureMode.UNREADY}
        covered -= hung & listing.diagnosed.keys()
        return [
            replace(peer, has_own_cause=peer.has_own_cause or outage.is_confirmed, has_own_suspect=True)
            if peer.workload in covered
            else peer
            for peer in peers
        ]

    async def _is_only_timing(self, own: Failure, peers: Sequence[Failure]) -> bool:
        """Return True if no namespace, call, error or host links a peer, and none may have the same symptom."""
        workloads = await self._workloads.get(None, partial(read_workloads, self._cluster))
        by_ref = {str(workload.ref): workload for workload in workloads}
        if own.names_remote_host or any(failure.workload not in by_ref for failure in (own, *peers)):
            return False
        for peer in peers:
            is_linked = peer.namespace == own.namespace or peer.is_dependency or shares_error(own, peer)
            if (
                is_linked
                or own.phrases & peer.phrases
                or shares_host(by_ref[own.workload], by_ref[peer.workload], workloads)
            ):
                return False
        alike = [peer for peer in peers if peer.mode == own.mode]
        if alike and own.mode == FailureMode.ALERT_ONLY:
            return await self._differ_in_requests(own, alike, by_ref)
        return all(_may_differ_in_errors(own, peer) for peer in alike)

    async def _differ_in_requests(self, own: Failure, peers: Sequence[Failure], by_ref: Mapping[str, Workload]) -> bool:
        """Return True if each peer's requests are affected in another way. No logged error sets slowdowns apart."""
        read = partial(read_degradation, self._cluster, self._metrics, now=self._clock.now())
        with suppress(TimeoutError):
            async with asyncio.timeout(_MEASUREMENT_TIMEOUT_SECONDS):
                reads = (read(by_ref[failure.workload], failure.started_at) for failure in (own, *peers))
                aspects, *others = await asyncio.gather(*reads)
            return all(
                aspects & other <= ({Aspect.ERRORS} if _may_differ_in_errors(own, peer) else set())
                for peer, other in zip(peers, others, strict=True)
            )
        return False

    async def _mark_dependency(self, peer: Failure, listing: _Listing) -> Failure:
        """Mark a dependency. If only its pods or requests revealed it, add how far any Incident of its has come."""
        if not peer.incident and (name := (listing.undiagnosed | listing.diagnosed).get(peer.workload)):
            with suppress(NotFound, ValidationError):
                incident = Incident.model_validate(await self._cluster.get(kinds.INCIDENT, peer.namespace, name))
                peer = replace(summarise_failure(incident, self._audience), started_at=peer.started_at, mode=peer.mode)
        return replace(peer, is_dependency=True)

    async def _list_incidents(self) -> _Listing:
        listing = _Listing()
        async for page in iter_pages(self._cluster, kinds.INCIDENT, NOT_ARCHIVED):
            for obj in page:
                self._add_incident(listing, obj)
        return listing

    def _add_incident(self, listing: _Listing, obj: Object) -> None:
        """Add an Incident to the listing. Only one whose cause may be shared is parsed whole."""
        status, target = fields.mapping(obj, "status"), fields.strings(obj, "spec", "targetRef")
        phase = fields.text(status, "phase") or Phase.PENDING
        workload = f"{target.get('kind')}/{fields.namespace(obj)}/{target.get('name')}"
        is_held = phase == Phase.PENDING and ("cascade" in status or "deadline" in status)
        if phase in (Phase.PENDING, Phase.DIAGNOSING):
            (listing.diagnosed if is_held else listing.undiagnosed)[workload] = fields.name(obj)
            return
        if phase not in (Phase.RESOLVED, Phase.CLOSED):
            listing.diagnosed[workload] = fields.name(obj)
        if outage := _summarise_explained_outage(obj, workload):
            listing.explained.append(outage)
        top = fields.mapping(status, "hypotheses", 0)
        if onset := fields.moment(top, "facts", "failingSince"):
            listing.history.append(PastFailure(onset, fields.namespace(obj), fields.text(top, "facts", "failureMode")))
            with suppress(ValidationError):
                incident = Incident.model_validate(obj)
                if not _has_own_cause(incident) and (failure := summarise_shareable_failure(incident, self._audience)):
                    listing.failures.append(failure)
        elif (started_at := fields.moment(status, "startedAt")) and _is_unexplained_degradation(status):
            listing.undated[workload] = max(started_at, listing.undated.get(workload, started_at))
            listing.history.append(PastFailure(started_at, fields.namespace(obj), FailureMode.ALERT_ONLY))


def _summarise_explained_outage(incident: Object, target: str) -> _ExplainedOutage | None:
    """Return None unless the Incident has a confirmed local cause or a suspect of its own."""
    try:
        hypotheses = [Hypothesis.model_validate(item) for item in fields.items(incident, "status", "hypotheses")]
    except ValidationError:
        return None
    started_at = fields.moment(incident, "status", "startedAt")
    if not hypotheses or started_at is None or (top := hypotheses[0]).cause is Cause.EXHAUSTION_PREDICTED:
        return None
    if not (is_confirmed_local(top) or has_own_suspect(hypotheses)):
        return None
    workloads = frozenset({target, str(top.object or target)}) | decode_failing(top)
    return _ExplainedOutage(fields.namespace(incident), workloads, started_at, is_confirmed_local(top))


def _is_unexplained_degradation(status: Object) -> bool:
    """Return True if the pods are ready, and their failure has no confirmed cause of its own. A forecast is none."""
    if fields.text(status, "failure", "identity", "mode") == OutageMode.ALERT_ONLY:
        with suppress(ValidationError):
            top = Hypothesis.model_validate(fields.mapping(status, "hypotheses", 0))
            return top.cause is not Cause.EXHAUSTION_PREDICTED and not is_confirmed_local(top)
    return False


def _may_differ_in_errors(own: Failure, peer: Failure) -> bool:
    """Return True if both log errors. Those of a peer without a diagnosis are awaited before a fix proceeds."""
    return bool(own.errors and (peer.errors or not peer.incident))


def _filter_simultaneous(own: Failure, others: Sequence[Failure]) -> list[Failure]:
    return [
        other
        for other in others
        if other.workload != own.workload and abs(other.started_at - own.started_at) <= MAX_ONSET_DIFFERENCE
    ]


def _has_own_cause(incident: Incident) -> bool:
    """Return True if a local fix was verified, or an invalid edit is being reverted."""
    plan = incident.status.plan
    invalid_edit = plan is not None and bool(plan.reverts_invalid_edit)
    return (invalid_edit and incident.status.cause != Cause.HARMFUL_CHANGE) or incident.status.phase is Phase.RESOLVED
