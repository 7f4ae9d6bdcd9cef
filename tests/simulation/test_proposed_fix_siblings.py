"""A FixProposal is verified against all Incidents of its outage, and not against the outage's past metrics."""

from datetime import timedelta
from types import SimpleNamespace
from unittest.mock import AsyncMock, Mock

import pytest

from incident_commander._processes.coordinator.fix_proposals import backends, siblings
from incident_commander._processes.coordinator.fix_proposals.siblings import (
    _find_unreported_failure,
    _get_onset,
    _may_share_outage,
)
from incident_commander._processes.coordinator.verification import fix
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.fix_proposal import FixVerdict
from incident_commander.api.gitops import Delivery
from incident_commander.api.incident import Alert, Check, Incident, IncidentStatus, Verification
from incident_commander.api.policy import Mode
from incident_commander.api.statement import Hypothesis
from incident_rehearsal._demo.applications import Application
from incident_rehearsal._simulator.behaviour import Behaviour
from incident_rehearsal._simulator.dataplane.traffic import Traffic
from incident_rehearsal._simulator.scenarios.scenario import Service
from incident_rehearsal._simulator.system import build_policy
from tests.simulation.test_fix_proposals import ThrottledShop, set_mode
from tests.simulation.test_standing_runbooks import Worker
from tests.unit.processes.coordinator.board import Board, later


class TwoAlertShop(ThrottledShop):
    """The workload ``pages`` fails too, and no object links it to ``web``."""

    def __init__(self) -> None:
        super().__init__()
        self.page_errors = 0.0
        self.pages = Service(
            self.world, "shop", "pages", lambda _: Behaviour(error_ratio=self.page_errors), ("1.0",), 1
        )
        self.pages.deploy()
        Traffic(self.world)
        for name in ("web", "pages"):
            client = Behaviour(requests_per_second={name: 20})
            Application(self.world, "shop", f"client-of-{name}", client, replicas=1, port=None)
        self.world.clock.after(601, lambda: self.world.kubelet.reconsider(self.web.repository))

    @property
    def incident(self) -> Incident:
        return next(incident for incident in self.system.incidents() if incident.spec.target_ref.name == "web")

    async def escalate(self):
        """Wait for the Incident of ``web``, although that of ``pages`` may finish before it opens."""
        await self.wait(600)
        self.has_fault = True
        await self.until(lambda: any(i.spec.target_ref.name == "web" for i in self.system.incidents()))
        await self.until(self.system.settled)
        assert self.incident.status.phase == "Escalated"
        return await self.wait(5)

    def set_page_errors(self, ratio: float) -> None:
        self.page_errors = ratio
        self.world.kubelet.reconsider(self.pages.repository)


def report_past_anomaly(monkeypatch):
    read_follow_up = fix.read_follow_up

    def add_past_anomaly(plan, diagnosis, *arguments, **options):
        anomaly = Hypothesis(cause=Cause.UNKNOWN, object=plan.object, confidence=80, summary="error ratio rose")
        diagnosis = diagnosis and diagnosis.model_copy(update={"hypotheses": [anomaly, *diagnosis.hypotheses]})
        return read_follow_up(plan, diagnosis, *arguments, **options)

    monkeypatch.setattr(fix, "read_follow_up", add_past_anomaly)


async def test_a_standing_runbook_is_not_judged_on_the_past_outage(monkeypatch):
    report_past_anomaly(monkeypatch)
    status = await Worker(is_pinned=True).stall()
    assert status.outcome == "Remediated", status.message


@pytest.mark.parametrize(
    ("onset", "errors_after", "verdict", "mode"),
    [
        (601, 0.0, FixVerdict.REMEDIATED, "safe"),
        (601, 0.5, FixVerdict.UNVERIFIED, "safe"),
        (841, 0.5, FixVerdict.UNVERIFIED, "safe"),
    ],
)
async def test_a_fix_must_end_the_whole_outage(monkeypatch, onset, errors_after, verdict, mode):
    report_past_anomaly(monkeypatch)
    shop = TwoAlertShop()
    shop.world.clock.after(onset, lambda: shop.set_page_errors(0.5))
    await shop.escalate()
    await shop.until(lambda: len(shop.system.incidents()) == 2)
    await shop.propose(set_mode("safe"))
    shop.decide("Approve")
    await shop.until(lambda: shop.mode == "safe")
    shop.set_page_errors(errors_after)
    status = await shop.finish()
    assert (status.verdict, shop.mode) == (verdict, mode), status.message
    assert ("Incident pages-" in f"{status.message} {status.failed_checks}") == bool(errors_after), status


