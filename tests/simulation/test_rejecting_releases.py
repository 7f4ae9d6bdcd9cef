"""A release of api after which requests get client errors, with 30 s scrapes and four minutes of history."""

from dataclasses import replace

import pytest

from incident_commander._reporting.history.service_signals import service_signals
from incident_commander.api import kinds
from incident_commander.api.incident import Outcome, Phase
from incident_commander.api.policy import Mode
from incident_rehearsal._simulator.behaviour import Behaviour
from incident_rehearsal._simulator.dataplane.monitoring import RequestMonitoring
from incident_rehearsal._simulator.dataplane.traffic import Traffic
from incident_rehearsal._simulator.scenarios.scenario import Service
from incident_rehearsal._simulator.system import RehearsedSystem, build_policy
from incident_rehearsal._simulator.world import World
from tests.simulation.test_blamed_changes import assert_offer
from tests.simulation.test_deliberate_edits import merge
from tests.simulation.test_last_working_state import ROLLBACK, describe
from tests.simulation.test_release_watch import APPLICATION, PROXY

MAX_DETECTION_SECONDS = 120


class AlertsOnAnyError(RequestMonitoring):
    def build_rules(self):
        for rule in super().build_rules():
            yield replace(rule, expression=rule.expression.replace("5..", "[45].."))


class Shop:
    """Every failure of api is reported with ``status``. Release 2 fails all requests."""

    def __init__(self, monitoring, status, detection="Watch", rollback="safe"):
        world = self.world = World(1, target_labels=True)
        policy = build_policy(Mode.AUTO, detection=detection, verification={"windowSeconds": 240})
        self.system, self.keeps_rejecting = RehearsedSystem(world, policies=[policy]), False
        world.add_namespace("shop", managed=True, rollback=rollback)
        world.add_node("node", cpu="32", memory="64Gi")
        Traffic(world, replace(monitoring, is_lazy=True))
        scrape = world.prometheus.exporters["http"]
        world.prometheus.exporters["http"] = lambda: (
            (metric, {k: status if v == "503" else v for k, v in labels.items()}, value)
            for metric, labels, value in scrape()
        )
        self.api = Service(world, "shop", "api", self._behave, ("1", "2"), 2)
        self.api.deploy()
        Service(world, "shop", "users", lambda _: Behaviour(requests_per_second={"api": 5}), ("1",), 1).deploy()

    def _behave(self, context):
        return Behaviour(error_ratio=float(context.tag == "2" or self.keeps_rejecting))

    async def release(self, seconds):
        await self.system.engine.run(seconds=240)
        self.api.roll_out(tag="2")
        await self.system.engine.run(seconds=seconds)
        (incident,) = self.system.incidents()
        return incident

    async def approve(self):
        await self.system.engine.run(seconds=60)
        (incident,) = self.system.incidents()
        assert_offer(incident.status, ROLLBACK)
        assert "client errors (4xx)" in incident.status.hypotheses[0].summary
        approval = {"planDigest": incident.status.plan.digest, "decision": "Approve", "approver": "kim"}
        patch = {"spec": {"approval": approval}}
        self.world.api.change(kinds.INCIDENT, "shop", incident.metadata.name, lambda old: merge(old, patch))
        await self.system.engine.run(seconds=420)
        return self.system.incidents()[0].status


@pytest.mark.parametrize(("monitoring", "status"), [(APPLICATION, "401"), (PROXY, "404")], ids=["pods", "proxy"])
async def test_it_is_detected_and_rolled_back_after_approval(monitoring, status):
    shop = Shop(monitoring, status, rollback="safe" if status == "401" else "")  # Only a denial is a veto.
    incident = await shop.release(MAX_DETECTION_SECONDS)
    assert "client errors (4xx)" in incident.spec.alerts[0].annotations["summary"]
    status = await shop.approve()
    assert status.outcome is Outcome.REMEDIATED, describe(status)


async def test_rollback_after_which_no_request_succeeds_is_not_verified():
    shop = Shop(APPLICATION, "403")
    incident = await shop.release(MAX_DETECTION_SECONDS)
    now = shop.world.clock.now()
    signals = await service_signals(shop.world.metrics(), incident.spec.target_ref, now, now, None)
    assert max(series.points[-1][1] for series in signals.errors) == pytest.approx(1)
    shop.keeps_rejecting = True
    status = await shop.approve()
    assert status.phase is Phase.ESCALATED, describe(status)


async def test_it_is_attributed_when_an_alert_reports_it():
    shop = Shop(AlertsOnAnyError().with_known_names(), "401", detection="Alerts")
    await shop.release(200)
    status = await shop.approve()
    assert status.outcome is Outcome.REMEDIATED, describe(status)
