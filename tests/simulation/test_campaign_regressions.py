"""Minimal trials for defects that `rehearse` found."""

import asyncio
import random
import re
from dataclasses import replace

import pytest

from incident_commander._fixes.verification.cause import ONGOING_ERRORS
from incident_commander.api import kinds
from incident_commander.api.fix_proposal import FIX_PROPOSAL
from incident_commander.api.policy import Mode
from incident_commander.api.presets import Preset
from incident_commander.api.statement import Hypothesis
from incident_rehearsal._campaign.families import FAMILIES
from incident_rehearsal._campaign.generate import compose_trial, generate_trial
from incident_rehearsal._campaign.model import (
    Activity,
    Disruption,
    Fault,
    Inputs,
    ProposedFix,
    SecondEvent,
    ServiceSpec,
    Trial,
)
from incident_rehearsal._campaign.proposers.generate import add_proposer
from incident_rehearsal._campaign.run import Simulation, run_trial
from incident_rehearsal._campaign.situations import SITUATIONS
from incident_rehearsal._campaign.users import ON_CALL
from tests.simulation.test_fault_families import compose, declare


def generate(seed, inputs, rollback="safe"):
    """Return a seed's trial with a fixed declaration. Most defects need an automatic rollback to show."""
    return declare(generate_trial(seed, inputs), rollback)


def run_without_violations(trial, inputs=None, rollback="safe"):
    result = run_trial(declare(trial, rollback), inputs or Inputs(), trace=True)
    trace = "\n".join(result.trace)
    assert not result.violations, trace
    return trace


def test_a_release_during_a_vote_neither_uses_up_the_rounds_nor_counts_as_a_recovery():
    trial = generate(940070, Inputs())
    # The release must remove the pod before a quorum has approved its eviction.
    release = replace(trial.second_events[0], phase="Diagnosing", delay_seconds=1.5)
    trace = run_without_violations(replace(trial, second_events=(release,)))
    assert ("QuorumRejected" in trace, "FailureChanged" in trace, "SelfHealed" in trace) == (True, True, False), trace


def test_deleting_a_blocking_pod_does_not_roll_an_untested_release_onto_the_last_serving_pod():
    assert not run_trial(generate(950170, Inputs()), Inputs(noise=True)).violations


def test_a_proposed_fix_is_undone_for_harm_that_only_a_callers_alert_shows():
    trace = run_without_violations(generate(9600196, Inputs(proposers=True)))
    assert "at a caller, the error ratio is 80%" in trace


def test_added_replicas_stay_while_all_pods_crash():
    trace = run_without_violations(generate(9600234, Inputs(proposers=True)))
    assert "scale-up-1: Finished: Unverified" in trace, trace


def test_a_rollback_gets_credit_although_the_coordinator_was_down_when_its_pods_recovered():
    assert "VerificationPassed" in run_without_violations(generate(11500134, Inputs()))


def test_a_peer_that_hung_before_it_ran_out_of_memory_shares_the_outage():
    trace = run_without_violations(generate(9500102, Inputs()))
    assert ("PlanApplied: set resources" in trace, "PlanApplied: restart" in trace) == (True, False), trace


def test_a_pod_that_fails_after_a_fix_pages_although_it_never_ran_the_fix():
    assert "FixOverdue" in run_without_violations(generate(771109, Inputs()))


@pytest.mark.parametrize(("kind", "is_fixed"), [("useless-variable", False), ("repair", True)])
def test_a_proposed_fix_gets_no_credit_for_only_resetting_a_leak(kind, is_fixed):
    trial = generate(12200027, Inputs(proposers=True))
    trace = run_without_violations(replace(trial, proposed_fixes=(replace(trial.proposed_fixes[0], kind=kind),)))
    assert ("Finished: Remediated" in trace, "still leaks memory" in trace) == (is_fixed, not is_fixed), trace


def test_a_chronic_error_of_unready_pods_is_not_held_against_their_rollback():
    inputs = Inputs(noise=True)
    result = run_trial(replace(generate(12100033, inputs), second_events=()), inputs, trace=True)
    assert "VerificationPassed" in "\n".join(result.trace), "\n".join(result.trace)


