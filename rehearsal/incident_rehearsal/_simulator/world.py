"""An in-memory cluster: API server, controllers, kubelets, Prometheus and Alertmanager."""

import json
import random
from collections.abc import Mapping, Sequence
from datetime import datetime
from typing import Any

from incident_commander._core.ports import Object
from incident_commander._facts.redaction.trim import LAST_APPLIED
from incident_commander.api.kinds import CONFIG_MAP, NAMESPACE, NODE, Kind
from incident_commander.api.names import ANNOTATION_ROLLBACK, LABEL_MANAGED, OPERATOR_NAMESPACE
from incident_rehearsal._simulator.apiserver import ApiServer
from incident_rehearsal._simulator.behaviour import Registry
from incident_rehearsal._simulator.clock import EPOCH, VirtualClock
from incident_rehearsal._simulator.cluster import Audit, RehearsedCluster
from incident_rehearsal._simulator.controllers.autoscaler import AutoscalerController
from incident_rehearsal._simulator.controllers.daemon_sets import DaemonSetController
from incident_rehearsal._simulator.controllers.deployments import DeploymentController
from incident_rehearsal._simulator.controllers.disruption import DisruptionController
from incident_rehearsal._simulator.controllers.endpoints import EndpointSliceController
from incident_rehearsal._simulator.controllers.garbage import GarbageCollector, NamespaceController
from incident_rehearsal._simulator.controllers.jobs import CronJobController, JobController
from incident_rehearsal._simulator.controllers.manager import ControllerManager
from incident_rehearsal._simulator.controllers.nodes import NodeLifecycleController
from incident_rehearsal._simulator.controllers.replicas import ReplicaSetController
from incident_rehearsal._simulator.controllers.rollouts import RolloutController
from incident_rehearsal._simulator.controllers.scheduler import Scheduler
from incident_rehearsal._simulator.controllers.stateful_sets import StatefulSetController
from incident_rehearsal._simulator.faults import Faults
from incident_rehearsal._simulator.helm import HelmRecords
from incident_rehearsal._simulator.kubelet.kubelet import Kubelet
from incident_rehearsal._simulator.objects import kube_time, name_of, namespace_of
from incident_rehearsal._simulator.prometheus.alertmanager import Alertmanager
from incident_rehearsal._simulator.prometheus.rules import DEFAULT_RULES, Rule
from incident_rehearsal._simulator.prometheus.server import Prometheus, RehearsedMetrics
from incident_rehearsal._simulator.prometheus.stock import SCRAPE_SECONDS

ADMIN = "system:admin"


