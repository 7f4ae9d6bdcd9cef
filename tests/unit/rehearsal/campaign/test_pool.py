"""Process isolation of trials."""

import itertools
import multiprocessing
from contextlib import closing

from incident_rehearsal._campaign import pool
from incident_rehearsal._campaign.model import Trial
from tests.unit.rehearsal.campaign.workers import DIES, HANGS, RAISES, misbehave


def run(seeds, jobs=1, timeout_seconds=600):
    with closing(pool.TrialPool(misbehave, jobs, timeout_seconds)) as workers:
        return {result.seed: result for result in workers.run_trials(map(Trial, seeds))}


def test_crashes_fail_only_their_own_trial():
    results = run([RAISES, DIES, 10, 11], jobs=2)
    assert "KeyError at workers.py" in results[RAISES].violations[0].message
    assert "exited with code 7" in results[DIES].violations[0].message
    assert results[10].violations == results[11].violations == ()


def test_hung_trial_is_killed():
    before = set(multiprocessing.active_children())
    assert run([HANGS], timeout_seconds=0.01)[HANGS].violations[0].invariant == pool.TRIAL_TIMED_OUT
    assert set(multiprocessing.active_children()) <= before


def test_workers_are_reused_and_then_replaced(monkeypatch):
    monkeypatch.setattr(pool, "MAX_TRIALS_PER_WORKER", 2)
    first, second, third = (result.trace for result in run([10, 11, 12]).values())
    assert first == second != third


def test_cancelling_drops_running_trials_and_takes_no_more():
    seeds, finished = itertools.count(HANGS), []
    with closing(pool.TrialPool(misbehave, 2, 600)) as workers:
        for result in workers.run_trials(map(Trial, seeds), lambda: bool(finished)):
            finished.append(result.seed)
    assert (finished, next(seeds)) == ([HANGS + 1], HANGS + 2)
