"""A fix needs approval if the failure's timing or errors point elsewhere, or if it activates a pending edit."""

import pytest

from incident_commander._fixes.planning.approval.onset import find_dependency_conflict, find_onset_conflict
from incident_commander._fixes.planning.blast_radius import explain_pending_config
from incident_commander.api.causes import Cause
from incident_commander.api.onset import Onset
from incident_commander.api.plan import ActionName, BlastRadius
from incident_commander.api.statement import Hypothesis
from tests.unit.fixes.guards.scene import scene

RESTART = scene().plan
ROLLBACK = RESTART.model_copy(
    update={"steps": [RESTART.steps[0].model_copy(update={"action": ActionName.ROLLBACK_ROLLOUT})]}
)


def diagnose(**facts):
    return Hypothesis(cause=Cause.APP_NOT_ANSWERING, confidence=90, summary="", facts=facts)


@pytest.mark.parametrize(
    ("plan", "onset", "needs_approval"),
    [
        (ROLLBACK, Onset.BEFORE_CHANGE, True),
        (ROLLBACK, Onset.AFTER_LONG_RUN, True),
        (ROLLBACK, Onset.AFTER_SHORT_RUN, False),
        (RESTART, Onset.AFTER_LONG_RUN, False),
    ],
)
def test_a_failure_that_did_not_begin_with_the_release_is_not_rolled_back_automatically(plan, onset, needs_approval):
    assert bool(find_onset_conflict(plan, diagnose(failureOnset=onset))) is needs_approval


@pytest.mark.parametrize(
    ("plan", "facts", "needs_approval"),
    [
        (ROLLBACK, {"failureOnset": Onset.AFTER_SHORT_RUN}, True),
        (ROLLBACK, {}, False),
        (RESTART, {}, True),
        (RESTART, {"changedSinceStart": "ConfigMap/app"}, False),
    ],
)
def test_an_unreachable_dependency_speaks_against_new_pods_with_the_same_address(plan, facts, needs_approval):
    assert bool(find_dependency_conflict(plan, diagnose(unreachableHost="db", **facts))) is needs_approval


def test_activating_a_pending_edit_needs_approval():
    assert explain_pending_config(BlastRadius()) is None
    assert "edits" in explain_pending_config(BlastRadius(pending_config=["ConfigMap/app"]))
