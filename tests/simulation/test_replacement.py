"""Auto replaces pods only when that is known to be safe, and does not hold back a fix that cannot hurt."""

import pytest

from incident_commander.api import kinds
from incident_rehearsal._simulator.behaviour import MIB, Behaviour, Exit
from tests.simulation.app import App, crash

LEAKING = Behaviour(memory_growth=MIB / 5)
UNPROBED = {"readinessProbe": None}


async def test_a_limit_increase_that_would_stop_a_second_member_needs_approval():
    full = set()

    def member(context):
        name = context.pod["metadata"]["name"]
        if name in full:
            return Behaviour(memory_bytes=280 * MIB, ready_after=30)
        return Behaviour(failing=lambda: Exit(137) if name in full else None)

    app = await App(member, replicas=3, members="Parallel", budget={"minAvailable": 2}).wait()
    full.add("app-1")
    await app.expect_request("SetResources", "PodDisruptionBudget app requires 2")
    assert app.ready() == ["app-0", "app-2"]


async def test_the_only_replica_of_a_leaking_workload_restarts_after_approval():
    app = App(lambda _: LEAKING, replicas=1, strategy="Recreate")
    await app.expect_request("RestartRollout", "0 of 1 pods")
    before = app.ready()
    app.decide("Approve")
    await app.wait(90)
    assert app.ready() not in ([], before)


async def test_a_restart_that_pulls_the_tag_again_needs_approval():
    app = App(lambda _: LEAKING, container={"imagePullPolicy": "Always"})
    await app.expect_request("RestartRollout", "different build")


async def test_a_protected_pod_is_not_moved_off_a_cordoned_node():
    marks = {"karpenter.sh/do-not-disrupt": "true"}
    app = await App(lambda _: Behaviour(), replicas=1, annotations=marks, budget={"minAvailable": 1}).wait()
    app.world.add_node("b")
    app.world.edit(kinds.NODE, None, "a", spec={"unschedulable": True})
    await app.expect_request("RestartRollout", "do-not-disrupt")


@pytest.mark.parametrize(
    ("count", "error", "action"),
    [
        (1, "", "EvictPod"),
        (3, "", "RestartRollout"),
        (3, "FATAL: password authentication failed for user", "RestartRollout"),
    ],
)
async def test_an_unrelated_failure_does_not_activate_staged_configuration(count, error, action):
    hung = []

    def program(context):
        return Behaviour(accepts_probes=lambda: context.pod["metadata"]["name"] not in hung, periodic_log=error)

    app = await App(program, replicas=3).wait()
    app.world.set_config("shop", "app", {"DB_HOST": "green.db.example", "DB_USER": "app-1"})
    await app.wait(300)
    hung += app.ready()[:count]
    await app.expect_request(action, "configuration edits")


@pytest.mark.parametrize("host", ["blue.db.example", "green.db.example"])
async def test_a_restart_that_loads_an_edit_needs_approval(host):
    accepted = {"app-1", "app-2"}

    def program(context):
        user = context.env["DB_USER"]
        error = f'FATAL: password authentication failed for user "{user}"'
        return Behaviour(accepts_probes=lambda: user in accepted, periodic_log=error)

    app = await App(program).wait()
    for user in ("app-1", "app-2"):
        await app.wait(60)
        app.world.set_config("shop", "app", {"DB_HOST": host, "DB_USER": user})
    accepted.remove("app-1")
    await app.expect_request("RestartRollout", "configuration edits")


async def test_a_release_whose_first_migration_log_is_gone_needs_approval():
    failing = crash(after=("Running migrations:", "  No migrations to apply."))
    app = await App(lambda c: Behaviour() if c.tag == "1" else failing, strategy="Recreate", rollback="").wait()
    for recorder in app.system.run_recorders.values():
        recorder.away = True
    app.release()
    await app.expect_request("RollbackRollout", "may have migrated")


async def test_schema_errors_in_the_old_pods_make_the_rollback_need_approval():
    old = Behaviour(periodic_log="django.db.utils.ProgrammingError: column shop_item.title does not exist")
    app = await App(lambda c: old if c.tag == "1" else crash(after=("  No migrations to apply.",))).wait()
    app.release()
    await app.expect_request("RollbackRollout", "column shop_item.title does not exist")
    assert app.status.plan.autonomy.way_back == "Unsafe"


async def test_a_spent_budget_does_not_keep_a_dead_pod():
    options = {"replicas": 1, "members": "OrderedReady", "budget": {"minAvailable": 1}}
    app = await App(lambda c: Behaviour() if c.tag == "1" else crash(), **options).wait()
    app.release()
    await app.expect_fix()


