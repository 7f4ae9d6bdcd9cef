"""Count the gradual failures that prediction prevents in seeded simulations: python -m bench.prevention."""

import argparse
import asyncio
import logging
import math
import random
from collections import Counter
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from functools import partial
from typing import Any

import structlog

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.snapshot.evidence import build_target_ref
from incident_commander._processes.gateway.predictions import PredictionReceiver
from incident_commander._processes.gateway.settings import GatewaySettings
from incident_commander._processes.scanner.config import ScannerConfig
from incident_commander._processes.scanner.sampling import SCAN_SECONDS
from incident_commander._processes.scanner.scan import Scanner
from incident_commander._reporting.reports.verdicts import has_changes
from incident_commander.api import kinds
from incident_commander.api.incident import Incident, IncidentSpec, Phase
from incident_commander.api.meta import ObjectMeta
from incident_commander.api.policy import Limits, Mode
from incident_commander.api.prediction import PredictedSeries
from incident_rehearsal._simulator.behaviour import MIB, Behaviour
from incident_rehearsal._simulator.dataplane.volumes import Volumes
from incident_rehearsal._simulator.prometheus.rules import DEFAULT_RULES, Rule
from incident_rehearsal._simulator.prometheus.tsdb import Scraped
from incident_rehearsal._simulator.scenarios.scenario import Service
from incident_rehearsal._simulator.system import RehearsedSystem, build_policy
from incident_rehearsal._simulator.world import World

_GOAL = 0.68
_OBSERVED_LIFETIMES = 1.4
_VOLUME_BYTES = 20 * 1024 * MIB
_MEMORY_BYTES = 256 * MIB
_MAX_NOISE = 0.02
"""The largest standard deviation of a memory sample or of the load, relative to its value."""
_WRITE_NOISE_FACTOR = 25
_OUTAGE_RULES = tuple(rule for rule in DEFAULT_RULES if rule.alert != "ContainerMemoryNearLimit")
_THRESHOLD_RULES = (
    *DEFAULT_RULES,
    Rule(
        "KubePersistentVolumeFillingUp",
        "kubelet_volume_stats_available_bytes / kubelet_volume_stats_capacity_bytes < 0.03",
        severity="critical",
    ),
)
_BASELINES = {"threshold": _THRESHOLD_RULES, "outage": _OUTAGE_RULES}
_PARTS = (*_BASELINES, "controls")


@dataclass(frozen=True, slots=True)
class Subject:
    """A simulated resource, and a test for the failure that its exhaustion causes."""

    resource: str
    target: Object
    has_failed: Callable[[], bool]
    replace_pods: Callable[[], None] | None = None
    """Ship a release that behaves the same, if the resource belongs to a pod."""


def _transform_memory_samples(world: World, transform: Callable[[float], float]) -> None:
    source = world.prometheus.exporters["kubelet"]

    def scrape() -> Iterator[Scraped]:
        for name, labels, value in source():
            yield name, labels, transform(value) if name == "container_memory_working_set_bytes" else value

    world.prometheus.exporters["kubelet"] = scrape


def _prepare_memory_curve(world: World, seconds: float, noise: float, curve: Callable[[float], float]) -> Subject:
    """Prepare a healthy workload. ``curve`` maps time, in units of ``seconds``, to a fraction of its peak growth."""
    growth = world.rng.uniform(0.4, 0.67)

    def compute_usage(_: float) -> float:
        began = max(fields.created(release) or world.clock.now() for release in world.api.store.scan(kinds.REPLICA_SET))
        return _MEMORY_BYTES * (0.2 + growth * curve((world.clock.now() - began).total_seconds() / seconds))

    _transform_memory_samples(world, compute_usage)
    return _prepare_memory(world, seconds, noise, ceiling=0)


def _prepare_memory(world: World, seconds: float, noise: float, ceiling: float = 2.0) -> Subject:
    limit, rng = _MEMORY_BYTES, random.Random(world.seed)
    _transform_memory_samples(world, lambda value: value * rng.gauss(1, noise))
    start = int(limit * world.rng.uniform(0.15, 0.3))
    behaviour = Behaviour(memory_bytes=start, memory_growth=(limit - start) / seconds, memory_ceiling=limit * ceiling)
    service = Service.generate(world, lambda _: behaviour, memory_mib=256)
    service.deploy()
    stage = service.stage(None, "")

    def was_killed() -> bool:
        return any(c["restartCount"] for pod in stage.pods() for c in fields.items(pod, "status", "containerStatuses"))

    target = world.api.get(kinds.DEPLOYMENT, service.namespace, service.name)
    return Subject("memory", target, was_killed, partial(service.roll_out, env={"BUILD": "2"}))


