"""Judge recent releases, record each verdict as an Event, and alert on regressions."""

from collections.abc import Callable, Iterable, Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass, field, replace
from datetime import datetime, timedelta
from functools import cached_property

import structlog

from incident_commander._core.ports import Metrics, Object
from incident_commander._core.ports.cache import TTLCache
from incident_commander._facts.intake.silences import find_silence
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.authors import CREATION_WINDOW
from incident_commander._facts.kube.ownership import Objects, find_controller
from incident_commander._facts.kube.rollouts import desired_pods
from incident_commander._facts.metrics.requests.counts import read_counts
from incident_commander._facts.metrics.requests.discovery import Survey, read_objects, restore_source
from incident_commander._facts.releases.calls import CallGraph
from incident_commander._facts.releases.gather import (
    ReadCaller,
    Surveys,
    analyse_path_change,
    analyse_release,
    keep_own_pods,
    keep_request_sources,
    read_evidence,
    read_remote_callers,
)
from incident_commander._facts.releases.queues import analyse_worker_release
from incident_commander._facts.releases.release import MAX_ANALYSIS, Release, is_in_effect, list_releases
from incident_commander._facts.releases.traffic import MIN_STEP_SECONDS
from incident_commander._facts.releases.verdict import Analysis, Reason, Verdict
from incident_commander._facts.snapshot.evidence import Evidence, build_target_ref, reference
from incident_commander._fixes.planning.policy import (
    is_detection_enabled,
    parse_stored_policy,
)
from incident_commander._processes.scanner.detection.alerts import build_webhook, iter_firing_alerts
from incident_commander._processes.scanner.detection.detector import Detector
from incident_commander._processes.scanner.detection.recurrences import resolve_alert
from incident_commander._processes.scanner.detection.regressions import Regression, build_regression, describe_analysis
from incident_commander._processes.scanner.detection.rollbacks import has_canary_analysis, is_canary_running
from incident_commander._processes.scanner.detection.store import WORKLOAD_KINDS
from incident_commander._processes.scanner.detection.workloads import Workload, list_workloads
from incident_commander._reporting.history.events import build_object_event
from incident_commander.api import kinds
from incident_commander.api.detection import DOUBT_LABEL, REQUEST_SOURCE_LABEL, AlertDoubt, is_regression
from incident_commander.api.incident import Alert
from incident_commander.api.policy import RemediationPolicy
from incident_commander.errors import AlreadyExists, ClusterError, MetricsUnavailable, NotDelivered

WINDOW = MAX_ANALYSIS + timedelta(minutes=5)
"""Includes time to record a verdict from the last look."""
_MAX_ALERT_AGE = timedelta(days=1)
"""A regression that lasts this long has become the baseline."""
_MAX_DOUBTFUL_AGE = timedelta(hours=1)
"""A retired endpoint never recovers."""
_MAX_SURVEYS = 1024
_log = structlog.get_logger(__name__)


@dataclass(frozen=True, slots=True)
class _Pending:
    """The releases that had no verdict at the last live read."""

    releases: Sequence[Release]
    sources: Evidence
    stored: object
    """The workload's state in the store before that read."""
    remote: Sequence[ReadCaller] = ()
    """Its callers in the namespace group, reduced to their request sources."""


@dataclass(slots=True)
class _Progress:
    recorded: set[str] = field(default_factory=set)
    """The keys of the releases that have a verdict."""
    findings: set[object] = field(default_factory=set)
    """The findings that have been checked against a live read."""
    settled_for: object = None
    """The workload's changes when no verdict was pending. Nothing is read until they differ."""
    pending: _Pending | None = None


def get_seconds_to_next_look(now: datetime) -> float:
    """Return the time until just after the next interval ends."""
    return MIN_STEP_SECONDS - now.timestamp() % MIN_STEP_SECONDS + 1


