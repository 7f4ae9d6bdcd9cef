"""The proof or declaration of a rollback, measured on a simulated cluster and its journals."""

from dataclasses import replace

import pytest

from incident_commander._core.tables.autonomy.proofs import Proof
from incident_commander._fixes.actions.action import Bounds
from incident_commander._fixes.actions.catalogue import CATALOGUE
from incident_commander._fixes.planning.approval.writes import Write
from incident_commander._fixes.planning.autonomy.crossing import require_no_barrier
from incident_commander._fixes.planning.autonomy.way_back import Findings, advise_declaration, look_up
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.names import ANNOTATION_ROLLBACK
from incident_commander.api.plan import ActionName, Plan
from incident_commander.errors import Refusal
from incident_rehearsal._simulator.behaviour import Behaviour
from tests.unit.reporting.history.test_revision_records import EACH_KIND, Releases

NO_SURGE = {"type": "RollingUpdate", "rollingUpdate": {"maxSurge": 0, "maxUnavailable": 1}}
BARRIERS = pytest.mark.parametrize(("value", "proof"), [("ask", Proof.OWNER_ASKS), ("never", Proof.FORBIDDEN)])


def declare(app, value, kind=None):
    where = (kind, None, "shop") if kind else (app.kind, "shop", "app")
    metadata = app.world.api.get(*where)["metadata"]
    annotations = metadata.get("annotations", {}) | {ANNOTATION_ROLLBACK: value}
    app.world.edit(*where, metadata=metadata | {"annotations": annotations})
    app.wait(5)


async def plan_write(app, cause=Cause.HARMFUL_CHANGE, action=ActionName.ROLLBACK_ROLLOUT, *, recorded=True, **given):
    situation, now = await app.read(recorded=recorded), app.world.clock.now()
    situation = replace(situation, namespace=app.world.api.get(kinds.NAMESPACE, None, "shop"))
    step = CATALOGUE[action].plan(situation, given, bounds=Bounds(), issued_at=now, step_name="back")
    plan = Plan.model_construct(steps=[step], issued_at=now, cause=cause, object=step.target)
    return Write(plan, step, situation, now)


async def find_proof(app, *arguments, is_setting_named=False, **options):
    write = await plan_write(app, *arguments, **options)
    return look_up(write, Findings(is_setting_named, may_have_migrated=False, are_requests_failing=False)).proof


@pytest.mark.parametrize(("tag", "cause"), [("missing", Cause.IMAGE_NOT_FOUND), ("bad", Cause.CRASH_AFTER_ROLLOUT)])
async def test_a_rollout_that_never_served_has_a_proof_while_jobs_are_watched(tag, cause):
    app = Releases()
    app.release(tag)
    assert await find_proof(app, cause) is Proof.NEVER_SERVED
    assert await find_proof(app, cause, recorded=False) is Proof.UNDECLARED


@pytest.mark.parametrize(
    ("strategy", "tag", "proof"),
    [
        (NO_SURGE, "missing", Proof.NEVER_STARTED),
        (NO_SURGE, "bad", Proof.UNDECLARED),
        ({"type": "Recreate"}, "missing", Proof.UNDECLARED),
    ],
)
async def test_a_release_that_never_started_has_a_proof_while_an_old_pod_serves(strategy, tag, proof):
    app = Releases(strategy=strategy, replicas=2)
    app.release(tag, seconds=90)
    assert await find_proof(app, Cause.IMAGE_NOT_FOUND if tag == "missing" else Cause.CRASH_AFTER_ROLLOUT) is proof


async def test_old_pods_that_are_ready_do_not_serve_if_requests_fail():
    app = Releases()
    app.release("missing")
    write = await plan_write(app, Cause.IMAGE_NOT_FOUND)
    assert look_up(write, Findings(may_have_migrated=False, are_requests_failing=True)).proof is Proof.UNDECLARED


@pytest.mark.parametrize(("before", "after", "is_blamed"), [("512Mi", "64Mi", True), ("128Mi", "256Mi", False)])
async def test_an_oom_kill_blames_only_a_limit_that_was_lowered(before, after, is_blamed):
    app = Releases(strategy={"type": "Recreate"})
    app.healthy = Behaviour(memory_bytes=100 << 20)
    app.release("1", resources={"limits": {"memory": before}}, seconds=150)
    app.healthy = Behaviour(memory_bytes=300 << 20)
    app.release("1", resources={"limits": {"memory": after}}, seconds=90)
    assert (await find_proof(app) is Proof.REJECTED_FIELD) is is_blamed


@EACH_KIND
async def test_a_release_that_served_needs_a_declaration_which_expires(kind):
    app = Releases(kind)
    app.release("2", seconds=150)
    assert await find_proof(app) is Proof.UNDECLARED
    command = f"kubectl annotate -n shop {kind.kind.lower()}/app {ANNOTATION_ROLLBACK}=safe"
    assert advise_declaration([await plan_write(app)]) == command
    declare(app, "safe")
    assert await find_proof(app) is Proof.DECLARED
    app.wait(1800)
    assert await find_proof(app) is Proof.TOO_OLD


async def test_a_namespaces_default_covers_only_later_deployments():
    app = Releases()
    app.release("2", seconds=150)
    declare(app, "safe", kinds.NAMESPACE)
    assert await find_proof(app) is Proof.OWNER_ASKS
    app.release("3")
    assert await find_proof(app) is Proof.DECLARED


@BARRIERS
async def test_a_barrier_overrides_a_proof(value, proof):
    app = Releases()
    declare(app, value)
    app.release("missing")
    assert await find_proof(app, Cause.IMAGE_NOT_FOUND) is proof


@EACH_KIND
@BARRIERS
async def test_a_later_safe_leaves_the_barrier_with_its_deployment_only(kind, value, proof):
    app = Releases(kind)
    declare(app, value)
    app.release("2", seconds=150)
    declare(app, "safe")
    for journal in app.journals.values():
        journal.restart_recorder()
    app.wait(10)
    assert await find_proof(app) is proof
    app.release("3")
    assert await find_proof(app) is Proof.DECLARED
    assert await find_proof(app, toRevision="1") is proof


async def test_never_refuses_a_rollback_but_not_a_fix_that_goes_forward():
    app = Releases()
    declare(app, "never")
    app.release("2")
    with pytest.raises(Refusal, match="fixed forward"):
        require_no_barrier([await plan_write(app)])
    require_no_barrier([await plan_write(app, action=ActionName.RESTART_ROLLOUT)])


async def test_an_invalid_value_is_quoted():
    app = Releases()
    declare(app, "true")
    app.release("2")
    assert "'true' and not safe, ask or never" in look_up(await plan_write(app), Findings()).message
