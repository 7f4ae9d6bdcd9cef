"""Measure the false alarms, power and delay of release analysis on simulated releases, beside Flagger's rule.

    python -m bench.releases DIRECTORY... [--first-seed N] [--healthy N] [--faulty N]

The directories hold Prometheus range responses (*.json.xz, or inside *.tar.xz), which supply the slow variation
of traffic, latency and errors. Recordings are too coarse for bursts, warm-up and shutdown, so those are simulated.
Some releases also have a blackbox probe, and callers with their own noise.
"""

import argparse
import json
import lzma
import tarfile
from collections import Counter
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from datetime import UTC, datetime
from functools import partial
from pathlib import Path

import numpy as np
from numpy.typing import NDArray

from incident_commander._facts.releases.judge import judge_release
from incident_commander._facts.releases.release import Release
from incident_commander._facts.releases.traffic import Caller, Traffic
from incident_commander._facts.releases.verdict import Analysis, Verdict

Array = NDArray[np.float64]
STEP, TICK, START, END = 15, 3, 3600, 4800
FAULTS = {
    "100 % errors": (1.0, 1.0),
    "20 % errors": (0.2, 1.0),
    "5x latency": (0.0, 5.0),
    "5 % errors": (0.05, 1.0),
    "3x latency": (0.0, 3.0),
}
_PROBE_TIMEOUT_SECONDS = 5
_LOAD_KINDS = ("traffic", "load", "cpu", "connections")


@dataclass(frozen=True)
class Noise:
    """Recorded series as rows of (seconds, value)."""

    load: Sequence[Array]
    latency: Sequence[Array]


@dataclass(frozen=True)
class Case:
    """A simulated release. ``serving`` is when its first pod became ready."""

    release: Release
    traffic: Traffic
    serving: float
    traits: tuple[str, ...]
    meets_thresholds: bool
    probes: Sequence[Traffic] = ()
    callers: Sequence[Caller] = ()

    def judge(self) -> Analysis:
        """Replay every look."""
        return judge_release(self.release, [self.traffic, *self.probes], to_time(END), callers=self.callers)

    def judge_from_outside(self) -> Iterator[tuple[str, Analysis]]:
        """Replay the release as if the workload had no metrics of its own."""
        if self.probes:
            yield "only a probe", judge_release(self.release, self.probes, to_time(END))
        if self.callers:
            yield "only callers", judge_release(self.release, [], to_time(END), callers=self.callers)


