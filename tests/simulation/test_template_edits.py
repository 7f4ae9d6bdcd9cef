"""A rollout that keeps the image may deliver a deliberate edit, which is rolled back only after approval."""

from incident_rehearsal._simulator.behaviour import Behaviour, Exit
from tests.simulation.test_deliberate_edits import SETTINGS, Shop

CRASHING = Behaviour(exit_after=1.0, exit=Exit(1, ("AssertionError",)))


async def switch_config_map(**data: str) -> Shop:
    """Deliver an edit under a new name, as Kustomize's configMapGenerator does."""
    shop = Shop()
    await shop.system.engine.run(seconds=900)
    shop.world.set_config("shop", "web-7f9c", SETTINGS | data)
    shop.web.config = "web-7f9c"
    shop.web.roll_out()
    return shop


async def test_a_generated_config_map_that_never_served_is_rolled_back() -> None:
    shop = await switch_config_map(DATASET_MB="300")
    await shop.expect_fix("rollback-misconfigured-release")


async def test_new_endpoint_in_a_generated_config_map_needs_approval() -> None:
    shop = await switch_config_map(DB_HOST="down.db.example")
    assert "DB_HOST" in await shop.expect_approval_request()


async def test_typo_in_a_generated_config_map_is_rolled_back() -> None:
    shop = await switch_config_map(CURRENCY="EURO")
    await shop.expect_fix("rollback-bad-rollout")


async def test_rotated_credential_needs_approval() -> None:
    shop = Shop(program=lambda context: CRASHING if context.env.get("API_TOKEN") == "n3w-t0ken" else Behaviour())
    shop.web.roll_out(env={"API_TOKEN": "0ld-t0ken"})
    await shop.system.engine.run(seconds=900)
    shop.web.roll_out(env={"API_TOKEN": "n3w-t0ken"})
    assert "credential" in await shop.expect_approval_request()
