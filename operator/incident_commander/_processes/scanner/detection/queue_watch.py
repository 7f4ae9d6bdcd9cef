"""Alert on workers whose consumption has fallen, whether or not a change preceded that."""

from collections.abc import Sequence
from dataclasses import dataclass, field
from datetime import UTC, datetime, timedelta

import structlog

from incident_commander._core.ports import Metrics, Object
from incident_commander._facts.intake.silences import find_silence
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.rollouts import desired_pods
from incident_commander._facts.metrics.queues.counts import QueueInterval
from incident_commander._facts.metrics.queues.discovery import read_queue_objects
from incident_commander._facts.metrics.queues.sources import QueueSource
from incident_commander._facts.metrics.workers.flows import assess_queue
from incident_commander._facts.metrics.workers.gather import BASELINE, find_queues, read_history
from incident_commander._facts.metrics.workers.health import QueueHealth
from incident_commander._facts.snapshot.evidence import reference
from incident_commander._facts.workloads.config_state import readiness_changed_at
from incident_commander._fixes.planning.policy import is_detection_enabled, parse_stored_policy
from incident_commander._processes.scanner.detection.alerts import build_alert, build_webhook, iter_firing_alerts
from incident_commander._processes.scanner.detection.detector import Detector
from incident_commander._processes.scanner.detection.pauses import is_known_pause
from incident_commander._processes.scanner.detection.store import WORKLOAD_KINDS
from incident_commander._processes.scanner.detection.symptoms import Symptom
from incident_commander._processes.scanner.detection.workloads import Workload, list_workloads
from incident_commander.api import kinds
from incident_commander.api.detection import QUEUE_LABEL, DetectedFailure, is_backlog
from incident_commander.api.incident import Alert, AlertStatus
from incident_commander.errors import ClusterError, MetricsUnavailable, NotDelivered

_REDISCOVERY, _NEW_WORKLOAD_REDISCOVERY, _NEW_WORKLOAD_AGE = (timedelta(minutes=n) for n in (10, 1, 10))
_START_UP = timedelta(seconds=45)
"""How long a ready pod gets to connect and to show in a scrape, besides the workload's ``minReadySeconds``."""
_MAX_ALERT_AGE = timedelta(days=1)
_log = structlog.get_logger(__name__)

_Key = tuple[str, str]
"""A workload's kind in lower case, and its name."""


@dataclass(slots=True)
class _Worker:
    sources: dict[str, tuple[QueueSource, datetime]] = field(default_factory=dict)
    """By queue, with the time at which the workload was last found to consume it."""
    discovered_at: datetime | None = None
    alert: Alert | None = None
    is_acknowledged: bool = False


