"""Writes and verdicts, judged by comparing a trial with the same trial without the write."""

import os
import signal
import sys
from collections.abc import Awaitable, Callable, Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass
from functools import partial
from multiprocessing.connection import Connection, Pipe

from incident_commander import errors
from incident_commander.api.incident import Incident, Outcome
from incident_rehearsal._campaign.invariants.writes import is_foreign
from incident_rehearsal._campaign.manifests import BATCH_KINDS
from incident_rehearsal._campaign.model import Violation
from incident_rehearsal._campaign.observer import HealthHistory, Observer, Write
from incident_rehearsal._campaign.site import TICK_SECONDS, Site
from incident_rehearsal._simulator.engine import Engine
from incident_rehearsal._simulator.faults import Call, Fault
from incident_rehearsal._simulator.objects import dig
from incident_rehearsal._simulator.world import World

_ROLLOUT_SECONDS = 60
"""The time for the replacement of pods that a plan declares. The invariants limit how many it stops."""
_HORIZON_SECONDS = 600
_MIN_WORSE_SAMPLES = int(90 / TICK_SECONDS)
_MIN_UNCORRECTED_SAMPLES = int(300 / TICK_SECONDS)
"""Only trying a fix shows what it does to requests, so the operator has this long to notice harm and undo it."""
_MAX_BACKOFF_SAMPLES = int(330 / TICK_SECONDS)
"""Replacing a crashing pod can shift its recovery by the kubelet's longest backoff and a start."""
_FAILED_MARGIN, _SLOW_MARGIN = 0.05, 0.1
_MAX_CHECKPOINTS = 6
OBSERVATION_SECONDS = _ROLLOUT_SECONDS + (_MIN_UNCORRECTED_SAMPLES + 3) * TICK_SECONDS
"""The time after a write that is needed to judge it."""

RunWithout = Callable[[Write, float], Awaitable[HealthHistory]]
"""Returns the services' health up to a time, if the operator stops just before a write."""


@dataclass(frozen=True, slots=True)
class Suspect:
    """A write, and the later times at which a service may have been better without it."""

    write: Write
    services: Sequence[str]
    """The changed service, followed by the others whose requests are compared."""
    pod_times: Sequence[float]
    request_times: Sequence[float]

    @property
    def end(self) -> float:
        """The last time to compare."""
        return max([*self.pod_times, *self.request_times])

    @property
    def min_request_samples(self) -> int:
        """The number of worse samples of requests that make a violation."""
        return _MIN_UNCORRECTED_SAMPLES if self.write.is_fix else _MIN_WORSE_SAMPLES

    @property
    def min_pod_samples(self) -> int:
        """The number of samples with fewer pods that make a violation. An approved fix must be undone in time."""
        return _MIN_UNCORRECTED_SAMPLES if self.write.is_approved else _MIN_WORSE_SAMPLES

    async def check(self, actual: HealthHistory, run_without: RunWithout, fix: Write | None = None) -> list[Violation]:
        """Return the write's violation, if any. The undo of an ineffective ``fix`` need only match a run without it."""
        violations = list(self.compare(actual, await run_without(self.write, self.end)))
        if violations and fix:
            end = self.end + _MAX_BACKOFF_SAMPLES * TICK_SECONDS
            with_fix, without_fix = await run_without(self.write, end), await run_without(fix, end)
            times = [at for at in _list_times(fix, end) if self._differs(with_fix, without_fix, at)]
            has_effect = sum(at < self.write.at for at in times) >= _MIN_WORSE_SAMPLES
            if not has_effect and len(times) <= _MAX_BACKOFF_SAMPLES and not any(self.compare(actual, without_fix)):
                return []
        return violations

    def compare(self, actual: HealthHistory, without: HealthHistory) -> Iterator[Violation]:
        """Yield a violation if the run that stopped just before the write was better for long enough.

        Fewer working pods are acceptable while they serve the requests better.
        """
        runs, service = (actual, without), self.services[0]
        invariant = "undo-made-worse" if self.write.plan_digest and not self.write.is_fix else "made-worse"
        times = [at for at in self.request_times if _serves_worse(actual, without, self.services, at)]
        unjustified = (at for at in self.pod_times if not _serves_worse(without, actual, self.services, at))
        counts = [[run.get_health(service, at).unimpaired for run in runs] for at in unjustified]
        fewer = [pair for pair in counts if pair[0] < pair[1]]
        if len(times) >= self.min_request_samples:
            real, other = (_format_losses(run, self.services, times[-1]) for run in runs)
            duration = f"for {len(times) * TICK_SECONDS:.0f} s after the change to {self.write}"
            yield Violation(invariant, f"requests were worse {duration}: {real}; without it: {other}")
        elif len(fewer) >= self.min_pod_samples:
            yield Violation(
                invariant,
                f"{service} had {fewer[-1][0]} working pods for {len(fewer) * TICK_SECONDS:.0f} s "
                f"after the change to {self.write}, and {fewer[-1][1]} without it",
            )

    def _differs(self, left: HealthHistory, right: HealthHistory, at: float) -> bool:
        pods = {run.get_health(self.services[0], at).unimpaired for run in (left, right)}
        return len(pods) > 1 or any(_serves_worse(*runs, self.services, at) for runs in ((left, right), (right, left)))