class ConfiguredShop(TwoAlertShop):
    """Any new COLOUR ends the errors of ``web``."""

    def _run(self, context):
        return Behaviour(error_ratio=float(self.has_fault and context.env["COLOUR"] == "red"))

    async def propose_colour(self, colour):
        edit = {"target": {"kind": "ConfigMap", "name": "settings"}, "patch": f"data: {{COLOUR: {colour}}}"}
        restart = {"target": {"kind": "Deployment", "name": "web"}, "action": "RestartRollout"}
        await self.propose(edit, restart, name=colour)


@pytest.mark.parametrize("approval_seconds", [40, 240])
async def test_a_fix_is_verified_after_an_undone_one_had_resolved_the_alert(approval_seconds, monkeypatch):
    shop, policy = ConfiguredShop(), build_policy(Mode.APPROVE, verification={"windowSeconds": 180})
    shop.world.edit(kinds.REMEDIATION_POLICY, None, "rehearsal", spec=policy.spec.to_json())
    shop.world.clock.after(601, lambda: shop.set_page_errors(1))
    await shop.escalate()
    await shop.propose_colour("blank")
    shop.decide("Approve")
    with monkeypatch.context() as patch:
        failure = Check(name="UsersServed", result="Fail", reason="NotServed")
        patch.setattr(
            "incident_commander._processes.coordinator.measurement.confirm_served", AsyncMock(return_value=failure)
        )
        assert (await shop.finish("blank")).verdict is FixVerdict.UNDONE

    await shop.propose_colour("blue")
    await shop.wait(approval_seconds)
    shop.decide("Approve")
    await shop.wait(10)
    shop.set_page_errors(0)
    status = await shop.finish("blue")
    assert status.verdict is FixVerdict.REMEDIATED, status.message


@pytest.mark.parametrize("is_chronic", [False, True])
@pytest.mark.parametrize(("metric", "label"), [("ALERTS", "alertname"), ("probe_success", "instance")])
async def test_a_new_failure_is_found_before_it_has_an_incident(metric, label, is_chronic):
    async def query(query, at):
        is_failing = query.promql.startswith(metric) and (is_chronic or at == later(300))
        return [SimpleNamespace(labels={label: "home-page"})] if is_failing else []

    message = await _find_unreported_failure(SimpleNamespace(query=query), Board().incident, [], later(300))
    assert ("home-page" in message) != is_chronic


class ProxyShop(ThrottledShop):
    """``web`` forwards to ``pages``. With MODE=spare it uses ``spare``, and with MODE=stub it responds itself."""

    incident = TwoAlertShop.incident

    def __init__(self, is_linked: bool) -> None:
        super().__init__()
        self.world.set_config("shop", "settings", {"BACKENDS": "spare:80" + ",pages:80" * is_linked})
        errors = 0.0 if is_linked else 0.5  # Either an address or an Incident leads to the backend.
        pages = Service(
            self.world, "shop", "pages", lambda _: Behaviour(error_ratio=errors * self.has_fault), ("1.0",), 1
        )
        pages.deploy()
        Service(self.world, "shop", "spare", lambda _: Behaviour(), ("1.0",), 1).deploy()
        Traffic(self.world)
        Application(self.world, "shop", "edge", Behaviour(requests_per_second={"web": 20}), replicas=1, port=None)
        self.world.clock.after(601, lambda: [self.world.kubelet.reconsider(s.repository) for s in (self.web, pages)])

    def _run(self, context):
        mode = context.env["MODE"]
        upstreams = {"fast": ("pages",), "spare": ("spare",), "stub": ()}[mode]
        return Behaviour(upstreams=upstreams, error_ratio=0.3 * (self.has_fault and mode == "fast"))


@pytest.mark.parametrize(("is_linked", "mode"), [(True, "stub"), (False, "stub"), (True, "spare")])
async def test_a_proxy_is_verified_only_if_its_backends_traffic_goes_somewhere(is_linked, mode):
    shop = await ProxyShop(is_linked).wait(600)
    shop.has_fault = True
    await shop.wait(360)
    status = await shop.apply(set_mode(mode))
    assert (status.verdict, shop.mode) == ("Unverified" if mode == "stub" else "Remediated", mode), status
    assert ("Deployment/pages gets 0.0 requests/s" in str(status)) == (mode == "stub")
    assert "not measured" not in status.message


