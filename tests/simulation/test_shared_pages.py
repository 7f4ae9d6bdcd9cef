"""The Incidents and failures of one outage have one alert at PagerDuty, which stays open until the last has ended."""

import json

import pytest

from incident_commander._adapters.destinations import http, pagerduty
from incident_commander.api import kinds
from incident_commander.api.incident import Phase
from incident_rehearsal._simulator.objects import kube_time
from tests.simulation.preset_shop import PresetShop
from tests.simulation.release_shop import CRASH, ERRORS, KUBECTL, ReleaseShop, when_changed
from tests.simulation.test_keeping_going import UNKNOWN_MODE, apply_first_fix, select
from tests.simulation.test_one_page import describe
from tests.unit.processes.gateway.harness import alert, webhook

ASK = {"mode": "Approve"}


class Duty:
    """Receives the real adapter's requests."""

    def __init__(self):
        self.open, self.opened, self.events = {}, 0, []

    async def post(self, request):
        event = json.loads(request.body)
        if action := event.get("event_action"):
            key = event["dedup_key"]
            self.events.append((action, key[-4:], event["payload"]["timestamp"][14:19], event["payload"]["summary"]))
            self.opened += action == "trigger" and key not in self.open
            if action == "resolve":
                self.open.pop(key, None)
            else:
                self.open[key] = action
        return b""

    @property
    def triggers(self):
        return [event for event in self.events if event[0] == "trigger"]


@pytest.fixture
def duty(monkeypatch, tmp_path):
    (key := tmp_path / "key").write_text("0" * 32)
    duty, adapter = Duty(), pagerduty.DRIVER.make({"routingKeyFile": str(key)})

    async def send(shop, notice, key, thread=""):
        shop.notices.append(notice)
        return await adapter.send(notice, key, thread)

    monkeypatch.setattr(http, "_post", duty.post)
    monkeypatch.setattr(PresetShop, "send", send)
    monkeypatch.setattr(PresetShop, "shares_pages", True, raising=False)
    return duty