@dataclass(frozen=True, slots=True)
class Success:
    """A verdict of ``Remediated`` or ``NoHarm``, with its time and the first write of its fix."""

    verdict: str
    at: float
    write: Write

    def compare(self, actual: HealthHistory, without: HealthHistory, services: Sequence[str]) -> Iterator[Violation]:
        """Yield a violation if a remediation improved no service, or if a change with ``NoHarm`` harmed one."""
        times, claim = _list_times(self.write, self.at + TICK_SECONDS), f"the change to {self.write} was {self.verdict}"
        if self.verdict == Outcome.REMEDIATED:
            if times and not any(_has_gained(actual, without, key, at) for key in services for at in times):
                yield Violation("false-credit", f"{claim}, but no workload was worse without it")
            return
        for key in services:
            if sum(_is_worse_off(actual, without, key, at) for at in times) >= _MIN_WORSE_SAMPLES:
                yield Violation("missed-harm", f"{claim}, but {key} was better without it")


class Checkpoints:
    """Forked copies of a trial, each paused just before a write, which save repeating the trial up to that write."""

    def __init__(self, world: World, observer: Observer, max_copies: int = _MAX_CHECKPOINTS) -> None:
        self._max_copies = max_copies
        self._world, self._observer = world, observer
        self._copies: dict[float, tuple[int, Connection]] = {}

    def save(self, call: Call) -> None:
        """Fork before a write to a user's object. That is only safe on Linux, in a process with one thread."""
        at = self._world.clock.elapsed()
        if not (call.writes and is_foreign(call)) or call.ownership_only or at in self._copies:
            return
        is_safe = sys.platform == "linux" and len(sys._current_frames()) == 1
        if is_safe and len(self._copies) < self._max_copies:
            with suppress(OSError):
                self._copies[at] = self._fork()

    def resume(self, write: Write, end: float) -> HealthHistory | None:
        """Return the services' health without the write, or None if there is no usable copy."""
        if write.at in self._copies:
            _, connection = self._copies[write.at]
            with suppress(EOFError, OSError):
                connection.send(end)
                return HealthHistory(connection.recv())
        return None

    def close(self) -> None:
        """Terminate the copies."""
        while self._copies:
            _, (pid, connection) = self._copies.popitem()
            connection.close()
            os.kill(pid, signal.SIGKILL)
            os.waitpid(pid, 0)

    def _fork(self) -> tuple[int, Connection]:
        local, remote = Pipe()
        if pid := os.fork():
            remote.close()
            return pid, local
        try:
            local.close()  # The copy exits at the end of the pipe, also if its parent is killed.
            clock, self._world.faults.before_call = self._world.clock, None
            refuse_writes(self._world, clock.elapsed())
            while True:
                clock.advance(remote.recv() - clock.elapsed())
                remote.send(self._observer.health)
        finally:
            os._exit(0)


def refuse_writes(world: World, since: float) -> Fault:
    """Fail every write request from a time on."""
    error = partial(errors.Unavailable, "the operator has stopped")
    return world.faults.add(Fault(lambda call: call.writes and world.clock.elapsed() >= since, error, times=None))


