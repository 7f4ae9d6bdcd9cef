"""Measure the false alarms, power and delay of change analysis on simulated changes of all kinds.

    python -m bench.path_changes DIRECTORY... [--first-seed N] [--healthy N] [--faulty N]

The directories and the services' noise are those of bench.releases. A change is a false alarm if release analysis
reports it, or if change analysis reports any service on its path.
"""

import math
from collections import Counter
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from functools import partial

import numpy as np

from bench import releases
from bench.releases import END, START, STEP, TICK, Array, Noise, draw_noise, draw_scale, to_time
from incident_commander._facts.changes.edits import ChangeKind, Interval, ObjectEdit
from incident_commander._facts.changes.workload_changes import Change
from incident_commander._facts.releases.judge import judge_release
from incident_commander._facts.releases.paths import group_changes
from incident_commander._facts.releases.traffic import Traffic
from incident_commander._facts.releases.verdict import Analysis, Verdict
from incident_commander._facts.snapshot import citing
from incident_commander.api.meta import TargetRef

SCRAPE_SECONDS = 30
_SERVICE = {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"namespace": "shop", "name": "api"}}


@dataclass(frozen=True)
class Operation:
    """A kind of change, with the upper bounds of its side effects."""

    kind: ChangeKind
    disruption_seconds: float = 0
    """Up to all requests fail for this long."""
    slowdown: float = 1
    """Latency rises by this factor, and may stay there."""
    starts_pods: bool = False
    warms_up: bool = False
    stop_seconds: float = 0
    """The workload is scaled back after this long."""
    workloads: int = 1
    """The number of unrelated workloads that it affects."""


HARMLESS = {
    "Service edited or switched": Operation(ChangeKind.SERVICE, disruption_seconds=10, warms_up=True),
    "route edited": Operation(ChangeKind.ROUTE, disruption_seconds=10),
    "NetworkPolicy edited": Operation(ChangeKind.NETWORK_POLICY, disruption_seconds=10),
    "scaled out": Operation(ChangeKind.SCALING, starts_pods=True, warms_up=True),
    "scaled in": Operation(ChangeKind.SCALING, disruption_seconds=10, slowdown=1.5),
    "scaled to zero and back": Operation(ChangeKind.SCALING, starts_pods=True, warms_up=True, stop_seconds=60),
    "workload created": Operation(ChangeKind.WORKLOAD, starts_pods=True, warms_up=True),
    "workload deleted": Operation(ChangeKind.WORKLOAD, disruption_seconds=10),
    "Job": Operation(ChangeKind.JOB, slowdown=1.8),
    "shared object edited": Operation(ChangeKind.DNS, disruption_seconds=5, workloads=3),
}
ROLLOUTS = {"release": (ChangeKind.RELEASE,), "Secret rotated, with a restart": (ChangeKind.SECRET, ChangeKind.RESTART)}
HARMFUL = {
    "100 % errors": (1.0, 1.0),
    "50 % errors": (0.5, 1.0),
    "20 % errors": (0.2, 1.0),
    "5x latency": (0.0, 5.0),
}


@dataclass(frozen=True)
class Case:
    """Simulated changes, and the sources of each service on their path."""

    changes: Sequence[Change]
    services: Sequence[Sequence[Traffic]]
    rollout: releases.Case | None = None

    def iter_regressions(self) -> Iterator[Analysis]:
        """Replay every look at every service."""
        judged = group_changes(_SERVICE, [(change, ["path"]) for change in self.changes])
        analyses = [judge_release(release, sources, to_time(END)) for release in judged for sources in self.services]
        analyses += [self.rollout.judge()] if self.rollout else []
        return (analysis for analysis in analyses if analysis.verdict is Verdict.REGRESSED)


def build_change(kinds: Sequence[ChangeKind], start: float, end: float) -> Change:
    """Build a change with one edit of each kind, which takes effect between two simulated times."""
    edit = partial(
        ObjectEdit,
        object=TargetRef(api_version="apps/v1", kind="Deployment", namespace="shop", name="api"),
        at=to_time(start),
        author="kubectl",
        verb="edited",
        detail="",
        citation=citing.cite_object(_SERVICE, "metadata.name"),
        workloads=frozenset(),
        effective=(Interval(to_time(start), to_time(end)),),
        is_current=True,
    )
    return Change(tuple(edit(kind=kind) for kind in kinds))


def simulate_rollout(seed: int, noise: Noise, kinds: Sequence[ChangeKind], step: int) -> Case:
    """Simulate a harmless change that replaces the pods."""
    rollout = releases.simulate(seed, noise, step=step)
    at, completed_at = rollout.release.at, rollout.release.completed_at or rollout.release.at
    services = [[rollout.traffic, *rollout.probes], *(caller.traffic for caller in rollout.callers)]
    return Case([build_change(kinds, at.timestamp(), completed_at.timestamp())], services, rollout)


