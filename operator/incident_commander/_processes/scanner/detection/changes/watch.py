"""Follow the recorded changes of all namespaces to their verdicts, with a limit on the requests of each look."""

from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, field, replace
from datetime import datetime, timedelta

from incident_commander._facts.releases.gather import read_evidence
from incident_commander._facts.releases.release import Role
from incident_commander._facts.releases.screening import discover_screen, list_failing_servers, may_be_failing
from incident_commander._facts.releases.verdict import Analysis, Reason, Verdict
from incident_commander._facts.snapshot.evidence import Evidence, reference
from incident_commander._processes.scanner.detection.changes.feed import JournalFeed
from incident_commander._processes.scanner.detection.changes.namespace import LOOKBACK, NamespaceChanges, Pending
from incident_commander._processes.scanner.detection.release_watch import ReleaseWatch
from incident_commander._processes.scanner.detection.workloads import Workload, list_workloads
from incident_commander.api import kinds
from incident_commander.errors import ClusterError, MetricsUnavailable, NotDelivered

MAX_READS_PER_LOOK = 4
"""How many namespaces are listed to date their changes, and how many more to confirm a regression."""
MAX_ANALYSES_PER_LOOK = 20
_SCREENING_TIME = timedelta(seconds=105)
"""From the end of the change. Three scrapes at 30 s show a failure that began with it."""