def read_noise(directories: Sequence[Path]) -> Noise:
    """Collect series with a load ``kind`` label, and median latencies without the last third, which may be a fault."""
    load, latency = [], []
    for content in _read_files(directories):
        document = json.loads(content)
        for series in document.get("data", {}).get("result", ()) if isinstance(document, dict) else ():
            labels = series["metric"]
            if labels.get("kind") in _LOAD_KINDS or labels.get("quantile") == "0.5":
                points = np.array(series["values"], dtype=float).reshape(-1, 2)
                points = points[points[:, 1] > 0]
                if len(points) >= 12 and "kind" in labels:
                    load.append(points)
                elif len(points) >= 12:
                    latency.append(points[: len(points) * 2 // 3])
    return Noise(load, latency)


def _read_files(directories: Sequence[Path]) -> Iterator[bytes]:
    for path in sorted(path for directory in directories for path in directory.rglob("*")):
        if path.name.endswith(".json.xz"):
            yield lzma.decompress(path.read_bytes())
        elif path.name.endswith(".tar.xz"):
            with tarfile.open(path) as archive:
                yield from (f.read() for m in archive if "duration" in m.name and (f := archive.extractfile(m)))


def draw_noise(rng: np.random.Generator, recordings: Sequence[Array], times: Array) -> Array:
    """Return a random stretch of a recording, relative to its median. A short recording is played back and forth."""
    points = recordings[int(rng.integers(len(recordings)))]
    span = points[-1, 0] - points[0, 0]
    values = np.interp(points[0, 0] + abs((times + rng.uniform(0, 2 * span)) % (2 * span) - span), *points.T)
    return np.asarray(values / np.median(values))


def draw_scale(rng: np.random.Generator, low: float, high: float) -> float:
    """Draw a value whose logarithm is uniform."""
    return float(np.exp(rng.uniform(np.log(low), np.log(high))))


def add_bursts(rng: np.random.Generator, times: Array, errors: Array, latency: Array) -> None:
    """Add up to a dozen short bursts an hour to the error ratio and the latency."""
    for _ in range(rng.poisson(draw_scale(rng, 1, 12) * END / 3600)):
        begin, kind = rng.uniform(0, END), rng.integers(3)
        during = (times >= begin) & (times < begin + rng.exponential(20))
        errors[during] += draw_scale(rng, 0.02, 0.6) * (kind != 0)
        latency[during] *= draw_scale(rng, 2, 10) if kind != 1 else 1


def count_requests(
    rng: np.random.Generator, requests: Array, errors: Array, latency: Array, variation: float, step: int
) -> Array:
    """Draw the outcomes of the requests in each tick, and add them up for each scrape."""
    failed = rng.binomial(requests.astype(int), errors.clip(0, 1))
    duration = rng.gamma(requests / variation**2, latency * variation**2)
    ticks = np.stack([failed, requests, duration, requests, np.ones_like(requests)], axis=-1)
    return np.asarray(ticks.reshape(-1, step // TICK, 5).sum(axis=1))


def simulate_probe(rng: np.random.Generator, errors: Array, latency: Array, variation: float, step: int) -> Traffic:
    """Send one request per scrape. Up to 2 % of them fail for reasons of their own."""
    requests = (np.arange(1, len(errors) + 1) % (step // TICK) == 0).astype(np.float64)
    table = count_requests(rng, requests, errors + draw_scale(rng, 1e-4, 0.02), latency, variation, step)
    table[table[:, 2] > _PROBE_TIMEOUT_SECONDS, 0] = 1
    table[:, 2] = table[:, 2].clip(0, _PROBE_TIMEOUT_SECONDS)
    return Traffic("probe", 0, step, {"": table}, is_probe=True)


def simulate_caller(rng: np.random.Generator, noise: Noise, times: Array, callee: Sequence[Array], step: int) -> Caller:
    """Simulate a service that passes on the callee's errors and latency, for all of its requests or for some."""
    share = 1 if rng.random() < 0.5 else draw_scale(rng, 0.1, 1)
    usual_errors = draw_scale(rng, 0.005, 0.1) if rng.random() < 0.3 else draw_scale(rng, 1e-5, 2e-3)
    errors = usual_errors * draw_noise(rng, noise.load, times)
    latency = draw_scale(rng, 0.01, 0.4) * draw_noise(rng, noise.latency, times)
    if rng.random() < 0.3:
        add_bursts(rng, times, errors, latency)
    requests = rng.poisson(callee[0] / share * TICK).astype(np.float64)
    table = count_requests(
        rng, requests, errors + share * callee[1], latency + share * callee[2], draw_scale(rng, 0.3, 2), step
    )
    return Caller("caller", [Traffic("caller", 0, step, {"": table})])


def simulate(seed: int, noise: Noise, fault: tuple[float, float] | None = None, step: int = STEP) -> Case:
    """Simulate an hour of traffic and a rolling update. A fault adds errors and multiplies latency, at 5 requests/s."""
    rng = np.random.default_rng(seed)
    draw = partial(draw_scale, rng)
    odds = {"proxy": 0.5, "chronic errors": 0.3, "bursts": 0.3, "warm-up": 0.5, "shutdown errors": 0.5}
    traits = tuple(trait for trait, probability in odds.items() if rng.random() < probability)
    times = np.arange(TICK / 2, END, TICK, dtype=np.float64) - rng.uniform(0, STEP)  # The scrape phase.
    replicas, startup, at = int(rng.integers(1, 7)), draw(3, 30), START + rng.uniform(0, step)
    ready = at + startup * np.arange(1, replicas + 1)
    ages = times - ready[:, None]
    rate = (5 if fault else draw(0.5, 200)) * draw_noise(rng, noise.load, times)
    usual_errors = draw(0.005, 0.1) if "chronic errors" in traits else draw(1e-5, 2e-3)
    usual_latency, variation = draw(0.01, 0.4), draw(0.3, 2)
    errors = usual_errors * draw_noise(rng, noise.load, times)
    latency = usual_latency * draw_noise(rng, noise.latency, times)
    if "bursts" in traits:
        add_bursts(rng, times, errors, latency)
    shares = {"old": (ages < 0) / replicas, "new": (ages >= 0) / replicas}
    cold = np.zeros_like(times)
    if "warm-up" in traits:
        seconds = draw(5, 30)
        cold = np.exp(-abs(ages) / seconds) if rng.random() < 0.7 else (ages < seconds).astype(np.float64)
    dropped = ages >= -TICK
    added_errors, slowdown = fault or (0.0, 1.0)
    levels = {
        "old": (errors + dropped * rng.random() * ("shutdown errors" in traits), latency),
        "new": (
            errors + added_errors + cold * draw(0.01, 0.3) * (rng.random() < 0.3),
            latency * (slowdown + cold * draw(1, 9)),
        ),
    }
    tables = {}
    for side, (error_ratio, mean) in levels.items():
        requests = rng.poisson(rate * TICK * shares[side])
        failed = rng.binomial(requests, error_ratio.clip(0, 1))
        duration = rng.gamma(requests / variation**2, mean * variation**2)
        ticks = np.stack([failed, requests, duration, requests, shares[side] > 0], axis=-1)
        for index, table in enumerate(ticks.reshape(replicas, -1, step // TICK, 5).sum(axis=2)):
            tables[f"{side}-{index}"] = table
    pods = {"": np.sum(list(tables.values()), axis=0)} if "proxy" in traits else tables
    release = Release(workload={}, at=to_time(at), completed_at=to_time(ready[-1]), replica_set="new")
    meets_thresholds = usual_errors < 0.005 and usual_latency < 0.25
    errors = np.sum([shares[side] * levels[side][0].clip(0, 1) for side in levels], axis=(0, 1))
    latency = np.sum([shares[side] * levels[side][1] for side in levels], axis=(0, 1))
    probes = [simulate_probe(rng, errors, latency, variation, step)] if rng.random() < 0.5 else []
    callers = [simulate_caller(rng, noise, times, (rate, errors, latency), step) for _ in range(rng.integers(4))]
    return Case(release, Traffic("simulated", 0, step, pods), ready[0], traits, meets_thresholds, probes, callers)


def apply_flagger_rule(case: Case, failed_checks: int) -> float | None:
    """Return when that many of ten one-minute checks saw under 99 % success or a mean over 500 ms, if they did."""
    table = case.traffic.add_up("" if "proxy" in case.traits else "new")
    first, failures = case.traffic.locate(case.serving) + 1, []
    minute = 60 // case.traffic.step
    for end in range(first + minute, first + 11 * minute, minute):
        errors, requests, duration, *_ = table[end - minute : end].sum(axis=0)
        if not requests or errors > 0.01 * requests or duration > 0.5 * requests:
            failures.append(end * case.traffic.step)
    return failures[failed_checks - 1] if len(failures) >= failed_checks else None


def _list_alarms(case: Case, analysis: Analysis) -> dict[str, float | None]:
    decided = analysis.decided_at if analysis.verdict is Verdict.REGRESSED else None
    flagger = {f"Flagger, threshold {checks}": apply_flagger_rule(case, checks) for checks in (1, 5)}
    return {"release analysis": decided.timestamp() if decided else None, **flagger}


def report_healthy(noise: Noise, seeds: range, step: int) -> None:
    """Print the verdicts of healthy releases and each rule's false alarms."""
    verdicts, alarms, within, total_within = Counter[str](), Counter[str](), Counter[str](), 0
    outside: dict[str, list[bool]] = {}
    for seed in seeds:
        case = simulate(seed, noise, step=step)
        for view, result in case.judge_from_outside():
            outside.setdefault(view, []).append(result.verdict is Verdict.REGRESSED)
        analysis = case.judge()
        verdicts[f"{analysis.verdict} ({analysis.reason})"] += 1
        total_within += case.meets_thresholds
        for rule, at in _list_alarms(case, analysis).items():
            alarms[rule] += at is not None
            within[rule] += at is not None and case.meets_thresholds
        if analysis.verdict is Verdict.REGRESSED:
            print(f"false alarm, seed {seed} ({', '.join(case.traits)}): {analysis.message}")
    print(f"\n{len(seeds)} healthy releases:", ", ".join(f"{n} {verdict}" for verdict, n in verdicts.most_common()))
    for rule, count in alarms.items():
        subset = f"{within[rule]} of the {total_within} usually within half of Flagger's thresholds"
        print(f"  {rule:22} {count} false alarms ({count / len(seeds):.2%}); {subset}")
    for view, results in sorted(outside.items()):
        print(f"  {view:22} {sum(results)} false alarms in {len(results)} releases")


def report_faulty(noise: Noise, seeds: range, step: int) -> None:
    """Print each rule's power, and its delay from the first ready pod."""
    for name, fault in FAULTS.items():
        delays: dict[str, list[float]] = {}
        passed = 0
        for seed in seeds:
            case = simulate(seed, noise, fault, step)
            analysis = case.judge()
            passed += analysis.verdict is Verdict.GOOD
            for rule, at in _list_alarms(case, analysis).items():
                source = "" if "Flagger" in rule else ", proxy" if "proxy" in case.traits else ", pods"
                delays.setdefault(rule + source, []).append(np.inf if at is None else at - case.serving)
            for view, result in case.judge_from_outside():
                decided = result.decided_at if result.verdict is Verdict.REGRESSED else None
                delays.setdefault(view, []).append(decided.timestamp() - case.serving if decided else np.inf)
        print(f"\n{len(seeds)} releases with {name}: {passed} judged Good")
        for rule, seconds in sorted(delays.items()):
            detected = [delay for delay in seconds if delay < np.inf]
            median, p90 = np.quantile(detected or [np.nan], (0.5, 0.9))
            print(f"  {rule:24} {len(detected) / len(seconds):6.1%} detected, median {median:.0f} s, p90 {p90:.0f} s")


def to_time(seconds: float) -> datetime:
    """Convert a simulated time."""
    return datetime.fromtimestamp(seconds, UTC)


def parse_arguments(description: str | None, step: int) -> tuple[Noise, range, range, int]:
    """Return the noise, the seeds of the healthy cases and of each fault, and the scrape interval."""
    parser = argparse.ArgumentParser(description=description, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("directories", nargs="+", type=Path)
    parser.add_argument("--first-seed", type=int, default=2_000_000, help="seeds below 100,000 were used for tuning")
    parser.add_argument("--healthy", type=int, default=10_000)
    parser.add_argument("--faulty", type=int, default=500, help="cases for each fault")
    parser.add_argument("--scrape", type=int, choices=(15, 30, 60), default=step, help="scrape interval in seconds")
    args = parser.parse_args()
    noise, first = read_noise(args.directories), args.first_seed
    if not noise.load or not noise.latency:
        parser.error(f'the directories need series with a kind label in {_LOAD_KINDS}, and with quantile="0.5"')
    print(f"noise: {len(noise.load)} load series, {len(noise.latency)} latency series")
    return noise, range(first, first + args.healthy), range(first, first + args.faulty), args.scrape


def main() -> None:
    """Run the benchmark."""
    noise, healthy, faulty, step = parse_arguments(__doc__, STEP)
    report_healthy(noise, healthy, step)
    report_faulty(noise, faulty, step)


if __name__ == "__main__":
    main()
