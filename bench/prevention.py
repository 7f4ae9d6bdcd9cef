"""Count the gradual failures that prediction prevents in seeded simulations: python -m bench.prevention."""

from __future__ import annotations

import argparse
import asyncio
import logging
from collections.abc import Callable, Mapping
from dataclasses import dataclass
from typing import Any

import structlog

from incident_commander.api import kinds
from incident_commander.api.incident import Incident, IncidentSpec, Phase
from incident_commander.api.meta import ObjectMeta
from incident_commander.api.policy import Limits, Mode
from incident_commander.api.prediction import PredictedSeries
from incident_commander.evidence import fields
from incident_commander.evidence.evidence import target_of
from incident_commander.evidence.runway import read_runway
from incident_commander.forecasting.result import Status
from incident_commander.ports import Object
from incident_rehearsal.behaviour import MIB, Behaviour
from incident_rehearsal.dataplane.volumes import Volumes
from incident_rehearsal.scenarios.scenario import Service
from incident_rehearsal.system import RehearsedSystem, policy
from incident_rehearsal.world import World

_GOAL = 0.68
_SCAN_SECONDS = 60
_OBSERVED_LIFETIMES = 1.4
_VOLUME_BYTES = 20 * 1024 * MIB


@dataclass(frozen=True, slots=True)
class Subject:
    """A simulated resource, and a test for the failure that its exhaustion causes."""

    resource: str
    target: Object
    has_failed: Callable[[], bool]


def _prepare_memory(world: World, seconds: float, ceiling: float = 2.0) -> Subject:
    limit = 256 * MIB
    start = int(limit * world.rng.uniform(0.15, 0.3))
    behaviour = Behaviour(memory_bytes=start, memory_growth=(limit - start) / seconds, memory_ceiling=limit * ceiling)
    service = Service.drawn(world, lambda _: behaviour, memory_mib=256)
    service.deploy()
    stage = service.stage(None, "")

    def was_killed() -> bool:
        return any(c["restartCount"] for pod in stage.pods() for c in fields.items(pod, "status", "containerStatuses"))

    return Subject("memory", world.api.get(kinds.DEPLOYMENT, service.namespace, service.name), was_killed)


def _prepare_volume(world: World, seconds: float, *, rotated: bool = False) -> Subject:
    volumes, free = Volumes(world), _VOLUME_BYTES * world.rng.uniform(0.02, 0.08)
    service = Service.drawn(world, lambda _: Behaviour(written_bytes_per_second=free / seconds), claim="data")
    service.replicas = 1
    storage_class = {"metadata": {"name": "disk"}, "provisioner": "disk.example", "allowVolumeExpansion": True}
    world.apply(kinds.STORAGE_CLASS, None, storage_class)
    spec = {"storageClassName": "disk", "resources": {"requests": {"storage": "20Gi"}}}
    claim = world.apply(kinds.PERSISTENT_VOLUME_CLAIM, service.namespace, {"metadata": {"name": "data"}, "spec": spec})

    def rotate() -> None:
        volumes.used_bytes[claim["metadata"]["uid"]] = _VOLUME_BYTES - free

    rotate()
    if rotated:
        world.clock.every(seconds / 3, rotate)
    service.deploy()
    return Subject("volume", claim, lambda: any(container.is_disk_full for _, container in world.kubelet.running()))


def _prepare_hpa(world: World, seconds: float) -> Subject:
    began = world.clock.now()

    def count_needed_replicas() -> float:
        return 2 + 10 * (world.clock.now() - began).total_seconds() / seconds

    def read_spec(kind: kinds.Kind, field: str) -> int:
        return int(world.api.get(kind, service.namespace, service.name)["spec"][field])

    def share_load() -> None:
        cores = 0.1 * count_needed_replicas() / read_spec(kinds.DEPLOYMENT, "replicas")
        for _, container in world.kubelet.running():
            container.behaviour = Behaviour(cpu_cores=cores)

    service = Service.drawn(world, lambda _: Behaviour(cpu_cores=0.1))
    service.replicas = 2
    service.deploy()
    world.clock.every(15, share_load)
    cpu = {"name": "cpu", "target": {"type": "Utilization", "averageUtilization": 100}}
    spec = {
        "scaleTargetRef": {"apiVersion": "apps/v1", "kind": "Deployment", "name": service.name},
        "maxReplicas": 12,
        "metrics": [{"type": "Resource", "resource": cpu}],
    }
    kind = kinds.HORIZONTAL_POD_AUTOSCALER
    hpa = world.apply(kind, service.namespace, {"metadata": {"name": service.name}, "spec": spec})
    return Subject("hpa", hpa, lambda: count_needed_replicas() > read_spec(kind, "maxReplicas"))


