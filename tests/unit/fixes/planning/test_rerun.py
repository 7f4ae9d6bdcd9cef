"""The built-in runbook for a CronJob that has failed: run again where its owners allow that."""

import pytest

from incident_commander._facts.snapshot.evidence import build_target_ref
from incident_commander._fixes.planning.runbooks import builtin_runbooks
from incident_commander.api.causes import Cause
from tests.unit.fixes.actions.jobs import cron_job
from tests.unit.fixes.planning.case import find, hypothesis, incident, policy, situation, situations

ONE_FAILURE = 70


@pytest.mark.parametrize(("rerun", "first"), [("allowed", "rerun-failed-cron-job"), ("", "escalate-cron-job")])
def test_a_nightly_job_does_not_have_to_fail_a_second_night(rerun, first):
    nightly = cron_job(rerun=rerun)
    facts = {"job": "report-1", "failure": "BackoffLimitExceeded"}
    found = find(
        *builtin_runbooks(),
        incident=incident(nightly),
        hypotheses=[hypothesis(Cause.CRON_JOB_FAILING, ONE_FAILURE, object=build_target_ref(nightly), facts=facts)],
        situations=situations(situation(nightly)),
        policy=policy(actions=["RunJob"]),
    )
    assert found.plans[0].runbook == first
    assert ("NotRerunnable" in found.message) is (not rerun)