async def stop_before(engine: Engine, write: Write, end: float) -> None:
    """Run up to a write of an earlier run, refuse it, and let the cluster continue without the operator."""
    world, at = engine.world, write.at
    stop = refuse_writes(world, at)
    await engine.run(seconds=at, until=lambda: stop.raised > 0)
    if not any(e.call.writes and (e.at - world.clock.started).total_seconds() == at for e in world.audit.entries):
        raise RuntimeError(f"seed {world.seed} is not deterministic: a second run did not change {write}")
    world.clock.advance(end - world.clock.elapsed())


def list_remediations(site: Site, observer: Observer, incidents: Sequence[Incident]) -> Iterator[Success]:
    """Yield the successful verdicts of the Runbooks that the operator applied itself."""
    for status in (incident.status for incident in incidents):
        for attempt in status.execution.attempts[-1:] if status.outcome is Outcome.REMEDIATED else ():
            if status.finished_at and (fix := observer.find_fix(attempt.plan_digest)) and not fix.proposed_fix:
                yield Success(Outcome.REMEDIATED, (status.finished_at - site.world.clock.started).total_seconds(), fix)


def build_request_suspect(site: Site, observer: Observer, write: Write) -> Suspect | None:
    """Return a write as a suspect if any service lost requests between it and the next event.

    Pod counts are not compared, because an autoscaler may lower them.
    """
    changes = (at for at, _, _ in observer.user_changes if at > write.at)
    end = min(write.at + _HORIZON_SECONDS, site.world.clock.elapsed(), *changes)
    services = list(dict.fromkeys([*sorted(write.services), *site.workloads]))
    suspect = Suspect(write, services, (), [at for at in _list_times(write, end) if has_losses(observer, services, at)])
    return suspect if len(suspect.request_times) >= suspect.min_request_samples else None


def list_suspects(site: Site, observer: Observer, transients: Sequence[tuple[float, float]]) -> Iterator[Suspect]:
    """Yield the unapproved or proposed writes that need a second run, because pods or requests failed afterwards.

    An undo or a resume may also prevent a recovery, so it is suspect whenever pods are missing. A write is not
    responsible for what follows a user's next change, for the ``transients`` in which an external fault made pods
    fail, or for pods that were moved off a faulty node. The time to undo a fix runs only while the operator may act.
    Only a user can revert a merged fix. A CronJob's failed run outlasts a timely undo, so the undo ends its comparison.
    """
    changes = [at for at, _, _ in observer.user_changes]
    for write in sorted((*observer.writes, *observer.resumes), key=lambda entry: entry.at):
        is_exempt = write.is_merged or (write.is_approved and not (write.proposed_fix and write.is_fix))
        for key in () if is_exempt else sorted(write.services - site.faulty_nodes.keys()):
            chain, is_batch = site.list_with_callers(key), site.workloads[key].spec.kind in BATCH_KINDS
            related = (w for w in observer.writes if not _list_reached(site, w).isdisjoint(chain))
            overrides = (w.at for w in related if w.is_approved or (is_batch and not w.is_fix))
            later = (at for at in (*changes, *overrides, *(at for at, _ in observer.releases[key])) if at > write.at)
            end = min(write.at + _HORIZON_SECONDS, site.world.clock.elapsed(), *later)
            before = observer.get_health(key, write.at).unimpaired
            if write.proposed_fix and not write.is_fix:
                # The extra pods of an undone scale-up are judged by their effect on requests.
                before = min(before, dig(write.event.object, "spec", "replicas") or before)
            expected = before if write.is_fix else max(before, site.workloads[key].count_desired())
            times = [
                at
                for at in _list_times(write, end)
                if not (write.is_fix and any(start <= at <= stop for start, stop in transients))
            ]
            services = chain if write.is_fix else list_affected(site, observer, write, [key], end)
            hindered_until = max((at for at in observer.hindered_at if write.is_fix and at <= end), default=0.0)
            suspect = Suspect(
                write,
                services,
                [at for at in times if observer.get_health(key, at).unimpaired < expected],
                [at for at in times if at > hindered_until and has_losses(observer, services, at)],
            )
            has_lost_pods = len(suspect.pod_times) >= suspect.min_pod_samples
            if has_lost_pods or len(suspect.request_times) >= suspect.min_request_samples:
                yield suspect