FAILURES: Mapping[str, Callable[[World, float], Subject]] = {
    "leak": _prepare_memory,
    "volume": _prepare_volume,
    "hpa": _prepare_hpa,
}
CONTROLS: Mapping[str, Callable[[World, float], Subject]] = {
    "plateau": lambda world, seconds: _prepare_memory(world, seconds, world.rng.uniform(0.7, 0.78)),
    "sawtooth": lambda world, seconds: _prepare_volume(world, seconds, rotated=True),
}


class Trial:
    """One simulation in mode Auto. Untreated, a failing subject runs out after ``seconds``."""

    def __init__(self, case: str, seed: int, seconds: float | None = None, **spec: Any) -> None:
        self.world = World(seed)
        self.seconds = seconds or self.world.rng.uniform(600, 2400)
        spec = {"prevention": Mode.AUTO, "limits": Limits(max_volume="100Gi")} | spec
        self.system = RehearsedSystem(self.world, policies=[policy(Mode.AUTO, **spec)])
        self.subject = {**FAILURES, **CONTROLS}[case](self.world, self.seconds)
        target, series = target_of(self.subject.target), PredictedSeries(resource=self.subject.resource)
        self.warning = Incident(
            metadata=ObjectMeta(name="predicted", namespace=target.namespace),
            spec=IncidentSpec(target_ref=target, predicted=True, prediction=series),
        )

    def open_incident(self, **spec: Any) -> None:
        """Create the predicted Incident. ``spec`` overrides its JSON fields."""
        body = {"metadata": {"name": "predicted"}, "spec": self.warning.spec.to_json() | spec}
        self.world.apply(kinds.INCIDENT, self.warning.metadata.namespace, body)

    async def run(self, *, predict: bool = True, approve: bool = False) -> bool:
        """Open an Incident at the forecaster's first warning, and return True if the subject fails."""
        world = self.world
        for _ in range(int(self.seconds * _OBSERVED_LIFETIMES / _SCAN_SECONDS)):
            await self.system.engine.run(seconds=_SCAN_SECONDS)
            if self.subject.has_failed():
                return True
            if approve:
                self._approve_plans()
            if predict:
                runway = await read_runway(world.cluster(), world.metrics(), world.clock, self.warning)
                if runway and any(s.prediction.status is Status.WARNING for s in runway.series):
                    self.open_incident()
                    predict = False
        return False

    def _approve_plans(self) -> None:
        for incident in self.system.incidents():
            if incident.spec.prediction and incident.status.phase is Phase.AWAITING_APPROVAL:
                digest = incident.status.consensus.plan_digest
                approval = {"planDigest": digest, "decision": "Approve", "approver": "alice"}
                spec = incident.spec.to_json() | {"approval": approval}
                self.world.edit(kinds.INCIDENT, incident.metadata.namespace, "predicted", spec=spec)

    def count_attempts(self) -> int:
        """Count the executor's attempts in all Incidents."""
        return sum(len(incident.status.execution.attempts) for incident in self.system.incidents())


async def _measure(seeds: range) -> bool:
    failed = prevented = actions = 0
    for case in FAILURES:
        without = sum([await Trial(case, seed).run(predict=False) for seed in seeds])
        remaining = sum([await Trial(case, seed).run(approve=True) for seed in seeds])
        print(f"{case}: {without} of {len(seeds)} fail without prediction, {remaining} with approved plans", flush=True)
        failed, prevented = failed + without, prevented + without - remaining
    for case in CONTROLS:
        for seed in seeds:
            await (trial := Trial(case, seed)).run()
            actions += trial.count_attempts()
    print(f"prevented: {prevented} of {failed}; actions on {len(CONTROLS) * len(seeds)} healthy controls: {actions}")
    return prevented >= _GOAL * failed and not actions


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--seeds", type=int, default=10, help="runs per case")
    structlog.configure(wrapper_class=structlog.make_filtering_bound_logger(logging.ERROR))
    raise SystemExit(0 if asyncio.run(_measure(range(parser.parse_args().seeds))) else 1)
