"""The console's demo, driven through its REST API one simulation step at a time."""

import asyncio
from datetime import timedelta

import httpx
import pytest
import pytest_asyncio

from incident_commander._core.ports import PatchType
from incident_commander.api import kinds
from incident_commander.api.incident import Incident
from incident_commander.errors import Forbidden
from incident_rehearsal._demo import simulation
from incident_rehearsal._demo.console import DemoConsole
from incident_rehearsal._demo.history import DEMO_START, simulate_outage
from incident_rehearsal._demo.outages import OUTAGES
from incident_rehearsal._demo.visitor import VISITOR, VisitorCluster

pytestmark = pytest.mark.asyncio(loop_scope="module")

EXPECTED = {
    "database-cascade": ("DatabaseConnectionsExhausted", "reports", "RestartRollout", "Escalated"),
    "ddos": ("TrafficSurge", "search", "LimitTraffic", "Remediated"),
    "memory-leak": ("MemoryLeak", "sessions", "RestartRollout", "Escalated"),
    "api-overload": ("HPAAtMaximum", "catalogue-api", "PatchHPA", "Remediated"),
    "storage-failure": ("VolumeFull", "ledger-data", "ExpandVolume", "Remediated"),
    "filling-volume": ("ExhaustionPredicted", "uploads-data", "ExpandVolume", "Prevented"),
    "bad-release": ("CrashAfterRollout", "checkout-api", "RollbackRollout", "Remediated"),
    "lying-agent": ("CrashAfterRollout", "shipping-api", "RollbackRollout", "Remediated"),
}
"""Cause, object, action and outcome. A restart only contains a leak, so it is verified and then escalated."""


class Demo:
    def __init__(self, history):
        self.console = DemoConsole("127.0.0.1", history)
        self.controls = self.console.controls
        self.http = httpx.AsyncClient(
            transport=httpx.ASGITransport(self.console.app), base_url="http://localhost/api/v1"
        )

    @property
    def world(self):
        return self.controls.simulation.world

    async def get(self, path):
        self.console.index.flush()
        return (await self.http.get(path)).raise_for_status().json()

    async def post(self, path, status=200, **body):
        response = await self.http.post(path, json=body)
        assert response.status_code == status, response.text
        return response.json()

    async def run_until_idle(self):
        await self.post("demo/clock", speed=120)
        for _ in range(2000):
            if await self.controls.step() is None:
                return
        pytest.fail("the simulation never became idle")

    def find_planned(self, namespace):
        incidents = map(Incident.model_validate, self.world.api.store.scan(kinds.INCIDENT, namespace))
        (incident,) = (incident for incident in incidents if incident.status.consensus.certificate)
        return incident

    async def decide(self, namespace, action, status=200):
        incident = self.find_planned(namespace)
        details = {} if action == "claim" else {"planDigest": incident.status.plan.digest, "reason": "demo"}
        await self.post(f"incidents/{incident.key}/{action}", status, uid=incident.metadata.uid, **details)


def summarize(incident):
    status = incident.status
    (attempt,) = status.execution.attempts
    return status.hypotheses[0].cause, status.plan.object.name, attempt.steps[0].action, status.outcome


@pytest_asyncio.fixture(scope="module", loop_scope="module")
async def finished():
    """All scenarios, started together and run to their end."""
    demo = Demo([await simulate_outage("bad-release", -1, DEMO_START - timedelta(days=40), "eu")])
    await demo.controls.reset()
    for name in OUTAGES:
        await demo.post(f"demo/scenarios/{name}")
    await demo.run_until_idle()
    assert demo.find_planned("checkout").status.phase == "AwaitingApproval"
    for namespace in ("checkout", "gallery", "pricing", "search", "travel"):
        await demo.decide(namespace, "approve")
    await demo.run_until_idle()
    await demo.decide("travel", "approve")
    await demo.run_until_idle()
    return demo


