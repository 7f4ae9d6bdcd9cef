"""A rollback is automatic only with evidence that the new image left nothing behind."""

import pytest

from incident_commander.api import kinds
from incident_commander.api.incident import Phase
from incident_rehearsal._simulator.behaviour import Behaviour, Exit, Image
from incident_rehearsal._simulator.scenarios.scenario import Service
from tests.simulation.app import App, crash

MIGRATED = "Applying orders.0042_drop_total... OK"
CHATTER = tuple(f"loaded plugin {number}" for number in range(3000))


def release_as(behaviour):
    return lambda context: Behaviour() if context.tag == "1" else behaviour


async def release_unready(*lines, **options):
    app = await App(release_as(Behaviour(start_lines=lines, accepts_probes=lambda: False)), **options).wait()
    app.release()
    await app.wait(660)
    if not app.system.incidents():
        app.report()
    return app


async def test_a_schema_change_that_has_left_the_tail_is_quoted():
    app = await release_unready("Bringing the schema to level 9", *CHATTER, rollback="")
    await app.expect_request("RollbackRollout", "container app logged: Bringing the schema to level 9")


async def test_a_finished_migration_that_has_left_the_tail_is_quoted():
    app = await release_unready(MIGRATED, *CHATTER)
    await app.expect_request("RollbackRollout", MIGRATED)
    assert app.status.plan.autonomy.way_back == "Unsafe"


async def test_a_long_log_without_a_migration_leaves_the_rollback_automatic():
    app = await release_unready("No pending migrations", *CHATTER)
    await app.expect_fix("RollbackRollout")


async def test_a_crash_loop_that_no_agent_recorded_has_lost_its_first_log():
    app = await App(release_as(crash()), rollback="", strategy="Recreate").wait()
    for recorder in app.system.run_recorders.values():
        recorder.away = True
    app.release()
    await app.expect_request("RollbackRollout", "first start of container app is gone")


def run_job(app, name, **metadata):
    image = "registry.example/tools"
    app.world.registry.publish(Image(image, frozenset({"7"}), lambda _: Behaviour(exit_after=10, exit=Exit(0))))
    pod = {"restartPolicy": "Never", "containers": [{"name": "main", "image": f"{image}:7"}]}
    job = {"metadata": {"name": name, **metadata}, "spec": {"template": {"metadata": {}, "spec": pod}}}
    app.world.api.create(kinds.JOB, "shop", job, manager="helm")


async def run_and_delete_job(app, name, **metadata):
    run_job(app, name, **metadata)
    await app.wait(30)
    app.world.api.delete(kinds.JOB, "shop", name)
    for pod in [pod for pod in app.world.api.store.scan(kinds.POD, "shop") if name in pod["metadata"]["name"]]:
        app.world.api.delete(kinds.POD, "shop", pod["metadata"]["name"])
    await app.wait(5)


def stop_journals(app, *, is_stopped=True):
    for journal in app.system.journals.values():
        journal.away = is_stopped


@pytest.mark.parametrize(("labels", "is_own"), [({}, True), ({"app": "invoices"}, False)])
async def test_a_deleted_hook_is_named_although_the_image_never_started(labels, is_own):
    app = await App(lambda _: Behaviour(), rollback="").wait()
    await run_and_delete_job(app, "prepare", labels=labels, annotations={"helm.sh/hook": "pre-upgrade"})
    app.release("missing")
    if is_own:
        await app.expect_request("RollbackRollout", "the pre-upgrade hook prepare ran with the release")
    else:
        await app.expect_fix("RollbackRollout")


async def test_the_hook_of_the_restored_release_does_not_count():
    app = App(lambda _: Behaviour(), rollback="")
    await run_and_delete_job(app, "seed", annotations={"helm.sh/hook": "post-install"})
    await app.wait()
    app.release("missing")
    await app.expect_fix("RollbackRollout")


