"""A revert waits for approval if it could break a newer caller, or would only repeat a harmful restart."""

from dataclasses import replace

import pytest

from incident_commander._reporting.summary import summarise
from incident_commander.api import kinds
from incident_commander.api.incident import Phase
from incident_rehearsal._simulator.behaviour import Behaviour
from incident_rehearsal._simulator.dataplane.monitoring import RequestMonitoring
from incident_rehearsal._simulator.scenarios.scenario import Service
from tests.simulation.test_harmful_changes import CHANGES, Shop


def assert_waits(status, reason):
    assert (status.phase, status.execution.attempts) == (Phase.AWAITING_APPROVAL, []), status.message
    assert reason in f"{status.plan.approval_reason} {status.hypotheses[0].summary}"


@pytest.mark.parametrize("change", [Shop.release, CHANGES["config"][0]], ids=["release", "config"])
async def test_a_change_stays_under_a_caller_that_was_released_after_it(change):
    shop = Shop(monitoring=lambda: RequestMonitoring(for_seconds=180))
    status = await shop.run(lambda _: (change(shop), shop.world.clock.after(110, lambda: shop.web.roll_out(tag="2"))))
    assert_waits(status, "the caller Deployment/shop/web was released since")


async def test_a_recovery_after_a_databases_restart_confirms_no_cause():
    shop = Shop()
    database = Service(shop.world, "shop", "postgres", lambda _: Behaviour(), ("1", "2"), 1, port=5432)
    database.deploy()
    client = replace(shop.web, env={**shop.web.env, "DATABASE": "postgres:5432"})
    shop.patch(kinds.DEPLOYMENT, "web", spec=client.build_deployment()["spec"])

    def delay(seconds):
        for _pod, container in shop.world.kubelet.running():
            if container.name == "web":
                container.behaviour = replace(container.behaviour, delay_seconds=seconds)

    assert_waits(await shop.run(lambda _: (database.roll_out(tag="2"), delay(0.9))), "alone could explain it")
    (waiting,) = shop.system.incidents()
    approval = {"planDigest": waiting.status.plan.digest, "decision": "Approve", "approver": "kim"}
    approval |= {key: value for key, value in waiting.status.approval.to_json().items() if key == "permissions"}
    shop.patch(kinds.INCIDENT, waiting.metadata.name, spec={"approval": approval})
    await shop.system.engine.run(seconds=60, until=lambda: bool(shop.system.incidents()[0].status.execution.attempts))
    delay(0)
    await shop.system.engine.run(seconds=1500, until=lambda: shop.system.incidents()[0].status.phase.terminal)
    (incident,) = shop.system.incidents()
    summary = summarise(incident)
    assert (incident.status.outcome, summary.cause.partition(":")[0]) == ("Remediated", "Suspected")
    assert summary.done.endswith("the restart of Deployment/postgres alone could explain the recovery.")
    assert "released again" not in incident.status.message


async def test_an_upgraded_cache_is_not_emptied_a_second_time():
    shop = Shop()
    cache = Service(shop.world, "shop", "redis", lambda _: Behaviour(), ("1", "2"), 1, port=6379)
    cache.deploy()
    client = replace(shop.web, env={**shop.web.env, "SESSIONS": "redis:6379"})
    shop.patch(kinds.DEPLOYMENT, "web", spec=client.build_deployment()["spec"])

    def upgrade(_):
        cache.roll_out(tag="2")
        for _pod, container in shop.world.kubelet.running():
            if container.name == "web":
                container.behaviour = replace(container.behaviour, delay_seconds=0.9)

    assert_waits(await shop.run(upgrade), "the restart of Deployment/redis alone could explain it")


@pytest.mark.parametrize(
    ("change", "released"),
    [(Shop.release, "teller"), (CHANGES["config"][0], "teller"), (Shop.release, "auditor")],
    ids=["release", "config", "caller of a namesake"],
)
async def test_a_newer_caller_in_another_namespace_needs_approval_and_is_not_named(change, released):
    shop = Shop(monitoring=lambda: RequestMonitoring(for_seconds=180))
    shop.world.add_namespace("bank")
    callers = {
        name: Service(shop.world, "bank", name, lambda _: Behaviour(), ("1", "2"), 1, env={"API_URL": address})
        for name, address in {"teller": "http://api.shop.svc", "auditor": "http://api"}.items()
    }
    for caller in callers.values():
        caller.deploy()
    status = await shop.run(
        lambda _: (change(shop), shop.world.clock.after(110, lambda: callers[released].roll_out(tag="2")))
    )
    if released == "teller":
        assert_waits(status, "caller in another namespace was released since")
    else:
        assert status.phase is Phase.RESOLVED, status.message
    assert "teller" not in str([incident.to_json() for incident in shop.system.incidents()])