@dataclass
class QueueWatch:
    """Shares the detector's store and clients. A worker has at most one alert."""

    detector: Detector
    metrics: Metrics
    _workers: dict[str, dict[_Key, _Worker]] = field(default_factory=dict, init=False)

    @property
    def namespaces(self) -> list[str]:
        """The namespaces to reconcile, including deleted ones that still have state."""
        return sorted({*self.detector.store.namespaces, *self._workers})

    async def restore(self) -> None:
        """Load the alerts that an earlier process left firing. Raises ``ClusterError``."""
        async for alert in iter_firing_alerts(self.detector.cluster):
            for label in (kind.kind.lower() for kind in WORKLOAD_KINDS if is_backlog(alert)):
                if name := alert.labels.get(label):
                    workers = self._workers.setdefault(alert.labels["namespace"], {})
                    workers[label, name] = _Worker(alert=alert, is_acknowledged=True)

    async def reconcile(self, namespace: str) -> None:
        """Look once at a namespace's workers. Retrying is safe.

        Raises ``ClusterError``, ``MetricsUnavailable`` or ``NotDelivered``, after trying every workload.
        """
        store, now = self.detector.store, self.detector.clock.now()
        policies = list(map(parse_stored_policy, store.read("").get(kinds.REMEDIATION_POLICY.resource, ())))
        workloads = {
            (w.object["kind"].lower(), fields.name(w.object)): w for w in list_workloads(store.read(namespace), now)
        }
        enabled = {key for key, w in workloads.items() if is_detection_enabled(w.object, policies)}
        workers, errors = self._workers.setdefault(namespace, {}), list[Exception]()
        objects: list[Object] = []
        for key in sorted({*enabled, *workers}):
            worker = workers.setdefault(key, _Worker())
            try:
                if key in workloads and (key in enabled or worker.alert):  # Opting out does not resolve an alert.
                    if _is_discovery_due(worker, workloads[key]):
                        objects = objects or await read_queue_objects(self.detector.cluster, namespace)
                        await self._discover(worker, workloads[key], objects)
                    await self._look(worker, workloads[key])
                else:
                    await self._resolve(worker)
                    del workers[key]
            except (ClusterError, MetricsUnavailable, NotDelivered) as error:
                errors.append(error)
        if not workers:
            del self._workers[namespace]
        if errors:
            raise errors[0]

    async def _look(self, worker: _Worker, workload: Workload) -> None:
        now, alert = workload.now, worker.alert
        if not desired_pods(workload.object) or (alert and now - alert.starts_at > _MAX_ALERT_AGE):
            await self._resolve(worker)
            return
        for queue, (source, _) in worker.sources.items():
            if not source.has_consumption or (alert and alert.labels.get(QUEUE_LABEL) != queue):
                continue
            intervals = await read_history(self.metrics, source, alert.starts_at if alert else now, now)
            health = assess_queue(queue, intervals, now.timestamp())
            if alert and health.state.is_served and health.consumed_rate:
                await self._resolve(worker)
            elif due := alert or await self._find_new_alert(workload, source, health, intervals):
                await self._send(worker, due)
                return

    async def _discover(self, worker: _Worker, workload: Workload, objects: Sequence[Object]) -> None:
        """Refresh the sources. A queue is retained for a while, because a harmful edit may remove it from a setting."""
        now, alerted = workload.now, [worker.alert.labels.get(QUEUE_LABEL, "")] if worker.alert else []
        for live in (obj for obj in objects if reference(obj) == reference(workload.object)):
            sources = await find_queues(self.detector.cluster, self.metrics, live, now, alerted, objects)
            retained = {queue: entry for queue, entry in worker.sources.items() if now - entry[1] < BASELINE}
            worker.sources = retained | {source.queue: (source, now) for source in sources}
        worker.discovered_at = now

    async def _find_new_alert(
        self, workload: Workload, source: QueueSource, health: QueueHealth, intervals: Sequence[QueueInterval]
    ) -> Alert | None:
        if not _is_reportable(health, intervals, workload):
            return None
        symptom = Symptom(DetectedFailure.BACKLOG, workload.object, health.describe(), pods=workload.pods)
        alert = build_alert(symptom, {**self.detector.cluster_labels, QUEUE_LABEL: health.queue}, workload.now)
        is_known = await is_known_pause(self.detector.cluster, self.metrics, workload, source, alert, health)
        return None if is_known else alert

    async def _send(self, worker: _Worker, alert: Alert) -> None:
        """Send an alert until the gateway has acknowledged it, unless a silence covers it."""
        detector = self.detector
        if worker.is_acknowledged:
            return
        if silence_id := find_silence(alert, await detector.silences() if detector.silences else ()):
            _log.debug("Alert suppressed by a silence", silence_id=silence_id, labels=alert.labels)
            return
        worker.alert = alert
        await detector.submit(build_webhook(alert))
        worker.is_acknowledged = True

    async def _resolve(self, worker: _Worker) -> None:
        if worker.alert:
            update = {"status": AlertStatus.RESOLVED, "ends_at": self.detector.clock.now()}
            await self.detector.submit(build_webhook(worker.alert.model_copy(update=update)))
        worker.alert, worker.is_acknowledged = None, False


def _is_discovery_due(worker: _Worker, workload: Workload) -> bool:
    age = workload.now - (workload.released_at or fields.created(workload.object) or workload.now)
    period = _NEW_WORKLOAD_REDISCOVERY if age < _NEW_WORKLOAD_AGE else _REDISCOVERY
    return worker.discovered_at is None or workload.now - worker.discovered_at >= period


def _is_reportable(health: QueueHealth, intervals: Sequence[QueueInterval], workload: Workload) -> bool:
    """Return True for a lasting fall in consumption with settled pods. Pods that fail have their own alerts."""
    if not (health.state.is_worker_failure and health.is_lasting and workload.serving):
        return False
    ready_at = min(readiness_changed_at(pod) or workload.now for pod in workload.serving)
    if health.consumed_rate:  # The pods that are still starting may be all that is missing.
        ready_at = max(readiness_changed_at(pod) or workload.now for pod in workload.pods)
    warm_up = timedelta(seconds=fields.integer(workload.object, "spec", "minReadySeconds") or 0)
    is_complete = workload.is_healthy or not health.consumed_rate
    is_settled = datetime.fromtimestamp(intervals[-1].end, UTC) >= ready_at + warm_up + _START_UP
    return is_complete and is_settled and not health.is_awaited(ready_at + warm_up, _START_UP)