@dataclass
class ReleaseWatch:
    """Shares the detector's store and clients. A restart recomputes the verdicts, whose writes are idempotent."""

    detector: Detector
    metrics: Metrics
    on_verdict: Callable[[Analysis], None] = lambda _: None
    _progress: dict[str, dict[str, _Progress]] = field(default_factory=dict, init=False)
    """By namespace and the UID of a recently changed workload."""
    _regressions: dict[tuple[str, datetime], Regression] = field(default_factory=dict, init=False)

    @cached_property
    def _surveys(self) -> Surveys:
        return TTLCache[tuple[str, datetime], Survey](self.detector.clock.now, _MAX_SURVEYS)

    @property
    def namespaces(self) -> list[str]:
        """The namespaces to reconcile, including deleted ones that still have state."""
        alerting = (regression.alert.labels["namespace"] for regression in self._regressions.values())
        return sorted({*self.detector.store.namespaces, *self._progress, *alerting})

    async def restore(self) -> None:
        """Load the alerts that an earlier process left firing. Raises ``ClusterError``."""
        async for alert in iter_firing_alerts(self.detector.cluster):
            with suppress(ValueError):
                if is_regression(alert):
                    regression = self._track(Regression.parse(alert))
                    regression.is_sent = regression.is_acknowledged = True

    async def reconcile(self, namespace: str) -> None:
        """Look once at a namespace's recent releases and ongoing regressions. Retrying is safe.

        Raises ``ClusterError``, ``MetricsUnavailable`` or ``NotDelivered``, after trying every workload.
        """
        objects, now = self.detector.store.read(namespace), self.detector.clock.now()
        workloads, errors = list_workloads(objects, now), list[Exception]()
        for regression in [r for r in self._regressions.values() if r.alert.labels["namespace"] == namespace]:
            try:
                await self._update_alert(regression, workloads)
            except (ClusterError, MetricsUnavailable, NotDelivered) as error:
                errors.append(error)
        evidence = graph = None
        for workload, changes, progress in list(self._iter_due(namespace, objects, workloads)):
            stored = (changes, workload.object, workload.owned, workload.namespace_services)
            try:
                if await self._is_still_pending(progress, stored, now):
                    continue
            except MetricsUnavailable as error:
                errors.append(error)
                continue
            evidence = evidence or await read_evidence(self.detector.cluster, namespace, now)
            graph = graph or CallGraph(evidence)
            try:
                pending, remote = await self._judge(workload, workloads, evidence, graph, progress)
                remote = [caller._replace(evidence=keep_request_sources(caller.evidence)) for caller in remote]
                progress.pending = (
                    _Pending(pending, keep_request_sources(evidence, workload.object, graph), stored, remote)
                    if pending
                    else None
                )
                progress.settled_for = None if pending else changes
            except (ClusterError, MetricsUnavailable, NotDelivered) as error:
                errors.append(error)
        if errors:
            raise errors[0]

    def _iter_due(
        self, namespace: str, objects: Objects, workloads: Sequence[Workload]
    ) -> Iterator[tuple[Workload, object, _Progress]]:
        """Yield the workloads that may lack a verdict, and evict the state of those without a recent change."""
        previous = self._progress.pop(namespace, {})
        controlled = [workload.object for workload in workloads if find_controller(workload.object)]
        edits = {fields.name(obj): obj["editedAt"] for obj in objects.get(kinds.CONFIG_MAP.resource, ())}
        for workload in workloads:
            obj, uid = workload.object, fields.text(workload.object, "metadata", "uid")
            edited_at = max(filter(None, map(edits.get, obj.get("configMaps", ()))), default=None)
            if not any(at and workload.now - at <= WINDOW for at in (workload.released_at, edited_at)):
                continue
            progress = self._progress.setdefault(namespace, {})[uid] = previous.get(uid) or _Progress()
            revisions = [revision.number for revision in workload.revisions[:1]]
            # A replaced pod may be the first to load an edit.
            changes = (revisions, edited_at, edited_at and {*map(fields.name, workload.serving)})
            if changes == progress.settled_for or not self.is_enabled(workload):
                continue
            may_abort = len(workload.new_pods) < len(workload.pods) and is_canary_running(workload, workloads)
            if not may_abort and not has_canary_analysis(obj, controlled):
                yield workload, changes, progress

    def is_enabled(self, workload: Workload) -> bool:
        """Return True unless the workload's policies turn detection off."""
        return is_detection_enabled(workload.object, self._policies)

    @property
    def _policies(self) -> list[RemediationPolicy]:
        return list(map(parse_stored_policy, self.detector.store.read("").get(kinds.REMEDIATION_POLICY.resource, ())))

    async def _is_still_pending(self, progress: _Progress, stored: object, now: datetime) -> bool:
        """Check an unchanged workload without reading objects. A verdict needs a live read, as a watch can be stale."""
        if (pending := progress.pending) is None or pending.stored != stored:
            return False
        sources = replace(pending.sources, captured_at=now)
        analyses = {r.key: await self.analyse(sources, r, pending.remote, is_poll=True) for r in pending.releases}
        found = {(key, finding.doubt) for key, analysis in analyses.items() for finding in analysis.findings}
        if not found <= progress.findings:
            progress.findings, progress.pending = progress.findings | found, None
        return progress.pending is not None and all(a.verdict is Verdict.PENDING for a in analyses.values())

    async def _judge(
        self,
        workload: Workload,
        workloads: Sequence[Workload],
        evidence: Evidence,
        graph: CallGraph,
        progress: _Progress,
    ) -> tuple[list[Release], list[ReadCaller]]:
        """Record the workload's new verdicts. Return the releases that have none yet, and its callers in the group."""
        live = evidence.find(_get_kind(workload), evidence.namespace, fields.name(workload.object))
        live, pending = live or await self._read_live(workload), []
        remote = await read_remote_callers(self.detector.cluster, live, evidence.captured_at) if live else []
        # The detector tells a slow start from a stalled one, which the requests cannot.
        for listed in list_releases(keep_own_pods(evidence, live), live, WINDOW) if live else ():
            release = replace(listed, expects_downtime=workload.stops_all_pods)
            if release.key in progress.recorded or _is_own_or_undated(release):
                continue
            analysis = await self.analyse(evidence, release, remote, graph=graph)
            edits = release.change.edits if release.change else ()
            is_current = release.superseded_at is None and is_in_effect(edits)
            for finding in analysis.findings if is_current else ():
                await self._raise_alert(workload, workloads, remote, release, finding)
            if analysis.verdict is Verdict.PENDING:
                pending.append(release)
                continue
            # QueueWatch alerts on a worker, with or without a release.
            if analysis.verdict is Verdict.REGRESSED and is_current and analysis.reason is not Reason.CONSUMPTION_FELL:
                await self._raise_alert(workload, workloads, remote, release, analysis)
            await self.record(release, analysis)
            progress.recorded.add(release.key)
        return pending, remote

    async def _raise_alert(
        self,
        released: Workload,
        workloads: Sequence[Workload],
        remote: Sequence[ReadCaller],
        release: Release,
        analysis: Analysis,
    ) -> None:
        """Alert on the workload whose series regressed, as a rule would. For a caller, both must allow detection."""
        callers = [w for w in workloads if build_target_ref(w.object).short_ref == analysis.caller]
        for caller in (caller.workload for caller in remote if caller.name == analysis.caller):
            others = list_workloads(self.detector.store.read(fields.namespace(caller)), released.now)
            callers += (other for other in others if reference(other.object) == reference(caller))
        if self.is_enabled(released):
            for affected in callers if analysis.caller else [released]:
                await self.alert(affected, release, analysis)

    async def alert(self, affected: Workload, release: Release, analysis: Analysis) -> None:
        """Send a regression's alert if the workload's policy and the silences allow it, and track it until recovery."""
        regression = build_regression(affected, release, analysis, self.detector.cluster_labels)
        await self._update_alert(self._track(regression), [affected])

    def has_alerted(self, workloads: Iterable[Workload], since: datetime, doubt: AlertDoubt | None) -> bool:
        """Return True if one of the workloads has an ongoing regression since then, with this doubt or none."""
        alerts = [regression.alert for regression in self._regressions.values() if regression.alert.starts_at >= since]
        alerts = [alert for alert in alerts if alert.labels.get(DOUBT_LABEL) in (None, doubt)]
        return any(_is_about(alert, workload) for workload in workloads for alert in alerts)

    async def analyse(
        self,
        evidence: Evidence,
        release: Release,
        remote: Sequence[ReadCaller] = (),
        *,
        is_poll: bool = False,
        graph: CallGraph | None = None,
    ) -> Analysis:
        """Judge a release or a change on a path. Raises ``MetricsUnavailable`` while a verdict is still possible.

        A poll reuses the recent discovery of request metrics.
        """
        surveys = self._surveys if is_poll else None
        try:
            if release.path:
                return await analyse_path_change(self.metrics, evidence, release, surveys)
            analysis = await analyse_release(self.metrics, evidence, release, remote, surveys, graph)
            if analysis.reason is Reason.NO_METRICS:
                cluster, now = self.detector.cluster, evidence.captured_at
                return await analyse_worker_release(cluster, self.metrics, release, now) or analysis
            return analysis
        except MetricsUnavailable:
            if evidence.captured_at < release.at + MAX_ANALYSIS:
                raise
            return Analysis(Verdict.NOT_JUDGED, Reason.MISSING_DATA, "its queries failed; see the detector's log")

    async def record(self, release: Release, analysis: Analysis) -> None:
        """Record a verdict as an Event on the judged workload, unless that exists. Raises ``ClusterError``."""
        target, subject = build_target_ref(release.workload), "Change" if release.path else "Release"
        event = build_object_event(
            target.to_json(),
            f"{subject}{analysis.verdict}",
            f"{release.description} at {release.at:%H:%M}Z: {describe_analysis(analysis)}",
            key=f"{target.uid}/{release.key}",
            now=self.detector.clock.now(),
            warning=analysis.verdict is Verdict.REGRESSED,
        )
        with suppress(AlreadyExists):
            await self.detector.cluster.create(kinds.EVENT, target.namespace, event)
            _log.info(f"{subject} judged", workload=str(target), verdict=analysis.verdict, reason=analysis.reason)
            if not release.path:
                self.on_verdict(analysis)

    def _track(self, regression: Regression) -> Regression:
        return self._regressions.setdefault(regression.key, regression)

    async def _update_alert(self, regression: Regression, workloads: Sequence[Workload]) -> None:
        """Send, withhold or resolve a regression's alert. Disabling the analysis does not resolve a sent one."""
        detector, alert, now = self.detector, regression.alert, self.detector.clock.now()
        if (
            (workload := next((w for w in workloads if _is_about(alert, w)), None)) is None
            or (regression.had_pods and not desired_pods(workload.object))
            or not (regression.is_sent or self.is_enabled(workload))
            or now - alert.starts_at > (_MAX_DOUBTFUL_AGE if DOUBT_LABEL in alert.labels else _MAX_ALERT_AGE)
            or await self._has_recovered(regression, workload, now)
        ):
            if regression.is_sent:
                resolved = resolve_alert(alert, detector.store.read(alert.labels["namespace"]), now)
                await detector.submit(build_webhook(resolved))
            del self._regressions[regression.key]
        elif not regression.is_acknowledged and (regression.is_sent or await detector.recurrences.admit(alert, now)):
            silence_id = find_silence(alert, await detector.silences() if detector.silences else ())
            if silence_id is None:
                regression.is_sent = True
                await detector.submit(build_webhook(alert))
                regression.is_acknowledged = True
            elif silence_id != regression.silence_id:
                regression.silence_id = silence_id
                _log.info("Alert suppressed by a silence", silence_id=silence_id, labels=alert.labels)

    async def _has_recovered(self, regression: Regression, workload: Workload, now: datetime) -> bool:
        alert = regression.alert
        if regression.source is None and (live := await self._read_live(workload)):
            objects = await read_objects(self.detector.cluster, fields.namespace(live))
            name = alert.labels.get(REQUEST_SOURCE_LABEL, "")
            regression.source = await restore_source(self.metrics, name, live, objects, now)
        source, start = regression.source, max(alert.starts_at, now - MAX_ANALYSIS)
        return source is not None and regression.has_recovered(await read_counts(self.metrics, source, start, now), now)

    async def _read_live(self, workload: Workload) -> Object | None:
        """Read a workload with its pod template, which the store omits."""
        namespace, selector = fields.namespace(workload.object), f"metadata.name={fields.name(workload.object)}"
        return next(iter(await self.detector.cluster.list(_get_kind(workload), namespace, fields=selector)), None)


def _is_about(alert: Alert, workload: Workload) -> bool:
    named = alert.labels["namespace"], alert.labels.get(workload.object["kind"].lower())
    return named == (fields.namespace(workload.object), fields.name(workload.object))


def _get_kind(workload: Workload) -> kinds.Kind:
    return next(kind for kind in WORKLOAD_KINDS if kind.kind == workload.object["kind"])


def _is_own_or_undated(release: Release) -> bool:
    """Return True for the operator's fix, or a rollback to pods that never stopped, whose age does not date it."""
    if release.change is None:
        return False
    replaced = (e.previous_revision for e in release.change.edits if e.revision and e.at == release.at)
    return release.change.is_own or any(r and r.since and r.since > release.at + CREATION_WINDOW for r in replaced)
