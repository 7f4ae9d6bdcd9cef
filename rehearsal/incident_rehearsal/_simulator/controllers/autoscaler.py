"""HorizontalPodAutoscalers on CPU utilisation (``pkg/controller/podautoscaler``)."""

import math
from collections import deque
from collections.abc import Callable, Iterable
from datetime import datetime, timedelta
from typing import Any

from incident_commander import errors
from incident_commander._core.ports import Object
from incident_commander._facts.kube.selectors import matches_selector
from incident_commander.api.kinds import HORIZONTAL_POD_AUTOSCALER, POD, find_kind
from incident_rehearsal._simulator.apiserver import ApiServer
from incident_rehearsal._simulator.controllers.events import EventRecorder
from incident_rehearsal._simulator.controllers.replicas import set_condition
from incident_rehearsal._simulator.controllers.scheduler import get_requests
from incident_rehearsal._simulator.objects import dig, is_ready, kube_time, labels_of, name_of, namespace_of
from incident_rehearsal._simulator.store import Key, WatchEvent

_PERIOD_SECONDS = 15.0
_STABILISATION_WINDOW = timedelta(seconds=300)
_TOLERANCE = 0.1
_DEFAULT_TARGET_PERCENT = 80

_ACTIVE_CONDITIONS = (
    ("AbleToScale", True, "SucceededGetScale", "the HPA controller was able to get the target's current scale"),
    (
        "ScalingActive",
        True,
        "ValidMetricFound",
        "the HPA was able to successfully calculate a replica count from cpu resource utilization",
    ),
)

Usage = Callable[[str, str], float | None]
"""Returns a pod's current CPU usage in cores by namespace and name, or None if unknown."""