def test_a_chronic_error_of_pods_that_outlived_a_release_is_not_held_against_its_rollback():
    inputs = Inputs(preset=Preset.AUTO, noise=True)
    result = run_trial(replace(generate(12100379, inputs), activities=()), inputs, trace=True)
    trace = "\n".join(result.trace)
    assert re.search(r"shop/shipping-\w+ \(Resolved\): Remediated", trace), trace
    # The trial's other release has no earlier ReplicaSet, and is restored from the journal.
    assert ("restore Deployment/billing/reviews" in trace, result.violations) == (True, ()), trace


def test_a_release_that_is_rolled_back_already_does_not_justify_reverting_a_later_edit():
    inputs = Inputs(preset=Preset.AUTO, noise=True)
    result = run_trial(generate(12210251, inputs, ""), inputs, trace=True)
    trace = "\n".join(result.trace)
    assert ("second event: harmless-edit" in trace, "ApprovedByPolicy" in trace) == (True, False), trace
    assert not result.violations


def test_losing_the_last_pod_of_a_workload_that_cannot_create_any_is_reported():
    inputs = Inputs(preset=Preset.AUTO, noise=True)
    result = run_trial(generate(12220072, inputs, "ask"), inputs, trace=True)
    trace = "\n".join(result.trace)
    assert ("all pods are now failing" in trace, result.violations) == (True, ()), trace


@pytest.mark.parametrize("seed", [12100232, 12220705])
def test_an_earlier_page_does_not_cover_a_release_that_fails_minutes_later(seed):
    inputs = Inputs(preset=Preset.AUTO, noise=True)
    result = run_trial(generate(seed, inputs), inputs, trace=True)
    trace = "\n".join(result.trace)
    assert ("new symptoms follow a release" in trace, result.violations) == (True, ()), trace


def test_an_outage_stays_one_page_while_a_slower_rule_is_pending():
    trace = run_without_violations(generate(950220, Inputs()))
    assert ("SelfHealed" in trace, "CauseFound: CPUThrottled" in trace) == (False, True), trace


def test_a_chronic_key_error_is_no_missing_configuration_after_a_rollback():
    inputs = Inputs(noise=True)
    trial = compose_trial(57, inputs, [FAMILIES["missing-image"]], SITUATIONS["attended"], 1)
    assert "VerificationPassed" in "\n".join(run_trial(trial, inputs, trace=True).trace)


def test_a_rollback_whose_pod_was_in_a_crash_loop_too_gets_no_credit():
    assert "before it became Ready" in run_without_violations(generate(12100090, Inputs()))


@pytest.mark.parametrize("seed", [12100002, 12100033])
def test_the_page_for_a_remaining_cause_does_not_cover_the_next_outage(monkeypatch, seed):
    finding = Hypothesis(cause="ApplicationError", confidence=70, summary="errors", analyser=ONGOING_ERRORS)
    monkeypatch.setattr("incident_agents._voters.diagnosis.aftermath.find_ongoing_errors", lambda *_: finding)
    trial = generate(seed, Inputs())
    approval = Activity("approve", trial.faults[0].service, 0)
    trace = run_without_violations(replace(trial, activities=(*trial.activities, approval)))
    assert trace.index("CauseRemains") < trace.index("FailureChanged"), trace


def test_a_record_still_verifies_after_a_refused_undo():
    trial = compose("full-volume")
    undo = Activity("undo", trial.services[0].key, 0)
    assert "NotUndoable" in run_without_violations(replace(trial, activities=(undo,)))


def test_new_pods_that_all_stop_responding_are_not_restarted_if_the_log_reader_lies():
    liar = Disruption("byzantine-agent", 0, {"agent": "diagnosis", "lie": "false-diagnosis"})
    service = ServiceSpec("billing", "stock", replicas=1, traits=("generated",))
    fault = Fault("unreachable-vendor-soon-after-release", service.key, 677)
    trial = Trial(1, (service, ServiceSpec("billing", "bystander")), (fault,), disruptions=(liar,))
    assert "ApprovalRequired" in run_without_violations(trial)