async def test_a_later_job_is_seen_without_a_journal():
    app = await App(lambda _: Behaviour(), rollback="").wait()
    stop_journals(app)
    app.release("missing")
    await app.wait(30)
    run_job(app, "backfill")
    await app.expect_request("RollbackRollout", "Job backfill ran after the release")


async def test_a_gap_in_the_journals_may_hide_a_hook():
    app = await App(lambda _: Behaviour(), rollback="").wait()
    stop_journals(app)
    await run_and_delete_job(app, "prepare")
    stop_journals(app, is_stopped=False)
    app.release("missing")
    await app.expect_request("RollbackRollout", "have watched Jobs only since")


async def test_an_image_that_never_started_left_nothing_on_its_volume():
    app = await App(lambda _: Behaviour(), members="OrderedReady", has_volume=True).wait()
    app.release("missing")
    await app.expect_fix("RollbackRollout")


async def release_migration(annotations):
    app = await App(release_as(crash(after=(MIGRATED,)))).wait()
    app.body["spec"]["template"]["metadata"]["annotations"] = annotations
    app.release()
    return app


async def test_a_user_can_approve_a_rollback_over_a_migration():
    app = await release_migration({})
    await app.expect_request("RollbackRollout", "0042_drop_total")
    app.decide("Approve")
    await app.wait(120)
    assert app.status.phase is Phase.VERIFYING


async def test_the_declaration_yields_to_a_ban():
    app = await release_migration({"note": "do not roll back"})
    await app.expect(Phase.ESCALATED)
    assert "DataMigrated" in {plan.reason for plan in app.status.rejected_plans}


@pytest.mark.parametrize(
    ("key", "edits_config", "asks"),
    [
        ("checksum/config", False, False),
        ("checksum/secret", True, True),
        ("checksum/config", True, False),
        ("git-sha", False, False),
    ],
)
async def test_a_revert_does_not_restore_a_secret(key, edits_config, asks):
    variable = {"name": "KEY", "valueFrom": {"secretKeyRef": {"name": "keys", "key": "key", "optional": True}}}
    options = {"strategy": "Recreate", "annotations": {key: "a1"}, "container": {"env": [variable]}}
    app = await App(lambda _: Behaviour(), **options).wait()
    if edits_config:
        app.world.set_config("shop", "app", {"DB_HOST": "blue.db.example", "DB_USER": "app-1", "PAGE_SIZE": "20"})
    app.body["spec"]["template"]["metadata"]["annotations"] = {key: "b2"}
    app.release("missing")
    await app.system.engine.run(seconds=2400, until=lambda: app.system.incidents() and app.status.plan)
    assert ("Secret keys may have too" in (app.status.plan.approval_reason or "")) is asks


BROKER = {"BROKER_URL": "amqp://broker:5672/"}


@pytest.mark.parametrize(
    ("consumer", "producer", "is_released", "asks"),
    [
        ({"INPUT_QUEUE": "orders"}, {"OUTPUT_QUEUE": "orders"}, True, True),
        ({"INPUT_QUEUE": "orders"}, {"OUTPUT_QUEUE": "orders"}, False, False),
        ({"INPUT_QUEUE": "orders"}, {"OUTPUT_QUEUE": "mail"}, True, False),
        (BROKER | {"INPUT_QUEUE": "orders"}, BROKER, True, True),
        ({}, {"OUTPUT_QUEUE": "orders"}, True, True),
    ],
    ids=["same queue", "older producer", "other queue", "only the broker", "unnamed queue"],
)
async def test_a_newer_producer_may_need_the_new_consumer(consumer, producer, is_released, asks):
    app = App(release_as(crash()), env=consumer, port=None, strategy="Recreate")
    api = Service(app.world, "shop", "api", lambda _: Behaviour(), ("1", "2"), 1, env=producer)
    api.deploy()
    await app.wait()
    app.release()
    if is_released:
        api.roll_out(tag="2")
    if asks:
        await app.expect_request("RollbackRollout", "the producer Deployment/shop/api was released")
    else:
        await app.expect(Phase.VERIFYING)
