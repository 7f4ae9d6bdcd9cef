"""The approval rules for newer callers and for restores from the journal, in the planner and the executor."""

from dataclasses import replace
from datetime import timedelta

import pytest

from incident_commander._core.ports import Version
from incident_commander._core.ports.revision_records import Observed
from incident_commander._facts.kube.revisions import list_revisions
from incident_commander._facts.kube.revisions_order import identify_template
from incident_commander._facts.snapshot.evidence import build_target_ref
from incident_commander._facts.workloads.dependants import Dependant
from incident_commander._facts.workloads.situation import Situation
from incident_commander._fixes.actions.fields import changes
from incident_commander._fixes.actions.restore.span import Span
from incident_commander._fixes.planning.approval.derivation import Derivation
from incident_commander._fixes.planning.approval.writes import Write
from incident_commander._fixes.planning.autonomy.decision import decide_autonomy, judge_write
from incident_commander._fixes.planning.data import require_data_kept
from incident_commander.api import kinds
from incident_commander.api.blast_radius import Dependency
from incident_commander.api.causes import Cause
from incident_commander.api.meta import format_time
from incident_commander.api.plan import ActionName
from incident_commander.api.statement import Hypothesis
from incident_commander.errors import Refusal
from tests.unit.fixes.actions.test_revert_spec import pods, service
from tests.unit.fixes.actions.workloads import NOW, container, pod, replica_set, template, workload
from tests.unit.fixes.guards.scene import incident, policy, scene
from tests.unit.fixes.planning.test_harmful_changes import IMAGE, LIMIT, RUNBOOK, WATCHED_JOBS, derive_revert, env
from tests.unit.fixes.planning.test_intent import RELEASED_AT, SAFE, roll_out

OLD, NEW = IMAGE


def blame(**facts):
    return Hypothesis(cause=Cause.HARMFUL_CHANGE, confidence=80, summary="", facts={"measuredHarm": "true"} | facts)


def judge(plan, situation, **facts):
    """Return the planner's reasons, if it asks. Unless facts of the diagnosis decide, the executor must agree."""
    situation = replace(situation, job_history=WATCHED_JOBS)
    derivation = Derivation(incident(), blame(**facts), RUNBOOK, {str(plan.object): situation}, policy(), plan)
    decided = decide_autonomy(derivation)
    if not facts:
        reason = decided.autonomy.reason if decided.needs_approval else None
        assert judge_write(Write(plan, plan.steps[0], situation, NOW), policy()) == reason
    return decided.approval_reason or ""


def restore(*objects, path="template", start=0):
    """Plan the return to one of an object's versions, oldest first. Its revisions are gone, as after a re-creation."""
    live, ref = objects[-1], build_target_ref(objects[-1])
    versions = [
        Version(
            kinds.find_kind_by_name(ref.kind),
            "shop",
            ref.name,
            ref.uid,
            NOW + timedelta(minutes=n - 9),
            "",
            obj,
            str(n),
        )
        for n, obj in enumerate(objects)
    ]
    plan = scene().plan
    update = {
        "action": ActionName.REVERT_CHANGE,
        "target": ref,
        "parameters": {"versions": str(Span.between(versions[start], versions[-1]))},
        "operations": changes(live, {f"/spec/{path}": objects[start]["spec"][path]}).operations,
    }
    update = {"cause": Cause.HARMFUL_CHANGE, "object": ref, "steps": [plan.steps[0].model_copy(update=update)]}
    return plan.model_copy(update=update | {"issued_at": NOW}), Situation(live, {"pods": []}, versions=versions[::-1])


def deploy(*edits):
    return [workload(spec={"template": template(container() | edit)}, annotations=dict(SAFE)) for edit in edits]


def test_a_restore_is_automatic_only_with_measured_harm():
    case = restore(*deploy(OLD, NEW))
    assert judge(*case) == ""
    request = judge(*case, measuredHarm="", doubt="only the timing links them")
    assert request == "the revert is unproven and may not help: only the timing links them"