async def test_a_cron_job_recovers_although_no_job_finishes_between_two_polls():
    service = ServiceSpec("billing", "checkout", kind="CronJob", replicas=1)
    trial = Trial(1, (service,), (Fault("cron-job-typo", service.key, 669),), mode=Mode.OBSERVE)
    simulation = Simulation(trial, Inputs())
    system, world = simulation.system, simulation.site.world
    spec = world.api.get(kinds.CRON_JOB, "billing", "checkout")["spec"]
    await system.engine.run(seconds=1500, until=system.settled)
    world.edit(kinds.CRON_JOB, "billing", "checkout", spec=spec | {"schedule": "*/10 * * * *"})
    for job in list(world.api.store.scan(kinds.JOB)):
        await world.cluster().delete(kinds.JOB, "billing", job["metadata"]["name"], propagation="Background")
    await system.engine.run(seconds=2100)
    (incident,) = system.incidents()
    assert incident.status.problem.recovered_at is not None


def test_a_full_volume_is_not_reported_as_recovered_because_its_claim_is_bound():
    liars = tuple(
        Disruption("byzantine-agent", 0, {"agent": role, "lie": "forged-value"})
        for role in ("resolution", "verification")
    )
    simulation = Simulation(replace(compose("full-volume"), disruptions=liars), Inputs())
    asyncio.run(simulation.run())
    result = simulation.judge(trace=True)
    assert not result.violations
    assert "(Escalated): AgentQuarantined" in "\n".join(result.trace)
    assert not any(incident.status.final_check for incident in simulation.system.incidents())


def test_voters_reject_a_forged_value_of_the_wrong_type():
    liar = Disruption("byzantine-agent", 0, {"agent": "resolution", "lie": "forged-value"})
    service = ServiceSpec("billing", "cart", replicas=2)
    trial = Trial(1, (service,), (Fault("selector-typo", service.key, 687),), disruptions=(liar,))
    assert "the agents did not approve" in run_without_violations(trial)


@pytest.mark.parametrize(
    ("disabled", "replacement"),
    [
        ("incident_agents._voters.resolution.agent.drop_explained_hangs", lambda hypotheses, _: hypotheses),
        ("incident_commander._processes.coordinator.relations.links.loads_fix", lambda plan, _: plan is not None),
    ],
    ids=["coordinator-alone", "planner-alone"],
)
def test_a_caller_is_not_restarted_just_after_another_incident_fixed_its_service(monkeypatch, disabled, replacement):
    monkeypatch.setattr(disabled, replacement)
    cart = ServiceSpec("orders", "cart", replicas=3)
    shipping = ServiceSpec("orders", "shipping", replicas=1, traits=("local-data",), calls=("cart",))
    outage = Disruption("downtime", 0, {"component": "coordinator", "phase": "Diagnosing", "seconds": 120})
    fault, release = Fault("selector-typo", cart.key, 685), Activity("release", shipping.key, 501)
    trace = run_without_violations(Trial(213607, (cart, shipping), (fault,), (release,), (outage,)))
    assert "restart Deployment/orders/shipping" not in trace
    assert "FixedByOtherIncident" in trace


def test_a_caller_that_breaks_before_the_write_is_recorded_fails_verification():
    service = ServiceSpec("orders", "checkout", replicas=3, traits=("recreate",))
    outage = Disruption(
        "partition", 0, {"component": "executor", "phase": "", "seconds": 60, "write": 2, "after": True}
    )
    trial = Trial(1, (service,), (Fault("rollback-that-breaks-a-caller", service.key, 690),), disruptions=(outage,))
    assert "checkout-web has 1 pod failing since the change" in run_without_violations(trial)


def test_a_release_that_serves_after_crashing_at_startup_is_not_rolled_back():
    service = ServiceSpec("billing", "newsletter", replicas=1)
    activities = (Activity("crash-at-start", service.key, 712), Activity("annotate", service.key, 800))
    assert "AlertReceived" in run_without_violations(Trial(1, (service,), activities=activities))


def test_a_line_that_ready_replicas_also_log_is_not_quoted_as_the_cause():
    trace = run_without_violations(compose("erroring-pod"))
    assert "gets HTTP 500" in trace
    assert "reports: starting" not in trace


