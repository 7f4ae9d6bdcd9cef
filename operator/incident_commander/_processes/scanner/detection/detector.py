"""The detector's state: symptoms that are pending, and alerts that are firing."""

from collections.abc import Awaitable, Callable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from datetime import datetime, timedelta
from functools import cached_property
from typing import NamedTuple

import structlog

from incident_commander._core.ports import Clock, Cluster, Object
from incident_commander._core.ports.alert_states import Silences
from incident_commander._core.ports.cluster import iter_pages
from incident_commander._facts.intake.silences import find_silence
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.owners import TEAM_KEYS
from incident_commander._facts.kube.ownership import Objects
from incident_commander._fixes.planning.policy import (
    is_detection_enabled,
    parse_stored_policy,
)
from incident_commander._processes.scanner.detection.alerts import (
    REVISION_LABEL,
    build_alert,
    build_webhook,
    iter_firing_alerts,
)
from incident_commander._processes.scanner.detection.endpoints import (
    Serving,
    expects_endpoints,
    find_endpoint_loss,
    list_serving,
)
from incident_commander._processes.scanner.detection.invalid_declarations import report_invalid_declarations
from incident_commander._processes.scanner.detection.recurrences import Recurrences, resolve_alert
from incident_commander._processes.scanner.detection.rollbacks import (
    has_lost_capacity,
    is_canary_running,
)
from incident_commander._processes.scanner.detection.starts import StartRecord, find_stalled_start, record_starts
from incident_commander._processes.scanner.detection.store import NAMESPACED_KINDS, ObjectStore, trim_object
from incident_commander._processes.scanner.detection.symptoms import Symptom, list_symptoms
from incident_commander._processes.scanner.detection.workloads import Workload, list_workloads
from incident_commander.api import kinds
from incident_commander.api.detection import AWAITED_TOOL_LABEL, SOURCE_LABELS
from incident_commander.api.incident import Alert

_RECHECK = timedelta(seconds=10)
_ROLLBACK_HOLD = timedelta(seconds=90)
"""How long an outage is left to a tool that may roll back, before an alert starts the page deadline."""
_log = structlog.get_logger(__name__)
_Target = tuple[str, str]
"""The alert label that names a target, and its value."""


class _Key(NamedTuple):
    target: _Target
    alert_name: str
    revision: str
    awaited_tool: str = ""


@dataclass(slots=True)
class _Namespace:
    serving: dict[str, Serving] = field(default_factory=dict)
    starts: dict[str, StartRecord] = field(default_factory=dict)
    due: dict[_Key, datetime] = field(default_factory=dict)
    """When to report each pending symptom."""
    held: dict[_Key, datetime] = field(default_factory=dict)
    """When to report each ongoing outage that another tool may roll back."""
    firing: dict[_Key, Alert] = field(default_factory=dict)
    unacknowledged: set[_Key] = field(default_factory=set)
    """Firing alerts that the gateway may or may not have stored. They are resent, and resolved like the others."""
    logged_silences: set[tuple[_Key, str]] = field(default_factory=set)
    """Suppressed symptoms with the silence's ID, retained until the target is healthy."""
    checked_deployments: set[str] = field(default_factory=set)
    """The workloads' deployments whose rollback declaration has been checked."""


