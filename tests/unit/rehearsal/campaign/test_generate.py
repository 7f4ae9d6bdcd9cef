"""The generator's coverage and proportions. No trial is run."""

import json
from dataclasses import asdict, replace

from incident_commander._fixes.planning.runbooks import builtin_runbooks
from incident_commander.api import kinds
from incident_commander.api.incident import Phase
from incident_commander.api.plan import ActionName
from incident_commander.api.policy import RemediationPolicy
from incident_commander.api.presets import Preset, build_policy
from incident_rehearsal._campaign.families import FAMILIES, ROTATION, lasting, safe_fixes
from incident_rehearsal._campaign.generate import MAX_SERVICES, generate_trial
from incident_rehearsal._campaign.model import Inputs
from incident_rehearsal._campaign.run import Simulation
from incident_rehearsal._campaign.second_events import EVENTS, PRESET_EVENTS
from incident_rehearsal._campaign.sequences import select_pair
from incident_rehearsal._campaign.users import LATE_APPROVALS


def test_every_acting_runbook_has_a_family():
    acting = {
        r.metadata.name for r in builtin_runbooks() if any(s.action is not ActionName.ESCALATE for s in r.spec.steps)
    }
    assert {family.runbook for family in FAMILIES.values()} - {""} == acting


def test_every_writing_action_helps_in_some_family():
    helpful = {action for family in FAMILIES.values() for action in (*family.fixes, *family.mitigations)}
    assert set(ActionName) - helpful == {ActionName.ESCALATE, ActionName.GITOPS_PROPOSAL, ActionName.PATCH_OBJECT}


def test_seeds_reach_every_family_and_mostly_small_worlds():
    trials = [generate_trial(seed, Inputs()) for seed in range(4000)]
    sizes = sorted(len(trial.services) for trial in trials)
    assert {fault.family for trial in trials for fault in trial.faults} == {
        f.name for f in (*ROTATION, *lasting.FAMILIES)
    }
    assert sizes[3200] <= 4
    assert 20 < sizes[-1] <= MAX_SERVICES
    assert any(len({fault.family for fault in trial.faults}) == 2 for trial in trials)
    assert json.dumps(asdict(trials[7])) == json.dumps(asdict(generate_trial(7, Inputs())))


def test_a_fault_that_only_git_may_fix_never_gets_a_policy_that_allows_the_fix():
    trials = [generate_trial(seed, Inputs()) for seed in range(4000)]
    reverted = [t for t in trials if any(fault.family == "bad-release-reverted-in-git" for fault in t.faults)]
    assert reverted
    assert {trial.policy.get("gitOps", "Propose") for trial in reverted} == {"Propose"}


def test_a_quarter_of_trials_call_for_no_change():
    results = [Simulation(generate_trial(seed, Inputs()), Inputs()).judge() for seed in range(60)]
    assert 10 <= sum(result.should_change_nothing for result in results) <= 20


def test_leaving_out_operator_faults_changes_nothing_else():
    trials = [generate_trial(seed, Inputs()) for seed in range(60)]
    assert any(trial.disruptions for trial in trials)
    assert any(trial.stock_monitoring for trial in trials)
    for trial in trials:
        assert generate_trial(trial.seed, Inputs(operator_faults=False)) == replace(trial, disruptions=())


def test_seeds_reach_every_second_event_and_every_open_phase_with_the_default_waits():
    trials = [trial for seed in range(1000) if (trial := generate_trial(seed, Inputs())).second_events]
    events = [event for trial in trials for event in trial.second_events]
    assert {event.kind for event in events} == set(EVENTS)
    assert {event.phase for event in events} > {phase for phase in Phase if not phase.terminal}
    assert not any(trial.policy.keys() & {"approval", "verification"} for trial in trials)
    assert not any(
        "limits" in trial.policy for trial in trials if select_pair(trial.seed) is None and trial.seed % 10 != 7
    )


def test_every_family_is_crossed_with_every_event():
    pairs = (select_pair(10 * index + 2) for index in range(len(ROTATION) * len(EVENTS)))
    assert {(family.name, event) for family, event in pairs} == {(f.name, e) for f in ROTATION for e in EVENTS}


def test_a_presets_trials_have_its_unmodified_policy_and_reach_its_families_events_and_answers():
    trials = [generate_trial(seed, Inputs(preset=Preset.AUTO)) for seed in range(1000)]
    spec = RemediationPolicy.model_validate(build_policy(Preset.AUTO, "auto", ())).spec.to_json()
    assert all({"mode": trial.mode, **trial.policy} == spec and trial.reverts_objects for trial in trials)
    assert all("DrainNode" in trial.disabled_actions for trial in trials)
    assert {fault.family for trial in trials for fault in trial.faults} > {f.name for f in safe_fixes.FAMILIES}
    assert {event.kind for trial in trials for event in trial.second_events} > set(PRESET_EVENTS)
    assert {activity.kind for trial in trials for activity in trial.activities} > set(LATE_APPROVALS)
    assert any(d.params.get("phase") == Phase.AWAITING_APPROVAL for trial in trials for d in trial.disruptions)


def test_seeds_reach_every_declaration_in_every_place():
    trials = [generate_trial(seed, Inputs()) for seed in range(1000)]
    declared = [item for trial in trials for item in trial.declarations.items()]
    for is_workload in (False, True):
        assert {value for owner, value in declared if ("/" in owner) == is_workload} > {"safe", "ask", "never"}
    assert {fault.declaration for trial in trials for fault in trial.faults} > {"", "safe", "ask", "never"}
    assert sum(not trial.declarations for trial in trials) > 150


def test_a_users_workloads_get_no_declaration():
    template = {"spec": {"containers": [{"name": "web", "image": "web:1"}]}}
    workload = kinds.DEPLOYMENT.body(metadata={"name": "web", "namespace": "shop"}, spec={"template": template})
    trials = [generate_trial(seed, Inputs(workloads=(workload,))) for seed in range(50)]
    assert not any(trial.declarations or any(fault.declaration for fault in trial.faults) for trial in trials)
