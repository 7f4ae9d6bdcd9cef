"""Measured severe harm reaches the routes for Critical, once, and widens nothing."""

from dataclasses import replace

import pytest

from incident_commander import errors
from incident_commander._processes.coordinator.severity.decision import may_escalate
from incident_commander._processes.notifier.policies import build_default_policy
from incident_commander._processes.notifier.schedule import Rules
from incident_commander._reporting.summary import summarise
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.incident import Phase
from incident_commander.api.notification_policy import NotificationPolicy
from incident_commander.api.policy import Mode
from incident_commander.api.statement import Severity
from incident_rehearsal._campaign.steps import Behave, Edit, Release
from incident_rehearsal._campaign.workload import fail_probes
from incident_rehearsal._simulator.behaviour import UNPUBLISHED_TAG, Behaviour
from incident_rehearsal._simulator.detection import DETECTOR
from incident_rehearsal._simulator.objects import kube_time
from incident_rehearsal._simulator.scenarios.scenario import Service
from incident_rehearsal._simulator.system import build_policy
from tests.simulation import test_release_watch as releases
from tests.simulation.test_detection import CRASHING, OOM, Shop
from tests.unit.processes.gateway.harness import alert, webhook


def build_shop(*traits, policies=()):
    """Build a shop in mode Approve whose pager is routed only Critical Incidents."""
    own = build_policy(Mode.APPROVE, name="severe", detection="Watch")
    shop = Shop(*traits, policies=[own, *policies])
    notify = [{"destination": "pager", "events": ["ApprovalRequired", "Escalated"]}]
    route = {"metadata": {"name": "critical"}, "spec": {"match": {"severities": ["Critical"]}, "notify": notify}}
    shop.system.rules = Rules((NotificationPolicy.model_validate(route),), build_default_policy(()))
    return shop, shop.system.destinations["pager"]


@pytest.mark.parametrize(
    ("steps", "harm"),
    [
        (CRASHING, "Deployment/web had 0 of 2 pods serving"),
        ([Release(UNPUBLISHED_TAG)], "Deployment/web had 0 of 2 pods serving"),
        ([Edit({"spec": {"selector": {"app": "wbe"}}}, "Service")], "Service/web had no ready endpoint"),
    ],
)
async def test_an_outage_pages_once_as_critical_and_says_why(steps, harm):
    shop, pager = build_shop("recreate")
    (incident,) = await shop.inject(steps, 200)
    (page,) = pager.notices
    assert (page.event, page.severity, incident.spec.severity) == ("ApprovalRequired", "Critical", Severity.WARNING)
    assert f"It is Critical because {harm}" in page.summary.problem


async def test_an_incident_stays_a_warning_while_old_pods_serve():
    shop, pager = build_shop()
    (incident,) = await shop.inject(CRASHING, 100)
    assert (incident.severity, incident.status.phase) == (Severity.WARNING, Phase.AWAITING_APPROVAL)
    assert pager.notices == []


@pytest.mark.parametrize("mode", [Mode.APPROVE, Mode.OBSERVE])
async def test_harm_that_becomes_severe_later_pages_then(mode):
    shop, pager = build_shop(policies=[build_policy(mode, name="mode", detection="Watch")])
    await shop.inject(CRASHING, 80)
    (incident,) = await shop.inject([Behave(fail_probes(), scope="running")], 240)
    assert incident.severity is Severity.CRITICAL
    assert [notice.severity for notice in pager.notices] == ["Critical"]


async def test_a_policy_for_critical_incidents_does_not_begin_to_apply():
    shop, _ = build_shop("recreate")
    shop.world.edit(kinds.REMEDIATION_POLICY, None, "severe", spec=_restrict_to_warnings(shop))
    (incident,) = await shop.inject(CRASHING, 100)
    assert (incident.severity, incident.status.mode) == (Severity.CRITICAL, Mode.APPROVE)
    assert not incident.status.execution.attempts