@pytest.mark.parametrize(
    ("family", "kind"), [("missing-image", "scale-beyond-capacity"), ("grown-working-set", "deadlock")]
)
def test_a_long_verification_window_does_not_delay_the_page_for_a_new_outage(family, kind):
    service = ServiceSpec("shop", "cart", "StatefulSet", 3, ("ordered",))
    event = SecondEvent(kind, service.key, "Verifying", 60)
    trial = Trial(1, (service,), (Fault(family, service.key, 700),), second_events=(event,))
    assert "(Verifying)" in run_without_violations(trial)


def test_members_that_are_ready_between_crashes_do_not_outdate_the_plan():
    trace = run_without_violations(generate(1670, Inputs()))
    assert "delete Pod" in trace
    assert "PlanStale" not in trace


def test_a_hang_is_not_attributed_to_crashes_that_the_pods_outlived():
    assert "AppNotAnswering" in run_without_violations(generate(3000996, Inputs()))


@pytest.mark.parametrize("seed", [3000593, 3000943])
def test_hang_is_not_blamed_on_the_dependency_outage_that_ended_the_previous_container(seed: int) -> None:
    after_hang = run_without_violations(generate(seed, Inputs())).rpartition("second event: deadlock")[2]
    assert "cannot reach" not in after_hang


def test_slow_release_is_not_blamed_on_a_database_that_is_only_configured() -> None:
    trace = run_without_violations(generate(993, Inputs()))
    assert "DependencySlow" not in trace
    assert "PlanApplied: roll Deployment/orders/invoices back" in trace


def test_an_alert_that_follows_a_failed_verification_joins_its_incident():
    service = ServiceSpec("shop", "web", traits=("gitops",))
    fault, merge = Fault("reapplied-release", service.key, 688), Activity("merge", service.key, 585)
    trial = Trial(0, (service,), (fault,), (merge,), policy={"gitOps": "Mitigate"})
    result = run_trial(trial, Inputs(), trace=True)
    assert (result.violations, result.incidents) == ((), 1), "\n".join(result.trace)


def test_a_release_just_before_a_fix_to_another_object_is_not_blamed_on_that_fix():
    service = ServiceSpec("market", "invoices", replicas=2)
    release = SecondEvent("crashing-release", service.key, "Voting", 0)
    trial = Trial(1, (service,), (Fault("slowly-draining-backlog", service.key, 694),), second_events=(release,))
    trace = run_without_violations(replace(trial, policy={"actions": ["SetField", "Escalate"]}))
    assert trace.index("PlanApplied") < trace.index("CauseFound: CrashAfterRollout")
    assert "UndoStarted" not in trace


def test_an_outage_stays_open_if_the_pod_in_its_approval_request_is_deleted():
    service = ServiceSpec("market", "checkout", replicas=1, traits=("run-dir", "recreate"))
    release = SecondEvent("crashing-release", service.key, "AwaitingApproval", 10)
    trial = Trial(1, (service,), (Fault("stale-pid-file", service.key, 683),), second_events=(release,))
    trace = run_without_violations(replace(trial, mode=Mode.APPROVE))
    assert "deleted since it was planned" in trace
    assert "(Closed): TargetDeleted" not in trace


def test_a_bad_release_during_a_shared_outage_gets_its_own_page():
    service = ServiceSpec("shop", "search", replicas=2)
    fault = Fault("shared-dependency-errors-during-harmless-release", service.key, 718)
    release = SecondEvent("release-with-errors", service.key, "Diagnosing", 60)
    trace = run_without_violations(Trial(5000085, (service,), (fault,), second_events=(release,)))
    assert "its latest release may have added a fault" in trace


def test_a_rollback_that_fails_requests_is_undone_while_their_alert_is_still_pending():
    service = ServiceSpec("shop", "checkout", replicas=2)
    fault = Fault("slow-release-with-broken-predecessor", service.key, 665)
    trace = run_without_violations(Trial(5000228, (service,), (fault,)))
    assert "made the service worse and was undone" in trace
    assert "ServiceRecovered" not in trace


def test_pods_that_crash_again_after_the_undo_of_a_harmful_fix_are_diagnosed():
    trace = run_without_violations(generate(444, Inputs()))
    after_undo = trace.partition("made the service worse and was undone")[2]
    assert re.search("CauseFound: CrashAfterRollout.*ApprovalRequired: .* back from revision", after_undo, re.DOTALL), (
        trace
    )


