"""Scenario types, and the workload that most scenarios use."""

from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from datetime import datetime, timedelta
from types import MappingProxyType
from typing import Any

from incident_commander._core.ports import Object
from incident_commander._facts.kube.selectors import matches_selector
from incident_commander.api.causes import Cause
from incident_commander.api.incident import Outcome
from incident_commander.api.kinds import DEPLOYMENT, POD, SERVICE, Kind
from incident_commander.api.plan import ActionName
from incident_rehearsal._simulator.behaviour import MIB, Image, Program
from incident_rehearsal._simulator.objects import annotations_of, dig, is_ready, labels_of
from incident_rehearsal._simulator.world import World

_NAMES = ("checkout", "cart", "catalogue", "payments", "search", "shipping", "invoices", "sessions")
_NO_OVERRIDES: Mapping[str, Any] = MappingProxyType({})
_NAMESPACES = ("shop", "store", "orders", "market")


@dataclass(frozen=True, slots=True)
class Truth:
    """A scenario's ground truth: the real cause and the acceptable outcomes.

    ``cause`` is None if nothing is wrong. ``fixes`` lists the actions that help; no other may remain applied. None in
    ``outcomes`` means that opening no Incident is acceptable.
    """

    cause: Cause | None
    outcomes: frozenset[Outcome | None]
    fixes: frozenset[ActionName] = frozenset()


@dataclass(frozen=True, slots=True)
class Stage:
    """A prepared scenario: its workload and the time of the fault."""

    world: World
    kind: Kind
    namespace: str
    name: str
    fault_at: datetime | None
    description: str

    def workload(self) -> Object | None:
        """Return the current workload, or None if it was deleted."""
        return self.world.api.store.get(self.kind, self.namespace, self.name)

    def complete(self) -> bool:
        """Return True if the rollout is complete: all replicas are updated and available."""
        workload = self.workload()
        if workload is None or dig(workload, "status", "observedGeneration") != workload["metadata"]["generation"]:
            return False
        desired = int(dig(workload, "spec", "replicas") or 0)
        status = workload.get("status") or {}
        counts = [int(status.get(key) or 0) for key in ("replicas", "updatedReplicas", "availableReplicas")]
        return counts == [desired] * 3

    def healthy(self) -> bool:
        """Return True if the rollout is complete and every pod is ready and has run for at least 30 seconds."""
        return self.complete() and all(is_ready(pod) and self._is_stable(pod) for pod in self.pods())

    def pods(self) -> list[Object]:
        """Return the pods that the workload selects."""
        workload = self.workload()
        selector = dig(workload, "spec", "selector")
        return [p for p in self.world.api.store.scan(POD, self.namespace) if matches_selector(labels_of(p), selector)]

    def template(self) -> Any:
        """Return the replica count and pod template, which are the fields that a fix may change."""
        workload = self.workload()
        return None if workload is None else (workload["spec"].get("replicas"), workload["spec"]["template"])

    def _is_stable(self, pod: Object) -> bool:
        """Return True if every container of the pod has been running for at least 30 seconds."""
        now = self.world.clock.now()
        started = [dig(c, "state", "running", "startedAt") for c in dig(pod, "status", "containerStatuses") or []]
        return all(text and now - datetime.fromisoformat(text) >= timedelta(seconds=30) for text in started)


@dataclass(frozen=True, slots=True)
class Scenario:
    """A simulated incident. ``prepare`` creates its workload and schedules the fault."""

    name: str
    title: str
    truth: Truth
    prepare: Callable[[World], Stage]


