"""Detection from watches. No alert rule fires unless a test says so."""

from dataclasses import replace

import pytest
from structlog.testing import capture_logs

from incident_commander import errors
from incident_commander.api import kinds
from incident_commander.api.incident import Outcome, Phase
from incident_commander.api.policy import Mode
from incident_rehearsal._campaign.families import FAMILIES
from incident_rehearsal._campaign.invariants.paging import Pager
from incident_rehearsal._campaign.model import Activity, Inputs, ServiceSpec, Trial
from incident_rehearsal._campaign.run import run_trial
from incident_rehearsal._campaign.site import Site
from incident_rehearsal._campaign.steps import NEXT_TAG, Behave, Edit, Release, ReplacePods, SetNode
from incident_rehearsal._campaign.users import CHURN
from incident_rehearsal._campaign.workload import crash, fail_probes
from incident_rehearsal._simulator.behaviour import UNPUBLISHED_TAG
from incident_rehearsal._simulator.detection import DETECTOR
from incident_rehearsal._simulator.faults import Fault
from incident_rehearsal._simulator.prometheus.stock import STOCK_RULES
from incident_rehearsal._simulator.system import RehearsedSystem, build_policy

CRASHING = FAMILIES["crashing-release"].steps
SLOW = Behave({"ready_after": 150.0}, scope="starting")


class Shop:
    def __init__(self, *traits, kind="Deployment", rules=False, mode=Mode.AUTO, policies=(), policy=None):
        services = [ServiceSpec("shop", "web", kind, traits=traits), ServiceSpec("shop", "db", replicas=1)]
        disabled = () if rules else [rule.alert for rule in STOCK_RULES]
        self.site = Site(1, services, (), disabled, stock_monitoring=True, declarations={"shop": "safe"})
        default = build_policy(mode, detection="Watch", release_grace_seconds=0, verification={"windowSeconds": 120})
        self.world, self.web = self.site.world, self.site.workloads["shop/web"]
        self.system = RehearsedSystem(
            self.world, policies=[policy or default, *policies], destinations={"pager": Pager()}
        )

    async def inject(self, steps, seconds):
        await self.wait(660 - self.world.clock.elapsed())
        for step in steps:
            step.apply(self.site, {"": self.web, "db": self.site.workloads["shop/db"]})
        return await self.wait(seconds)

    async def wait(self, seconds):
        await self.system.engine.run(seconds=max(0, seconds))
        return self.system.incidents()


@pytest.mark.parametrize(
    ("kind", "steps", "alert", "seconds"),
    [
        ("Deployment", CRASHING, "DetectedCrashLoop", 50),
        ("Rollout", CRASHING, "DetectedCrashLoop", 50),
        ("StatefulSet", [Release(UNPUBLISHED_TAG)], "DetectedImagePullFailure", 50),
        ("Deployment", [Behave(of_limit={"memory_bytes": 1.2})], "DetectedOOMKills", 80),
        ("Deployment", [Edit({"spec": {"selector": {"app": "wbe"}}}, "Service")], "DetectedNoEndpoints", 50),
    ],
)
async def test_a_failure_is_fixed_and_verified_without_an_alert_rule(kind, steps, alert, seconds):
    shop = Shop(kind=kind)
    (incident,) = await shop.inject(steps, seconds)
    assert (incident.status.alert, incident.status.phase) == (alert, Phase.VERIFYING), incident.status.message
    (incident,) = await shop.wait(300)
    assert incident.status.outcome is Outcome.REMEDIATED, incident.status.message
    assert shop.web.count_endpoints() == 2


async def test_a_hang_gets_a_request_for_a_restart_without_an_alert_rule():
    (incident,) = await Shop().inject([Behave(fail_probes(), scope="running")], 170)
    status = incident.status
    assert (status.alert, status.phase) == ("DetectedNoEndpoints", Phase.AWAITING_APPROVAL), status.message
    assert (status.plan.steps[0].action, status.plan.autonomy.rule) == ("RestartRollout", "UnknownWayBack")