@dataclass
class ChangeWatch:
    """Uses the clients, policies and alerts of release analysis. A restart recomputes the verdicts."""

    releases: ReleaseWatch
    feed: JournalFeed
    _namespaces: dict[str, NamespaceChanges] = field(default_factory=dict, init=False)
    _errors: list[Exception] = field(default_factory=list, init=False)

    async def reconcile(self) -> None:
        """Look once at all namespaces. Work beyond the limits waits for its turn in a later look. Retrying is safe.

        Raises ``ClusterError``, ``MetricsUnavailable`` or ``NotDelivered``, after trying the rest.
        """
        self._errors = []
        await self._observe()
        for state in self._list_outdated()[:MAX_READS_PER_LOOK]:
            with self._defer_errors():
                await self._read(state)
        for state in self._namespaces.values():
            with self._defer_errors():
                await self._screen(state)
        suspected: dict[str, list[Pending]] = {}
        for state, entry in self._list_due()[:MAX_ANALYSES_PER_LOOK]:
            with self._defer_errors():
                if await self._seems_regressed(state, entry):
                    suspected.setdefault(state.name, []).append(entry)
        for name in sorted(suspected, key=lambda name: self._namespaces[name].read_at)[:MAX_READS_PER_LOOK]:
            with self._defer_errors():
                await self._confirm(self._namespaces[name], suspected[name])
        if self._errors:
            raise self._errors[0]

    @property
    def _now(self) -> datetime:
        return self.releases.detector.clock.now()

    @contextmanager
    def _defer_errors(self) -> Iterator[None]:
        try:
            yield
        except (ClusterError, MetricsUnavailable, NotDelivered) as error:
            self._errors.append(error)

    async def _observe(self) -> None:
        store = self.releases.detector.store
        await self.feed.refresh(store, self._now - LOOKBACK)
        self._namespaces = {name: self._namespaces.get(name) or NamespaceChanges(name) for name in store.namespaces}
        for name, state in self._namespaces.items():
            state.observe(self.feed.select(name), store.read(name).get(kinds.JOB.resource, ()), self._now)
            if (state.pending or state.is_outdated(self._now)) and not self._find_services(name):
                state.skip()

    def _find_services(self, namespace: str) -> dict[str, Workload]:
        """Return the workloads for which detection is on, by reference."""
        workloads = list_workloads(self.releases.detector.store.read(namespace), self._now)
        return {reference(w.object): w for w in workloads if self.releases.is_enabled(w)}

    def _list_outdated(self) -> list[NamespaceChanges]:
        """Order the namespaces to read. A shared object outdates all, which must not delay a namespace's own change."""
        outdated = (state for state in self._namespaces.values() if state.is_outdated(self._now))
        return sorted(outdated, key=lambda state: (not state.has_own_writes, state.read_at))

    def _list_due(self) -> list[tuple[NamespaceChanges, Pending]]:
        """Order the changes whose hold has ended: the longest waiting first, and then those with the shortest path."""
        now, states = self._now, self._namespaces.values()
        judged = ((state, entry) for state in states for entry in state.pending.values() if not entry.is_screened)
        due = ((state, entry) for state, entry in judged if (entry.release.held_until or now) <= now)
        return sorted(due, key=lambda item: (item[1].analysed_at, len(item[1].release.path)))

    async def _read(self, state: NamespaceChanges) -> Evidence:
        cluster, state.read_at = self.releases.detector.cluster, self._now
        evidence = await read_evidence(cluster, state.name, state.read_at)
        jobs = {kinds.JOB.resource: await cluster.list(kinds.JOB, state.name)}
        evidence = replace(evidence, objects={**evidence.objects, **jobs}, versions=self.feed.select(state.name))
        state.update(evidence, self._find_services(state.name))
        return evidence

    async def _screen(self, state: NamespaceChanges) -> None:
        """Have the bystanders that show errors judged, and drop those that showed none soon after the change."""
        now, metrics = self._now, self.releases.metrics
        due = [e for e in state.pending.values() if e.is_screened and (e.release.held_until or now) <= now]
        if not due:
            state.screen = None
            return
        if state.screen is None:
            state.screen = await discover_screen(metrics, state.name, now)
        failing = await list_failing_servers(metrics, state.screen, now)
        for entry in due:
            entry.is_screened = not may_be_failing(entry.release, entry.sources, failing)
            if entry.is_screened and now >= (entry.release.completed_at or now) + _SCREENING_TIME:
                state.finish(entry)

    async def _seems_regressed(self, state: NamespaceChanges, entry: Pending) -> bool:
        """Judge a service without reading objects, and record any verdict but a regression."""
        entry.analysed_at = self._now
        sources = replace(entry.sources, captured_at=entry.analysed_at)
        analysis = await self.releases.analyse(sources, entry.release, is_poll=True)
        entry.found = {finding.doubt for finding in analysis.findings}
        if analysis.verdict is Verdict.REGRESSED or not entry.found <= entry.checked:
            return True
        if analysis.verdict is not Verdict.PENDING:
            await self._record(state, entry, analysis)
        return False

    async def _confirm(self, state: NamespaceChanges, suspected: Sequence[Pending]) -> None:
        """Judge again with a live read and the dependencies. A path gets one alert, nearest to the change."""
        evidence, found = await self._read(state), {entry.key: entry.found for entry in suspected}
        services = self._find_services(state.name)
        for entry in [entry for entry in state.pending.values() if entry.key in found]:
            release, analysis = entry.release, await self.releases.analyse(evidence, entry.release)
            affected = services.get(entry.key[0])
            path = [services[ref] for ref in release.path | {entry.key[0]} if ref in services]
            for result in [analysis] if analysis.verdict is Verdict.REGRESSED else analysis.findings:
                if affected and not self.releases.has_alerted(path, release.at, result.doubt):
                    await self.releases.alert(affected, release, result)
            entry.checked = entry.checked | found[entry.key]
            if analysis.verdict is not Verdict.PENDING:
                await self._record(state, entry, analysis)

    async def _record(self, state: NamespaceChanges, entry: Pending, analysis: Analysis) -> None:
        is_news = entry.release.role is Role.AFFECTED or analysis.verdict is Verdict.REGRESSED
        if is_news and analysis.reason is not Reason.NO_METRICS:  # Most paths include a database without any.
            await self.releases.record(entry.release, analysis)
        state.finish(entry)
