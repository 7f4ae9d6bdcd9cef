"""A FixProposal is verified against all Incidents of its outage, and not against the outage's past metrics."""

from __future__ import annotations

from types import SimpleNamespace

import pytest

from incident_commander.api._fix_proposal import FixVerdict
from incident_commander.api.causes import Cause
from incident_commander.api.incident import Incident
from incident_commander.api.statement import Hypothesis
from incident_commander.coordinator._fix_proposals.siblings import _find_unreported_failure
from incident_commander.coordinator.phases import verification
from incident_rehearsal.behaviour import Behaviour
from incident_rehearsal.dataplane.traffic import Traffic
from incident_rehearsal.demo.applications import Application
from incident_rehearsal.scenarios.scenario import Service
from tests.simulation.test_fix_proposals import ThrottledShop, set_mode
from tests.unit.coordinator.board import Board, later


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

    def set_page_errors(self, ratio: float) -> None:
        self.page_errors = ratio
        self.world.kubelet.reconsider(self.pages.repository)


@pytest.mark.parametrize(
    ("onset", "errors_after", "verdict", "mode"),
    [
        (601, 0.0, FixVerdict.REMEDIATED, "safe"),
        (601, 0.5, FixVerdict.UNDONE, "fast"),
        (841, 0.5, FixVerdict.UNVERIFIED, "safe"),
    ],
)
async def test_a_fix_must_end_the_whole_outage(monkeypatch, onset, errors_after, verdict, mode):
    find_diagnosis = verification._find_follow_up_diagnosis

    def add_past_anomaly(view, attempt_id):
        diagnosis, target = find_diagnosis(view, attempt_id), view.incident.spec.target_ref
        anomaly = Hypothesis(cause=Cause.UNKNOWN, object=target, confidence=80, summary="error ratio rose")
        return diagnosis and diagnosis.model_copy(update={"hypotheses": [anomaly, *diagnosis.hypotheses]})

    monkeypatch.setattr(verification, "_find_follow_up_diagnosis", add_past_anomaly)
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


@pytest.mark.parametrize("is_chronic", [False, True])
@pytest.mark.parametrize(("metric", "label"), [("ALERTS", "alertname"), ("probe_success", "instance")])
async def test_a_new_failure_is_found_before_it_has_an_incident(metric, label, is_chronic):
    async def query(query, at):
        is_failing = query.promql.startswith(metric) and (is_chronic or at == later(300))
        return [SimpleNamespace(labels={label: "home-page"})] if is_failing else []

    message = await _find_unreported_failure(SimpleNamespace(query=query), Board().incident, [], later(300))
    assert ("home-page" in message) != is_chronic
