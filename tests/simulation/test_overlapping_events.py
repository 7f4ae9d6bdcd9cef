"""A failure that overlaps with a slow start, an earlier upgrade or a late alert, under the preset auto."""

import pytest

from incident_commander.api import kinds
from incident_rehearsal._simulator.behaviour import Exit
from tests.simulation.release_shop import ERRORS, ReleaseShop, when_changed

SIBLING_START_SECONDS = 150.0


async def upgrade_all(behave, **options):
    shop = await ReleaseShop(behave, ("api",), strategy="Recreate", **options).settle()
    for name in shop.names:
        shop.release(name, tag="2")
    return shop


def exit_with(*lines):
    return {"exit_after": 1.0, "exit": Exit(1, lines)}


@pytest.mark.parametrize(
    "line", ["panic: nil map", "KeyError: 'tax_rate'", "Error: Cannot find module 'express'"], ids=lambda x: x[:5]
)
async def test_a_crash_with_its_own_error_is_rolled_back_while_a_sibling_starts(line):
    shop = await upgrade_all(when_changed(web=exit_with(line), api={"ready_after": SIBLING_START_SECONDS}))
    assert await shop.run(100, lambda: shop.writes)
    await shop.run(300)
    assert (shop.tags, shop.pages) == ({"web": "1", "api": "2"}, [])


@pytest.mark.parametrize(
    "lines",
    [
        ("panic: dial tcp 10.0.0.7:8080: connect: connection refused",),
        ("ERROR dial tcp api:8080: i/o timeout", "panic: runtime error: invalid memory address"),
        ('psycopg2.errors.UndefinedTable: relation "orders" does not exist',),
        ("ActiveRecord::PendingMigrationError: Migrations are pending",),
        ("RuntimeError: api is not ready yet",),
        ("FATAL bootstrap failed",),
        (),
    ],
    ids=["refused", "earlier line", "table", "migration", "not ready", "vague", "no log"],
)
async def test_a_crash_that_may_wait_for_a_starting_sibling_is_left_alone(lines):
    is_waiting = True

    def behave(name, context):
        if context.tag != "2":
            return {}
        return {"ready_after": SIBLING_START_SECONDS} if name == "api" else exit_with(*lines) if is_waiting else {}

    shop = await upgrade_all(behave)
    await shop.run(SIBLING_START_SECONDS - 10)
    messages = [incident.status.message for incident in shop.system.incidents()]
    assert not any("neither progress nor an error" in message for message in messages)
    is_waiting = False
    await shop.run(500)
    assert (shop.writes, shop.pages) == ([], [])


@pytest.mark.parametrize("gap", [20, 50, 120])
@pytest.mark.parametrize("edits_settings", [False, True])
async def test_a_bad_upgrade_soon_after_a_good_one_is_detected(gap, edits_settings):
    shop = await ReleaseShop(when_changed(web=ERRORS)).settle()
    shop.edit(kinds.CONFIG_MAP, "web", {"data": {"PAGE_SIZE": "50"}})
    shop.release("web", checksum="b")
    await shop.run(gap)
    if edits_settings:
        shop.edit(kinds.CONFIG_MAP, "web", {"data": {"PAGE_SIZE": "60"}})
    shop.release("web", tag="2")
    assert await shop.run(90, shop.system.incidents)


async def test_a_progressing_start_pages_once_and_with_its_latest_progress_when_the_teams_alert_fires():
    slow = {"ready_after": 480.0, "start_lines": ("Rebuilding search index, this can take ten minutes",)}
    shop = await ReleaseShop(when_changed(web=slow), strategy="Recreate", replicas=1).settle()
    shop.release("web", tag="2")
    for percent in range(4, 100, 4):
        await shop.run(20)
        for pod, process in shop.world.kubelet.running():
            if pod["spec"]["containers"][0]["image"].endswith("web:2"):
                process.write_log(f"Rebuilding search index: {percent}% done")
    await shop.run(200)
    assert (len(shop.writes), len(shop.pages)) == (0, 1)
    assert "64% done" in shop.texts[0]


@pytest.mark.parametrize(("delay", "error_ratio"), [(180, 0.6), (120, 1.0), (60, 1.0)])
async def test_a_database_outage_after_an_upgrade_is_not_paged_as_the_upgrades_fault(delay, error_ratio):
    shop = await ReleaseShop(lambda *_: {}, ("api",), readers=("api",)).settle()
    for name in shop.names:
        shop.release(name, tag="2")
    await shop.run(delay)
    for name in shop.names:
        shop.change_pods(name, error_ratio=error_ratio)
    for _ in range(30):
        for pod, process in shop.world.kubelet.running():
            if pod["metadata"]["labels"].get("app") in shop.names:
                process.write_log("ERROR dial tcp blue.db.example.com:5432: i/o timeout")
        await shop.run(10)
    for name in shop.names:
        shop.change_pods(name, error_ratio=0.0)
    await shop.run(400)
    assert not shop.writes
    assert not any("Crash after rollout" in text or "rollout undo" in text for text in shop.texts), shop.texts
    if delay > 60:  # After an earlier onset, the cause is not identified until later.
        assert shop.pages
        assert all("blue.db.example.com" in text for text in shop.texts)
