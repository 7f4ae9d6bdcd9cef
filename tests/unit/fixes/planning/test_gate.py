"""The effect of a fix, and which undos and replacements pass the gate."""

from datetime import UTC, datetime, timedelta

import pytest

from incident_commander._core.tables.row import find_row
from incident_commander._core.tables.verdict.facts import Effect, Hold, Reversal, Support, UndoState
from incident_commander._core.tables.verdict.undo import UNDO_TABLE, UndoDecision
from incident_commander._facts.workloads.situation import Situation
from incident_commander._fixes.planning.replacement.gate import StateChange, explain_unsafe_change
from incident_commander._fixes.planning.replacement.references import list_missing_references
from incident_commander._fixes.planning.replacement.undo import (
    describe_failed_state,
    explain_undo_downgrade,
    find_migration,
    predict_undo,
)
from incident_commander._fixes.planning.verifiable import require_verifiable
from incident_commander._fixes.verification.outage.assess import assess_effect
from incident_commander._fixes.verification.outage.signals import read_checks, read_pods
from incident_commander._fixes.verification.service.baseline import choose_pods_before
from incident_commander._processes.executor.undo_check import _assess_disruption
from incident_commander.api.causes import Cause
from incident_commander.api.effect import WorkloadState
from incident_commander.api.incident import Attempt, Check, StepOutcome
from incident_commander.api.meta import TargetRef
from incident_commander.api.plan import ActionName, Operation, Plan, Step, Undo, Verb
from incident_commander.api.statement import Hypothesis
from incident_commander.errors import Refusal

NOW = datetime(2026, 1, 1, tzinfo=UTC)
WEB = TargetRef(api_version="apps/v1", kind="Deployment", namespace="shop", name="web")
CONFIG = TargetRef(api_version="v1", kind="ConfigMap", namespace="shop", name="app")
CRASH, READY = "CrashLoopBackOff", {"status": {"conditions": [{"type": "Ready", "status": "True"}]}}


def build_step(action, path="/spec/template/spec/hostname", value='"a"', target=WEB):
    operations = [Operation(op="add" if value else "remove", path=path, value=value)]
    undo = Undo(possible=True, operations=operations)
    return Step.model_construct(
        action=ActionName(action), target=target, verb=Verb.PATCH, operations=operations, undo=undo
    )


def state(serving, failure="", desired=3, updated=None, flapping=0):
    updated = serving if updated is None else updated
    return WorkloadState(
        workload=WEB, desired=desired, serving=serving, updated_serving=updated, failure=failure, flapping=flapping
    )


def build_situation(container=(), volume=(), strategy="RollingUpdate", pods=(READY,) * 3, **known):
    pod = {
        "containers": [{"volumeMounts": [{"name": "v"}], **dict(container)}],
        "volumes": [{"name": "v", **dict(volume)}],
    }
    spec = {"replicas": 3, "strategy": {"type": strategy}, "template": {"spec": pod}}
    target = {"kind": "Deployment", "metadata": {"name": "web"}, "spec": spec, "status": {"observedGeneration": 1}}
    return Situation(target, {"pods": pods}, **known)


ROLLBACK, RESIZE, RESTART = map(build_step, ("RollbackRollout", "SetResources", "RestartRollout"))
SCALE, REVERT = build_step("ScaleWorkload", "/spec/replicas", "3"), build_step("RevertChange", "/data/k", target=CONFIG)