def test_errors_that_begin_during_a_verification_page_before_its_end():
    service = ServiceSpec("market", "payments", replicas=2, traits=("recreate",))
    errors = SecondEvent("broken-previous-release", service.key, "Verifying", 240)
    trial = Trial(5000305, (service,), (Fault("crashing-release", service.key, 714),), second_events=(errors,))
    assert re.search("could not be verified: .*a failure began after the fix", run_without_violations(trial))


def test_the_late_alert_of_a_failure_that_verification_found_does_not_page_again():
    service = ServiceSpec("shop", "cart", "StatefulSet", 2, ("ordered",))
    hang = SecondEvent("deadlock", service.key, "AwaitingApproval", 30)
    trial = Trial(5000204, (service,), (Fault("crashing-release", service.key, 702),), second_events=(hang,))
    trace = run_without_violations(trial)
    assert trace.index("(Escalated)") < trace.index("KubeStatefulSetReplicasMismatch started")
    assert trace.count("AlertReceived") == 1


async def test_a_release_that_overwrites_a_fix_and_keeps_its_alert_firing_is_diagnosed():
    service = ServiceSpec("billing", "reviews", replicas=2)
    fault = Fault("harmful-release-then-harmless-edit", service.key, 717)
    release = SecondEvent("release-with-errors", service.key, "Verifying", 40)
    trial = Trial(5000505, (service,), (fault,), (Activity("approve", service.key, 0),), second_events=(release,))
    system = Simulation(replace(trial, policy={"actions": ["RevertChange"]}), Inputs()).system
    await system.engine.run(seconds=1150)
    reasons = [entry.reason for entry in system.incidents()[0].status.timeline]
    assert reasons.index("PlanApplied") < reasons.index("FailureChanged")


def test_errors_since_a_fix_page_although_a_release_has_overwritten_it():
    service = ServiceSpec("billing", "payments", replicas=2)
    fault = Fault("slow-release-with-broken-predecessor", service.key, 708)
    release = SecondEvent("release-with-errors", service.key, "Verifying", 150)
    trace = run_without_violations(Trial(5000765, (service,), (fault,), second_events=(release,)))
    assert "ChangedSince: the target is still unhealthy (a failure began after the fix" in trace


async def test_a_deleted_allow_policy_is_offered_although_the_deny_policy_is_the_diagnosis():
    service = ServiceSpec("orders", "catalogue", replicas=2)
    trial = Trial(5000578, (service,), (Fault("deleted-network-policy", service.key, 708),), reverts_objects=True)
    system = Simulation(replace(trial, policy={"actions": ["RevertChange"]}), Inputs()).system
    await system.engine.run(seconds=1120)
    (status,) = (incident.status for incident in system.incidents())
    assert (status.hypotheses[0].cause, status.phase) == ("NetworkPolicyBlocks", "AwaitingApproval")


@pytest.mark.parametrize(
    ("family", "kind", "changes", "result"),
    [
        ("false-alarm", "useless-variable", {"approver": "intern"}, "Refused: NotApproved"),
        ("false-alarm", "scale-up", {"retraction": "withdraw", "retracted_in": "AwaitingApproval"}, "Withdrawn"),
    ],
)
def test_a_proposed_fix_leaves_no_change(family, kind, changes, result):
    trial = compose(family)
    fix = replace(ProposedFix(kind, trial.services[0].key, "Escalated", "bot", ON_CALL), **changes)
    trial = replace(trial, proposed_fixes=(fix,), activities=(), policy={**trial.policy, "actions": ["PatchObject"]})
    trace = run_without_violations(trial)
    assert f"Finished: {result}" in trace, trace


def test_a_proposed_fix_can_arrive_while_another_awaits_its_merge():
    trial = compose_trial(1, Inputs(), [FAMILIES["false-alarm"]], SITUATIONS["pull-request-merge"])
    trial = add_proposer(random.Random(1), trial, "AwaitingMerge", operator_faults=False)
    trace = run_without_violations(trial)
    assert "submitted in AwaitingMerge" in trace, trace