def _restrict_to_warnings(shop):
    spec = shop.world.api.get(kinds.REMEDIATION_POLICY, None, "severe")["spec"]
    return spec | {"match": {"severities": ["Warning"]}}


@pytest.mark.parametrize(("ratio", "severity"), [(1.0, Severity.CRITICAL), (0.2, Severity.WARNING)])
async def test_a_regression_is_critical_if_most_requests_fail(monkeypatch, ratio, severity):
    monkeypatch.setitem(releases.TAGS, "errors", replace(releases.HEALTHY, error_ratio=ratio))
    shop = releases.Shop()
    (incident,) = await shop.release("errors", 120)
    assert (incident.severity, incident.status.phase) == (severity, Phase.VERIFYING)
    assert ("of requests (0% before) at" in summarise(incident).problem) is (severity is Severity.CRITICAL)


@pytest.mark.parametrize(("down_seconds", "pages"), [(0, 1), (4000, 0)])
async def test_starting_the_detector_does_not_page_for_a_workload_that_has_long_been_down(down_seconds, pages):
    shop, pager = build_shop()
    shop.system.engine.stop(DETECTOR)
    await shop.inject([OOM, Behave(fail_probes())], down_seconds)
    shop.system.engine.start(DETECTOR)
    (incident,) = await shop.wait(420)
    assert (incident.status.alert, len(pager.notices)) == ("DetectedOOMKills", pages)


async def test_a_failed_measurement_does_not_hold_up_the_fix(monkeypatch):
    async def time_out(*_):
        raise errors.Unavailable("pods")

    shop, _ = build_shop("recreate")
    with monkeypatch.context() as patched:
        patched.setattr("incident_commander._processes.coordinator.severity.watch.read_related", time_out)
        (incident,) = await shop.inject(CRASHING, 100)
    assert (incident.status.phase, incident.severity) == (Phase.AWAITING_APPROVAL, Severity.WARNING)
    (incident,) = await shop.wait(70)
    assert incident.severity is Severity.CRITICAL


async def test_a_preventive_incident_leaves_the_page_to_the_incident_of_the_outage():
    (incident,) = await build_shop()[0].inject(CRASHING, 100)
    preventive = incident.status.model_copy(update={"cause": Cause.EXHAUSTION_PREDICTED})
    assert may_escalate(incident)
    assert not may_escalate(incident.model_copy(update={"status": preventive}))


async def test_a_first_deployment_that_never_served_stays_a_warning():
    shop, pager = build_shop()
    unstartable = Behaviour(start_error='exec: "sevre": executable file not found in $PATH')
    Service(shop.world, "shop", "new", lambda _: unstartable, ("1",), 1).deploy()
    await shop.wait(120)
    await _fire_not_ready(shop, "new")
    assert ({incident.severity for incident in await shop.wait(70)}, pager.notices) == ({Severity.WARNING}, [])


@pytest.mark.parametrize(("down_seconds", "severity"), [(60, Severity.CRITICAL), (4000, Severity.WARNING)])
async def test_replacing_the_pods_of_a_long_broken_workload_is_no_new_outage(down_seconds, severity):
    shop, _ = build_shop("recreate")
    shop.system.engine.stop(DETECTOR)
    await shop.inject([Release(UNPUBLISHED_TAG)], down_seconds)
    for pod in list(shop.world.api.store.scan(kinds.POD, "shop")):
        if pod["metadata"]["name"].startswith("web-"):
            shop.world.api.delete(kinds.POD, "shop", pod["metadata"]["name"])
    await shop.wait(120)
    await _fire_not_ready(shop, "web")
    assert {incident.severity for incident in await shop.wait(60)} == {severity}


async def _fire_not_ready(shop, name):
    labels = {"alertname": "KubeDeploymentReplicasMismatch", "deployment": name, "severity": "warning"}
    await shop.system.receive(webhook(alert(1, at=kube_time(shop.world.clock.now()), namespace="shop", **labels)))