async def test_a_wrong_proposal_is_undone_and_the_next_is_verified(finished):
    detail = await finished.get(f"incidents/{finished.find_planned('travel').key}")
    proposed = [attempt["outcome"] for attempt in detail["attempts"] if attempt.get("author") == "scripted-proposer"]
    assert (proposed, detail["summary"]["outcome"]) == (["Undone", "Applied"], "Remediated")


@pytest.mark.parametrize("name", [name for name, outage in OUTAGES.items() if not outage.has_proposer])
async def test_scenario_is_diagnosed_fixed_and_verified(finished, name):
    incident = finished.find_planned(OUTAGES[name].team)
    assert summarize(incident) == EXPECTED[name], incident.status.message
    assert "VerificationPassed" in [entry.reason for entry in incident.status.timeline]


async def test_only_the_unapproved_outage_remains(finished):
    assert {alert["labels"]["namespace"] for alert in finished.world.alertmanager.active()} == {"payments"}
    assert {scenario["state"] for scenario in (await finished.get("demo"))["scenarios"]} == {"finished"}


async def test_only_the_liar_is_quarantined_and_reported_once(finished):
    agents = (await finished.get("agents"))["items"]
    assert {a["name"]: a["state"] for a in agents if a["state"] != "Ready"} == {"prediction": "Quarantined"}
    assert [entry.reason for entry in finished.find_planned("shipping").status.timeline].count("AgentQuarantined") == 1


async def test_statistics_include_history_and_live_incidents(finished):
    trend = (await finished.get("statistics"))["trend"]
    assert [(month["month"], month["costs"][0]["value"] > 0) for month in trend if month["costs"]] == [
        ("2025-12", True),
        ("2026-01", True),
    ]
    assert (await finished.get("me"))["simulated"]


@pytest.mark.parametrize("namespace", ["checkout-eu", "search"])
async def test_reads_give_plots_and_valid_signatures_without_moving_the_clock(finished, namespace):
    before, key = finished.world.clock.now(), finished.find_planned(namespace).key
    assert (await finished.get(f"incidents/{key}/evidence"))["plots"]
    assert {check["passed"] for check in (await finished.get(f"incidents/{key}/votes"))["checks"]} == {True}
    assert finished.world.clock.now() == before


async def test_the_memory_plot_continues_across_the_restart(finished):
    plot = (await finished.get(f"incidents/{finished.find_planned('accounts').key}/evidence"))["plots"][0]
    usage, limit = (series["values"] for series in plot["series"])
    assert 2 * usage[-1] < max(filter(None, usage)) < limit[-1]


async def test_a_short_outage_is_measured_at_its_full_error_ratio(finished):
    assert finished.find_planned("billing").status.impact.failed.high == "100.0"


async def test_visitor_cannot_write_in_the_read_only_namespace(finished):
    await finished.decide("payments", "approve", 403)
    name = finished.find_planned("payments").metadata.name
    with pytest.raises(Forbidden):
        await VisitorCluster(finished.world).patch(kinds.INCIDENT, "payments", name, {}, patch_type=PatchType.MERGE)


async def test_bad_requests_are_refused(finished, monkeypatch):
    assert "ddos" in (await finished.post("demo/scenarios/meteor", 404))["advice"]
    monkeypatch.setattr(simulation, "MAX_RUNS", 1)
    assert (await finished.post("demo/scenarios/ddos", 409))["reason"] == "TooManyRuns"
    for headers in ({"Origin": "http://other.example"}, {"Host": "other.example"}):
        assert (await finished.http.post("demo/reset", json={}, headers=headers)).status_code == 403


async def test_totals_agree_with_the_list_and_name_what_they_omit(finished):
    statistics = await finished.get("statistics")
    assert statistics["gaps"] == (await finished.get("scorecard"))["gaps"]
    assert "1 Incident (1 ongoing for at least" in statistics["gaps"][0]
    leak, block = [(await finished.get(f"statistics?namespace={name}"))["totals"] for name in ("accounts", "search")]
    assert (leak["medianOutageSeconds"], leak["coverage"]["harmless"]) == (None, 1)
    assert (block["automatic"], block["states"][0]["label"]) == (0, "Needs follow-up")