def _prepare_volume(world: World, seconds: float, noise: float, *, rotated: bool = False) -> Subject:
    volumes, free = Volumes(world), _VOLUME_BYTES * world.rng.uniform(0.05, 0.08)
    service = Service.generate(world, lambda _: Behaviour(written_bytes_per_second=free / seconds), claim="data")
    service.replicas = 1
    storage_class = {"metadata": {"name": "disk"}, "provisioner": "disk.example", "allowVolumeExpansion": True}
    world.apply(kinds.STORAGE_CLASS, None, storage_class)
    spec = {"storageClassName": "disk", "resources": {"requests": {"storage": "20Gi"}}}
    claim = world.apply(kinds.PERSISTENT_VOLUME_CLAIM, service.namespace, {"metadata": {"name": "data"}, "spec": spec})

    def rotate() -> None:
        volumes.used_bytes[claim["metadata"]["uid"]] = _VOLUME_BYTES - free

    def vary_writes() -> None:
        rate = free / seconds * max(0, rng.gauss(1, noise * _WRITE_NOISE_FACTOR))
        for _, container in world.kubelet.running():
            container.behaviour = replace(container.behaviour, written_bytes_per_second=rate)

    rng = random.Random(world.seed)
    world.clock.every(15, vary_writes)
    rotate()
    if rotated:
        world.clock.every(seconds / 3, rotate)
    service.deploy()
    return Subject("volume", claim, lambda: any(container.is_disk_full for _, container in world.kubelet.running()))


def _prepare_hpa(world: World, seconds: float, noise: float) -> Subject:
    began, rng = world.clock.now(), random.Random(world.seed)

    def count_needed_replicas() -> float:
        return 2 + 10 * (world.clock.now() - began).total_seconds() / seconds

    def read_spec(kind: kinds.Kind, field: str) -> int:
        return int(world.api.get(kind, service.namespace, service.name)["spec"][field])

    def share_load() -> None:
        cores = 0.1 * rng.gauss(1, noise) * count_needed_replicas() / read_spec(kinds.DEPLOYMENT, "replicas")
        for _, container in world.kubelet.running():
            container.behaviour = Behaviour(cpu_cores=cores)

    service = Service.generate(world, lambda _: Behaviour(cpu_cores=0.1))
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


_Cases = Mapping[str, Callable[[World, float, float], Subject]]
FAILURES: _Cases = {
    "leak": _prepare_memory,
    "volume": _prepare_volume,
    "hpa": _prepare_hpa,
}
CONTROLS: _Cases = {
    "plateau": lambda world, seconds, noise: _prepare_memory(world, seconds, noise, world.rng.uniform(0.7, 0.78)),
    "high-plateau": lambda world, seconds, noise: _prepare_memory(world, seconds, noise, world.rng.uniform(0.8, 0.87)),
    "warm-up": partial(_prepare_memory_curve, curve=lambda time: 1 - math.exp(-4 * time)),
    "garbage-collection": partial(_prepare_memory_curve, curve=lambda time: 4 * time % 1),
    "cycle": partial(_prepare_memory_curve, curve=lambda time: math.sin(math.pi * time) ** 2),
    "steady": partial(_prepare_memory_curve, curve=lambda _: 1),
    "sawtooth": partial(_prepare_volume, rotated=True),
}


