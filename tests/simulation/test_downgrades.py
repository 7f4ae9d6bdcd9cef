"""A rollback accounts for the data on volumes and for every revision that it discards."""

import pytest

from incident_commander.api import kinds
from incident_commander.api.incident import Phase
from incident_rehearsal._simulator.behaviour import MIB, Behaviour, Exit
from tests.simulation.app import App, crash


def list_attempts(app):
    return [attempt for incident in app.system.incidents() for attempt in incident.status.execution.attempts]


async def release_twice(new, change_cause="", **options):
    """Release a failing image, and then a hotfix with a mistyped tag."""
    app = await App(lambda c: Behaviour() if c.tag == "1" else new, **options).wait()
    for tag, note in (("2", change_cause), ("2x", "hotfix")):
        app.release(tag)
        metadata = app.world.api.store.get(app.kind, "shop", "app")["metadata"]
        notes = metadata.get("annotations", {}) | {"kubernetes.io/change-cause": note}
        app.world.edit(app.kind, "shop", "app", metadata=metadata | {"annotations": notes})
        await app.wait(20)
    return app


@pytest.mark.parametrize(
    "release", [crash(), Behaviour(accepts_probes=lambda: False), Behaviour(memory_bytes=900 * MIB, ready_after=20)]
)
async def test_the_rollback_of_an_unready_image_on_a_volume_is_offered(release):
    app = App(
        lambda c: Behaviour() if c.tag == "1" else release,
        replicas=3,
        members="OrderedReady",
        has_volume=True,
        rollback="",
    )
    await app.wait()
    app.release()
    await app.wait(240)
    app.report()
    await app.expect_request("RollbackRollout", "may have upgraded the data")
    app.decide("Approve")
    assert await app.system.engine.run(seconds=240, until=lambda: len(app.ready()) == 3)


async def test_a_later_edit_does_not_hide_that_a_rollback_downgrades_the_image_on_a_volume():
    app = App(lambda c: Behaviour(accepts_probes=lambda: c.tag == "1"), replicas=3, members="Parallel", has_volume=True)
    await app.wait()
    app.release()
    await app.wait(60)
    app.edit(resources={"limits": {"memory": "300Mi"}})
    await app.wait(5)
    app.world.api.delete(kinds.POD, "shop", "app-2")
    await app.wait(240)
    app.report()
    await app.expect_request("RollbackRollout", "may have upgraded the data")


@pytest.mark.parametrize(("tag", "read_only"), [("2x", False), ("2", True)])
async def test_an_image_that_cannot_have_written_to_the_volume_is_rolled_back(tag, read_only):
    mounts = {"volumeMounts": [{"name": "data", "mountPath": "/data", "readOnly": read_only}]}
    app = App(
        lambda c: Behaviour() if c.tag == "1" else crash(), members="OrderedReady", has_volume=True, container=mounts
    )
    await app.wait()
    app.release(tag)
    await app.expect_fix()


@pytest.mark.parametrize("strategy", ["RollingUpdate", "Recreate"])
async def test_the_rollback_past_a_release_whose_logs_are_gone_needs_approval(strategy):
    app = await release_twice(crash(after=("  Applying shop.0042_drop_title... OK",)), strategy=strategy)
    await app.expect_request("RollbackRollout", "also discards revision 2")


async def test_a_restart_of_a_bad_release_loses_its_first_log_and_the_request_says_so():
    app = await App(lambda c: Behaviour() if c.tag == "1" else crash(), rollback="", strategy="Recreate").wait()
    app.release()
    await app.wait(20)
    app.restart()
    await app.expect_request("RollbackRollout", "its log is gone")


async def test_a_migration_in_the_change_cause_of_a_skipped_release_makes_the_rollback_unsafe():
    app = await release_twice(crash(), "v2 with database migration")
    await app.expect_request("RollbackRollout", "v2 with database migration")
    assert app.status.plan.autonomy.way_back == "Unsafe"