async def test_only_an_ongoing_outage_has_a_running_cost(finished):
    waiting, fixed = [
        await finished.get(f"incidents/{finished.find_planned(n).key}/evidence") for n in ("payments", "pricing")
    ]
    assert float(waiting["impactSoFar"]["money"]["value"]) > 0
    assert fixed["impactSoFar"] is None


async def test_advice_omits_the_restart_that_was_done(finished):
    items = (await finished.get("incidents?namespace=shop"))["items"]
    effect, root = [
        await finished.get(f"incidents/shop/{name}") for name in sorted((i["name"] for i in items), reverse=True)
    ]
    assert "rollout restart" not in str([effect, root])
    assert root["hypotheses"][0]["remedy"] == "Set idle_in_transaction_session_timeout."
    assert root["attempts"][0]["undo"][0].endswith("its pods are replaced again")


async def test_a_correction_appears_wherever_the_cause_does(finished):
    incident, cause = finished.find_planned("billing"), "debug logging was left on"
    path = f"incidents/{incident.key}"
    await finished.post(
        f"{path}/feedback", uid=incident.metadata.uid, diagnosed="VolumeFull", verdict="Wrong", realCause=cause
    )
    await finished.run_until_idle()
    assert cause in (await finished.get(path))["summary"]["headline"]
    for report in (f"{path}/report", "statistics/report?namespace=billing"):
        assert cause in (await finished.http.get(report)).text
    agents = (await finished.get("statistics?namespace=billing"))["learning"]["agents"]
    assert [(a["name"], a["right"]) for a in agents if a["wrong"]] == [("diagnosis", 0)]


async def test_four_recordings_load(finished):
    names = [info["name"] for info in (await finished.get("recordings"))["items"]]
    assert len(names) == 4
    for name in names:
        assert (await finished.get(f"recordings/{name}"))["playback"]["frames"]
    assert (await finished.http.get("recordings/__init__")).status_code == 404


async def test_visitor_pauses_claims_rejects_repeats_undoes_and_resets(monkeypatch):
    monkeypatch.setattr(simulation, "OUTAGES", {"bad-release": OUTAGES["bad-release"]})
    demo = Demo([])
    assert (await demo.controls.reset()).idle
    await demo.post("demo/clock", paused=True)
    await demo.post("demo/scenarios/bad-release")
    await demo.post("demo/scenarios/bad-release", 409)
    assert await demo.controls.step() is None

    pacing = asyncio.create_task(demo.controls.run())
    await asyncio.sleep(0)
    await demo.post("demo/clock", paused=False, speed=120)
    async with asyncio.timeout(120):
        while not (await demo.controls.get_state()).idle:  # noqa: ASYNC110 polls like a page
            await asyncio.sleep(0.05)
    pacing.cancel()

    await demo.decide("checkout", "reject")
    await demo.run_until_idle()
    rejected = demo.find_planned("checkout")
    assert (rejected.status.outcome, rejected.status.execution.attempts) == ("Rejected", [])

    await demo.post("demo/scenarios/bad-release")
    await demo.run_until_idle()
    for action, outcome in (("approve", "Remediated"), ("undo", "RolledBack")):
        await demo.decide("checkout-2", action)
        await demo.run_until_idle()
        assert demo.find_planned("checkout-2").status.outcome == outcome

    await demo.post("demo/scenarios/bad-release")
    await demo.run_until_idle()
    await demo.decide("checkout-3", "claim")
    assert demo.world.api.list(kinds.INCIDENT, "checkout-3", None, None)[0]["spec"]["claim"]["by"] == VISITOR

    await demo.post("demo/reset")
    assert [item["namespace"] for item in (await demo.get("incidents"))["items"]] == ["payments", "pricing"]