@dataclass
class Detector:
    """Sends one alert per target, symptom and revision, and resolves it when the target is healthy or deleted."""

    store: ObjectStore
    cluster: Cluster
    clock: Clock
    submit: Callable[[Object], Awaitable[object]]
    """Delivers an Alertmanager webhook body."""
    silences: Silences | None = None
    cluster_labels: Mapping[str, str] = field(default_factory=dict)
    _namespaces: dict[str, _Namespace] = field(default_factory=dict, init=False)

    @cached_property
    def recurrences(self) -> Recurrences:
        """The alerts that are withheld because their failure has healed by itself before."""
        return Recurrences(self.cluster)

    async def restore(self) -> list[str]:
        """Load the alerts that an earlier process left firing, and return their namespaces. Raises ``ClusterError``."""
        async for alert in iter_firing_alerts(self.cluster):
            self._adopt(alert.labels["namespace"], alert)
        return list(self._namespaces)

    def _adopt(self, namespace: str, alert: Alert) -> None:
        """Track a stored alert if the detector could have sent it."""
        common = {
            "alertname",
            "severity",
            "namespace",
            REVISION_LABEL,
            AWAITED_TOOL_LABEL,
            *SOURCE_LABELS,
            *TEAM_KEYS,
            *self.cluster_labels,
        }
        keys = [(label, value) for label, value in alert.labels.items() if label not in common]
        has_target = len(keys) == 1 and any(keys[0][0] == kind.kind.lower() for kind in NAMESPACED_KINDS)
        if has_target:
            key = _Key(
                keys[0], alert.name, alert.labels.get(REVISION_LABEL, ""), alert.labels.get(AWAITED_TOOL_LABEL, "")
            )
            self._namespaces.setdefault(namespace, _Namespace()).firing[key] = alert

    async def reconcile(self, namespace: str) -> float | None:
        """Evaluate a namespace. Return the seconds until that is due again without a change, or None.

        Raises ``ClusterError`` or ``NotDelivered``. Retrying is safe.
        """
        state, now = self._namespaces.setdefault(namespace, _Namespace()), self.clock.now()
        objects = self.store.read(namespace)
        workloads = list_workloads(objects, now)
        symptoms, unhealthy = self._assess(state, objects, workloads)
        state.due = {
            key: min(now + symptom.hold, (state.due | state.held).get(key, now + symptom.hold))
            for key, symptom in symptoms.items()
            if key not in state.firing or key in state.unacknowledged
        }
        unhealthy |= {key.target for key in symptoms}
        state.logged_silences = {(key, id_) for key, id_ in state.logged_silences if key.target in unhealthy}
        for key in sorted(key for key in state.firing if key.target not in unhealthy):
            await self._send(resolve_alert(state.firing[key], objects, now))
            del state.firing[key]
            state.unacknowledged.discard(key)
        if due := {key: symptoms[key] for key, at in state.due.items() if at <= now}:
            await self._report(namespace, state, due)
        state.checked_deployments = await report_invalid_declarations(
            self.cluster, workloads, state.checked_deployments
        )
        if not objects:
            del self._namespaces[namespace]
        waits = [at - now for at in state.due.values() if at > now]
        return min([_RECHECK, *waits]).total_seconds() if unhealthy else None

    def _assess(
        self, state: _Namespace, objects: Objects, workloads: Sequence[Workload]
    ) -> tuple[dict[_Key, Symptom], set[_Target]]:
        """Return the symptoms that may be reported and the unhealthy targets, and record which Services serve."""
        services = {fields.text(obj, "metadata", "uid"): obj for obj in objects.get(kinds.SERVICE.resource, ())}
        serving = list_serving(objects, workloads)
        lost = {uid: before for uid, before in state.serving.items() if uid in services and uid not in serving}
        state.serving = serving | lost
        failing = [workload for workload in workloads if not workload.is_healthy]
        candidates = [find_endpoint_loss(services[uid], before, objects, workloads) for uid, before in lost.items()]
        candidates += [symptom for workload in failing for symptom in list_symptoms(workload, workloads)]
        canaries = {_identify(workload.object) for workload in failing if is_canary_running(workload, workloads)}
        policies = [parse_stored_policy(obj) for obj in self.store.read("").get(kinds.REMEDIATION_POLICY.resource, ())]
        state.starts = record_starts(state.starts, workloads)
        reported = {_identify(symptom.target) for symptom in candidates if symptom}
        silent = (w for w in failing if _identify(w.object) not in reported)
        candidates += [find_stalled_start(w, workloads, state.starts) for w in silent if not w.serving]
        outages = {_identify(workload.object) for workload in failing if has_lost_capacity(workload, workloads)}
        outages |= {_identify(services[uid]) for uid in lost}
        symptoms: dict[_Key, Symptom] = {}
        for symptom in filter(None, reversed(candidates)):  # The most urgent duplicate wins.
            target = _identify(symptom.target)
            tool = "the canary controller" if target in canaries else ""
            if is_detection_enabled(symptom.target, policies) and (not tool or target in outages):
                key = _Key(target, symptom.name, symptom.revision, tool)
                symptoms[key] = replace(symptom, hold=_ROLLBACK_HOLD) if tool else symptom
        # A crashing container shows no symptom while it runs, which must not restart the hold.
        state.held = {
            key: at for key, at in (state.due | state.held).items() if key.awaited_tool and key.target in outages
        }
        empty = [
            obj
            for uid, obj in services.items()
            if uid not in serving and expects_endpoints(obj, lost.get(uid), workloads)
        ]
        return symptoms, {*map(_identify, [*empty, *(workload.object for workload in failing)])}

    async def _report(self, namespace: str, state: _Namespace, due: Mapping[_Key, Symptom]) -> None:
        """Send the symptoms that are not silenced and that a live read confirms, because a watch can be stale."""
        silences = await self.silences() if self.silences else ()
        alerts = {key: self._build_alert(symptom, key.awaited_tool) for key, symptom in due.items()}
        for key, alert in list(alerts.items()):
            if (silence_id := find_silence(alert, silences)) is not None:
                del alerts[key]
                if (key, silence_id) not in state.logged_silences:
                    state.logged_silences.add((key, silence_id))
                    _log.info("Alert suppressed by a silence", silence_id=silence_id, labels=alert.labels)
        if not alerts:
            return
        live = dict(self.store.read(namespace))
        for kind in (kind for kind in NAMESPACED_KINDS if live.get(kind.resource) or kind == kinds.POD):
            pages = iter_pages(self.cluster, kind, None, namespace)
            live[kind.resource] = [trim_object(kind, obj) async for page in pages for obj in page]
        confirmed, _ = self._assess(state, live, list_workloads(live, self.clock.now()))
        for key, alert in alerts.items():
            if key not in confirmed:
                continue
            if admitted := state.firing.get(key) or await self.recurrences.admit(alert, self.clock.now()):
                state.unacknowledged.add(key)
                await self._send(state.firing.setdefault(key, admitted))
                state.unacknowledged.discard(key)

    def _build_alert(self, symptom: Symptom, awaited_tool: str) -> Alert:
        if not awaited_tool:
            return build_alert(symptom, self.cluster_labels, self.clock.now())
        labels = {**self.cluster_labels, AWAITED_TOOL_LABEL: awaited_tool}
        return build_alert(symptom, labels, self.clock.now() - symptom.hold)

    async def _send(self, alert: Alert) -> None:
        await self.submit(build_webhook(alert))


def _identify(target: Object) -> _Target:
    return target["kind"].lower(), fields.name(target)