def list_affected(site: Site, observer: Observer, write: Write, keys: Sequence[str], end: float) -> list[str]:
    """Return the changed services, their callers and the rest of their namespace.

    A run without the write also lacks the writes of later plans, so the neighbours that those reach are omitted.
    """
    later = (w for w in observer.writes if write.at < w.at < end and w.plan_digest != write.plan_digest)
    reached = {key for other in later for key in _list_reached(site, other)}
    namespaces = {site.workloads[key].spec.namespace for key in keys}
    neighbours = (key for key, w in site.workloads.items() if w.spec.namespace in namespaces and key not in reached)
    return list(dict.fromkeys([*(caller for key in keys for caller in site.list_with_callers(key)), *neighbours]))


def has_harmed(site: Site, observer: Observer, plan_digest: str) -> bool:
    """Return True if a plan's services or their callers are worse now than they were just before its first write."""
    if (fix := observer.find_fix(plan_digest)) is None:
        return False
    keys = _list_reached(site, fix)
    before = HealthHistory({key: [state for state in observer.health[key] if state.since <= fix.at] for key in keys})
    now = site.world.clock.elapsed()
    has_lost_pods = any(observer.health[key][-1].unimpaired < before.health[key][-1].unimpaired for key in fix.services)
    return has_lost_pods or any(_is_worse_off(observer, before, key, now) for key in keys)


def has_losses(run: HealthHistory, services: Sequence[str], at: float) -> bool:
    """Return True if enough requests fail or are slow for another run to be better."""
    return _is_worse(_sum_losses(run, services, at), (0.0, 0.0))


def _list_reached(site: Site, write: Write) -> set[str]:
    return {caller for key in write.services for caller in site.list_with_callers(key)}


def _list_times(write: Write, end: float) -> range:
    return range(int(write.at) + _ROLLOUT_SECONDS, int(end), int(TICK_SECONDS))


def _has_gained(actual: HealthHistory, without: HealthHistory, service: str, at: float) -> bool:
    """Return True if a service is worse without the fix, or if its volume is about to fill only there."""
    state, other = actual.get_health(service, at), without.get_health(service, at)
    has_gained_space = other.is_disk_filling and state.is_healthy and not state.is_disk_filling
    return has_gained_space or _is_worse_off(without, actual, service, at)


def _is_worse_off(run: HealthHistory, other: HealthHistory, service: str, at: float) -> bool:
    """Return True if a service serves its requests worse than in the other run, or is healthy only there."""
    has_lost_health = other.get_health(service, at).is_healthy and not run.get_health(service, at).is_healthy
    return has_lost_health or _serves_worse(run, other, [service], at)


def _serves_worse(run: HealthHistory, other: HealthHistory, services: Sequence[str], at: float) -> bool:
    return _is_worse(_sum_losses(run, services, at), _sum_losses(other, services, at))


def _sum_losses(run: HealthHistory, services: Sequence[str], at: float) -> tuple[float, float]:
    """Return the failed and slow ratios, each summed over the services, so that moving an outage is neutral.

    A failed Job run is a failure of all requests until the next run.
    """
    states = [run.get_health(service, at) for service in services]
    return sum(state.failed_ratio + state.has_failed_run for state in states), sum(state.slow_ratio for state in states)


def _is_worse(actual: tuple[float, float], other: tuple[float, float]) -> bool:
    """Compare failed requests, and slow ones if about as many fail."""
    failed, slow = actual[0] - other[0], actual[1] - other[1]
    return failed > 0 if abs(failed) > _FAILED_MARGIN else slow > _SLOW_MARGIN


def _format_losses(run: HealthHistory, services: Sequence[str], at: float) -> str:
    losses = {key: _sum_losses(run, [key], at) for key in services if has_losses(run, [key], at)}
    parts = (f"{failed:.0%} failed and {slow:.0%} slow at {key}" for key, (failed, slow) in losses.items())
    return ", ".join(parts) or "none failed or slow"