class AutoscalerController:
    """Scales up immediately, and down to the highest recommendation of the last five minutes."""

    def __init__(self, api: ApiServer, usage: Usage) -> None:
        self._api = api
        self._usage = usage
        self._events = EventRecorder(api, "horizontal-pod-autoscaler")
        self._recommended: dict[Key, deque[tuple[datetime, int]]] = {}

    def keys(self, event: WatchEvent) -> Iterable[Key]:
        """Yield the key of a newly created HPA."""
        if event.kind == HORIZONTAL_POD_AUTOSCALER and event.old is None:
            yield event.key

    def reconcile(self, namespace: str, name: str) -> float | None:
        """Scale the HPA's target, update the status and requeue after the sync period."""
        autoscaler = self._api.store.get(HORIZONTAL_POD_AUTOSCALER, namespace, name)
        if autoscaler is None:
            return None
        reference = autoscaler["spec"]["scaleTargetRef"]
        kind = find_kind(str(reference.get("apiVersion", "apps/v1")), str(reference["kind"]))
        target = self._api.store.get(kind, namespace, str(reference["name"])) if kind is not None else None
        if kind is None or target is None:
            self._update_status(
                autoscaler, 0, 0, None, [("AbleToScale", False, "FailedGetScale", "the target does not exist")]
            )
            return _PERIOD_SECONDS
        current = int(dig(target, "spec", "replicas") or 0)
        utilisation = self._measure_utilisation(target)
        if utilisation is None or not current:
            text = "the HPA was unable to compute the replica count: no metrics returned from resource metrics API"
            self._update_status(
                autoscaler, current, current, None, [("ScalingActive", False, "FailedGetResourceMetric", text)]
            )
            return _PERIOD_SECONDS
        recommended = self._recommend_replicas(autoscaler, current, utilisation)
        desired, limited_condition = _clamp_replicas(
            autoscaler, self._stabilise_recommendation((namespace, name), recommended)
        )
        if desired != current:
            self._scale(autoscaler, kind.kind, target, desired)
        self._update_status(autoscaler, current, desired, utilisation, [*_ACTIVE_CONDITIONS, limited_condition])
        return _PERIOD_SECONDS

    def _measure_utilisation(self, target: Object) -> int | None:
        """Return the ready pods' CPU usage as a percentage of their requests, or None if unknown."""
        used = requested = 0.0
        for pod in self._api.store.scan(POD, namespace_of(target)):
            if matches_selector(labels_of(pod), dig(target, "spec", "selector")) and is_ready(pod):
                cores = self._usage(namespace_of(pod) or "", name_of(pod))
                request = get_requests(pod).get("cpu")
                if cores is None or not request:
                    return None
                used, requested = used + cores, requested + float(request)
        return round(100 * used / requested) if requested else None

    def _recommend_replicas(self, autoscaler: Object, current: int, utilisation: int) -> int:
        """Scale the replica count by actual over target CPU utilisation, unless that ratio is within the tolerance."""
        metrics = autoscaler["spec"].get("metrics") or []
        target = int(dig(metrics, 0, "resource", "target", "averageUtilization") or _DEFAULT_TARGET_PERCENT)
        ratio = utilisation / target
        return current if abs(ratio - 1) <= _TOLERANCE else math.ceil(current * ratio)

    def _stabilise_recommendation(self, key: Key, recommended: int) -> int:
        """Record a recommendation and return the highest in the stabilisation window, which delays scale-down."""
        now = self._api.clock.now()
        history = self._recommended.setdefault(key, deque())
        history.append((now, recommended))
        while now - history[0][0] > _STABILISATION_WINDOW:
            history.popleft()
        return max(count for _, count in history)

    def _scale(self, autoscaler: Object, kind: str, target: Object, replicas: int) -> None:
        target_kind = find_kind(str(target["apiVersion"]), kind)
        if target_kind is None:
            return
        try:
            self._api.change(
                target_kind,
                namespace_of(target),
                name_of(target),
                lambda old: {**old, "spec": {**old["spec"], "replicas": replicas}},
            )
        except errors.ClusterError as error:
            self._events.warning(autoscaler, "FailedRescale", f"New size: {replicas}; error: {error}")
            return
        text = f"New size: {replicas}; reason: cpu resource utilization (percentage of request)"
        if replicas < min(target["spec"]["replicas"], autoscaler["spec"]["maxReplicas"]):
            text = f"New size: {replicas}; reason: All metrics below target"
        self._events.normal(autoscaler, "SuccessfulRescale", text)

    def _update_status(
        self,
        autoscaler: Object,
        current: int,
        desired: int,
        utilisation: int | None,
        conditions: list[tuple[str, bool, str, str]],
    ) -> None:
        now = kube_time(self._api.clock.now())
        result: list[dict[str, Any]] = list(dig(autoscaler, "status", "conditions") or [])
        for type_, is_true, reason, message in conditions:
            new = {"type": type_, "status": str(is_true), "reason": reason, "message": message}
            result = set_condition(result, new, now)
        status: dict[str, Any] = {"currentReplicas": current, "desiredReplicas": desired, "conditions": result}
        if utilisation is not None:
            cpu = {"name": "cpu", "current": {"averageUtilization": utilisation}}
            status["currentMetrics"] = [{"type": "Resource", "resource": cpu}]
        self._api.change_status(HORIZONTAL_POD_AUTOSCALER, autoscaler, status)


def _clamp_replicas(autoscaler: Object, recommended: int) -> tuple[int, tuple[str, bool, str, str]]:
    """Return the count limited to minReplicas and maxReplicas, and the resulting ScalingLimited condition."""
    min_replicas, max_replicas = int(autoscaler["spec"].get("minReplicas", 1)), int(autoscaler["spec"]["maxReplicas"])
    if recommended > max_replicas:
        text = "the desired replica count is more than the maximum replica count"
        return max_replicas, ("ScalingLimited", True, "TooManyReplicas", text)
    if recommended < min_replicas:
        text = "the desired replica count is less than the minimum replica count"
        return min_replicas, ("ScalingLimited", True, "TooFewReplicas", text)
    return recommended, (
        "ScalingLimited",
        False,
        "DesiredWithinRange",
        "the desired count is within the acceptable range",
    )