@pytest.mark.parametrize(
    ("step", "before", "after", "course", "effect"),
    [
        (ROLLBACK, state(0, CRASH), state(3, desired=4), None, "Better"),
        (ROLLBACK, state(3, CRASH, updated=0), state(3, desired=4), None, "Better"),
        (ROLLBACK, state(2, CRASH), state(0, CRASH), "Worse", "Unchanged"),
        (ROLLBACK, state(3), state(3), "Unchanged", "Unchanged"),
        (ROLLBACK, state(3), state(3), "Worse", "Worse"),
        (ROLLBACK, state(3, CRASH, updated=0), state(3), "Unchanged", "Pods_only"),
        (ROLLBACK, state(3), state(2, CRASH), "Recovered", "Better"),
        (ROLLBACK, None, state(0, CRASH), "Worse", "Unchanged"),
        (RESIZE, state(3), state(3, CRASH, updated=0), None, "Worse"),
        (RESIZE, state(3), state(2), None, "Unchanged"),
        (RESIZE, state(0, CRASH, flapping=3), state(0, "NotStarted"), None, "Worse"),
        (RESIZE, state(0, CRASH, flapping=3), state(0, CRASH), None, "Unchanged"),
        (RESIZE, state(2, CRASH), state(0, CRASH), None, "Unchanged"),
        (RESIZE, state(2, CRASH), state(0, "NotStarted"), None, "Worse"),
        (SCALE, state(3), state(5, desired=5), "Worse", "Unchanged"),
        (SCALE, state(0, desired=0), state(2), None, "Better"),
    ],
)
def test_effect_compares_with_the_state_before_the_fix(step, before, after, course, effect):
    checks = [Check(name="SymptomRecovered", result="Fail", reason=course)] if course else []
    assert assess_effect(read_checks(checks) | read_pods(before, after, [step])) is Effect[effect.upper()]


NEW_OUTAGE = Check(name="UsersServed", result="Fail", reason="NewOutage")
NOT_SERVED = Check(name="UsersServed", result="Fail", reason="NotServed")
HARM = Check(name="ServiceNotWorse", result="Fail", reason="Worse")
DEGRADED = Check(name="ServiceNotWorse", result="Inconclusive", reason="Degraded")


@pytest.mark.parametrize(
    ("step", "before", "checks", "is_undone"),
    [
        pytest.param(ROLLBACK, state(2, CRASH), [NEW_OUTAGE], True, id="most requests fail"),
        pytest.param(ROLLBACK, state(2, CRASH), [NOT_SERVED, HARM], True, id="all requests fail"),
        pytest.param(ROLLBACK, state(2, CRASH), [NOT_SERVED], False, id="all requests failed before"),
        pytest.param(ROLLBACK, state(2, CRASH), [HARM], False, id="most requests succeed"),
        pytest.param(ROLLBACK, state(2, CRASH), [NEW_OUTAGE, DEGRADED], False, id="doubtful origin"),
        pytest.param(ROLLBACK, state(3), [NEW_OUTAGE, HARM], False, id="the pod's failure is new"),
        pytest.param(ROLLBACK, state(0, CRASH), [NEW_OUTAGE], False, id="no pod served before"),
        pytest.param(ROLLBACK, state(2, CRASH, updated=0), [NEW_OUTAGE], False, id="only older pods served"),
        pytest.param(RESIZE, state(2, CRASH), [NEW_OUTAGE], False, id="the pods may need the resources"),
    ],
)
def test_an_undo_stops_the_peers_of_a_failing_pod_only_if_the_fix_made_them_useless(step, before, checks, is_undone):
    plan, after = Plan.model_construct(steps=[step]), state(2, CRASH)
    signals = read_checks(checks) | read_pods(before, after, [step])
    change = predict_undo(plan, build_situation(strategy="Recreate"), after, None, NOW)
    disruption = _assess_disruption(change, plan, signals, None)
    facts = UndoState(
        assess_effect(signals), Reversal.AUTOMATIC, Hold.NONE, disruption=disruption, support=Support.NONE
    )
    assert (find_row(UNDO_TABLE, facts).decision is UndoDecision.UNDO) is is_undone


def test_one_failing_pod_does_not_outweigh_recovered_requests():
    signals = read_checks([Check(name="ServiceNotWorse", result="Pass", reason="Better")])
    assert assess_effect(signals | read_pods(state(3), state(2, CRASH), [RESIZE])) is Effect.BETTER