@pytest.mark.parametrize(
    "steps",
    [
        pytest.param([SLOW, SetNode("cordoned"), ReplacePods()], id="drain"),
        pytest.param([SetNode("lost", on="db")], id="lost node"),
        pytest.param([Edit({"spec": {"replicas": 0}})], id="scale to zero"),
        pytest.param([SLOW, Behave(crash(), scope="running")], id="slow restart after one crash"),
        pytest.param([Behave(of_limit={"memory_bytes": 1.2}, scope="running")], id="one OOM kill"),
        pytest.param(
            [replace(SLOW, on="db"), ReplacePods(on="db"), Behave(fail_probes(), seconds=160)],
            id="unready while a dependency starts",
        ),
    ],
)
async def test_routine_churn_opens_nothing(steps):
    assert await Shop("recreate").inject(steps, 420) == []


async def test_a_slow_release_opens_nothing_while_old_pods_serve():
    assert await Shop().inject([SLOW, Release()], 420) == []


@pytest.mark.parametrize(
    "steps",
    [
        pytest.param([SLOW, Release()], id="slow start"),
        pytest.param(
            [replace(SLOW, on="db"), ReplacePods(on="db"), Behave(crash(), tag=NEXT_TAG, seconds=150), Release()],
            id="crashes while a dependency starts",
        ),
    ],
)
async def test_a_release_that_serves_only_after_minutes_of_downtime_is_reported_and_kept(steps):
    (incident,) = await Shop("recreate").inject(steps, 420)
    status = incident.status
    assert (status.alert, status.outcome, status.execution.attempts) == (
        "DetectedStalledStart",
        Outcome.SELF_HEALED,
        [],
    )


@pytest.mark.parametrize("match", [{}, {"severities": ["Critical"]}])
async def test_every_matching_policy_must_opt_in(match):
    shop = Shop(policies=[build_policy(Mode.APPROVE, name="strict", match=match)])
    assert await shop.inject(CRASHING, 90) == []


async def test_a_silence_defers_detection_and_later_pauses_paging():
    shop, silence = Shop(mode=Mode.OBSERVE), {"alertname": "KubePodCrashLooping", "namespace": "shop"}
    shop.world.alertmanager.silences = [silence]
    assert await shop.inject(CRASHING, 90) == []
    shop.world.alertmanager.silences = []
    assert await shop.wait(40)
    shop.world.alertmanager.silences = [silence]
    (incident,) = await shop.wait(60)
    assert incident.status.problem.silenced_since is not None


async def test_a_restarted_detector_resolves_its_earlier_alert():
    shop = Shop()
    await shop.inject([Release(UNPUBLISHED_TAG)], 0)
    await shop.system.engine.run(seconds=60, until=lambda: bool(shop.system.incidents()))
    shop.system.engine.stop(DETECTOR)
    await shop.wait(60)
    shop.system.engine.start(DETECTOR)
    (incident,) = await shop.wait(200)
    assert incident.status.outcome is Outcome.REMEDIATED


async def test_an_alert_is_resolved_although_its_acknowledgement_was_lost(monkeypatch):
    receive = RehearsedSystem.receive

    async def lose_response(system, body):
        await receive(system, body)
        if body["alerts"][0]["status"] == "firing":
            raise errors.NotDelivered("timeout")

    monkeypatch.setattr(RehearsedSystem, "receive", lose_response)
    (incident,) = await Shop().inject([Release(UNPUBLISHED_TAG)], 240)
    assert incident.status.outcome is Outcome.REMEDIATED


async def test_a_stale_watch_opens_nothing(monkeypatch):
    shop = Shop()
    await shop.inject([Release(UNPUBLISHED_TAG)], 10)
    monkeypatch.setattr("incident_rehearsal._simulator.detection.WATCHED_KINDS", ())
    assert await shop.inject([Release()], 90) == []


@pytest.mark.parametrize("blind", [("diagnosis", "resolution"), ("detection", "prediction", "verification")])
async def test_an_inconclusive_detection_is_fixed_when_a_rule_fires(blind):
    shop = Shop(rules=True)

    def is_hidden(call):
        return call.user.endswith(blind) and call.resource == kinds.POD.resource and shop.world.clock.elapsed() < 1200

    shop.world.faults.add(Fault(is_hidden, lambda: errors.Forbidden("pods"), times=None))
    (incident,) = await shop.inject(CRASHING, 540)
    assert (incident.status.phase, incident.status.execution.attempts) == (Phase.ESCALATED, [])
    (incident,) = await shop.wait(600)
    assert shop.web.is_healthy(), incident.status.message