class World:
    """The external systems of one simulation. The same seed reproduces the same run.

    With ``target_labels``, Prometheus scrapes as it does in kube-prometheus-stack. With ``noise``, applications have
    chronic errors, a usual error ratio and old warning Events, and their logs have timestamps.
    """

    def __init__(
        self,
        seed: int,
        *,
        rules: Sequence[Rule] = DEFAULT_RULES,
        start: datetime = EPOCH,
        target_labels: bool = False,
        noise: bool = False,
        scrape_seconds: float | None = None,
    ) -> None:
        self.seed = seed
        self.clock = VirtualClock(start)
        self.rng = random.Random(f"world/{seed}")
        self.api = ApiServer(self.clock, random.Random(f"api/{seed}"))
        self.faults = Faults()
        self.audit = Audit()
        self.registry = Registry()
        self.controllers = ControllerManager(self.api)
        for controller in (
            DeploymentController(self.api),
            ReplicaSetController(self.api),
            StatefulSetController(self.api),
            DaemonSetController(self.api),
            RolloutController(self.api),
            JobController(self.api),
            CronJobController(self.api),
            AutoscalerController(self.api, self._get_pod_cpu_usage),
            EndpointSliceController(self.api),
            NodeLifecycleController(self.api),
            DisruptionController(self.api),
            Scheduler(self.api),
            GarbageCollector(self.api),
            NamespaceController(self.api),
        ):
            self.controllers.add(controller)
        self.kubelet = Kubelet(self.api, self.registry, noise_seed=seed if noise else None)
        self.alertmanager = Alertmanager(self.clock)
        self.prometheus = Prometheus(
            self.clock,
            self.api.store,
            self.kubelet,
            self.alertmanager,
            interval_seconds=scrape_seconds or (SCRAPE_SECONDS if target_labels else 15.0),
            target_labels=target_labels,
        )
        self.helm = HelmRecords(self.api.store)
        self.prometheus.exporters["helm"] = self.helm.scrape
        self._latency = random.Random(f"latency/{seed}")
        for name in ("default", "kube-system", OPERATOR_NAMESPACE):
            self.add_namespace(name)
        self.prometheus.start(rules)

    def cluster(self, user: str = ADMIN) -> RehearsedCluster:
        """Return a Kubernetes client for a user."""
        return RehearsedCluster(self.api, self.kubelet, self.audit, self.faults, self._latency, user)

    def metrics(self, user: str = ADMIN) -> RehearsedMetrics:
        """Return a Prometheus client for a user."""
        return RehearsedMetrics(self.prometheus, self.clock, self.faults, user)

    def add_namespace(self, name: str, *, managed: bool = False, rollback: str = "") -> Object:
        """Create a namespace. ``managed`` opts it in to remediation, and ``rollback`` is its default declaration."""
        labels = {LABEL_MANAGED: "true"} if managed else {}
        declared = {"annotations": {ANNOTATION_ROLLBACK: rollback}} if rollback else {}
        return self.api.create(NAMESPACE, None, {"metadata": {"name": name, "labels": labels, **declared}})

    def add_node(
        self, name: str, *, cpu: str = "4", memory: str = "8Gi", labels: Mapping[str, str] | None = None
    ) -> None:
        """Create a ready node."""
        body = {"metadata": {"name": name, "labels": {"kubernetes.io/hostname": name, **(labels or {})}}, "spec": {}}
        node = self.api.create(NODE, None, body)
        capacity = {"cpu": cpu, "memory": memory, "pods": "110"}
        self.api.change_status(
            NODE,
            node,
            {"capacity": capacity, "allocatable": capacity, "conditions": self._build_node_conditions(ready=True)},
        )

    def lose_node(self, name: str) -> None:
        """Make a node unreachable, so that its Ready condition becomes Unknown."""
        self.kubelet.lose(name)
        self._set_node_readiness(name, ready=False)

    def regain_node(self, name: str) -> None:
        """Make an unreachable node ready again."""
        self._set_node_readiness(name, ready=True)
        self.kubelet.regain(name)

    def press_node(self, name: str, type_: str = "MemoryPressure") -> None:
        """Set a pressure condition on a node."""
        node = self.api.get(NODE, None, name)
        pressure = {"status": "True", "reason": f"KubeletHas{type_}", "lastTransitionTime": kube_time(self.clock.now())}
        conditions = [{**c, **pressure} if c["type"] == type_ else c for c in node["status"]["conditions"]]
        self.api.change_status(NODE, node, {**node["status"], "conditions": conditions})

    def apply(self, kind: Kind, namespace: str | None, body: Object) -> Object:
        """Create an object as the administrator, without latency."""
        return self.api.create(kind, namespace, body)

    def kubectl_apply(self, kind: Kind, namespace: str | None, body: Object) -> Object:
        """Create an object like ``kubectl apply``, with the last-applied-configuration annotation."""
        last_applied = json.dumps({"apiVersion": kind.api_version, "kind": kind.kind, **body}, sort_keys=True)
        meta = {**body["metadata"], "annotations": {LAST_APPLIED: last_applied}}
        return self.api.create(kind, namespace, {**body, "metadata": meta}, manager="kubectl-client-side-apply")

    def edit(self, kind: Kind, namespace: str | None, name: str, **fields: Any) -> Object:
        """Replace top-level fields such as ``spec`` or ``data``, like ``kubectl edit``."""
        return self.api.change(kind, namespace, name, lambda old: {**old, **fields}, manager="kubectl-edit")

    def label(self, kind: Kind, namespace: str | None, name: str, labels: Mapping[str, str]) -> None:
        """Add labels to an object."""
        meta = self.api.get(kind, namespace, name)["metadata"]
        self.edit(kind, namespace, name, metadata={**meta, "labels": {**meta.get("labels", {}), **labels}})

    def set_config(self, namespace: str, name: str, data: Mapping[str, str]) -> None:
        """Create or replace a ConfigMap's data."""
        if self.api.store.get(CONFIG_MAP, namespace, name) is None:
            self.apply(CONFIG_MAP, namespace, {"metadata": {"name": name}, "data": dict(data)})
        else:
            self.edit(CONFIG_MAP, namespace, name, data=dict(data))

    def _get_pod_cpu_usage(self, namespace: str, pod: str) -> float | None:
        used = [c.cores for p, c in self.kubelet.running() if (namespace_of(p), name_of(p)) == (namespace, pod)]
        return sum(used) if used else None

    def _set_node_readiness(self, name: str, *, ready: bool) -> None:
        node = self.api.get(NODE, None, name)
        self.api.change_status(NODE, node, {**node["status"], "conditions": self._build_node_conditions(ready=ready)})

    def _build_node_conditions(self, *, ready: bool) -> list[dict[str, Any]]:
        now = kube_time(self.clock.now())
        pressures = ("MemoryPressure", "DiskPressure", "PIDPressure")
        no_pressure = [
            {
                "type": type_,
                "status": "False",
                "reason": f"KubeletHasNo{type_}",
                "message": f"kubelet has no {type_}",
                "lastTransitionTime": now,
            }
            for type_ in pressures
        ]
        if ready:
            state = {"status": "True", "reason": "KubeletReady", "message": "kubelet is posting ready status"}
        else:
            state = {
                "status": "Unknown",
                "reason": "NodeStatusUnknown",
                "message": "Kubelet stopped posting node status.",
            }
        return [*no_pressure, {"type": "Ready", **state, "lastTransitionTime": now}]