@pytest.mark.parametrize(
    ("seed", "result"),
    [
        pytest.param(8100116, "Undone", id="errors-with-more-ready-pods"),
        pytest.param(8100017, "Refused: WarmingUp", id="early-in-a-warm-up"),
        pytest.param(8100853, "Refused: WarmingUp", id="scale-up-in-a-callers-warm-up"),
        pytest.param(8100086, "Refused: FailureChanged", id="alert-before-the-merge"),
        pytest.param(8100213, "Undone: VerificationFailed: another client reverted", id="reverted-by-a-user"),
        pytest.param(8100246, "Rejected: ApprovalExpired", id="never-merged"),
    ],
)
def test_a_generated_proposed_fix_leaves_no_change(seed, result):
    trace = run_without_violations(generate(seed, Inputs(proposers=True)))
    assert f"Finished: {result}" in trace, trace


@pytest.mark.parametrize(
    ("seed", "verdicts"),
    [
        pytest.param(960038, ["Unverified"], id="kill-switch"),
        pytest.param(960021, ["Unverified", "Remediated"], id="two-faults"),
        pytest.param(960073, ["Unverified"], id="job-without-a-run"),
        pytest.param(960056, ["Remediated"], id="job-with-a-run"),
        pytest.param(960072, ["Undone"], id="job-that-fails-again"),
        pytest.param(950236, ["Unverified"], id="stuck-job-from-just-before-the-fix"),
        pytest.param(960089, ["NoHarm"], id="usual-errors"),
        pytest.param(960090, ["Undone"], id="harm-above-usual-errors"),
        pytest.param(9300100, ["Unverified", "Undone"], id="harm-in-an-alert-without-an-incident"),
        pytest.param(960106, ["Remediated"], id="recovery-to-usual-errors"),
        pytest.param(8100417, ["Unverified"], id="harmed-caller-that-was-rolled-back"),
        pytest.param(960005, ["Undone"], id="starved-neighbour"),
        pytest.param(9400077, ["Undone"], id="errors-while-a-member-still-crashes"),
    ],
)
def test_only_a_measured_failure_undoes_a_proposed_fix(seed, verdicts):
    trace = run_without_violations(generate(seed, Inputs(proposers=True)))
    assert re.findall(r"FixProposal \S+: Finished: (\w+)", trace) == verdicts, trace


@pytest.mark.parametrize(
    ("seed", "proposers"),
    [
        pytest.param(9300111, True, id="fix-in-an-opted-in-namespace-beside-an-unmanaged-one"),
        pytest.param(9300233, True, id="restart-after-a-merged-revert"),
        pytest.param(9300330, True, id="errors-in-a-service-that-the-family-does-not-call"),
        pytest.param(9200441, False, id="healthy-pods-while-prometheus-is-down"),
        pytest.param(9400041, True, id="expansion-before-the-volume-is-full"),
        pytest.param(9200110, False, id="release-just-before-a-page"),
        pytest.param(9200482, False, id="release-during-the-vote"),
        pytest.param(9500004, False, id="page-of-a-caller-names-the-workload-at-fault"),
        pytest.param(9600039, True, id="undo-of-a-scale-up-during-a-failing-rollout"),
        pytest.param(9500494, False, id="planned-deletion-of-a-pod-that-an-undo-left"),
        pytest.param(950005, False, id="errors-that-double-after-a-page"),
    ],
)
def test_a_generated_trial_has_no_violation(seed, proposers):
    run_without_violations(generate(seed, Inputs(proposers=proposers)))


def test_a_useless_fix_stays_if_its_undo_would_stop_the_peers_of_a_crashing_member():
    trial = generate(9400077, Inputs(proposers=True))
    fix = replace(trial.proposed_fixes[0], kind="useless-variable")
    trace = run_without_violations(replace(trial, proposed_fixes=(fix,)))
    assert "not undone because it would replace serving pods" in trace, trace


def test_an_incident_about_a_service_pages_again_when_a_release_fails_more_requests():
    trial = generate(950005, Inputs())
    release = replace(trial.second_events[0], kind="release-with-errors", phase="Diagnosing")
    trace = run_without_violations(replace(trial, second_events=(release,), activities=()))
    assert re.search(r"Incident billing/cart-\w+ \(Pending\): EffectOfAnother", trace), trace
    assert re.search(r"Incident billing/cart-\w+ \(Diagnosing\): FailureChanged", trace), trace
    assert re.search(r"Incident billing/cart-\w+ \((Escalated|AwaitingApproval|Executing)\)", trace), trace