async def test_the_change_cause_of_a_skipped_release_can_forbid_the_rollback():
    app = await release_twice(crash(), "v2 with database migration, do not roll back")
    await app.expect(Phase.ESCALATED)
    assert "DataMigrated" in {plan.reason for plan in app.status.rejected_plans}


async def test_a_later_edit_does_not_lift_the_rejection_of_a_rollback():
    app = App(lambda c: crash() if "new" in c.env["MQ_HOST"] else Behaviour(), env={"MQ_HOST": "mq.example.com"})
    await app.wait()
    app.edit(env=[{"name": "MQ_HOST", "value": "new.example.com"}])
    await app.expect_request("RollbackRollout", "an external address")
    app.decide("Reject")
    await app.wait(60)
    app.release("2x")
    await app.wait(900)
    assert not list_attempts(app)
    assert any("kim rejected" in i.status.plan.approval_reason for i in app.system.incidents() if i.status.plan)


async def test_an_unready_release_that_migrated_is_not_restarted():
    lines = ("  Applying shop.0042_drop_title... OK", *(f"GET /healthz 503 {i}ms" for i in range(12)))
    unready = Behaviour(accepts_probes=lambda: False, start_lines=lines)
    app = await App(lambda c: Behaviour() if c.tag == "1" else unready, replicas=1, strategy="Recreate").wait()
    app.release()
    await app.expect_request("RollbackRollout", "0042_drop_title")
    await app.wait(1000)
    assert (app.status.phase, list_attempts(app)) == (Phase.ESCALATED, [])


async def test_a_second_edit_does_not_hide_that_pods_served_with_a_security_context():
    faults = []

    def program(_):
        return crash() if faults else Behaviour(failing=lambda: next(iter(faults), None))

    app = await App(program, strategy="Recreate", rollback="").wait()
    app.edit(securityContext={"runAsUser": 1000})
    await app.wait(60)
    assert app.ready()
    faults.append(Exit(1, ("panic: nil map",)))
    await app.wait(15)
    app.edit(securityContext={"runAsUser": 1001})
    await app.expect_request("RollbackRollout", "beyond the last deployment")


@pytest.mark.parametrize(
    ("edit", "action"),
    [
        ({"resources": {"limits": {"memory": "300Mi"}}}, "RevertChange"),
        ({"image": "registry.example/shop/app:2x"}, "RollbackRollout"),
    ],
)
async def test_a_second_edit_does_not_hide_a_new_endpoint(edit, action):
    refused = crash("FATAL: dial tcp new.example.com:5672: connect: connection refused")
    app = App(lambda c: refused if "new" in c.env["MQ_HOST"] else Behaviour(), env={"MQ_HOST": "mq.example.com"})
    await app.wait()
    app.edit(env=[{"name": "MQ_HOST", "value": "new.example.com"}])
    await app.wait(15)
    app.edit(**edit)
    await app.expect_request(action, "an external address")


@pytest.mark.parametrize("edit", [{"env": [{"name": "SCHEMA", "value": "v2"}]}, {"args": ["--schema=v2"]}])
async def test_the_rollback_past_a_flag_that_may_have_started_a_migration_needs_approval(edit):
    def program(context):
        return crash() if edit.items() <= context.pod["spec"]["containers"][0].items() else Behaviour()

    app = await App(program).wait()
    app.edit(**edit)
    await app.wait(20)
    app.release("2x")
    await app.expect_request("RollbackRollout", "also discards revision 2")


async def test_a_request_names_the_credential_that_was_rotated_after_a_bad_release():
    app = await App(lambda c: Behaviour() if c.tag == "1" else crash(), env={"DB_PASSWORD": "old"}).wait()
    app.release()
    await app.wait(15)
    app.edit(env=[{"name": "DB_PASSWORD", "value": "rotated"}])
    await app.expect_request("RollbackRollout", "DB_PASSWORD")
