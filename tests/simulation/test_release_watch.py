"""Release analysis in the detector. No alert rule fires unless a test says so."""

from dataclasses import replace
from unittest.mock import AsyncMock

import pytest
from rich.console import Console

from incident_commander._cli.render.incident import render_incident_page
from incident_commander._processes.scanner.detection.queue_watch import QueueWatch
from incident_commander._reporting.reports.surroundings import read_report_context
from incident_commander.api import kinds
from incident_commander.api.incident import AlertStatus, Outcome, Phase
from incident_commander.api.policy import Mode
from incident_commander.errors import MetricsUnavailable
from incident_rehearsal._simulator.behaviour import Behaviour
from incident_rehearsal._simulator.dataplane.monitoring import RequestMonitoring
from incident_rehearsal._simulator.dataplane.traffic import Traffic
from incident_rehearsal._simulator.detection import DETECTOR
from incident_rehearsal._simulator.prometheus.server import RehearsedMetrics
from incident_rehearsal._simulator.scenarios.scenario import Service
from incident_rehearsal._simulator.system import RehearsedSystem, build_policy
from incident_rehearsal._simulator.world import World
from tests.simulation.test_deliberate_edits import merge

MAX_FIX_SECONDS = 28  # Simulated agents send their requests one after another.
HEALTHY = Behaviour(delay_seconds=0.04)
FAILING = replace(HEALTHY, error_ratio=0.2)
TAGS = {"1": HEALTHY, "2": HEALTHY, "errors": FAILING, "errors-2": FAILING, "slow": Behaviour(delay_seconds=0.3)}
APPLICATION = RequestMonitoring("http_requests_total", "http_request_duration_seconds", for_seconds=9000)
PROXY = replace(
    APPLICATION,
    counter="nginx_ingress_controller_requests",
    histogram="nginx_ingress_controller_request_duration_seconds",
    is_proxy=True,
)


def application(context):
    return FAILING if context.env.get("LAYOUT") == "columns" else TAGS[context.tag]


class Shop:
    def __init__(self, monitoring=APPLICATION, mode=Mode.AUTO, rate=5, names=("web",), **spec):
        world = self.world = World(1)
        spec = {"detection": "Watch", "verification": {"windowSeconds": 180}, **spec}
        self.system = RehearsedSystem(world, policies=[build_policy(mode, **spec)])
        world.add_namespace("shop", managed=True, rollback="safe")
        for number in range(3):
            world.add_node(f"node-{number}")
        Traffic(world, monitoring)
        self.services = [Service(world, "shop", name, application, tuple(TAGS), 3, config=name) for name in names]
        for name, service in zip(names, self.services, strict=True):
            world.apply(kinds.CONFIG_MAP, "shop", {"metadata": {"name": name}, "data": {"LAYOUT": "rows"}})
            service.deploy()
        load = Behaviour(requests_per_second=dict.fromkeys(names, rate))
        Service(world, "shop", "edge", lambda _: load, ("1",), 1).deploy()

    def patch(self, kind=kinds.DEPLOYMENT, **patch):
        self.world.api.change(kind, "shop", "web", lambda old: merge(old, patch), manager="kubectl-patch")

    async def release(self, tag, seconds):
        await self.wait(660 - self.world.clock.elapsed())
        self.services[0].roll_out(tag=tag)
        return await self.wait(seconds)

    async def wait(self, seconds):
        await self.system.engine.run(seconds=max(0, seconds))
        return self.system.incidents()

    def restart_detector(self):
        self.system.engine.stop(DETECTOR)
        self.system.engine.start(DETECTOR)

    @property
    def verdicts(self):
        events = sorted(self.world.api.store.scan(kinds.EVENT), key=lambda event: event["lastTimestamp"])
        return [event["reason"] for event in events if event["reason"].startswith("Release")]