async def approve_all(shop, seconds):
    for _ in range(seconds // 15):
        await shop.run(15)
        for incident in shop.find(Phase.AWAITING_APPROVAL):
            shop.incident_name = incident.metadata.name
            shop.approve()


async def fire(shop, name, severity="critical"):
    labels = {"alertname": "CheckoutFails", "namespace": "shop", "deployment": name, "severity": severity}
    firing = alert(1, at=kube_time(shop.world.clock.now()), **labels) | {"fingerprint": name.encode().hex()}
    await shop.system.receive(webhook(firing))
    await shop.run(90)
    return firing


async def test_the_request_for_a_second_fix_updates_the_page(duty):
    shop = ReleaseShop(
        lambda _, context: UNKNOWN_MODE if context.env["MODE"] == "turbo" else {},
        manager=KUBECTL,
        strategy="Recreate",
        policy=ASK,
    )
    await shop.settle()
    shop.release("web", tag="missing")
    await shop.run(20)
    shop.edit(kinds.CONFIG_MAP, "web", {"data": {"MODE": "turbo"}}, manager="kubectl-edit")
    await approve_all(shop, 1200)
    assert (len(shop.writes), duty.opened, duty.open) == (2, 1, {}), (duty.events, describe(shop.system))


@pytest.mark.parametrize(("behaviour", "seconds"), [(CRASH, 20), (ERRORS, 20), (CRASH, 200)])
async def test_a_release_that_overwrites_the_fix_updates_the_page_with_its_writer(duty, behaviour, seconds):
    shop = await ReleaseShop(when_changed(web=behaviour), policy=ASK, strategy="Recreate").settle()
    shop.release("web", tag="2")
    await apply_first_fix(shop)
    await shop.run(seconds)
    shop.release("web", tag="2")
    await shop.run(30)
    assert "helm" in shop.texts[-1].partition("Done:")[2]
    await approve_all(shop, 600)
    assert (duty.opened, [*duty.open.values()]) == (1, ["trigger"]), (duty.events, describe(shop.system))


async def test_an_edit_that_overwrites_the_fix_updates_the_page(duty):
    shop = await ReleaseShop(lambda *_: {}, manager=KUBECTL, policy=ASK).settle()
    select(shop, "wbe")
    await apply_first_fix(shop)
    await shop.run(45)
    select(shop, "wbe")
    await approve_all(shop, 750)
    assert (duty.opened, [*duty.open.values()]) == (1, ["trigger"]), (duty.events, describe(shop.system))


async def test_an_outage_after_a_lasting_recovery_notifies_again(duty):
    shop = await ReleaseShop(when_changed(web=CRASH), policy=ASK, strategy="Recreate").settle()
    shop.release("web", tag="2")
    await apply_first_fix(shop)
    assert await shop.run(300, lambda: shop.status.recovery)
    await shop.run(320)
    shop.release("web", env={"EXTRA": "1"})
    await shop.run(300)
    assert duty.opened == 2, (duty.events, describe(shop.system))


async def resolve(shop, firing, seconds=780):
    await shop.system.receive(webhook(firing | {"status": "resolved", "endsAt": kube_time(shop.world.clock.now())}))
    await shop.run(seconds)


async def build_siblings(**options):
    return await ReleaseShop(lambda *_: {}, ("api",), **options).settle()


@pytest.mark.parametrize("first", [0, 1])
async def test_the_incidents_of_one_application_keep_one_page_open_until_the_last_has_recovered(duty, first):
    shop = await build_siblings()
    alerts = [await fire(shop, "web"), await fire(shop, "api")]
    assert (len(shop.find(Phase.ESCALATED)), duty.opened) == (2, 1), describe(shop.system)
    assert "Deployment/api" in duty.triggers[-1][-1]
    shop.system.engine.stop("notifier-pager")
    shop.system.engine.start("notifier-pager")
    await resolve(shop, alerts[first], 240)
    assert [*duty.open.values()] == ["trigger"]
    await resolve(shop, alerts[1 - first])
    assert (duty.opened, duty.open) == (1, {})


@pytest.mark.parametrize(("first", "ongoing"), [(0, "api"), (1, "web")])
async def test_a_shared_page_notifies_again_if_one_incident_outlasts_the_other(duty, first, ongoing):
    shop = await build_siblings()
    alerts = [await fire(shop, "web"), await fire(shop, "api")]
    await resolve(shop, alerts[first], 1200)
    assert (duty.opened, [*duty.open.values()]) == (2, ["trigger"]), duty.events
    assert f"Deployment/{ongoing}" in duty.triggers[-1][-1]
    await resolve(shop, alerts[1 - first])
    assert (duty.opened, duty.open) == (2, {})


@pytest.mark.parametrize("reason", ["unrelated", "more severe", "claimed", "late"])
async def test_a_page_that_would_not_convey_the_second_failure_is_not_shared(duty, reason):
    shop = await build_siblings(**({"manager": KUBECTL} if reason == "unrelated" else {}))
    await fire(shop, "web", "warning" if reason == "more severe" else "critical")
    if reason == "claimed":
        shop.respond(claim={"by": "ann", "at": kube_time(shop.world.clock.now())})
    await shop.run(1300 if reason == "late" else 10)
    await fire(shop, "api")
    assert len(duty.open) == 2, describe(shop.system)


async def test_a_shared_page_is_acknowledged_once_all_its_incidents_are_claimed(duty):
    shop = await build_siblings()
    for name in shop.names:
        await fire(shop, name)
    states = []
    for incident in shop.system.incidents():
        shop.incident_name = incident.metadata.name
        shop.respond(claim={"by": "ann", "at": kube_time(shop.world.clock.now())})
        await shop.run(10)
        states += duty.open.values()
    assert states == ["trigger", "acknowledge"]
