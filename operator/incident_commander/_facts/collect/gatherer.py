"""Collect evidence concurrently and within limits, recording each failed request as a gap."""

import asyncio
from collections.abc import Awaitable, Mapping, Sequence
from dataclasses import replace
from datetime import UTC, datetime, timedelta
from functools import partial

from incident_commander._core.ports import (
    ChangeHistory,
    Clock,
    Cluster,
    Metrics,
    Recording,
    Series,
    Span,
    Traces,
    Version,
)
from incident_commander._core.ports.change_history import ObjectNames, read_matching_versions, read_versions_except
from incident_commander._core.ports.log_store import LogStore
from incident_commander._core.ports.revision_records import RevisionRecords, read_revision_records
from incident_commander._facts.collect.baselines import read_baselines
from incident_commander._facts.collect.first_logs import read_first_logs
from incident_commander._facts.collect.gaps import JOURNAL, Gaps
from incident_commander._facts.collect.log_reader import live_logs, recorded_logs
from incident_commander._facts.collect.log_selection import find_called_pods, select_logs
from incident_commander._facts.collect.metric_reader import MetricReader
from incident_commander._facts.collect.object_reader import ObjectReader
from incident_commander._facts.collect.request_budget import RequestBudget
from incident_commander._facts.collect.scope import (
    BASELINE_LEAD,
    DEFAULT_LIMITS,
    FULL,
    Limits,
    Scope,
    build_polling_scope,
)
from incident_commander._facts.collect.stored_logs import read_stored_logs
from incident_commander._facts.collect.trace_reader import read_traces
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.versions import limit_versions, withhold_content
from incident_commander._facts.logs import ingress_controllers
from incident_commander._facts.logs.log_summaries import summarised_logs
from incident_commander._facts.metrics.symptoms.reader import SYMPTOM_QUERY
from incident_commander._facts.metrics.symptoms.recording import decode_symptoms
from incident_commander._facts.redaction.lines import clean_line, clean_lines
from incident_commander._facts.snapshot.evidence import Evidence, Log, Note, RunRecords
from incident_commander._facts.workloads.dependants import WORKLOAD_KINDS
from incident_commander._facts.workloads.dependents import list_foreign_dependencies
from incident_commander._facts.workloads.topology import Topology
from incident_commander.api import kinds
from incident_commander.api.incident import Alert
from incident_commander.api.meta import TargetRef

_MEASURED_LEAD = timedelta(minutes=5)
_JOURNAL_LOOKBACK = timedelta(hours=24)


async def gather(
    target: TargetRef | None,
    *,
    cluster: Cluster,
    metrics: Metrics | None,
    clock: Clock,
    namespace: str | None,
    scope: Scope = FULL,
    limits: Limits = DEFAULT_LIMITS,
    alert_labels: Sequence[Mapping[str, str]] = (),
    recording: Recording | None = None,
    alerts: Sequence[Alert] = (),
    history: ChangeHistory | None = None,
    traces: Traces | None = None,
    log_store: LogStore | None = None,
    alerted_at: datetime | None = None,
    measured_alerts: Sequence[Alert] = (),
    recorded_runs: RunRecords | None = None,
) -> Evidence:
    """Collect evidence about ``target`` and its ``namespace``. Failed requests become gaps, not exceptions.

    ``target``: None covers the whole namespace.
    ``namespace``: None covers all namespaces.
    ``metrics``: None if there is no Prometheus, which is a gap when metrics are in scope.
    ``alerts``: the active alerts, if the caller fetched them.
    ``history``: the change journal; None if there is none or it is part of the recording.
    ``traces``, ``log_store``: the trace store and the log store, if any.
    ``alerted_at``: when the first alert began; by default, the earliest of ``alerts`` in the namespace.
    ``measured_alerts``: the alerts whose series are measured; by default, ``alerts``.
    ``recorded_runs``: the caller's earlier readings of new images' logs.
    ``recording``: the recording behind the ports, if any. All of its logs, series and notes are read.
    """
    gathering = _Gathering(cluster, metrics, clock, namespace, target, limits, alerts)
    await gathering.reader.read_objects(scope)
    if scope.metrics and scope.cluster_context and recording is None:
        await gathering.reader.read_group()
    reads: list[Awaitable[None]] = [gathering.reader.read_custom()] if scope.custom else []
    if recording is not None:
        gathering.take(recording)
    elif scope.metrics and scope.cluster_context:
        reads.append(gathering.metrics.read_symptoms(measured_alerts or alerts, with_counts=scope.logs))
    if scope.logs:
        reads.append(gathering.read_logs(recording))
    if history is not None:
        reads.append(gathering.read_versions(history))
    if scope.metrics:
        reads.append(
            gathering.metrics.read_metrics(
                alert_labels, gathering.alerts, cluster_context=scope.cluster_context, recorded=recording is not None
            )
        )
    await asyncio.gather(*reads)
    if recording is None and scope.cluster_context and not measured_alerts:
        await gathering.metrics.read_unalerted_symptoms()
    if scope.logs:
        gathering.recorded_runs = dict(recorded_runs or {})
    if recording is None and scope.logs and scope.cluster_context:
        await gathering.read_first_logs()
    evidence = gathering.evidence()
    if recording is not None or not (scope.custom or evidence.logs):
        return evidence
    if not scope.custom or evidence.omitted_hosts:
        traces, log_store = None, None
    starts = (alert.starts_at for alert in alerts if alert.labels.get("namespace") == namespace)
    onset = alerted_at or min(starts, default=evidence.captured_at)
    return await _add_baselines(evidence, onset, cluster, traces, log_store, clock, limits)