@pytest.mark.parametrize(("monitoring", "tag"), [(APPLICATION, "errors"), (PROXY, "slow")])
async def test_a_regression_is_rolled_back_within_seconds_and_verified_on_its_series(monitoring, tag):
    shop = Shop(monitoring)
    (incident,) = await shop.release(tag, 480)
    status, (alert,) = incident.status, incident.spec.alerts
    assert (status.outcome, status.action) == (Outcome.REMEDIATED, "RollbackRollout"), status.message
    assert (status.execution.attempts[0].started_at - alert.starts_at).total_seconds() < MAX_FIX_SECONDS
    assert ("SymptomRecovered", "Pass") in [(check.name, check.result) for check in status.verification.checks]
    assert (alert.status, shop.verdicts) == (AlertStatus.RESOLVED, ["ReleaseRegressed"])
    world, console = shop.world, Console(record=True, width=400)
    console.print(render_incident_page(incident, now=world.clock.now()))
    assert "Before: 0 of" in console.export_text()
    context = await read_report_context(
        incident, now=world.clock.now(), metrics=world.metrics(), cluster=world.cluster()
    )
    (plot,) = (result for result in context.measured if result.is_evidence)
    assert max(value for _, value in plot.series[0].points) == pytest.approx({"errors": 0.2, "slow": 310}[tag], rel=0.1)


@pytest.mark.slow
async def test_a_slow_rollout_is_stopped_while_old_pods_serve():
    shop = Shop(rate=40)
    await shop.release("2", 700)
    shop.patch(spec={"minReadySeconds": 120, "strategy": {"rollingUpdate": {"maxSurge": 1, "maxUnavailable": 0}}})
    (incident,) = await shop.release("errors", 600)
    assert "on old pods" in incident.spec.alerts[0].annotations["summary"]
    assert incident.status.outcome is Outcome.REMEDIATED, incident.status.message
    assert (
        incident.status.execution.attempts[0].started_at - incident.spec.alerts[0].starts_at
    ).total_seconds() < MAX_FIX_SECONDS
    assert shop.verdicts == ["ReleaseGood", "ReleaseRegressed"]


@pytest.mark.slow
async def test_a_second_bad_release_is_rolled_back_too():
    shop = Shop()
    await shop.release("errors", 660)
    incidents = await shop.release("errors-2", 450)
    assert [i.status.outcome for i in incidents] == [Outcome.REMEDIATED] * 2, [i.status.message for i in incidents]


@pytest.mark.slow
async def test_a_config_map_edit_is_judged_when_pods_load_it():
    shop = Shop()
    await shop.wait(660)
    shop.patch(kinds.CONFIG_MAP, data={"LAYOUT": "columns"})
    assert not await shop.wait(60)
    for pod in list(shop.world.api.store.scan(kinds.POD)):
        if pod["metadata"]["name"].startswith("web"):
            shop.world.api.delete(kinds.POD, "shop", pod["metadata"]["name"])
            await shop.wait(10)
    (incident,) = await shop.wait(700)
    assert (incident.status.phase, incident.status.action) == (Phase.RESOLVED, "RevertChange"), incident.status.message
    assert shop.verdicts == ["ReleaseRegressed"]


@pytest.mark.slow
async def test_services_that_regress_together_are_not_rolled_back():
    shop = Shop(PROXY, names=("web", "blog", "help"))
    await shop.release("errors", 0)
    for service in shop.services[1:]:
        service.roll_out(tag="errors")
    incidents = await shop.wait(130)
    assert incidents
    assert not any(incident.status.execution.attempts for incident in incidents)


@pytest.mark.slow
async def test_a_release_beside_harmless_ones_is_rolled_back():
    shop = Shop(PROXY, names=("web", "blog"))
    await shop.release("errors", 0)
    shop.services[1].roll_out(tag="2")
    (incident,) = await shop.wait(130)
    assert incident.status.phase is Phase.VERIFYING, incident.status.message


@pytest.fixture
def queries(monkeypatch):
    sent, query = [], RehearsedMetrics.query
    monkeypatch.setattr(RehearsedMetrics, "query", lambda *arguments: sent.append(arguments[1]) or query(*arguments))
    return sent


@pytest.mark.parametrize(("rate", "verdict"), [(40, "Good"), (0.05, "NotJudged")])
async def test_a_verdict_is_one_event_and_ends_the_queries(queries, rate, verdict):
    shop = Shop(rate=rate)
    await shop.release("2", 0)
    assert not queries
    await shop.wait(660)
    shop.restart_detector()
    await shop.wait(30)
    count = len(queries)
    assert not await shop.wait(60)
    assert shop.verdicts == [f"Release{verdict}"]
    assert len(queries) == count > 0


