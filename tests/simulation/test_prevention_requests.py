"""A request to prevent a failure reaches the default route, and pages only when the failure is near."""

from incident_commander._processes.gateway.predictions import PredictionReceiver
from incident_commander._processes.gateway.settings import GatewaySettings
from incident_commander._processes.scanner.config import ScannerConfig
from incident_commander._processes.scanner.sampling import SCAN_SECONDS
from incident_commander._processes.scanner.scan import Scanner
from incident_rehearsal._simulator.behaviour import MIB
from incident_rehearsal._simulator.identities import service_account
from tests.simulation.preset_shop import PresetShop


async def start_leak(seconds):
    """Release a version that reaches its memory limit after this long, and return a function that runs the scanner."""
    shop = await PresetShop(lambda context: {"memory_growth": 192 * MIB / seconds * (context.tag == "2")}).settle()
    world = shop.world
    receiver = PredictionReceiver(world.cluster(service_account("gateway")), world.clock, GatewaySettings())
    scanner = Scanner(world.metrics(), world.clock, receiver.receive, ScannerConfig())

    async def scan_until(is_done, limit):
        end = world.clock.elapsed() + limit
        while world.clock.elapsed() < end and not is_done():
            await scanner.scan()
            await shop.run(SCAN_SECONDS, is_done)

    await shop.run(240)
    shop.web.roll_out(tag="2")
    return shop, scan_until


async def test_the_request_is_a_notification_first_and_a_page_before_the_failure():
    shop, scan_until = await start_leak(1800)
    await scan_until(lambda: shop.notices, 1500)
    assert ([notice.event for notice in shop.notices], shop.status.attention.reason) == (["Offered"], "ForecastOnly")
    offered_at = shop.world.clock.elapsed()
    await scan_until(lambda: shop.pages, 900)
    assert [notice.event for notice in shop.pages] == ["ApprovalRequired"]
    assert 240 < shop.world.clock.elapsed() - offered_at < 700
    assert shop.status.attention.reason == "FailureNear"


async def test_a_forecast_that_does_not_hold_pages_nobody():
    shop, scan_until = await start_leak(1800)
    await scan_until(lambda: shop.notices, 1500)
    shop.change_running_pods(memory_growth=0)
    await scan_until(lambda: shop.status.phase.terminal, 1500)
    await shop.run(60)
    assert (shop.notices[0].event, shop.pages) == ("Offered", [])
