"""Leader election with a Lease (coordination.k8s.io).

The coordinator, the executor and each agent hold one. An agent's renewals are also its heartbeat. The client library's
leader election is not used: it loads the typed models, which take half a process's memory, and exits when the Lease is
lost, which stateless reconcilers need not do.

As in client-go, only the local clock is used. Another holder is alive until its record has been unchanged for the Lease
duration.
"""

import asyncio
from collections.abc import Callable, Mapping
from dataclasses import dataclass
from datetime import datetime, timedelta
from types import MappingProxyType

import structlog

from incident_commander._core.ports import Clock, Cluster, Object, PatchType
from incident_commander._facts.kube import fields
from incident_commander.api.kinds import LEASE
from incident_commander.api.meta import format_time
from incident_commander.errors import AlreadyExists, ClusterError, Conflict, NotFound

_log = structlog.get_logger(__name__)


@dataclass(frozen=True, slots=True)
class LeaseTimes:
    """The Lease duration and renewal interval, in seconds.

    A replacement agent must take over well within the coordinator's 60 s timeout. A container restarted in the same pod
    keeps its holder identity and does not wait.
    """

    duration: int = 15
    renew: int = 5

    @property
    def margin(self) -> timedelta:
        """How long the holder trusts its last renewal. This is shorter than the time that other candidates wait."""
        return timedelta(seconds=self.duration * 2 / 3)