async def test_a_pending_verdict_lists_the_namespace_only_after_a_change(queries, monkeypatch):
    monkeypatch.setattr(QueueWatch, "reconcile", AsyncMock())  # Its discovery lists the namespace on a timer.
    shop = Shop(rate=0.05)

    def count_lists():
        calls = (entry.call for entry in shop.world.audit.entries)
        return sum(call.verb == "list" and call.user.endswith(DETECTOR) for call in calls)

    await shop.release("2", 60)
    lists, sent = count_lists(), len(queries)
    await shop.wait(135)  # The discovery of metrics is repeated after two minutes.
    assert count_lists() == lists
    assert len(queries) > sent
    shop.patch(spec={"minReadySeconds": 5})
    await shop.wait(16)
    assert count_lists() > lists
    assert not shop.verdicts


async def test_a_flagger_canary_is_left_alone(queries):
    shop = Shop(names=("web", "web-primary"))
    owner = {"apiVersion": "flagger.app/v1beta1", "kind": "Canary", "name": "web", "uid": "1", "controller": True}
    patch = {"metadata": {"ownerReferences": [owner]}}
    shop.world.api.change(kinds.DEPLOYMENT, "shop", "web-primary", lambda old: merge(old, patch))
    assert not await shop.release("errors", 800)
    assert not queries


async def test_an_outage_of_prometheus_is_not_a_pass(monkeypatch):
    async def fail(*_):
        raise MetricsUnavailable("connection refused")

    monkeypatch.setattr(RehearsedMetrics, "query", fail)
    shop = Shop()
    await shop.release("2", 1850)
    assert shop.verdicts == ["ReleaseNotJudged"]


@pytest.mark.slow
async def test_an_alert_waits_for_a_silence_and_survives_restarts():
    shop = Shop()
    shop.world.alertmanager.silences = [{"alertname": "HighErrorRate", "namespace": "shop"}]
    assert not await shop.release("errors", 150)
    shop.restart_detector()
    shop.world.alertmanager.silences = [{"alertname": "KubePodCrashLooping", "namespace": "shop"}]
    assert await shop.wait(40)
    for seconds in (300, 60):
        shop.restart_detector()
        (incident,) = await shop.wait(seconds)
    assert incident.status.outcome is Outcome.REMEDIATED
    assert ([a.status for a in incident.spec.alerts], shop.verdicts) == ([AlertStatus.RESOLVED], ["ReleaseRegressed"])


@pytest.mark.slow
async def test_a_later_alert_joins_the_incident():
    (incident,) = await Shop(replace(PROXY, for_seconds=120), Mode.APPROVE).release("errors", 300)
    assert [(a.name, a.status) for a in incident.spec.alerts] == [
        ("DetectedRegression", "firing"),
        ("CallsFailing", "firing"),
    ]
    assert incident.status.phase is Phase.AWAITING_APPROVAL


@pytest.mark.slow
async def test_voters_do_not_take_the_alerts_numbers_on_trust():
    shop = Shop(detection="Alerts")
    await shop.release("2", 90)
    labels = {"alertname": "DetectedRegression", "source": "incident-commander-detector", "severity": "warning"}
    labels |= {"namespace": "shop", "deployment": "web", "request_source": "http/pod", "request_signal": "errors"}
    alert = {"status": "firing", "labels": labels, "annotations": {"before": "0", "after": "0.5"}}
    await shop.system.receive({"version": "4", "alerts": [alert | {"startsAt": shop.world.clock.now().isoformat()}]})
    (incident,) = await shop.wait(150)
    assert (incident.status.cause, incident.status.execution.attempts) == ("Unknown", [])


@pytest.mark.slow
async def test_the_fix_tolerates_an_unavailable_voter():
    shop = Shop()
    shop.system.engine.stop("communication")
    (incident,) = await shop.release("errors", 200)
    assert incident.status.execution.attempts, incident.status.message
