"""Restarts before a heap or the file descriptors run out, from the scanner's warning to the outcome."""

from collections.abc import Callable, Iterator
from copy import deepcopy

import pytest

from bench.prevention import Trial
from incident_commander.api import kinds
from incident_commander.api.incident import Outcome, Phase
from incident_commander.api.policy import Mode
from incident_rehearsal._campaign.invariants import InvariantMonitor
from incident_rehearsal._campaign.invariants.writes import list_foreign_writes
from tests.simulation.test_prevention import read_status

LIMIT, SECONDS = 96 * 2**20, 900
METRICS = {
    "node-heap": ("nodejs_heap_size_used_bytes", None),
    "jvm-heap": ("jvm_gc_live_data_size_bytes", "jvm_gc_max_data_size_bytes"),
    "file-descriptors": ("process_open_fds", "process_max_fds"),
}


def add_leak(trial: Trial, resource: str, curve: Callable[[float], float] = lambda age: age / SECONDS) -> list[float]:
    """Export a resource whose used fraction depends on the pod's age. Returns the fractions as they are scraped."""
    world, meta, spec = trial.world, trial.subject.target["metadata"], deepcopy(trial.subject.target["spec"])
    spec["template"]["spec"]["containers"][0]["env"] = [{"name": "NODE_OPTIONS", "value": "--max-old-space-size=96"}]
    world.edit(kinds.DEPLOYMENT, meta["namespace"], meta["name"], spec=spec)
    (usage, limit), started, fractions = METRICS[resource], {}, []

    def scrape() -> Iterator[tuple[str, dict[str, str], float]]:
        now = world.clock.now().timestamp()
        for pod, _ in world.kubelet.running():
            labels = {"namespace": meta["namespace"], "pod": pod["metadata"]["name"]}
            fractions.append(0.1 + 0.9 * curve(now - started.setdefault(labels["pod"], now)))
            yield usage, labels, LIMIT * fractions[-1]
            if limit:
                yield limit, labels, LIMIT

    world.prometheus.exporters["application"] = scrape
    return fractions


@pytest.mark.parametrize("resource", METRICS)
async def test_an_approved_restart_comes_well_before_the_limit(resource: str) -> None:
    trial = Trial("steady", 1, SECONDS)
    fractions, monitor = add_leak(trial, resource), InvariantMonitor(trial.system)
    await trial.run(approve=True, lifetimes=1.3)
    status = read_status(trial)
    assert status.outcome is Outcome.PREVENTED, "\n".join(entry.message for entry in status.timeline)
    assert "always needs approval" in status.plan.approval_reason
    assert max(fractions) < 0.9
    assert len(list_foreign_writes(trial.system)) == 1
    assert monitor.finish() == []


async def test_a_heap_that_fills_before_the_container_replaces_its_incident_and_waits_for_approval() -> None:
    trial = Trial("leak", 1, 1500)
    add_leak(trial, "node-heap", lambda age: max(0, age - 600) / 600)
    await trial.run(lifetimes=0.75)
    phases = {each.spec.prediction.resource: each.status.phase for each in trial.system.incidents()}
    assert phases == {"memory": Phase.CLOSED, "node-heap": Phase.AWAITING_APPROVAL}
    assert not list_foreign_writes(trial.system)


@pytest.mark.parametrize(
    ("prevention", "phase"), [(Mode.APPROVE, Phase.AWAITING_APPROVAL), (Mode.AUTO, Phase.ESCALATED)]
)
async def test_only_an_approver_is_offered_a_memory_restart_before_90_percent(prevention: Mode, phase: Phase) -> None:
    trial = Trial("leak", 1, SECONDS, prevention=prevention)
    await trial.run(lifetimes=0.75)
    assert read_status(trial).phase is phase
    assert not list_foreign_writes(trial.system)


async def test_an_early_memory_restart_is_verified() -> None:
    trial = Trial("leak", 1, 600, prevention=Mode.APPROVE)
    assert not await trial.run(approve=True, lifetimes=1.4)
    assert read_status(trial).outcome is Outcome.PREVENTED