async def poll_target(cluster: Cluster, clock: Clock, target: TargetRef, namespace: str) -> Evidence:
    """Read only the objects that show the target's health."""
    scope = build_polling_scope(target)
    return await gather(target, cluster=cluster, metrics=None, clock=clock, namespace=namespace, scope=scope)


async def _add_baselines(
    evidence: Evidence,
    onset: datetime,
    cluster: Cluster,
    traces: Traces | None,
    log_store: LogStore | None,
    clock: Clock,
    limits: Limits,
) -> Evidence:
    """Add traces and earlier log windows. They have their own budget, so a slow store costs no other evidence."""
    gaps, namespace = Gaps(), evidence.namespace
    calls = RequestBudget(clock, replace(limits, seconds=limits.baseline_seconds), gaps)
    since = _date_baseline(evidence, onset)
    logs = await read_baselines(evidence, since, cluster=cluster, calls=calls, limits=limits)
    spans: list[Span] = []
    if traces is not None and namespace is not None:
        target = evidence.target.name if evidence.target is not None else ""
        spans = await read_traces(
            traces, namespace, evidence.objects, target=target, onset=onset, calls=calls, limits=limits, gaps=gaps
        )
    if log_store is not None:
        known = replace(evidence, baseline_logs=tuple(logs))
        logs += await read_stored_logs(
            log_store, known, since, cluster=cluster, calls=calls, max_lines=limits.log_lines
        )
    all_gaps = (*evidence.gaps, *gaps.format_messages(limits.gaps))
    return replace(evidence, baseline_logs=tuple(logs), spans=tuple(spans), gaps=all_gaps)


def _date_baseline(evidence: Evidence, reported_at: datetime) -> datetime:
    """Return a time before the failure, which may have begun long before it was reported."""
    failing = (s for s in evidence.symptoms if s.quantity.is_service_level and s.is_ongoing(evidence.captured_at))
    measured = (datetime.fromtimestamp(s.onset[0], UTC) - _MEASURED_LEAD for s in failing if s.onset)
    return min([reported_at - BASELINE_LEAD, *measured])


