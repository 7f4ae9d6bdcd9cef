"""A queue gets its true state whatever the scrape interval and its exporter's update period and delay.

Each seed draws an exporter, and takes one queue through a steady phase, a stall, a fix and an outage of the broker.
"""

import os
import random
from dataclasses import replace
from datetime import timedelta

import pytest

from incident_commander._facts.metrics.queues.discovery import discover_queues
from incident_commander._facts.metrics.workers.gather import build_symptom, read_history
from incident_commander._facts.metrics.workers.health import QueueState
from incident_commander._fixes.verification.service.queues import require_consumption
from incident_commander.api.incident import CheckResult
from incident_rehearsal._simulator.clock import EPOCH
from incident_rehearsal._simulator.dataplane.queue_exporters import (
    CLOUDWATCH_EXPORTER,
    YACE,
    KafkaExporter,
    QueueTotals,
    RabbitMQPlugin,
)
from incident_rehearsal._simulator.world import World
from tests.unit.facts.metrics.test_queue_bindings import profile, worker

SEEDS = sorted({*range(int(os.environ.get("QUEUE_SEEDS", "15"))), 44, 64, 69})
"""The last three read RabbitMQ's cached backlog during a drain and at its end."""
READINGS = 5


def draw_exporter(seed, rng):
    """Return the exporter, the settings that a ServiceProfile must repeat, and its update period and delay."""
    if seed % 5 == 4:
        refresh = rng.choice((5, 30, 60))
        return RabbitMQPlugin(refresh), {}, refresh, 0
    if seed % 5 < 2:
        commit, refresh = rng.choice((5, 20, 30, 45, 60, 120)), rng.choice((30, 60)) * (seed % 10 == 1)
        return KafkaExporter(commit, rng.choice((1, 1, 2, 3)), refresh), {}, commit + refresh, 0
    default = YACE if seed % 5 == 2 else CLOUDWATCH_EXPORTER
    exporter = default
    if seed >= 5:
        period = rng.choice((60, 300))
        exporter = replace(
            default,
            period_seconds=period,
            delay_seconds=rng.choice((0, 120, 600, 900)),
            refresh_seconds=default.refresh_seconds and rng.choice((60, 300)),
            keeps_timestamps=rng.random() < 0.5,
            statistic=rng.choice(("average", "maximum", "sum")),
        )
    declared = {"periodSeconds": exporter.period_seconds, "delaySeconds": exporter.delay_seconds} if seed >= 5 else {}
    period = max(exporter.period_seconds, exporter.refresh_seconds)
    return exporter, declared, period, exporter.delay_seconds + exporter.period_seconds


class Trial:
    def __init__(self, seed):
        rng = self.rng = random.Random(seed)
        self.exporter, declared, period, self.delay = draw_exporter(seed, rng)
        self.scrape, self.rate = rng.choice((10, 15, 20, 30, 60)), rng.choice((4, 10, 200))
        self.period = period + self.scrape
        self.objects = [profile(name="jobs", **declared)] if declared else []
        self.world = World(seed, rules=(), scrape_seconds=self.scrape, start=EPOCH + timedelta(seconds=rng.random()))
        self.capacity, self.is_up, self.published, self.consumed = 2 * self.rate, True, 0, 0
        self.exporter.install(self.world, {"namespace": "shop", "job": "exporter"}, "jobs", self.read_totals)
        self.world.clock.every(1, self.advance)
        self.began_at = None

    def read_totals(self):
        return QueueTotals(self.published - self.consumed, self.published, self.consumed) if self.is_up else None

    def advance(self):
        self.published += max(0, round(self.rng.gauss(self.rate, self.rate**0.5)))
        self.consumed = min(max(self.consumed, self.published - 2), self.consumed + self.capacity)

    async def read(self):
        metrics, now = self.world.metrics(), self.world.clock.now()
        (source,) = await discover_queues(metrics, worker(QUEUE="jobs"), self.objects, now, ())
        symptom = build_symptom(source, await read_history(metrics, source, self.began_at or now, now), now)
        return replace(symptom, fingerprint="alert")

    async def watch(self, seconds):
        """Return the symptom at random moments of a period."""
        start, symptoms = self.world.clock.now(), []
        for offset in [*sorted(self.rng.uniform(0, seconds) for _ in range(READINGS - 1)), seconds]:
            self.world.clock.advance_to(start + timedelta(seconds=offset))
            symptoms.append(await self.read())
        return symptoms


def list_states(symptoms):
    return {symptom.queue.state for symptom in symptoms}


def list_results(symptoms, written_at):
    verdicts = (require_consumption(None, [symptom], {"jobs"}, written_at) for symptom in symptoms)
    return [verdict.check.result if verdict else CheckResult.PASS for verdict in verdicts]


@pytest.mark.parametrize("seed", SEEDS)
async def test_the_state_does_not_depend_on_the_rhythm(seed):
    trial = Trial(seed)
    clock, case = trial.world.clock, f"{trial.exporter}, scraped every {trial.scrape} s, {trial.rate} messages/s"
    clock.advance(trial.delay + max(600, 8 * trial.period))
    steady = await trial.watch(2 * trial.period)
    assert list_states(steady) == {QueueState.STEADY}, case
    assert [s.queue.usual_rate for s in steady] == pytest.approx([trial.rate] * READINGS, rel=0.2), case

    # A harmful write must not pass on the steady samples from before it.
    trial.capacity, trial.began_at = 0, clock.now()
    early = await trial.watch(trial.delay + max(150, 5 * trial.period))
    assert CheckResult.PASS not in list_results(early, trial.began_at), case
    stalled = await trial.watch(600)
    assert {(s.queue.state, s.queue.is_lasting) for s in stalled} == {(QueueState.STALLED, True)}, case
    assert stalled[-1].is_ongoing(clock.now()), case
    earliest, latest = stalled[-1].onset
    hidden = 0 if trial.delay else trial.exporter.refresh_seconds  # No series shows how old a cached value is.
    assert earliest - hidden <= trial.began_at.timestamp() <= latest, case
    assert list_results(stalled, trial.began_at)[-1] is CheckResult.FAIL, case

    # A good fix must not fail on the stalled samples from before it.
    trial.capacity, fixed_at = round(1.5 * trial.rate), clock.now()
    assert list_results([await trial.read()], fixed_at) == [CheckResult.INCONCLUSIVE], case
    clock.advance(60 + trial.scrape)
    early = await trial.watch(trial.delay + 3 * trial.period)
    assert CheckResult.FAIL not in list_results(early, fixed_at), case
    draining = await trial.watch(600)
    assert list_states(draining) == {QueueState.CATCHING_UP}, case
    assert list_results(draining, fixed_at)[-1] is CheckResult.PASS, case

    trial.capacity = 10 * trial.rate
    assert all(state.is_served for state in list_states(await trial.watch(trial.delay + 600 + 2 * trial.period))), case
    trial.is_up = False
    clock.advance(trial.delay + 120 + 4 * trial.period)
    assert list_states([await trial.read()]) == {QueueState.BROKER_DOWN}, case