def test_the_campaign_reports_a_detector_that_fires_on_churn(monkeypatch):
    services = tuple(ServiceSpec(kind, "web", replicas=1) for kind in CHURN)
    activities = tuple(Activity(service.namespace, service.key, 200) for service in services)
    trial = Trial(1, services, activities=activities, mode=Mode.OBSERVE, policy={"detection": "Watch"})
    assert run_trial(trial, Inputs()).incidents == 0
    monkeypatch.setattr(
        "incident_commander._processes.scanner.detection.symptoms._crashes_at_startup",
        lambda container, *_: container.restarts,
    )
    assert "false-detection" in {violation.invariant for violation in run_trial(trial, Inputs()).violations}


async def test_replacement_pods_that_never_serve_are_reported_without_a_release():
    (incident,) = await Shop(mode=Mode.OBSERVE).inject([Behave(crash(), scope="starting"), ReplacePods()], 90)
    assert incident.status.alert == "DetectedNoEndpoints"


STOP = Edit({"spec": {"replicas": 0}})
OOM = Behave(of_limit={"memory_bytes": 1.2})


def list_firing(incidents):
    return sorted(alert.name for incident in incidents for alert in incident.spec.alerts if alert.status == "firing")


@pytest.mark.parametrize(
    ("first", "second", "alerts", "count"),
    [
        (CRASHING, [Release(env={"TRY": "2"})], ["DetectedCrashLoop"] * 2, 2),
        (CRASHING, [Release(UNPUBLISHED_TAG)], ["DetectedCrashLoop", "DetectedImagePullFailure"], 2),
        ([Release(UNPUBLISHED_TAG)], [OOM], ["DetectedImagePullFailure", "DetectedOOMKills"], 1),
        ([Behave(fail_probes())], [OOM], ["DetectedNoEndpoints", "DetectedOOMKills"], 1),
        (CRASHING, [], ["DetectedCrashLoop"], 1),
    ],
)
async def test_each_symptom_of_each_revision_is_reported_once(first, second, alerts, count):
    shop = Shop(mode=Mode.OBSERVE)
    await shop.inject(first, 200)
    shop.system.engine.stop(DETECTOR)
    shop.system.engine.start(DETECTOR)
    incidents = await shop.inject(second, 120)
    assert (list_firing(incidents), len(incidents)) == (alerts, count)
    assert list_firing(await shop.inject([STOP], 60)) == []


@pytest.mark.parametrize("app", ["web", "wbe"])
async def test_a_service_alert_resolves_when_its_backend_is_scaled_to_zero(app):
    shop = Shop(mode=Mode.OBSERVE)
    assert list_firing(await shop.inject([Edit({"spec": {"selector": {"app": "wbe"}}}, "Service")], 60))
    await shop.inject([STOP], 40)
    assert not list_firing(await shop.inject([Edit({"spec": {"selector": {"app": app}}}, "Service")], 20))


@pytest.mark.parametrize("steps", [[Behave(fail_probes())], [Behave(crash())], CRASHING])
@pytest.mark.parametrize(("idle_seconds", "is_reported"), [(40, False), (1200, True)])
async def test_a_failure_soon_after_a_dependency_is_scaled_to_zero_opens_nothing(steps, idle_seconds, is_reported):
    shop = Shop(mode=Mode.OBSERVE)
    await shop.inject([replace(STOP, on="db")], idle_seconds)
    assert bool(await shop.inject(steps, 240 if is_reported else 1500)) is is_reported


async def test_a_suppressing_silence_is_logged_once():
    shop = Shop()
    shop.world.alertmanager.silences = [{"namespace": "other"}, {"namespace": "shop"}]
    with capture_logs() as logs:
        await shop.inject(CRASHING, 200)
    assert [(log["silence_id"], log["labels"]["deployment"]) for log in logs if "silence_id" in log] == [("1", "web")]