@pytest.mark.parametrize(("step", "restores"), [(ROLLBACK, True), (RESIZE, True), (REVERT, True), (RESTART, False)])
def test_undo_restores_a_failed_state_only_if_the_fix_changed_failing_pods(step, restores):
    plan = Plan.model_construct(steps=[step], cause=Cause.CRASH_AFTER_ROLLOUT)
    assert [bool(describe_failed_state(plan, s)) for s in (state(0, CRASH), None, state(3))] == [
        restores,
        restores,
        False,
    ]


@pytest.mark.parametrize(
    ("step", "strategy", "after", "refusal"),
    [
        (ROLLBACK, "RollingUpdate", state(3), ""),
        (ROLLBACK, "Recreate", state(3), "minHealthyPercent"),
        (RESIZE, "RollingUpdate", state(3, desired=4), "only 3 of 4"),
        (RESIZE, "RollingUpdate", state(2, CRASH, updated=0), ""),
        (SCALE, "RollingUpdate", state(5, desired=6), "remove 2 of 5"),
        (SCALE, "RollingUpdate", state(3, desired=6), ""),
        (build_step("PatchHPA", "/spec/maxReplicas", "3"), "RollingUpdate", state(4, desired=6), "remove 1 of 4"),
    ],
)
def test_undo_does_not_cost_serving_pods(step, strategy, after, refusal):
    change = predict_undo(Plan.model_construct(steps=[step]), build_situation(strategy=strategy), after, None, NOW)
    assert refusal in explain_unsafe_change(change)
    assert bool(refusal) == bool(explain_unsafe_change(change))


@pytest.mark.parametrize(
    ("strategy", "after", "is_refused"),
    [
        ("Recreate", state(2, CRASH), True),
        ("Recreate", state(1, CRASH), False),
        ("Recreate", state(3), False),
        ("RollingUpdate", state(2, CRASH), False),
    ],
)
def test_one_failing_pod_does_not_justify_stopping_the_others(strategy, after, is_refused):
    change = predict_undo(Plan.model_construct(steps=[RESIZE]), build_situation(strategy=strategy), after, None, NOW)
    assert change.risks_outage is is_refused


@pytest.mark.parametrize(("step", "restores"), [(ROLLBACK, True), (REVERT, True), (SCALE, False)])
@pytest.mark.parametrize("facts", [{"measuredHarm": "true"}, {}])
def test_measured_harm_marks_the_reverted_change_as_failed(step, restores, facts):
    plan = Plan.model_construct(steps=[step], cause=Cause.HARMFUL_CHANGE, object=WEB)
    hypothesis = Hypothesis.model_construct(object=WEB, facts=facts)
    assert bool(describe_failed_state(plan, state(3), [hypothesis])) is (restores and bool(facts))


@pytest.mark.parametrize(("step", "is_kept"), [(REVERT, True), (RESIZE, False), (RESTART, False)])
def test_a_fix_whose_new_settings_ran_a_migration_stays(step, is_kept):
    status = {"initContainerStatuses": [{"name": "migrate", "state": {"terminated": {"exitCode": 0}}}]}
    situation = build_situation(pods=[{"spec": {"initContainers": [{"name": "migrate"}]}, "status": status}])
    plan = Plan.model_construct(steps=[step])
    downgrade = explain_undo_downgrade(plan, WEB, situation, find_migration(plan, situation, NOW))
    assert bool(explain_unsafe_change(StateChange(downgrade=downgrade))) is is_kept


@pytest.mark.parametrize(("health", "is_kept"), [("Pass", True), ("Fail", False)])
def test_missing_data_keeps_a_fix_unless_its_pods_fail(health, is_kept):
    checks = [Check(name="WorkloadHealthy", result=health), Check(name="lag", result="Inconclusive", message="no data")]
    assert (assess_effect(read_checks(checks)) is Effect.UNKNOWN) is is_kept


def read_key(kind, key):
    return {"env": [{"valueFrom": {f"{kind}KeyRef": {"name": "app", "key": key}}}]}