class _Gathering:
    """The results and remaining budget of one collection run."""

    def __init__(
        self,
        cluster: Cluster,
        metrics: Metrics | None,
        clock: Clock,
        namespace: str | None,
        target: TargetRef | None,
        limits: Limits,
        alerts: Sequence[Alert],
    ) -> None:
        self._cluster = cluster
        self._namespace, self._target, self._limits = namespace, target, limits
        self._gaps = Gaps()
        self._calls = RequestBudget(clock, limits, self._gaps)
        self.reader = ObjectReader(cluster, clock, namespace, target, calls=self._calls, limits=limits, gaps=self._gaps)
        self.metrics = MetricReader(
            cluster, metrics, self.reader, namespace, target, calls=self._calls, limits=limits, gaps=self._gaps
        )
        self._logs: list[Log] = []
        self._first_logs: list[Log] = []
        self.recorded_runs: RunRecords = {}
        self._has_unread_logs = False
        self._series: Mapping[str, Sequence[Series]] = {}
        self._notes: list[Note] = []
        self.alerts = tuple(alerts)
        self._versions: tuple[Version, ...] = ()
        self._revision_records: Mapping[str, RevisionRecords] = {}

    def evidence(self) -> Evidence:
        """Return the collected evidence, timestamped with the start of the run."""
        return Evidence(
            target=self._target,
            namespace=self._namespace,
            captured_at=self._calls.started,
            objects={resource: tuple(objects) for resource, objects in self.reader.objects.items()},
            logs=tuple(self._logs),
            first_logs=tuple(self._first_logs),
            recorded_runs=self.recorded_runs,
            has_unread_logs=self._has_unread_logs,
            metrics=self.metrics.measured,
            series=self._series
            or {name: m.series for name, m in self.metrics.measured.items() if name in self.metrics.ranged},
            notes=tuple(self._notes),
            alerts=self.alerts,
            versions=self._versions,
            revision_records=self._revision_records,
            symptoms=tuple(self.metrics.symptoms),
            gaps=tuple(self._gaps.format_messages(self._limits.gaps)),
            unanswered=tuple(
                dict.fromkeys([*(kind.resource for kind in self.reader.unanswered), *self.metrics.unmeasured])
            ),
            partial=tuple(dict.fromkeys(kind.resource for kind in self.reader.partial)),
            omitted_hosts=frozenset(self.reader.omitted_hosts),
            group_namespaces=self.reader.group_namespaces,
        )

    def take(self, recording: Recording) -> None:
        """Load a recording's series, notes, alerts, versions and warnings."""
        self._series = series = dict(recording.series())
        self.metrics.symptoms = decode_symptoms(series.pop(SYMPTOM_QUERY, ()))
        lines = self._limits.log_lines
        for name, text in recording.notes().items():
            self._notes.append(Note(clean_line(name)[:253], clean_lines(text, lines)))
            if text.count("\n") > lines:
                self._gaps.add(f"the last {lines:,} lines were read", f"note {name}")
        self.alerts = tuple(recording.alerts())
        self._versions = limit_versions(recording.versions(), self._limits.versions)
        for finding in recording.findings():
            self._gaps.add(finding)

    async def read_versions(self, history: ChangeHistory) -> None:
        """Read recent versions from the change journal, newest first. An empty journal is not a gap."""
        now, source = self._calls.started, JOURNAL
        read = partial(self._read_journal, history, now - _JOURNAL_LOOKBACK)
        self._versions = limit_versions(await self._calls.run(source, read) or (), self._limits.versions)
        for finding in await self._calls.run(source, lambda: history.findings(now)) or () if self._versions else ():
            self._gaps.add(finding, source)
        workloads = (obj for kind in WORKLOAD_KINDS for obj in self.reader.objects.get(kind.resource, ()))
        uids = [fields.text(obj, "metadata", "uid") for obj in workloads]
        if self._versions:  # Without a recent change, there is no release to roll back.
            self._revision_records = await self._calls.run(source, partial(read_revision_records, history, uids)) or {}

    async def _read_journal(self, history: ChangeHistory, since: datetime) -> Sequence[Version]:
        """Read the namespace's versions, and those of its dependencies elsewhere without their content."""
        versions = await read_versions_except(history, self._namespace, since, self.reader.omitted)
        if self._namespace is None:
            return versions
        names = list_foreign_dependencies(Topology(self.reader.objects), self._namespace)
        foreign = map(withhold_content, await read_matching_versions(history, since, ObjectNames(names)))
        return sorted((*versions, *foreign), key=lambda version: version.at, reverse=True)

    async def read_first_logs(self) -> None:
        """Read the beginning of the new images' logs. Call it after ``read_logs``."""
        if self._logs:
            self._first_logs = await read_first_logs(
                self.evidence(), cluster=self._cluster, calls=self._calls, limits=self._limits
            )

    async def read_logs(self, recording: Recording | None) -> None:
        """Read all logs of a recording, or the most relevant current and previous logs of a live cluster."""
        all_pods = self.reader.objects.get(kinds.POD.resource, [])
        if recording is not None:
            logs = recorded_logs(recording, calls=self._calls, limits=self._limits, gaps=self._gaps)
            self._logs = logs + summarised_logs(recording.notes(), all_pods, logs)
            return
        target_pods = self.reader.list_target_pods()
        called = find_called_pods(target_pods, self.reader.objects)
        chosen, gaps = select_logs(
            all_pods, target_pods, self._target is not None, self._limits, self._namespace, called
        )
        for gap in gaps:
            self._gaps.add(gap, "logs")
        unread = {ref for ref in chosen if ref.namespace == self._namespace}
        logs = await live_logs(
            chosen,
            cluster=self._cluster,
            calls=self._calls,
            limits=self._limits,
            gaps=self._gaps,
            on_response=unread.discard,
        )
        self._has_unread_logs = bool(unread)
        self._logs = ingress_controllers.filter_logs_to_namespace(logs, self.reader.objects, self._namespace)
