"""Reports claim only what was measured."""

from incident_commander._processes.coordinator.accounts import ImpactRecorder
from incident_commander._reporting.history.record import record_of
from incident_commander._reporting.reports.by_hand import compare_with_baselines
from incident_commander._reporting.reports.markdown import render_markdown
from incident_commander._reporting.reports.month import month_report
from incident_commander._reporting.reports.surroundings import ReportContext
from incident_commander._reporting.reports.verdicts import get_outage_end, get_verdict
from incident_commander._reporting.views.incident_report import incident_report
from incident_commander.api import kinds
from incident_commander.api.impact import ByHand
from incident_commander.api.incident import Incident, Outcome, Phase
from incident_commander.api.names import OPERATOR_NAMESPACE
from incident_commander.api.policy import Mode
from tests.simulation.outage_shop import Shop


async def calculate_impact(shop: Shop) -> Incident:
    world = shop.world
    if world.api.store.get(kinds.NAMESPACE, None, OPERATOR_NAMESPACE) is None:
        world.add_namespace(OPERATOR_NAMESPACE)
    (incident,) = shop.system.incidents()
    accounts = ImpactRecorder(world.cluster("admin"), world.metrics("admin"), world.clock, OPERATOR_NAMESPACE)
    await accounts.reconcile("shop", incident.metadata.name)
    return shop.system.incidents()[0]


def render(shop: Shop, incident: Incident) -> str:
    now = shop.world.clock.now()
    return render_markdown(incident_report(incident, ReportContext(now, now), now))


async def start_outage() -> Shop:
    shop = Shop()
    await shop.run(600)
    shop.failing = True
    await shop.run(240)
    return shop


async def recover(shop: Shop) -> Incident:
    shop.failing = False
    shop.replace_pods()
    await shop.run(360)
    return await calculate_impact(shop)


async def test_an_alert_resolved_by_a_scrape_gap_does_not_end_the_outage() -> None:
    shop = await start_outage()
    shop.world.prometheus.down_jobs.add("kube-state-metrics")
    await shop.run(600)
    incident = await calculate_impact(shop)
    assert all(alert.ends_at for alert in incident.spec.alerts)
    assert incident.status.impact is None
    assert "recovery was not confirmed" in render(shop, incident)

    fixed_at = shop.world.clock.now()
    await recover(shop)
    shop.world.prometheus.down_jobs.clear()
    await shop.run(60)
    assert (await calculate_impact(shop)).status.impact is None, "four scrapes do not confirm the recovery"
    await shop.run(30)
    incident = await calculate_impact(shop)
    assert incident.status.impact is not None
    assert incident.status.impact.end_unconfirmed
    assert (get_outage_end(incident) or fixed_at) >= fixed_at
    assert "until recovery" not in render(shop, incident)


async def test_downtime_is_not_reported_as_failed_requests_and_grows_with_a_recurrence() -> None:
    shop = await start_outage()
    incident = await recover(shop)
    first = incident.status.impact
    assert first is not None
    assert first.minutes is not None
    assert (first.failed, first.end_unconfirmed) == (None, None)
    assert "until recovery" in render(shop, incident)
    assert "requests failed" not in render(shop, incident)

    shop.failing = True
    await shop.run(240)
    second = (await recover(shop)).status.impact
    assert second is not None
    assert second.minutes is not None
    assert float(second.minutes.value) > float(first.minutes.value)

    await shop.run(900)
    incident = await calculate_impact(shop)
    assert incident.status.outcome is Outcome.SELF_HEALED
    for claim in ("without a fix;", "manual actions needed", "without intervention"):
        assert claim not in render(shop, incident)


async def test_no_time_is_avoided_without_impact() -> None:
    shop = Shop()
    await shop.run(600)
    shop.web.roll_out(tag="missing")
    await shop.run(900)
    incident = await calculate_impact(shop)
    assert incident.status.outcome is Outcome.REMEDIATED
    assert incident.status.impact is not None
    impact = incident.status.impact.model_copy(update={"by_hand": ByHand(minutes="45", basis="pager")})
    incident = incident.model_copy(update={"status": incident.status.model_copy(update={"impact": impact})})
    assert "Avoided" not in render(shop, incident)
    record = record_of(incident, impact, None, followed=None)
    assert record is not None
    assert not compare_with_baselines([record], [record]).total


async def test_a_manual_incident_involves_a_human_and_no_alert() -> None:
    shop = Shop()
    await shop.run(600)
    target = {"apiVersion": "apps/v1", "kind": "Deployment", "namespace": "shop", "name": "web"}
    shop.world.apply(kinds.INCIDENT, "shop", {"metadata": {"name": "manual"}, "spec": {"targetRef": target}})
    await shop.run(180)
    incident = await calculate_impact(shop)
    assert incident.status.outcome is Outcome.SELF_HEALED
    assert "person opened it" in render(shop, incident)
    for claim in ("manual actions needed", "first alert", "alert fired"):
        assert claim not in render(shop, incident)
    assert incident.status.impact is not None
    record = record_of(incident, incident.status.impact, None, followed=None)
    assert record is not None
    now = shop.world.clock.now()
    assert month_report([record], f"{now:%Y-%m}", "shop", [], now).verdict.startswith("0 of 1")


async def test_a_target_deleted_while_awaiting_approval_was_not_changed() -> None:
    shop = Shop(Mode.APPROVE)
    await shop.run(600)
    shop.web.roll_out(tag="missing")
    await shop.run(180)
    assert shop.system.incidents()[0].status.phase is Phase.AWAITING_APPROVAL
    shop.world.api.delete(kinds.DEPLOYMENT, "shop", "web")
    await shop.run(400)
    incident = await calculate_impact(shop)
    assert get_verdict(incident)[0] == "Nothing was changed: the target was deleted"
    for claim in ("A fix was applied", "## Remediation", "until recovery"):
        assert claim not in render(shop, incident)