@pytest.mark.parametrize("members", ["", "OrderedReady"])
async def test_a_limit_with_which_no_pod_was_ready_is_rolled_back(members):
    app = await App(lambda _: Behaviour(memory_bytes=150 * MIB, ready_after=20), replicas=1, members=members).wait()
    app.edit(resources={"limits": {"memory": "32Mi"}})
    await app.expect_fix()


@pytest.mark.parametrize("members", ["", "OrderedReady"])
async def test_a_limit_that_kills_unprobed_pods_at_startup_is_rolled_back(members):
    app = App(lambda _: Behaviour(memory_bytes=150 * MIB), replicas=1, members=members, container=UNPROBED)
    await app.wait()
    app.edit(resources={"limits": {"memory": "32Mi"}})
    await app.expect_fix()


@pytest.mark.parametrize("is_replaced", [False, True])
async def test_a_limit_with_which_an_unprobed_pod_served_is_rolled_back_once_it_kills(is_replaced):
    grown = []

    def program(_):
        return Behaviour(memory_bytes=150 * MIB) if grown else Behaviour(failing=lambda: Exit(137) if grown else None)

    app = await App(program, replicas=1, container=UNPROBED).wait()
    app.edit(resources={"limits": {"memory": "100Mi"}})
    await app.wait(90)
    grown.append(True)
    if is_replaced:
        app.world.api.delete(kinds.POD, "shop", app.ready()[0])
    await app.expect_fix()


@pytest.mark.parametrize(
    ("members", "error"),
    [("", "lookup mq.exmaple.com: no such host"), ("OrderedReady", "mq.exmaple.com:5672: connect: connection refused")],
)
async def test_the_rollback_of_an_unreachable_new_host_is_offered(members, error):
    failing = crash(f"FATAL: dial tcp {error}")
    app = App(
        lambda c: failing if "exmaple" in c.env["MQ_HOST"] else Behaviour(),
        members=members,
        env={"MQ_HOST": "mq.example.com"},
    )
    await app.wait()
    app.edit(env=[{"name": "MQ_HOST", "value": "mq.exmaple.com"}])
    await app.expect_request("RollbackRollout", "(MQ_HOST), so it may be a failover")


async def test_the_request_names_a_moved_database_before_other_addresses():
    names = ("DB_HOST", "MQ_HOST")
    app = App(
        lambda c: crash() if "new" in c.env["MQ_HOST"] else Behaviour(), env=dict.fromkeys(names, "a.example.com")
    )
    await app.wait()
    app.edit(env=[{"name": name, "value": "new.example.com"} for name in names])
    await app.expect_request("RollbackRollout", "a database address of Deployment/shop/app (DB_HOST)")


async def test_the_revert_of_a_mistyped_host_in_a_config_map_is_offered():
    failing = crash("FATAL: dial tcp: lookup bleu.db.example.com: no such host")
    app = await App(lambda c: failing if "bleu" in c.env["DB_HOST"] else Behaviour()).wait()
    app.world.set_config("shop", "app", {"DB_HOST": "bleu.db.example.com", "DB_USER": "app-1"})
    app.world.api.delete(kinds.POD, "shop", app.ready()[0])
    await app.expect_request("RevertChange", "(DB_HOST), so it may be a failover")


async def test_a_release_that_deadlocks_after_two_minutes_is_rolled_back():
    def program(context):
        return Behaviour(
            accepts_probes=lambda: context.tag == "1" or (app.world.clock.now() - context.now).seconds < 120
        )

    app = App(program)
    await app.wait()
    app.release()
    await app.expect_fix()


async def test_a_silently_unready_single_member_is_rolled_back():
    app = await App(lambda c: Behaviour(accepts_probes=lambda: c.tag == "1"), replicas=1, members="OrderedReady").wait()
    app.release()
    await app.wait(240)
    app.report()
    await app.expect_fix()


async def test_a_security_context_with_which_unprobed_pods_briefly_served_needs_approval():
    faults = []

    def program(_):
        return crash() if faults else Behaviour(failing=lambda: next(iter(faults), None))

    app = await App(program, replicas=2, container=UNPROBED, rollback="").wait()
    app.edit(securityContext={"runAsUser": 1000, "allowPrivilegeEscalation": False})
    await app.wait(20)
    faults.append(Exit(1, ("panic: nil map",)))
    await app.expect_request("RollbackRollout", "nothing shows that the previous version works")
    assert app.status.plan.autonomy.rule == "Undeclared"
