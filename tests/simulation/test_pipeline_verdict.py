"""`release status` gives a pipeline the operator's verdict, without access to Prometheus."""

import json
from types import SimpleNamespace

import pytest

from incident_commander._cli.options import ConnectionOptions, Output
from incident_commander._cli.work import release
from incident_commander._cli.work.failure import CommandError, ExitCode
from incident_commander._cli.work.gather import Addresses
from incident_commander._cli.work.session import CommandContext, Connection, Session
from incident_commander.api import kinds
from incident_commander.api.incident import Phase
from incident_commander.api.presets import Preset
from incident_rehearsal._simulator.behaviour import Behaviour
from incident_rehearsal._simulator.scenarios.scenario import Service
from tests.simulation.release_shop import CRASH, ERRORS, ReleaseShop, when_changed


@pytest.fixture
def await_verdict(monkeypatch, capsys):
    async def run(shop, target="helm/store"):
        """Return the exit code, the output and the simulated seconds."""
        monkeypatch.setattr(release, "asyncio", SimpleNamespace(sleep=shop.run))
        now, connection = shop.world.clock.now, Connection(shop.world.cluster(), "shop", None)
        ctx, started_at = CommandContext(Session(now=now), connection, ConnectionOptions()), now()
        code = await release.report_status(ctx, target, Addresses(), since=None, wait="30m", output=Output.JSON)
        output = capsys.readouterr().out
        return code, json.loads(output[output.rindex('{\n  "target"') :]), (now() - started_at).total_seconds()

    return run


async def upgrade(fault, **options):
    shop = await ReleaseShop(when_changed(api=fault), ("api",), **options).settle()
    for name in shop.names:
        shop.release(name, tag="2")
    return shop


@pytest.mark.parametrize("fault", [CRASH, ERRORS], ids=["crash", "errors"])
async def test_a_harmful_upgrade_fails_the_job_with_its_cause(await_verdict, fault):
    shop = await upgrade(fault, preset=Preset.APPROVE)
    code, verdict, seconds = await await_verdict(shop)
    assert (code, verdict["incident"], seconds <= 120) == (ExitCode.REGRESSED, shop.incident.metadata.name, True)
    assert "api" in verdict["message"]


async def test_a_reverted_upgrade_stays_failed_until_the_next_one(await_verdict):
    shop = await upgrade(ERRORS)
    await shop.wait_for(Phase.RESOLVED)
    for target in ("helm/store", "deploy/api"):
        code, verdict, _ = await await_verdict(shop, target)
        assert (code, verdict["verdict"]) == (ExitCode.REVERTED, "Reverted")
    assert (await await_verdict(shop, "deploy/web"))[0] is not ExitCode.REVERTED
    shop.release("api", env={"FIXED": "1"})
    assert (await await_verdict(shop))[0] is ExitCode.DONE


async def test_a_harmless_upgrade_passes_although_another_workload_fails(await_verdict):
    shop = await upgrade({})
    shop.release("users", tag="missing")
    code, verdict, _ = await await_verdict(shop)
    assert (code, verdict["reason"], len(shop.system.incidents())) == (ExitCode.DONE, "RecordedByOperator", 1)


async def test_an_application_is_found_by_its_tracking_annotation(await_verdict):
    shop = ReleaseShop(when_changed(web=ERRORS), manager="argocd-controller", preset=Preset.APPROVE)
    tracking = {"argocd.argoproj.io/tracking-id": "team_cart:apps/Deployment:shop/web"}
    shop.edit(kinds.DEPLOYMENT, "web", {"metadata": {"annotations": tracking}})
    (await shop.settle()).release("web", tag="2")
    assert (await await_verdict(shop, "app/cart"))[0] is ExitCode.REGRESSED
    with pytest.raises(CommandError, match="namespace shop has no workload of Helm/store"):
        await await_verdict(shop, "helm/store")


async def test_a_crash_fails_the_job_although_the_workload_has_no_request_metrics(await_verdict):
    shop = ReleaseShop(when_changed(), preset=Preset.APPROVE)
    behave = when_changed(worker=CRASH | {"exit_after": 15.0, "ready_after": 1e6})
    Service(shop.world, "shop", "worker", lambda c: Behaviour(**behave("worker", c)), ("1", "2"), 1, port=None).deploy()
    (await shop.settle()).release("worker", tag="2")
    assert (await await_verdict(shop, "deploy/worker"))[0] is ExitCode.REGRESSED
