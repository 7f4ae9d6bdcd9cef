"""The classification of a queue from its intervals, and the verdicts that rest on it."""

from dataclasses import replace
from datetime import UTC, datetime, timedelta

import pytest

from incident_commander._facts.metrics.queues.counts import QueueInterval
from incident_commander._facts.metrics.requests.catalogue import FAMILIES
from incident_commander._facts.metrics.requests.counts import Interval
from incident_commander._facts.metrics.requests.sources import build_source
from incident_commander._facts.metrics.service.history import RequestSeries, ServiceHistory, WorkloadHistory
from incident_commander._facts.metrics.symptoms.recording import decode_symptoms, encode_symptoms
from incident_commander._facts.metrics.symptoms.symptom import Quantity, Symptom
from incident_commander._facts.metrics.workers.flows import assess_queue
from incident_commander._facts.metrics.workers.health import QueueState
from incident_commander._facts.releases.queues import judge_queues
from incident_commander._facts.releases.release import Release
from incident_commander._fixes.verification.service.harm import Change
from incident_commander._fixes.verification.service.queues import excuse_slowdowns, require_consumption
from incident_commander.api.effect import WorkloadState
from incident_commander.api.meta import TargetRef

NORMAL, STALL = [(120, 120)] * 8, [(120, 0)] * 4


def at(seconds):
    return datetime.fromtimestamp(seconds, UTC)


def build(steps, backlog=2):
    """Each step has the messages that are published, consumed and, optionally, dropped in 30 s."""
    intervals = [QueueInterval(0, backlog)]
    for published, consumed, *dropped in steps:
        backlog += published - consumed - sum(dropped)
        intervals.append(QueueInterval(30 * len(intervals), backlog, consumed, published, seconds=30))
    return intervals


def assess(steps, backlog=2):
    return assess_queue("orders", build(steps, backlog), 30 * len(steps))


def to_symptom(health, fingerprint="alert"):
    return Symptom(fingerprint, "m", "m", Quantity.SHORTFALL, 1, 0.1, 30.0, 60.0, ((0, 0),), queue=health)


@pytest.mark.parametrize(
    ("steps", "state"),
    [
        ([(120, 112), (120, 128)], QueueState.STEADY),
        ([(0, 0)] * 4, QueueState.STEADY),
        (STALL, QueueState.STALLED),
        ([(120, 0, 120)] * 4, QueueState.STALLED),  # dead-lettered
        ([*STALL, (120, 0, 400)], QueueState.STALLED),  # purged
        ([*STALL, (0, 0), (0, 0)], QueueState.STALLED),  # the producers gave up
        ([(120, 60)] * 4, QueueState.SLOWED),
        ([(120, 60)] * 6 + [(0, 60)] * 3, QueueState.SLOWED),  # shrinks only because the producers stopped
        ([(600, 180)] * 4, QueueState.OUTPACED),
        ([(5000, 90)] + [(120, 90)] * 5, QueueState.OUTPACED),  # a batch of slower messages
        ([*STALL, (120, 180)], QueueState.CATCHING_UP),
        ([(60, 20), (0, 0), (0, 0)], QueueState.BROKER_DOWN),
    ],
)
def test_state(steps, state):
    assert assess([*NORMAL, *steps]).state is state


def test_a_standing_backlog_is_normal():
    assert assess([*NORMAL, (60, 40), (40, 60)], backlog=500).state is QueueState.STEADY


def test_missing_series_and_rare_messages_are_no_failure_of_the_worker():
    intervals = build([*NORMAL, *STALL])
    assert assess_queue("orders", [replace(i, consumed=None) for i in intervals], 360).state is QueueState.UNKNOWN
    assert assess_queue("orders", intervals, 600).state is QueueState.BROKER_DOWN
    assert assess(STALL).state is QueueState.UNKNOWN
    assert assess([(1, 1)] * 8 + [(20, 0), (0, 0), (1, 0)]).state is QueueState.UNKNOWN


def test_a_restart_or_a_usual_pause_is_not_lasting():
    assert assess([*NORMAL, *STALL[:3]]).is_lasting
    assert not assess([*NORMAL, (120, 90), (120, 0), (120, 30)]).is_lasting
    cycle = [*STALL, (120, 600)]
    assert not assess([*NORMAL, *cycle, *cycle, *STALL]).is_lasting


@pytest.mark.parametrize(
    ("steps", "fingerprint", "written_at", "reason"),
    [
        ([*STALL, (120, 180)], "alert", 300, None),
        (STALL * 2, "alert", 300, "Unchanged"),
        ([*STALL, (0, 0, 482), (0, 0)], "alert", 300, "Unknown"),
        (STALL, "", 240, "Worse"),
        ([(0, 0)] * 4, "", 240, None),
        ([(600, 180)] * 4, "", 240, None),
    ],
)
def test_a_fix_needs_consumption(steps, fingerprint, written_at, reason):
    verdict = require_consumption(None, [to_symptom(assess([*NORMAL, *steps]), fingerprint)], set(), at(written_at))
    assert (verdict and verdict.check.reason) == reason


def test_a_diagnosed_queue_without_series_is_inconclusive():
    assert require_consumption(None, [], {"orders"}, at(0)).check.result == "Inconclusive"


@pytest.mark.parametrize(("seconds", "failures", "is_excused"), [(0.3, 0, True), (2, 0, False), (0.05, 30, False)])
def test_only_a_slight_slowdown_is_excused(seconds, failures, is_excused):
    source = build_source(FAMILIES[0], FAMILIES[0].identities[0], "shop", "api")
    before = [Interval(end, "", 300, 0, 15, 300) for end in range(30, 301, 30)]
    after = [Interval(end, "", 300, failures, 300 * seconds, 300) for end in range(330, 601, 30)]
    ref = TargetRef(api_version="apps/v1", kind="Deployment", namespace="shop", name="api")
    pods = WorkloadState(workload=ref, desired=1, serving=1, updated_serving=1)
    history = ServiceHistory(
        at(600), WorkloadHistory(pods), [WorkloadHistory(pods, [RequestSeries(source, before + after)])]
    )
    assert (not excuse_slowdowns(history, Change(at(300), at(330))).callers) is is_excused


@pytest.mark.parametrize(
    ("steps", "verdict"),
    [
        (STALL, "Regressed"),
        (NORMAL, "Pending"),
        (NORMAL * 2, "Good"),
        (NORMAL + STALL, "Pending"),
        ([(0, 0)] * 30, "NotJudged"),
    ],
)
def test_release_verdict(steps, verdict):
    release = Release(workload={}, at=at(240), completed_at=at(260))
    assert (
        judge_queues(release, [assess([*NORMAL, *steps])], release.at + timedelta(seconds=30 * len(steps))).verdict
        == verdict
    )


def test_a_release_does_not_pass_on_late_samples_from_before_it():
    late = [replace(interval, delay_seconds=660) for interval in build(NORMAL * 2)]
    release = Release(workload={}, at=at(500), completed_at=at(520))
    assert judge_queues(release, [assess_queue("orders", late, 900)], at(900)).verdict == "Pending"


def test_rare_bursts_do_not_delay_the_recognition_of_a_stall():
    assert assess(([(0, 0)] * 9 + [(600, 600)]) * 6 + [(600, 0), (0, 0), (1, 0)]).is_lasting


def test_a_bundle_retains_the_state():
    symptom = to_symptom(assess([*NORMAL, *STALL]))
    assert decode_symptoms(list(encode_symptoms([symptom])))[0].queue == symptom.queue
