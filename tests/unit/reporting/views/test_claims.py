"""The verdicts in an Incident's text agree with its figures and times, on seeded measurements."""

import random
import re
from dataclasses import replace
from datetime import timedelta
from functools import cache

import pytest

from incident_agents._diagnosis.attribution.request_facts import describe_late_change
from incident_commander._facts.changes.edits import Interval
from incident_commander._facts.changes.workload_changes import Change
from incident_commander._facts.metrics.symptoms.symptom import Quantity, Symptom
from incident_commander._fixes.verification.observation import WORKLOAD_HEALTHY, Observation
from incident_commander._fixes.verification.service.harm import ServiceReason, build_service_check
from incident_commander._fixes.verification.service.served import ServedReason, build_served_check
from incident_commander._fixes.verification.symptom import FixTimes, judge_symptoms
from incident_commander._reporting.summary import summarise
from incident_commander.api.incident import Check, CheckResult, Phase, StepOutcome
from incident_commander.api.plan import VerificationPlan
from tests.unit.facts.changes.test_change_sets import build, write
from tests.unit.processes.coordinator.board import NOW, Board, executed, later
from tests.unit.reporting.views.summary_rules import check_claims, read_text

SEEDS, WINDOW = range(120), 600
REQUESTS = (
    None,
    build_service_check(ServiceReason.BETTER, "Deployment/web responds faster"),
    build_served_check(CheckResult.PASS, ServedReason.NOTHING_FAILED, "no request fails"),
)


def draw_symptom(rng, name):
    """Return 20 normal and 5 bad minutes, followed by a line between two random levels."""
    bad = rng.choice((0.2, 0.5, 1))
    first, last = (rng.choice((0, bad / 3, bad * 0.996, bad, 1)) for _ in range(2))
    last = rng.choice((first, last))
    values = [0] * 80 + [bad] * 20 + [first + (last - first) * n / 39 for n in range(40)]
    quantity, sign = rng.choice(((Quantity.ERROR_RATIO, 1), (Quantity.AVAILABILITY, -1)))
    points = [(NOW.timestamp() + 15 * (n - 99), v if sign > 0 else 1 - v) for n, v in enumerate(values)]
    traffic = [(at, 10) for at, _ in points] if sign > 0 else None
    return Symptom(name, name, name, quantity, sign, 0.05 if sign > 0 else 0.95, 15, 60, points, traffic)


@cache
def start_verification():
    board = Board()
    board.voting()
    board.step(vote_envelopes=board.ballots(6))
    executed(board, StepOutcome.APPLIED)
    board.step()
    return board.status


@cache
def verify(seed):
    """Return the Incident after the verdict on random series, pods and requests."""
    rng, board = random.Random(seed), Board(status=start_verification())
    symptoms = [draw_symptom(rng, f"alert-{n}") for n in range(rng.randint(1, 2))]
    verdict = judge_symptoms(symptoms, VerificationPlan(window_seconds=WINDOW), FixTimes(NOW, NOW, NOW), later(WINDOW))
    pods = Check(name=WORKLOAD_HEALTHY, result=CheckResult.PASS, message="2 of 2 pods are ready")
    observation = Observation((pods, verdict.check, *filter(None, [rng.choice(REQUESTS)])))
    for seconds in (WINDOW, WINDOW + 1):
        board.step(board.seen_after(), now=later(seconds), observation=observation)
    assert board.status.phase is not Phase.VERIFYING
    return board.incident


def test_a_verdict_agrees_with_its_figures():
    for seed in SEEDS:
        check_claims(verify(seed))


@pytest.mark.parametrize("words", ["fix helped", "no better than before", "did not help", "did no harm", "is verified"])
def test_the_seeds_reach_each_verdict(words):
    assert any(words in read_text(verify(seed)) for seed in SEEDS)


@pytest.mark.parametrize("claim", ["the fix helped", "the change did no harm", "the target is healthy"])
def test_a_false_claim_is_noticed(claim):
    unchanged = next(i for i in map(verify, SEEDS) if "did not help" in summarise(i).done)
    with pytest.raises(AssertionError):
        check_claims(unchanged.model_copy(update={"status": unchanged.status.model_copy(update={"message": claim})}))


def test_a_symptom_began_before_a_change_only_if_the_reported_times_say_so():
    for rng in map(random.Random, SEEDS):
        symptom, at = draw_symptom(rng, "alert"), NOW + timedelta(seconds=rng.randint(-600, 0))
        loaded_at = at + timedelta(seconds=rng.choice((0, 400)))
        effective = rng.choice(((), (Interval(loaded_at, loaded_at),)))
        change = Change((replace(write(build("web"), 0, "helm"), at=at, effective=effective),))
        if (began := re.search(r" at (\d\d:\d\d)Z", symptom.describe())) and began[1] != f"{at:%H:%M}":
            assert ("began before" in describe_late_change(symptom, change)) is (began[1] < f"{at:%H:%M}")