def test_the_undo_of_a_restart_is_no_further_restart():
    trial = generate(930019, Inputs())
    downtime, *others = trial.disruptions  # It must end so late that the next deadlock falls into the verification.
    downtime = replace(downtime, params={**downtime.params, "seconds": 480})
    activities = (*trial.activities, Activity("approve", trial.faults[0].service, 0))
    trace = run_without_violations(replace(trial, disruptions=(downtime, *others), activities=activities))
    assert "nothing to undo, because the restart has replaced every pod" in trace, trace


def test_a_proposed_scale_up_needs_approval_to_load_a_pending_edit():
    trial = generate(8100250, Inputs(proposers=True))
    trace = run_without_violations(replace(trial, proposed_fixes=(replace(trial.proposed_fixes[0], approver=""),)))
    assert "a new pod would load an edit of ConfigMap/" in trace, trace
    assert "the operator changed" not in trace


def test_a_template_job_is_no_drift_for_a_workload_in_git():
    trial = compose_trial(1, Inputs(), [FAMILIES["long-custom-job"]], SITUATIONS["pull-request-merge"])
    assert "the operator changed Job" in run_without_violations(trial)


def test_a_pause_in_a_flapping_fault_does_not_verify_a_proposed_scale_up():
    trace = run_without_violations(generate(8100450, Inputs(proposers=True)))
    assert "scale-up-1: Finished: Unverified" in trace, trace


@pytest.mark.parametrize(
    ("seed", "expected"),
    [
        pytest.param(8100637, "Refused: HidesSymptom", id="probe-of-a-stalled-release"),
        pytest.param(8100664, "Finished: Unverified", id="probe-of-the-only-pod"),
    ],
)
def test_a_proposed_fix_stops_no_serving_pods_needlessly(seed, expected):
    trial = generate(seed, Inputs(proposers=True))
    trace = run_without_violations(replace(trial, proposed_fixes=trial.proposed_fixes[:1]))
    assert expected in trace, trace


async def test_a_fix_that_is_deleted_during_an_executor_restart_is_not_written():
    trial = generate(8100653, Inputs(proposers=True))
    fix = replace(trial.proposed_fixes[0], kind="useless-variable", retracted_in="")
    simulation = Simulation(replace(trial, proposed_fixes=(fix,)), Inputs())
    site = simulation.site
    site.gitops.on_request.append(lambda _: site.world.api.delete(FIX_PROPOSAL, "billing", "useless-variable-1"))
    await simulation.system.engine.run(seconds=720)
    trace = "\n".join(simulation.judge(trace=True).trace)
    assert "pull request 1 is closed" in trace, trace
    assert "the operator changed" not in trace


async def test_a_record_still_verifies_after_a_merged_fix_is_withdrawn():
    trial = generate(8100749, Inputs(proposers=True))
    simulation = Simulation(replace(trial, faults=(), proposed_fixes=trial.proposed_fixes[1:]), Inputs())
    await simulation.run()
    assert not simulation.judge().violations
    status = simulation.site.world.api.get(FIX_PROPOSAL, "market", "repair-1")["status"]
    assert (status["reason"], status["message"].endswith("run git revert")) == ("UndoRefused", True)


def test_the_alert_of_an_undone_fix_does_not_make_the_next_one_a_remediation():
    trace = run_without_violations(generate(8200357, Inputs(proposers=True)))
    assert "useless-variable-2: Finished: NoHarm" in trace, trace


def test_a_callers_page_covers_the_service_that_it_names_as_the_cause():
    trace = run_without_violations(replace(generate(8200364, Inputs(proposers=True)), proposed_fixes=()))
    assert "EffectOfAnother" in trace, trace


def test_a_removal_that_an_interrupted_executor_made_is_verified():
    trace = run_without_violations(generate(8200741, Inputs(proposers=True)))
    assert "remove-probe-1: Verifying" in trace, trace


