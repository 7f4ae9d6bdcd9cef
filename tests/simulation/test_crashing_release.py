"""The kubelet deletes the logs of a crash loop's first runs, so each log reader records them while they exist."""

import pytest

from incident_commander._facts.collect.log_reader import is_kubelet_error
from incident_commander.api import kinds
from incident_commander.api.incident import Outcome
from incident_commander.api.role import Role
from incident_commander.errors import LogsUnavailable
from incident_rehearsal._simulator.behaviour import Exit
from tests.simulation.preset_shop import PresetShop

MIGRATED = "Applying orders.0042_drop_total... OK"
IDLE_TOOL = ("Apply all migrations: auth, orders", "Running migrations:", "No migrations to apply.")


async def release_crash(lines_by_run=None, *, seconds=1.0, usual=("starting",), **options):
    def behave(context):
        lines = (lines_by_run or {}).get(context.restarts, usual)
        crash = {"start_lines": lines, "exit_after": seconds, "exit": Exit(1, ("panic: nil map",))}
        return crash if context.tag == "2" else {}

    shop = await PresetShop(behave, **options).settle()
    shop.web.roll_out(tag="2")
    return shop


@pytest.mark.parametrize(
    "options",
    [{"strategy": "Recreate", "replicas": 1, "seconds": 0.05}, {"strategy": "Recreate", "replicas": 5}, {"seconds": 4}],
)
async def test_an_image_that_crashes_at_start_is_rolled_back_without_a_page(options):
    shop = await release_crash(**options)
    autonomy = await shop.decide()
    assert (autonomy.decision, autonomy.concerns) == ("Apply", []), autonomy
    assert await shop.run(900, lambda: shop.status.outcome is Outcome.REMEDIATED), shop.status.message
    assert not shop.pages


@pytest.mark.parametrize(
    ("run", "line", "way_back"),
    [(0, MIGRATED, "Unsafe"), (1, MIGRATED, "Unsafe"), (0, "Bringing the schema to level 9", "Undeclared")],
)
async def test_a_migration_in_one_early_run_is_quoted(run, line, way_back):
    shop = await release_crash({run: ("starting", line)}, rollback="" if way_back == "Undeclared" else "safe")
    autonomy = await shop.decide()
    assert (autonomy.decision, autonomy.way_back) == ("Ask", way_back)
    assert line in shop.status.plan.approval_reason


async def test_the_records_of_an_idle_migration_tool_are_trusted():
    shop = await release_crash(usual=IDLE_TOOL)
    autonomy = await shop.decide()
    assert (autonomy.decision, autonomy.way_back) == ("Apply", "Safe"), autonomy


async def test_a_migration_tool_that_worked_in_the_first_run_is_quoted():
    shop = await release_crash({0: (*IDLE_TOOL[:2], MIGRATED)}, usual=IDLE_TOOL)
    autonomy = await shop.decide()
    assert (autonomy.decision, autonomy.way_back) == ("Ask", "Unsafe")
    assert MIGRATED in autonomy.reason


@pytest.mark.parametrize("role", [Role.DIAGNOSIS, Role.RESOLUTION])
async def test_a_restarted_reader_knows_nothing(role):
    shop = await release_crash()
    await shop.run(10)
    shop.system.engine.start(role.value)
    autonomy = await shop.decide()
    assert (autonomy.decision, autonomy.proof) == ("Apply", "NeverServed")
    assert "first start of container web is gone" in autonomy.concerns[0].message


async def test_a_lost_log_is_quoted_in_the_request_if_the_rollback_would_start_pods():
    shop = await release_crash(strategy="Recreate", rollback="")
    await shop.run(10)
    shop.system.engine.start(Role.DIAGNOSIS.value)
    autonomy = await shop.decide()
    assert (autonomy.decision, autonomy.way_back, shop.writes) == ("Ask", "Undeclared", [])
    assert "first start of container web is gone" in shop.status.plan.approval_reason


async def test_a_run_that_was_missed_later_rules_nothing_out():
    shop = await release_crash()
    await shop.run(8)
    for recorder in shop.system.run_recorders.values():
        recorder.away = True
    await shop.run(90)
    for recorder in shop.system.run_recorders.values():
        recorder.away = False
    autonomy = await shop.decide()
    assert (autonomy.decision, autonomy.proof) == ("Apply", "NeverServed")
    assert "start 3 of container web is gone" in autonomy.concerns[0].message


async def test_the_simulated_kubelet_deletes_a_log_when_the_next_run_exits():
    shop = await release_crash({0: ("first",), 1: ("second",)}, replicas=1)

    def find_pod(restarts, state):
        for pod in shop.world.api.store.scan(kinds.POD, "shop"):
            for status in pod["status"].get("containerStatuses", ()):
                if status["restartCount"] == restarts and state in status["state"]:
                    return pod["metadata"]["name"]
        return None

    async def read_previous(restarts, state):
        assert await shop.run(60, lambda: find_pod(restarts, state))
        return await shop.world.cluster().logs("shop", find_pod(restarts, state), "web", previous=True)

    with pytest.raises(LogsUnavailable):
        await read_previous(0, "terminated")
    assert "first" in await read_previous(1, "running")
    assert is_kubelet_error(await read_previous(1, "terminated"))
    assert "second" in await read_previous(1, "waiting")
