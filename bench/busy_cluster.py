"""`python -m bench.busy_cluster`: how often unrelated failures turn an automatic rollback into an offer. Simulated.

Every failure and release has its own namespace, whose workloads exist only for the minutes around it.
"""

import argparse
import asyncio
import gc
import logging
import random
import string
from collections import Counter
from collections.abc import Callable, Iterator
from dataclasses import dataclass, replace
from functools import partial

import structlog

from incident_commander.api import kinds
from incident_commander.api.policy import Mode
from incident_rehearsal._simulator.behaviour import Behaviour, Context, Exit
from incident_rehearsal._simulator.dataplane.monitoring import RequestMonitoring
from incident_rehearsal._simulator.dataplane.traffic import Traffic
from incident_rehearsal._simulator.scenarios.scenario import Service
from incident_rehearsal._simulator.system import RehearsedSystem, build_policy
from incident_rehearsal._simulator.world import World

BASELINE_SECONDS, OUTAGE_SECONDS, RELEASE_INTERVAL_SECONDS, HOUR = 660, 300, 240, 3600
HEALTHY = Behaviour(delay_seconds=0.03)
FAULTS = {
    "errors": replace(HEALTHY, error_ratio=0.5),
    "latency": replace(HEALTHY, delay_seconds=0.8),
    "hang": replace(HEALTHY, accepts_probes=lambda: False),
    "crash": replace(HEALTHY, exit_after=1.0, exit=Exit(1)),
}


@dataclass(frozen=True)
class Outage:
    """One workload's fault. ``release`` is "bad" if a release causes it, and "harmless" if one only coincides."""

    at: float
    fault: str
    release: str = ""
    is_background: bool = False
    error: str = ""
    """The line that the workload logs while it fails requests."""


def plan_outages(seed: int, per_hour: float, releases: int, slowdowns: int) -> Iterator[Outage]:
    """Yield the releases, and unrelated failures at random times from an hour before the first release."""
    at = BASELINE_SECONDS + (HOUR if per_hour else 0)
    for number in range(releases):
        at += RELEASE_INTERVAL_SECONDS
        yield Outage(at, "latency" if number % 4 == 3 else "errors", "bad")
    for number in range(slowdowns):
        for fault in ("latency", "errors"):
            at += RELEASE_INTERVAL_SECONDS
            yield Outage(at, fault, "harmless")
            yield from [Outage(at, fault)] * (1 + number % 3)
    chance, end = random.Random(seed), at + OUTAGE_SECONDS
    for _ in range(round(per_hour * (end - BASELINE_SECONDS) / HOUR)):
        yield Outage(chance.uniform(BASELINE_SECONDS, end), chance.choice(list(FAULTS)), is_background=True)


def add_error(outage: Outage) -> Outage:
    """Let a workload that fails requests log why. Outages that begin at the same time have the same error."""
    chance = random.Random(outage.at)
    words = ("".join(chance.choices(string.ascii_lowercase, k=7)) for _ in range(3))
    return replace(outage, error=f"ERROR {' '.join(words)}") if outage.fault == "errors" else outage


class Cluster:
    """The operator in mode Auto. It may only roll back, and has no hourly budget to run out of."""

    def __init__(self, seed: int) -> None:
        self.world = World(seed)
        policy = build_policy(Mode.AUTO, actions=["RollbackRollout", "Escalate"], limits={"maxPerHour": 1000})
        self.system = RehearsedSystem(self.world, policies=[policy])
        self.world.add_node("node", cpu="64", memory="256Gi")
        Traffic(self.world, RequestMonitoring(for_seconds=60, is_proxy=True).with_known_names())
        self.results: Counter[tuple[str, str, str]] = Counter()

    async def run(self, outages: list[Outage]) -> None:
        """Play the outages, and count what became of each release."""
        steps: list[tuple[float, Callable[[], None]]] = []
        for number, outage in enumerate(outages):
            service = Service(self.world, f"team-{number}", "api", partial(self._behave, outage), ("1", "2"), 1)
            steps += [
                (outage.at - BASELINE_SECONDS, partial(self._deploy, service)),
                (outage.at, partial(self._break, service, outage)),
                (outage.at + OUTAGE_SECONDS, partial(self._remove, service.namespace, outage)),
            ]
        if errors := {f"team-{number}": outage.error for number, outage in enumerate(outages) if outage.error}:
            self.world.clock.every(2.0, partial(self._log_errors, errors))
        for at, step in sorted(steps, key=lambda step: step[0]):
            await self.system.engine.run(seconds=max(0.0, at - self.world.clock.elapsed()))
            step()

    def _behave(self, outage: Outage, context: Context) -> Behaviour:
        is_failing = context.tag == "2" if outage.release == "bad" else self.world.clock.elapsed() >= outage.at
        if outage.fault == "crash" and not is_failing:
            return replace(FAULTS["crash"], exit_after=outage.at - self.world.clock.elapsed())
        return FAULTS[outage.fault] if is_failing else HEALTHY

    def _log_errors(self, errors: dict[str, str]) -> None:
        for pod, process in self.world.kubelet.running():
            if process.behaviour.error_ratio:
                process.write_log(errors[pod["metadata"]["namespace"]])

    def _deploy(self, service: Service) -> None:
        self.world.add_namespace(service.namespace, managed=True, rollback="safe")
        service.deploy()
        load = Behaviour(requests_per_second={"api": 10})
        Service(self.world, service.namespace, "load", lambda _: load, ("1",), 1, port=None).deploy()

    def _break(self, service: Service, outage: Outage) -> None:
        if outage.release:
            service.roll_out(tag="2")
        for pod, process in self.world.kubelet.running():
            if outage.release != "bad" and (pod["metadata"]["namespace"], process.name) == (service.namespace, "api"):
                process.behaviour = FAULTS[outage.fault]

    def _remove(self, namespace: str, outage: Outage) -> None:
        """Count the result and delete the workloads. Only unrelated failures leave Incidents that show a usual rate."""
        incidents = self.system.incidents(namespace)
        if outage.release:
            results = ("rolled back" if i.status.execution.attempts else i.status.phase for i in incidents)
            self.results[outage.release, outage.fault, next(results, "no Incident")] += 1
        for kind, name in ((kinds.DEPLOYMENT, "load"), (kinds.DEPLOYMENT, "api"), (kinds.SERVICE, "api")):
            self.world.api.delete(kind, namespace, name)
        for incident in () if outage.is_background else incidents:
            self.world.api.delete(kinds.INCIDENT, namespace, incident.metadata.name)


def main() -> None:
    """Print the number of releases with each result."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--per-hour", type=float, default=20, help="unrelated failures an hour; 0 is a quiet cluster")
    parser.add_argument("--releases", type=int, default=20, help="bad releases")
    parser.add_argument("--slowdowns", type=int, default=3, help="shared slowdowns, and as many shared errors")
    parser.add_argument("--logs", action="store_true", help="let workloads that fail requests log an error")
    options = parser.parse_args()
    structlog.configure(wrapper_class=structlog.make_filtering_bound_logger(logging.CRITICAL))
    gc.set_threshold(200_000, 50, 100)  # The simulation creates few cycles.
    cluster = Cluster(options.seed)
    outages = plan_outages(options.seed, options.per_hour, options.releases, options.slowdowns)
    asyncio.run(cluster.run(list(map(add_error, outages) if options.logs else outages)))
    for (release, fault, result), count in sorted(cluster.results.items()):
        print(f"{release} release, {fault}: {count} {result}")


if __name__ == "__main__":
    main()