@dataclass(slots=True)
class Service:
    """A typical Deployment with a Service. Memory is in MiB."""

    world: World
    namespace: str
    name: str
    program: Program
    tags: tuple[str, ...]
    replicas: int
    memory_mib: int = 256
    cpu: str = "500m"
    env: Mapping[str, str] = field(default_factory=dict)
    config: str = ""
    """A ConfigMap to load with ``envFrom``."""
    strategy: str = "RollingUpdate"
    port: int | None = 80
    """The Service's port. None for a worker without a Service."""
    claim: str = ""
    """A PersistentVolumeClaim to mount at /data."""

    @classmethod
    def generate(cls, world: World, program: Program, *, memory_mib: int = 0, **more: Any) -> Service:
        """Return a Service with a seeded random name, version and size, and create its managed namespace and nodes."""
        rng = world.rng
        namespace, name = rng.choice(_NAMESPACES), rng.choice(_NAMES)
        major, minor = rng.randint(1, 4), rng.randint(0, 20)
        tags = (f"{major}.{minor}.{rng.randint(0, 9)}", f"{major}.{minor + 1}.0")
        memory = memory_mib or rng.choice((192, 256, 320, 384))
        world.add_namespace(namespace, managed=True, rollback="safe")
        for number in range(rng.randint(2, 4)):
            world.add_node(f"node-{number + 1}")
        return cls(world, namespace, name, program, tags, rng.randint(2, 5), memory, **more)

    @property
    def repository(self) -> str:
        """The image without a tag."""
        return f"registry.example/{self.namespace}/{self.name}"

    @property
    def limit(self) -> int:
        """The memory limit in bytes."""
        return self.memory_mib * MIB

    def deploy(self) -> None:
        """Publish the image and create the Deployment and Service, using the first tag."""
        self.world.registry.publish(Image(self.repository, frozenset(self.tags), self.program))
        self.world.apply(DEPLOYMENT, self.namespace, self.build_deployment())
        if self.port is None:
            return
        ports = [{"name": "http", "port": self.port, "targetPort": "http"}]
        body = {"metadata": {"name": self.name}, "spec": {"selector": {"app": self.name}, "ports": ports}}
        self.world.apply(SERVICE, self.namespace, body)

    def roll_out(
        self,
        *,
        tag: str | None = None,
        env: Mapping[str, str] | None = None,
        change: str = "",
        pod: Mapping[str, Any] = _NO_OVERRIDES,
        container: Mapping[str, Any] = _NO_OVERRIDES,
    ) -> None:
        """Roll out a new image tag, environment, or other pod and container fields."""

        def apply_release(old: Object) -> Object:
            template = self._build_template(tag or self.tags[0], self.env if env is None else env)
            template["spec"] |= pod
            template["spec"]["containers"][0] |= container
            meta = {**old["metadata"], "annotations": {**annotations_of(old), "kubernetes.io/change-cause": change}}
            return {**old, "metadata": meta, "spec": {**old["spec"], "template": template}}

        self.world.api.change(DEPLOYMENT, self.namespace, self.name, apply_release, manager="helm")

    def stage(self, fault_after: float | None, description: str) -> Stage:
        """Return a prepared scenario for this Deployment, with a fault in ``fault_after`` seconds (None: never)."""
        at = None if fault_after is None else self.world.clock.now() + timedelta(seconds=fault_after)
        return Stage(self.world, DEPLOYMENT, self.namespace, self.name, at, description)

    def build_deployment(self) -> Object:
        """Build the Deployment with the first tag."""
        strategy: dict[str, Any] = {"type": self.strategy}
        if self.strategy == "RollingUpdate":
            strategy["rollingUpdate"] = {"maxSurge": 1, "maxUnavailable": 0}
        return {
            "metadata": {"name": self.name, "labels": {"app": self.name}},
            "spec": {
                "replicas": self.replicas,
                "selector": {"matchLabels": {"app": self.name}},
                "strategy": strategy,
                "template": self._build_template(self.tags[0], self.env),
            },
        }

    def _build_template(self, tag: str, env: Mapping[str, str]) -> dict[str, Any]:
        container: dict[str, Any] = {
            "name": self.name,
            "image": f"{self.repository}:{tag}",
            "ports": [{"name": "http", "containerPort": 8080}],
            "resources": {
                "requests": {"cpu": "100m", "memory": f"{self.memory_mib // 2}Mi"},
                "limits": {"cpu": self.cpu, "memory": f"{self.memory_mib}Mi"},
            },
            "readinessProbe": {"httpGet": {"path": "/healthz", "port": "http"}, "periodSeconds": 5},
        }
        if env:
            container["env"] = [{"name": key, "value": value} for key, value in env.items()]
        if self.config:
            container["envFrom"] = [{"configMapRef": {"name": self.config}}]
        spec: dict[str, Any] = {"containers": [container]}
        if self.claim:
            container["volumeMounts"] = [{"name": "data", "mountPath": "/data"}]
            spec["volumes"] = [{"name": "data", "persistentVolumeClaim": {"claimName": self.claim}}]
        return {"metadata": {"labels": {"app": self.name}}, "spec": spec}