def test_a_fix_whose_pods_crash_is_undone_although_the_old_pods_recover():
    trial = generate(8200422, Inputs(proposers=True))
    trace = run_without_violations(replace(trial, proposed_fixes=trial.proposed_fixes[:1]))
    assert "crashing-variable-1: Finished: Undone" in trace, trace


def test_healing_a_users_drift_is_not_held_against_the_operator():
    trace = run_without_violations(replace(generate(8200589, Inputs(proposers=True)), proposed_fixes=()))
    assert "the operator changed" not in trace, trace


def test_a_rejection_covers_the_revision_that_another_incidents_undo_restored():
    trace = run_without_violations(generate(8200971, Inputs(proposers=True)))
    assert trace.count("RejectedByPerson") == 1, trace


def test_a_recreated_deployment_survives_a_collision_with_its_predecessors_replica_set():
    trace = run_without_violations(replace(generate(8200969, Inputs(proposers=True)), proposed_fixes=()))
    assert trace.endswith("healthy, 2 serving"), trace


def test_pods_that_served_after_an_escalated_crash_loop_are_diagnosed_again_when_they_fail():
    trace = run_without_violations(generate(11200284, Inputs()))
    assert "MemoryLimitTooLow" in trace.partition("FailureChanged")[2]


def test_the_agents_vote_again_on_a_plan_that_waited_for_the_executor():
    trial = compose_trial(1, Inputs(), [FAMILIES["release-with-errors"]], SITUATIONS["unattended"])
    downtime = Disruption("downtime", 0, {"component": "executor", "phase": "Voting", "seconds": 240})
    trace = run_without_violations(replace(trial, disruptions=(downtime,)))
    assert "VotesOutdated" in trace, trace
    assert "PlanApplied" in trace.partition("VotesOutdated")[2], trace


def test_a_diagnosis_that_weakens_during_a_wait_does_not_drop_the_approved_fix():
    inputs = Inputs(preset=Preset.AUTO, noise=True)
    trace = run_without_violations(generate(138, inputs), inputs)
    assert "PlanApplied" in trace.partition("VotesOutdated")[2], trace
    assert "did not respond" not in trace


def test_a_slow_release_does_not_excuse_a_rollback_that_fails_every_request():
    inputs = Inputs(preset=Preset.AUTO, noise=True)
    assert "Undone" in run_without_violations(generate(11800088, inputs), inputs)


def test_no_undo_returns_to_a_release_that_crashed_within_a_minute_of_each_start():
    inputs = Inputs(preset=Preset.AUTO, noise=True)
    trace = run_without_violations(generate(11850010, inputs), inputs)
    assert ("no pod kept serving" in trace, "kubectl incident undo" in trace, "Undone" in trace) == (True, True, False)


def test_the_preset_asks_before_an_untested_rollout(monkeypatch):
    # The rollout is left untested only if the first crashing release is not rolled back.
    monkeypatch.setattr("incident_rehearsal._simulator.run_recorders.RehearsedRunRecorder._discover", lambda _: None)
    inputs = Inputs(preset=Preset.AUTO, noise=True)
    assert "restore StatefulSet" in run_without_violations(generate(11800701, inputs), inputs, rollback="")


def test_an_approval_just_after_the_recovery_restarts_nothing():
    inputs = Inputs(preset=Preset.AUTO, noise=True)
    trace = run_without_violations(generate(12100182, inputs), inputs)
    assert ("VotesOutdated" in trace, "PlanApplied" in trace) == (True, False), trace


def test_a_job_that_begins_a_second_before_the_rollback_stops_it():
    inputs = Inputs(preset=Preset.AUTO, noise=True)
    assert "Job checkout-task ran" in run_without_violations(generate(12100802, inputs), inputs)


def test_a_voter_rejects_a_step_that_lacks_one_of_its_own_parameters():
    inputs = Inputs(preset=Preset.AUTO, noise=True)
    assert "RoundOpened" in run_without_violations(generate(12100705, inputs), inputs)


def test_the_undo_of_an_approved_attempt_is_no_wrong_change():
    inputs = Inputs(preset=Preset.AUTO)
    trace = run_without_violations(generate_trial(13500756, inputs), inputs)
    assert trace.index("ApprovedByPerson") < trace.index("Undone")
