"""A failing pod blocks an ordered StatefulSet, so its next revision starts only once that pod is deleted."""

from incident_commander._cli.render.incident import _build_plan_rows
from incident_commander._reporting.formatting.headline import describe_fix
from incident_commander.api import kinds
from incident_commander.api.incident import Phase
from incident_commander.api.plan import EXECUTOR_ACTIONS
from incident_rehearsal._simulator.behaviour import Behaviour
from tests.simulation.app import App, crash

MIGRATION = ("  Applying shop.0042_drop_title... OK",)


async def release_blocked(first, hotfix=None, *, actions=EXECUTOR_ACTIONS, **options):
    """Release ``first``, then the hotfix or a restart, and wait until the Incident ends or needs approval."""

    def program(context):
        return Behaviour() if context.tag == "1" else hotfix if "HOTFIX" in context.env else first(context)

    app = App(program, replicas=3, members="OrderedReady", **options)
    allow(app, actions)
    await app.wait()
    app.release()
    await app.wait(20)
    if hotfix:
        app.edit(env=[{"name": "HOTFIX", "value": "on"}])
    else:
        app.restart()
    await settle(app)
    return app


async def unblock(hotfix=None, **options):
    """Approve the deletion of a crashing release's pod. A revert ranks higher, so it is allowed only afterwards."""
    app = await release_blocked(lambda _: crash(), hotfix, actions=["DeletePod"], **options)
    await app.expect_request("DeletePod", "no proof")
    app.decide("Approve")
    assert await app.system.engine.run(seconds=120, until=lambda: app.status.phase is Phase.VERIFYING)
    allow(app, EXECUTOR_ACTIONS)
    await settle(app)
    return app


def allow(app, actions):
    spec = app.world.api.get(kinds.REMEDIATION_POLICY, None, "rehearsal")["spec"]
    app.world.edit(kinds.REMEDIATION_POLICY, None, "rehearsal", spec=spec | {"actions": list(map(str, actions))})


async def settle(app):
    def is_settled():
        return any(i.status.phase.terminal or i.status.phase is Phase.AWAITING_APPROVAL for i in app.system.incidents())

    assert await app.system.engine.run(seconds=2400, until=is_settled)


def list_runbooks(app):
    return [attempt.runbook for attempt in app.status.execution.attempts]


async def test_an_untested_hotfix_is_not_started_without_approval():
    app = await release_blocked(lambda _: crash(), Behaviour())
    await app.expect_request("RevertChange", "may have migrated data")


async def test_a_working_hotfix_is_unblocked():
    app = await unblock(Behaviour())
    assert (app.status.phase, list_runbooks(app)) == (Phase.RESOLVED, ["replace-pod-of-old-revision"])


async def test_a_failing_hotfix_is_diagnosed_and_its_rollback_offered():
    app = await unblock(crash("panic: index out of range"))
    assert (app.status.phase, app.status.cause) == (Phase.AWAITING_APPROVAL, "CrashAfterRollout")
    assert "index out of range" in app.status.plan.summary
    assert "may have migrated" in app.status.plan.approval_reason
    written = [operation.path for operation in app.status.plan.steps[0].operations]
    assert written == ["/spec/template/spec/containers/0/image"], "the later variable stays"
    assert "Fix" in dict(_build_plan_rows(app.status.plan, app.status.execution)), "only the earlier plan has run"
    app.decide("Approve")
    assert await app.system.engine.run(seconds=240, until=lambda: len(app.ready()) == 3)


async def test_a_restarted_bad_release_is_rolled_back():
    app = await release_blocked(lambda _: crash())
    (attempt,) = app.status.execution.attempts
    assert (app.status.phase, [s.action for s in attempt.steps]) == (Phase.RESOLVED, ["RollbackRollout", "DeletePod"])


async def test_the_rollback_of_a_hotfix_that_migrated_is_marked_as_unsafe():
    app = await unblock(crash(after=MIGRATION))
    assert (app.status.phase, list_runbooks(app)) == (Phase.AWAITING_APPROVAL, ["replace-pod-of-old-revision"])
    assert app.status.plan.autonomy.way_back == "Unsafe"
    assert "delete pod" not in app.status.message


async def test_a_migration_that_only_the_blocking_pod_logged_makes_the_rollback_unsafe():
    uids = []

    def migrate_once(context):
        uids.append(context.pod["metadata"]["uid"])
        return crash(after=MIGRATION if uids[-1] == uids[0] else ())

    app = await release_blocked(migrate_once)
    await app.expect_request("RollbackRollout", "0042_drop_title")
    assert app.status.plan.autonomy.way_back == "Unsafe"


async def test_an_expired_offer_keeps_its_warning_and_does_not_deny_the_deletion():
    app = await unblock(crash())
    await app.wait(1000)
    assert app.status.outcome == "Expired"
    assert "may have migrated" in app.status.message
    assert "nothing was changed" not in app.status.message


async def test_the_last_attempt_is_neither_called_undone_nor_advised_again():
    app = await unblock(limits={"maxAttempts": 1})
    assert app.status.message.startswith("the plan did not help; ")
    assert app.status.message.endswith("Check the status and logs of the new pod")
    (incident,) = app.system.incidents()
    assert describe_fix(incident).startswith("Deleted ")
    assert app.status.execution.attempts[-1].effective_outcome == "Applied"
