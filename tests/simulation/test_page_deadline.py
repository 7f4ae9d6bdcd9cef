"""An outage without an applied fix pages within five minutes, and once, whatever the fix waits for."""

from datetime import timedelta

import pytest

from incident_commander.api import kinds
from incident_commander.api.incident import Phase
from incident_commander.api.policy import Mode
from incident_commander.api.reasons import Reason
from incident_rehearsal._campaign.generate import generate_trial
from incident_rehearsal._campaign.model import Fault, Inputs, SecondEvent, ServiceSpec, Trial
from incident_rehearsal._campaign.steps import Behave, Edit
from incident_rehearsal._campaign.workload import fail_probes
from incident_rehearsal._simulator.system import EXECUTOR, build_policy
from tests.simulation.test_campaign_regressions import run_without_violations
from tests.simulation.test_common_cause import Tenants
from tests.simulation.test_detection import CRASHING, Shop
from tests.simulation.test_template_jobs import Reversible


async def test_the_wait_for_a_canary_controller_pages_only_once_no_pod_serves():
    shop = Shop(kind="Rollout")
    pager = shop.system.destinations["pager"]
    aborts_late = Edit({"spec": {"progressDeadlineAbort": True, "progressDeadlineSeconds": 1200}})
    assert await shop.inject([aborts_late, *CRASHING], 320) == []
    (incident,) = await shop.inject([Behave(fail_probes(), scope="running")], 290)
    (page,) = pager.notices
    assert "0 of 2 pods" in page.message
    assert "the canary controller" in page.message
    assert not incident.status.execution.attempts


@pytest.mark.parametrize(("traits", "events"), [(["recreate"], ["Acting", "Escalated"]), ([], ["Acting"])])
async def test_a_stopped_executor_pages_early_only_if_capacity_is_lost(traits, events):
    shop = Shop(*traits)
    shop.system.engine.stop(EXECUTOR)
    await shop.inject(CRASHING, 290)
    assert shop.system.destinations["pager"].events == events
    (incident,) = await shop.wait(120)
    assert (incident.status.phase, shop.system.destinations["pager"].events) == (Phase.EXECUTING, events)


async def test_a_silence_defers_the_page():
    shop = Shop("recreate")
    shop.system.engine.stop(EXECUTOR)
    await shop.inject(CRASHING, 60)
    shop.world.alertmanager.silences = [{"namespace": "shop"}]
    await shop.wait(260)
    assert not shop.system.destinations["pager"].open
    shop.world.alertmanager.silences = []
    await shop.wait(60)
    assert shop.system.destinations["pager"].open
    assert shop.system.incidents()[0].status.attention.detail.wait.startswith("no fix is in effect yet")


async def test_a_release_that_crashes_during_a_job_is_paged_at_once_and_fixed_afterwards():
    database = Reversible(after_fix=9, seconds=700.0)
    await database.wait(300)
    plan = (await database.leak()).plan
    approval = {"approver": "ana", "decision": "Approve", "planDigest": plan.digest}
    database.decide(database.system.incidents()[0], approval=approval)
    await database.wait(330)
    released_at = database.world.clock.now()
    database.web.roll_out(tag="2")
    await database.wait(500)
    (incident,) = database.system.incidents()
    (page,) = (entry for entry in incident.status.timeline if entry.reason == Reason.FIX_OVERDUE)
    assert timedelta() < page.at - released_at < timedelta(minutes=5)
    assert "Diagnosis: container web" in page.message
    assert incident.status.action == "RollbackRollout", incident.status.message


async def test_an_approval_request_outlasts_the_pause_between_two_hangs():
    tenants = Tenants([""])
    tenants.world.edit(kinds.REMEDIATION_POLICY, None, "rehearsal", spec=build_policy(Mode.APPROVE).spec.to_json())
    await tenants.system.engine.run(seconds=700)
    for _ in range(2):
        await tenants.run_outage(["alpha"], 350)
        await tenants.run_outage([], 150)
    assert [notice.event for notice in tenants.inboxes["chat"].notices] == ["ApprovalRequired"]


def test_a_release_that_breaks_a_verification_pages_once():
    service = ServiceSpec("billing", "reviews", replicas=2, traits=("recreate", "env-config"))
    release = SecondEvent("late-crashing-release", service.key, "AwaitingApproval", 120)
    trial = Trial(910023, (service,), (Fault("grown-working-set", service.key, 693),), second_events=(release,))
    trace = run_without_violations(trial)
    assert "CauseFound: CrashAfterRollout" in trace
    assert trace.count("AlertReceived") == 1


def test_stable_pods_that_hang_beside_a_failing_canary_are_a_new_failure():
    service = ServiceSpec("shop", "cart", "Rollout", 3)
    hang = SecondEvent("deadlock", service.key, "Diagnosing", 60)
    trial = Trial(22, (service,), (Fault("failing-canary", service.key, 698),), second_events=(hang,))
    assert "FailureChanged" in run_without_violations(trial)


@pytest.mark.parametrize(
    "seed",
    [930022, 930041, 930073, 930124, 9400015],
    ids=[
        "old-pods-fail-requests-beside-a-crashing-release",
        "a-caller-breaks-after-the-fix-of-its-dependency",
        "a-slow-alert-joins-a-total-outage",
        "the-remaining-pods-hang-during-an-approval",
        "errors-that-only-the-alert-shows-become-a-total-outage",
    ],
)
def test_a_second_fault_pages_in_time_and_once(seed):
    run_without_violations(generate_trial(seed, Inputs()))
