"""The log readers' real run recorders, on the simulator's clock.

Their requests have no latency, so they affect neither the timing nor the random sequence of a simulation. Polls keep
their schedule, but are skipped unless a pod has changed since the last one.
"""

from collections.abc import Callable
from functools import partial

from incident_agents._voters.job_recorder import FollowedJob
from incident_agents._voters.run_recorder import DISCOVERY_SECONDS, Release, RunRecorder
from incident_commander._facts.snapshot.evidence import RunRecords
from incident_commander.api.kinds import POD
from incident_rehearsal._simulator.cluster import RehearsedCluster
from incident_rehearsal._simulator.faults import Call
from incident_rehearsal._simulator.identities import authorize
from incident_rehearsal._simulator.journals import run_synchronously
from incident_rehearsal._simulator.objects import dig
from incident_rehearsal._simulator.store import WatchEvent
from incident_rehearsal._simulator.world import World


class InstantCluster(RehearsedCluster):
    """A client with RBAC, but without latency, faults or an audit log."""

    def _send_request[T](self, call: Call, handle: Callable[[], T]) -> T:
        authorize(call)
        return handle()


class RehearsedRunRecorder:
    """One agent's recorder. While ``away`` is True, it reads nothing."""

    def __init__(self, world: World, user: str) -> None:
        self.away = False
        self._clock = world.clock
        self._cluster = InstantCluster(world.api, world.kubelet, world.audit, world.faults, world.rng, user)
        self._is_scheduled = False
        self._pod_events = 0
        self.restart()
        world.api.store.watch(self._handle_event)

    @property
    def records(self) -> RunRecords:
        """The records of the current process."""
        return self._recorder.records

    def restart(self) -> None:
        """Discard the recorder's memory, as a restart of the agent does."""
        self._recorder = RunRecorder(self._cluster, self._clock, partial(self._cluster.list, POD))

    def _handle_event(self, event: WatchEvent) -> None:
        self._pod_events += event.kind == POD
        if event.kind == POD and dig(event.object, "status", "phase") == "Pending" and not self._is_scheduled:
            self._is_scheduled = True
            self._clock.after(DISCOVERY_SECONDS - self._clock.elapsed() % DISCOVERY_SECONDS, self._discover)

    def _discover(self) -> None:
        if not self.away:
            run_synchronously(self._recorder.discover(self._follow))
        self._is_scheduled = False

    def _follow(self, release: Release | FollowedJob) -> None:
        self._clock.after(0, partial(self._poll, self._recorder, release, -1))

    def _poll(self, recorder: RunRecorder, release: Release | FollowedJob, seen_events: int) -> None:
        if recorder is not self._recorder:
            return
        seconds = release.choose_poll_seconds(self._clock.now())
        if seconds is None or (seen_events != self._pod_events and not self.away):
            seconds, seen_events = run_synchronously(recorder.poll(release)), self._pod_events
        if seconds is not None:
            self._clock.after(seconds, partial(self._poll, recorder, release, seen_events))