def simulate(
    seed: int, noise: Noise, operation: Operation, step: int, fault: tuple[float, float] | None = None
) -> Case:
    """Simulate an hour of traffic and one operation. A fault adds errors and multiplies latency, at 5 requests/s."""
    rng = np.random.default_rng(seed)
    times = np.arange(TICK / 2, END, TICK, dtype=np.float64) - rng.uniform(0, STEP)  # The scrape phase.
    at = START + rng.uniform(0, step)
    resumed = at + rng.uniform(0.1, 1) * operation.stop_seconds
    ready = resumed + draw_scale(rng, 3, 90) * operation.starts_pods
    busy_until = at + draw_scale(rng, 10, 1200)
    changes = [build_change([operation.kind], at, at)] if operation.stop_seconds else []
    changes.append(build_change([operation.kind], resumed, busy_until if operation.kind is ChangeKind.JOB else ready))

    def during(start: float, end: float) -> Array:
        return ((start <= times) & (times < end)).astype(np.float64)

    errors = during(at, at + rng.random() * operation.disruption_seconds) * draw_scale(rng, 0.05, 1)
    errors += during(at, ready) * bool(operation.stop_seconds)
    slowdown = 1 + during(at, busy_until) * rng.uniform(0, operation.slowdown - 1)
    if operation.warms_up and rng.random() < 0.5:
        cold = during(ready, END) * np.exp(-abs(times - ready) / draw_scale(rng, 5, 30))
        errors += cold * draw_scale(rng, 0.01, 0.3) * (rng.random() < 0.3)
        slowdown += cold * draw_scale(rng, 1, 9)
    if fault:
        errors, slowdown = errors + during(at, END) * fault[0], slowdown + during(at, END) * (fault[1] - 1)
    paths = (
        _simulate_path(rng, noise, times, (errors, slowdown), step, bool(fault)) for _ in range(operation.workloads)
    )
    return Case(changes, [sources for path in paths for sources in path])


def _simulate_path(
    rng: np.random.Generator, noise: Noise, times: Array, effect: tuple[Array, Array], step: int, is_faulty: bool
) -> list[Sequence[Traffic]]:
    """Simulate a service and its callers. Half of the faults show only at callers, which then exist."""
    draw = partial(draw_scale, rng)
    rate = (5 if is_faulty else draw(0.5, 200)) * draw_noise(rng, noise.load, times)
    errors = (draw(0.005, 0.1) if rng.random() < 0.3 else draw(1e-5, 2e-3)) * draw_noise(rng, noise.load, times)
    latency, variation = draw(0.01, 0.4) * draw_noise(rng, noise.latency, times), draw(0.3, 2)
    if rng.random() < 0.3:
        releases.add_bursts(rng, times, errors, latency)
    errors, latency = (errors + effect[0]).clip(0, 1), latency * effect[1]
    requests = rng.poisson(rate * TICK).astype(np.float64)
    own = [
        Traffic("simulated", 0, step, {"": releases.count_requests(rng, requests, errors, latency, variation, step)})
    ]
    own += [releases.simulate_probe(rng, errors, latency, variation, step)] if rng.random() < 0.5 else []
    is_hidden = is_faulty and rng.random() < 0.5
    count = rng.integers(int(is_hidden), 4)
    callers = [releases.simulate_caller(rng, noise, times, (rate, errors, latency), step).traffic for _ in range(count)]
    return callers if is_hidden else [own, *callers]


def simulate_harmless(seed: int, noise: Noise, step: int) -> tuple[str, Case]:
    """Simulate the kind of harmless change that the seed selects, and return its name too."""
    names = [*HARMLESS, *ROLLOUTS]
    if (name := names[seed % len(names)]) in ROLLOUTS:
        return name, simulate_rollout(seed, noise, ROLLOUTS[name], step)
    return name, simulate(seed, noise, HARMLESS[name], step)


def measure_delay(seed: int, noise: Noise, fault: tuple[float, float], step: int) -> float:
    """Return the seconds from a harmful change to the detector's next look after a verdict, or infinity."""
    operations = [replace(o, workloads=1) for o in HARMLESS.values() if not o.stop_seconds]
    case = simulate(seed, noise, operations[seed % len(operations)], step, fault)
    decided = min((a.decided_at.timestamp() for a in case.iter_regressions() if a.decided_at), default=None)
    return math.inf if decided is None else math.ceil((decided - 1) / STEP) * STEP + 1 - case.changes[0].at.timestamp()


def report_harmless(noise: Noise, seeds: range, step: int) -> None:
    """Print the false alarms of each kind of change."""
    counts, alarms = Counter[str](), Counter[str]()
    for seed in seeds:
        name, case = simulate_harmless(seed, noise, step)
        counts[name] += 1
        if regression := next(case.iter_regressions(), None):
            alarms[name] += 1
            print(f"false alarm, seed {seed} ({name}): {regression.message}", flush=True)
    print(f"\n{len(seeds)} harmless changes: {alarms.total()} false alarms")
    for name, count in sorted(counts.items()):
        print(f"  {name:32} {alarms[name]} in {count}", flush=True)


def report_harmful(noise: Noise, seeds: range, step: int) -> None:
    """Print the fraction of each fault that is detected, and its delay from the write."""
    print(f"\n{len(seeds)} changes with each fault:")
    for name, fault in HARMFUL.items() if seeds else ():
        detected = [delay for seed in seeds if (delay := measure_delay(seed, noise, fault, step)) < math.inf]
        median, p90 = np.quantile(detected or [np.nan], (0.5, 0.9))
        print(f"  {name:14} {len(detected) / len(seeds):6.1%} detected, median {median:.0f} s, p90 {p90:.0f} s")


def main() -> None:
    """Run the benchmark."""
    noise, harmless, harmful, step = releases.parse_arguments(__doc__, SCRAPE_SECONDS)
    report_harmless(noise, harmless, step)
    report_harmful(noise, harmful, step)


if __name__ == "__main__":
    main()