def test_a_proven_return_to_the_last_working_state_is_automatic():
    assert (
        judge(derive_revert(*roll_out(*IMAGE), policy()), Situation(*roll_out(*IMAGE)), lastWorkingState="true") == ""
    )


@pytest.mark.parametrize(
    ("edits", "reason"),
    [
        ([OLD | LIMIT[0], OLD | LIMIT[1], NEW | LIMIT[1]], "beyond the last deployment"),
        ([OLD, OLD | env(API_TOKEN="new"), NEW], "involves a credential"),
        ([OLD | env(DB_HOST="a"), NEW | env(DB_HOST="b")], "a database address"),
        ([OLD, NEW, NEW | env(COLOUR="red")], "may have migrated data"),
    ],
)
def test_every_crossed_change_is_judged(edits, reason):
    assert reason in judge(*restore(*deploy(*edits)))


def test_a_release_that_was_withdrawn_by_re_creation_does_not_come_back():
    assert "rolled back earlier" in judge(*restore(*deploy(OLD, NEW, OLD), start=1))


@pytest.mark.parametrize(
    ("index", "observed", "reason"),
    [
        (0, Observed.ROLLED_BACK | Observed.WITHDRAWN, "withdrawn by a user"),
        (0, Observed.FAILED, "failed when it last ran"),
        (1, Observed.MIGRATED, "migrated data"),
    ],
)
def test_revision_records_apply_to_a_restore(index, observed, reason):
    objects = deploy(OLD, NEW)
    plan, situation = restore(*objects)
    records = {identify_template(objects[index]["spec"]["template"]).digest: observed}
    assert reason in judge(plan, replace(situation, related=roll_out(*IMAGE)[1], revision_records=records))


def test_a_logged_migration_applies_to_a_restore():
    plan, situation = restore(*deploy(OLD, NEW))
    assert judge(plan, situation, migrationUnknown="the log is gone") == ""  # The declaration replaces the log.
    assert "has migrated" in judge(plan, situation, migrated="applied V7")
    situation.target["metadata"]["annotations"] = {"example.com/note": "Do not roll back"}
    with pytest.raises(Refusal, match="has migrated"):
        require_data_kept(plan, blame(migrated="applied V7"), {str(plan.object): situation})


def test_a_restore_whose_history_is_gone_needs_approval():
    plan, situation = restore(*deploy(OLD, NEW))
    assert "journals lack" in judge(plan, replace(situation, versions=None))


def test_a_service_is_not_exposed_again_without_a_declaration():
    states = (service() | {"spec": service()["spec"] | {"type": name}} for name in ("LoadBalancer", "ClusterIP"))
    plan, situation = restore(*states, path="type")
    assert "nothing shows that the previous version works" in judge(
        plan, replace(situation, related=pods(app="stock", tier="backend"))
    )


def build_caller(seconds_later, *, is_restart=False):
    created = format_time(RELEASED_AT + timedelta(seconds=seconds_later))
    front = workload(name="front", uid="uid-front")
    first, second = (template(container() | image) for image in (OLD, OLD if is_restart else NEW))
    second["metadata"]["annotations"] = {"kubectl.kubernetes.io/restartedAt": created}
    sets = [replica_set(front, 1, first), replica_set(front, 2, second, created=created)]
    return Dependant(front, Dependency.CALLER, revisions=list_revisions(front, {"replicasets.apps": sets}))


@pytest.mark.parametrize(
    ("caller", "has_served", "waits"),
    [
        (build_caller(120), True, True),
        (build_caller(-2), True, True),
        (build_caller(-300), True, False),
        (build_caller(120, is_restart=True), True, False),
        (build_caller(120), False, False),
    ],
    ids=["later", "same apply", "earlier", "restarted", "never ready"],
)
def test_a_caller_that_was_released_since_makes_a_rollback_wait(caller, has_served, waits):
    target, related = roll_out(*IMAGE)
    if not has_served:
        related["pods"] = [pod(owner=related["replicasets.apps"][1], ready=False, phase="Pending")]
    reasons = judge(derive_revert(target, related, policy()), Situation(target, related, callers=[caller]))
    assert "the caller Deployment/shop/front" in reasons if waits else not reasons