async def test_backend_reads_are_bounded_and_the_verdict_names_the_unmeasured(monkeypatch):
    read = AsyncMock(wraps=backends.read_requests, return_value=[])  # No backend has request metrics.
    monkeypatch.setattr(backends, "read_requests", read)
    shop = await ProxyShop(is_linked=True).wait(600)
    shop.has_fault = True
    status = await (await shop.wait(360)).apply(set_mode("spare"))
    assert status.verdict is FixVerdict.REMEDIATED
    assert "not measured whether requests still reach Deployment/spare, Deployment/pages" in status.message

    cluster, metrics, incident = shop.world.cluster(), read.call_args.args[0], shop.incident
    served, attempt = Check(name="UsersServed", result="Pass"), incident.status.execution.attempts[-1]
    monkeypatch.setattr(shop.world.api, "list", listing := Mock(wraps=shop.world.api.list))
    for limit in (2, 1):
        monkeypatch.setattr(backends, "_MAX_BACKENDS", limit)
        read.reset_mock(return_value=True)
        listing.reset_mock()
        check = await siblings.confirm_served(cluster, metrics, incident, attempt, served, shop.world.clock.now())
        lists = [call for call in listing.call_args_list if kinds.INCIDENT in call.args]
        assert (read.call_count, len(lists), check.result) == (limit, 1, "Pass")
        assert ("not measured" in check.message) == (limit < 2)


@pytest.mark.parametrize(("cause", "is_sibling"), [(Cause.NETWORK_LATENCY, True), (Cause.MEMORY_LEAK, False)])
def test_a_latency_guess_does_not_exclude_a_sibling(cause, is_sibling):
    incident = Board().incident
    elsewhere = incident.spec.target_ref.model_copy(update={"name": "pages"})
    hypotheses = [Hypothesis(cause=cause, object=elsewhere, confidence=90, summary="it rose")]
    other = incident.model_copy(update={"status": incident.status.model_copy(update={"hypotheses": hypotheses})})
    assert _may_share_outage(incident, other, timedelta(0)) == is_sibling


@pytest.mark.parametrize(("fired_at", "onset"), [(-60, -60), (900, 0)])
def test_a_refiring_alert_does_not_move_the_onset(fired_at, onset):
    spec = SimpleNamespace(alerts=[SimpleNamespace(starts_at=later(fired_at))])
    incident = SimpleNamespace(metadata=SimpleNamespace(creation_timestamp=later(0)), spec=spec)
    assert _get_onset(incident, later(1000)) == later(onset)


@pytest.mark.parametrize(
    ("kind", "name", "fired_at", "is_ignored"),
    [
        ("Job", "KubeJobFailed", -60, True),
        ("Job", "KubeJobFailed", 60, False),
        ("Job", "KubeJobNotCompleted", -60, False),
        ("CronJob", "KubeJobFailed", -60, False),
    ],
)
def test_only_a_job_that_had_already_failed_is_ignored(kind, name, fired_at, is_ignored):
    alert = SimpleNamespace(name=name, starts_at=later(fired_at))
    incident = SimpleNamespace(spec=SimpleNamespace(target_ref=SimpleNamespace(kind=kind), alerts=[alert]))
    assert siblings._reports_earlier_job(incident, later(0)) is is_ignored


@pytest.mark.parametrize(("delivery", "result"), [(None, "Inconclusive"), (Delivery.PULL_REQUEST, "Pass")])
async def test_a_job_that_failed_during_the_review_of_a_pull_request_failed_before_the_write(
    monkeypatch, delivery, result
):
    incident = Board(status=IncidentStatus(verification=Verification(started_at=later(3600)))).incident
    alert = Alert(fingerprint="j", status="firing", labels={"alertname": "KubeJobFailed"}, starts_at=later(60))
    target = incident.spec.target_ref.model_copy(update={"kind": "Job"})
    spec = incident.spec.model_copy(update={"target_ref": target, "alerts": [alert]})
    job = incident.model_copy(update={"spec": spec, "metadata": incident.metadata.model_copy(update={"name": "job"})})

    async def iter_incidents(*_):
        yield job

    monkeypatch.setattr(siblings, "iter_incidents", iter_incidents)
    monkeypatch.setattr(siblings, "is_ongoing", lambda _: True)
    monkeypatch.setattr(siblings, "observe_symptoms", AsyncMock(return_value=(None, None, [])))
    attempt, served = SimpleNamespace(started_at=later(0), delivery=delivery), Check(name="UsersServed", result="Pass")
    check = await siblings.confirm_served(None, None, incident, attempt, served, later(3900))
    assert check.result == result
