"""A rollback is automatic only with evidence that the new image left nothing behind."""

import pytest

from incident_commander.api.incident import Phase
from incident_rehearsal.behaviour import Behaviour
from tests.simulation.app import App, crash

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
    app = await release_unready("Bringing the schema to level 9", *CHATTER)
    await app.expect_request("RollbackRollout", "container app logged: Bringing the schema to level 9")


async def test_a_finished_migration_that_has_left_the_tail_refuses_the_rollback():
    app = await release_unready("Applying orders.0042_drop_total... OK", *CHATTER)
    await app.expect(Phase.ESCALATED)
    assert "DataMigrated" in {plan.reason for plan in app.status.rejected_plans}


async def test_a_long_log_without_a_migration_leaves_the_rollback_automatic():
    app = await release_unready("No pending migrations", *CHATTER, safe_fixes=True)
    await app.expect_fix("RollbackRollout")


@pytest.mark.parametrize("safe_fixes", [True, False])
async def test_a_crash_loop_has_lost_its_first_log(safe_fixes):
    app = await App(release_as(crash()), safe_fixes=safe_fixes).wait()
    app.release()
    if safe_fixes:
        await app.expect_request("RollbackRollout", "first start of container app is gone")
    else:
        await app.expect_fix("RollbackRollout")