class Trial:
    """One simulation in mode Auto. Untreated, a failing subject runs out after ``seconds``."""

    def __init__(
        self,
        case: str,
        seed: int,
        seconds: float | None = None,
        *,
        noise: float = 0,
        rules: Sequence[Rule] = _OUTAGE_RULES,
        **spec: Any,
    ) -> None:
        self.world = world = World(seed, rules=rules)
        self.seconds = seconds or world.rng.uniform(1200, 3600)
        defaults: dict[str, Any] = {"mode": Mode.AUTO, "prevention": Mode.AUTO, "limits": Limits(max_volume="100Gi")}
        self.system = RehearsedSystem(world, policies=[build_policy(**defaults | spec)])
        self.subject = {**FAILURES, **CONTROLS}[case](world, self.seconds, noise)
        gateway = PredictionReceiver(world.cluster(), world.clock, GatewaySettings())
        self.warnings: list[PredictedSeries] = []

        async def submit(warning: PredictedSeries) -> str:
            self.warnings.append(warning)
            return await gateway.receive(warning)

        self._scanner = Scanner(world.metrics(), world.clock, submit, ScannerConfig(), gateway.read_limits)
        target, series = build_target_ref(self.subject.target), PredictedSeries(resource=self.subject.resource)
        self.warning = Incident(
            metadata=ObjectMeta(name="predicted", namespace=target.namespace),
            spec=IncidentSpec(target_ref=target, predicted=True, prediction=series),
        )

    def open_incident(self, **spec: Any) -> None:
        """Create the predicted Incident. ``spec`` overrides its JSON fields."""
        merged = {key: value for key, value in (self.warning.spec.to_json() | spec).items() if value is not None}
        body = {"metadata": {"name": "predicted"}, "spec": merged}
        self.world.apply(kinds.INCIDENT, self.warning.metadata.namespace, body)

    async def run(self, *, predict: bool = True, approve: bool = False, lifetimes: float = _OBSERVED_LIFETIMES) -> bool:
        """Simulate ``lifetimes`` times ``seconds``, with the scanner if ``predict``. Return True on a failure."""
        for _ in range(int(self.seconds * lifetimes / SCAN_SECONDS)):
            await self.system.engine.run(seconds=SCAN_SECONDS)
            if self.subject.has_failed():
                return True
            if approve:
                self._approve_plans()
            if predict:
                await self._scanner.scan()
        return False

    def _approve_plans(self) -> None:
        for incident in self.system.incidents():
            if incident.status.phase is Phase.AWAITING_APPROVAL:
                digest = incident.status.consensus.plan_digest
                approval = {"planDigest": digest, "decision": "Approve", "approver": "alice"}
                spec = incident.spec.to_json() | {"approval": approval}
                self.world.edit(kinds.INCIDENT, incident.metadata.namespace, incident.metadata.name, spec=spec)

    def has_acted(self) -> bool:
        """Return True if a forecast led to a change."""
        return any(i.spec.prediction and has_changes(i) for i in self.system.incidents())


async def _measure_case(case: str, seeds: range, rules: Sequence[Rule]) -> Counter[str]:
    """Run each seed with the scanner and, for a failure, also without it. Every plan is approved."""
    counts: Counter[str] = Counter()
    for seed in seeds:
        noise = random.Random(f"noise/{seed}").uniform(0, _MAX_NOISE)
        build_trial = partial(Trial, case, seed, noise=noise, rules=rules)
        if case in FAILURES:
            counts["failed with alerts only"] += await build_trial().run(predict=False, approve=True)
        trial = build_trial()
        counts["failed with the scanner"] += await trial.run(approve=True)
        counts["predicted"] += any(incident.spec.prediction for incident in trial.system.incidents())
        if case in CONTROLS and trial.subject.replace_pods:
            trial.subject.replace_pods()
            trial.warnings.clear()
            await trial.run(approve=True)
            counts["predicted after a release"] += bool(trial.warnings)
        counts["acted"] += trial.has_acted()
    print(f"{case}, {len(seeds)} runs:", ", ".join(f"{count} {name}" for name, count in counts.items()), flush=True)
    return counts


async def _measure(seeds: range, part: str) -> bool:
    """Run the controls, or the failures against one baseline. Return True if the goal is met."""
    if part == "controls":
        # A threshold alert could restart a control first and so hide a preventive restart.
        actions = sum([(await _measure_case(case, seeds, _OUTAGE_RULES))["acted"] for case in CONTROLS])
        print(f"actions on {len(CONTROLS) * len(seeds)} healthy controls: {actions}")
        return not actions
    failures = sum([await _measure_case(case, seeds, _BASELINES[part]) for case in FAILURES], Counter[str]())
    failed = failures["failed with alerts only"]
    prevented = failed - failures["failed with the scanner"]
    print(f"prevented, compared with {part} alerts: {prevented} of {failed}")
    return failed > 0 and prevented >= _GOAL * failed


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--seeds", type=int, default=5, help="runs per case")
    parser.add_argument("--first-seed", type=int, default=0)
    parser.add_argument("--only", choices=_PARTS, help="run one baseline or the controls")
    options = parser.parse_args()
    structlog.configure(wrapper_class=structlog.make_filtering_bound_logger(logging.ERROR))
    selected_seeds = range(options.first_seed, options.first_seed + options.seeds)
    passed = [asyncio.run(_measure(selected_seeds, name)) for name in _PARTS if options.only in (None, name)]
    raise SystemExit(0 if all(passed) else 1)