class LeaseHold:
    """A candidate for one Lease. ``is_held`` expires locally, so it can be checked before every write.

    ``annotations`` are written to the Lease with each renewal.
    """

    def __init__(
        self,
        cluster: Cluster,
        clock: Clock,
        *,
        namespace: str,
        name: str,
        holder: str,
        times: LeaseTimes = LeaseTimes(),
        changed: Callable[[bool], None] | None = None,
        annotations: Mapping[str, str] = MappingProxyType({}),
    ) -> None:
        self._cluster = cluster
        self._clock = clock
        self._namespace = namespace
        self._name = name
        self._holder = holder
        self._times = times
        self._on_change = changed
        self._metadata: Object = {"annotations": dict(annotations)} if annotations else {}
        self._held_until: datetime | None = None
        self._terms = 0
        self._observed_holder: tuple[tuple[object, object], datetime] | None = None
        self._reported_term = 0
        self._attempt_lock = asyncio.Lock()

    def is_held(self) -> bool:
        """Return True if this process currently holds the Lease."""
        return self._held_until is not None and self._clock.now() < self._held_until

    def seconds_left(self) -> float:
        """Return how long the Lease remains held without another renewal, or zero."""
        return 0.0 if self._held_until is None else max(0.0, (self._held_until - self._clock.now()).total_seconds())

    def is_standby(self) -> bool:
        """Return True if this process does not hold the Lease, and has seen another process hold it."""
        return self._observed_holder is not None and not self.is_held()

    def term(self) -> int:
        """Return the leadership term, or 0 if the Lease is not held. State cached in an earlier term is stale."""
        return self._terms if self.is_held() else 0

    @property
    def name(self) -> str:
        """The name of the Lease."""
        return self._name

    async def run(self) -> None:
        """Acquire and renew for ever; cancel to stop, then call ``release``."""
        while True:
            started, interval = self._clock.now(), float(self._times.renew)
            try:
                async with self._attempt_lock:
                    await self.step()
            except ClusterError as error:
                # Retry quickly, so that several attempts fit before the Lease expires.
                interval = max(1.0, interval / 5)
                _log.warning("Lease was not renewed", lease=self._name, held=self.is_held(), error=str(error))
            self._report_change()
            # The interval includes the attempt, so that a slow renewal leaves the next one its full time.
            elapsed = max(0.0, (self._clock.now() - started).total_seconds())
            await asyncio.sleep(max(0.0, interval - elapsed))

    async def regain(self) -> bool:
        """Renew a Lease that has expired only locally, and return True if it is held. May raise ``ClusterError``.

        A computation that blocks the event loop also delays the renewal, and its result would otherwise be lost.
        """
        async with self._attempt_lock:
            if self._held_until is not None and not self.is_held():
                await self.step()
        self._report_change()
        return self.is_held()

    async def step(self) -> None:
        """Try once to acquire or renew the Lease. May raise ``ClusterError``."""
        try:
            lease = await self._cluster.get(LEASE, self._namespace, self._name)
        except NotFound:
            await self._create(self._clock.now())
            return
        # The holder may have renewed during a slow read, so its record is dated from the response.
        now = self._clock.now()
        spec = lease.get("spec") or {}
        holder = spec.get("holderIdentity") or ""
        if holder not in ("", self._holder) and not self._has_expired(spec, now):
            self._held_until = None
            return
        renewed = self._build_renewal(now)
        if holder != self._holder:
            renewed["acquireTime"] = _format_micro_time(now)
            renewed["leaseTransitions"] = int(spec.get("leaseTransitions") or 0) + 1
        # The resourceVersion ensures that only one candidate acquires an expired Lease.
        metadata = self._metadata | {"resourceVersion": lease["metadata"]["resourceVersion"]}
        body = {"metadata": metadata, "spec": renewed}
        try:
            await self._cluster.patch(LEASE, self._namespace, self._name, body, patch_type=PatchType.MERGE)
        except Conflict:
            self._held_until = None
            return
        self._mark_held(now)

    async def release(self) -> None:
        """Release the Lease, if held, so that the next candidate need not wait."""
        if not self.is_held():
            return
        self._held_until = None
        self._report_change()
        try:
            lease = await self._cluster.get(LEASE, self._namespace, self._name)
            if (lease.get("spec") or {}).get("holderIdentity") != self._holder:
                return
            body = {
                "metadata": {"resourceVersion": lease["metadata"]["resourceVersion"]},
                "spec": {"holderIdentity": ""},
            }
            await self._cluster.patch(LEASE, self._namespace, self._name, body, patch_type=PatchType.MERGE)
        except ClusterError as error:
            _log.warning("Lease was not released; it will expire", lease=self._name, error=str(error))

    async def _create(self, now: datetime) -> None:
        """Create and acquire the Lease, unless another candidate created it first."""
        spec = self._build_renewal(now) | {"acquireTime": _format_micro_time(now), "leaseTransitions": 0}
        metadata = self._metadata | {"name": self._name, "namespace": self._namespace}
        try:
            await self._cluster.create(LEASE, self._namespace, LEASE.body(metadata=metadata, spec=spec))
        except AlreadyExists:
            return
        self._mark_held(now)

    def _build_renewal(self, now: datetime) -> Object:
        seconds = self._times.duration
        return {"holderIdentity": self._holder, "leaseDurationSeconds": seconds, "renewTime": _format_micro_time(now)}

    def _mark_held(self, since: datetime) -> None:
        if not self.is_held():
            self._terms += 1
        self._held_until = since + self._times.margin

    def _has_expired(self, spec: Object, now: datetime) -> bool:
        """Return True if no renewal was observed for the Lease's duration. Only the local clock is used."""
        record = (spec.get("holderIdentity"), spec.get("renewTime"))
        if self._observed_holder is None or self._observed_holder[0] != record:
            if self._observed_holder is None or self._observed_holder[0][0] != record[0]:
                _log.info("Lease is held by another process; waiting", lease=self._name, holder=record[0])
            self._observed_holder = (record, now)
            return False
        return now - self._observed_holder[1] > timedelta(
            seconds=int(spec.get("leaseDurationSeconds") or self._times.duration)
        )

    def _report_change(self) -> None:
        """Log and invoke the callback if leadership was gained or lost since the last call.

        A term that follows an unnoticed expiry is a gain too, because work was skipped in between.
        """
        if (term := self.term()) != self._reported_term:
            self._reported_term, held = term, bool(term)
            _log.info("Lease is held" if held else "Lease is not held", lease=self._name, holder=self._holder)
            if self._on_change is not None:
                self._on_change(held)


def is_lease_active(lease: Object, at: datetime, grace: timedelta = timedelta()) -> bool:
    """Return True if the Lease has a holder and has not expired."""
    renewed, seconds = fields.moment(lease, "spec", "renewTime"), fields.integer(lease, "spec", "leaseDurationSeconds")
    held = bool(fields.text(lease, "spec", "holderIdentity"))
    return held and renewed is not None and at - renewed <= timedelta(seconds=seconds or 0) + grace


def _format_micro_time(at: datetime) -> str:
    """Format a ``MicroTime``. The API server requires six fractional digits in a Lease."""
    return format_time(at).replace("Z", "000Z")