@pytest.mark.parametrize(
    ("container", "volume", "steps", "missing"),
    [
        ({"envFrom": [{"configMapRef": {"name": "gone"}}]}, {}, [], ["ConfigMap/gone"]),
        ({"envFrom": [{"configMapRef": {"name": "gone", "optional": True}}]}, {}, [], []),
        ({"envFrom": [{"configMapRef": {"name": "unreadable"}}]}, {}, [], []),
        (read_key("configMap", "k"), {}, [], ["key k of ConfigMap/app"]),
        (read_key("configMap", "k"), {}, [REVERT], []),
        (
            read_key("configMap", "a"),
            {},
            [build_step("RevertChange", "/data/a", None, CONFIG)],
            ["key a of ConfigMap/app"],
        ),
        (read_key("secret", "token"), {}, [], ["key token of Secret/app"]),
        ({}, {"projected": {"sources": [{"secret": {"name": "gone"}}]}}, [], ["Secret/gone"]),
        ({}, {"persistentVolumeClaim": {"claimName": "gone"}}, [], ["PersistentVolumeClaim/gone"]),
        ({}, {"name": "unmounted", "configMap": {"name": "gone"}}, [], []),
        ({}, {"configMap": {"name": "gone"}}, [build_step("RollbackRollout", "/spec/template/spec/volumes", "[]")], []),
    ],
)
def test_references_are_checked_as_they_will_be_after_the_plan(container, volume, steps, missing):
    waiting = {"reason": "CreateContainerConfigError", "message": "couldn't find key token in Secret shop/app"}
    blocked = {
        "spec": {"containers": [{"name": "c"}]},
        "status": {"containerStatuses": [{"name": "c", "state": {"waiting": waiting}}]},
    }
    gone = [f"{kind}/gone" for kind in ("ConfigMap", "Secret", "PersistentVolumeClaim")]
    situation = build_situation(container, volume, pods=[blocked], config_keys={"app": {"a"}}, missing_objects=gone)
    assert list_missing_references(steps, situation, [READY]) == missing
    assert list_missing_references(steps, situation, []) == []


@pytest.mark.parametrize(
    ("path", "target", "reads_config", "is_kept"),
    [
        ("/spec/template/spec/containers/0/env", WEB, False, False),
        ("/spec/template/spec/initContainers/0/image", WEB, False, True),
        ("/data/k", CONFIG, False, False),
        ("/data/k", CONFIG, True, True),
    ],
)
def test_a_proposed_fix_stays_only_if_it_reached_the_migration(path, target, reads_config, is_kept):
    container = {"name": "migrate", "envFrom": [{"configMapRef": {"name": "app" if reads_config else "db"}}]}
    status = {"initContainerStatuses": [{"name": "migrate", "state": {"terminated": {"exitCode": 0}}}]}
    situation = build_situation(pods=[{"spec": {"initContainers": [container]}, "status": status}])
    plan = Plan.model_construct(steps=[build_step("PatchObject", path, target=target)], fix_proposal=object())
    assert bool(find_migration(plan, situation, NOW)) is is_kept


@pytest.mark.parametrize("action", ["PatchObject", "ScaleWorkload"])
def test_a_proposed_fix_cannot_scale_to_zero(action):
    zero, one = (
        Plan.model_construct(steps=[build_step(action, "/spec/replicas", count)], issued_at=NOW) for count in "01"
    )
    require_verifiable(one, {str(WEB): build_situation()})
    with pytest.raises(Refusal, match="scales it to zero"):
        require_verifiable(zero, {str(WEB): build_situation()})


@pytest.mark.parametrize(("failure", "minutes", "serving"), [("NotReady", 1, 3), ("NotReady", 9, 0), (CRASH, 1, 0)])
def test_the_starting_pods_of_an_undo_are_no_baseline(failure, minutes, serving):
    undone = Attempt.model_construct(outcome=StepOutcome.UNDONE, finished_at=NOW, before=state(3))
    assert choose_pods_before(state(0, failure), [undone], NOW + timedelta(minutes=minutes)).serving == serving
