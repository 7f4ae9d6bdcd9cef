"""Polling of simulated Alertmanager replicas, through the gateway into the in-memory API server."""

import json
import random
from dataclasses import replace
from datetime import timedelta

import pytest

from incident_commander import errors
from incident_commander._adapters.kubernetes.http_answer import ServiceResponse
from incident_commander._cli.checks.facts import Facts
from incident_commander._cli.checks.finding import Verdict
from incident_commander._cli.checks.polling import check_polling
from incident_commander._facts.intake.payload import POLLED_FROM
from incident_commander._facts.intake.polling import AlertTracker, ListedAlert, ListedState, Listing, Poll
from incident_commander._processes.gateway.alerts.poller import POLL_SECONDS
from incident_commander.api.detection import SOURCE_LABELS
from incident_commander.api.evaluation import confirms_recovery
from tests.unit.processes.gateway.harness import Bench, alert, post


def list_states(bench):
    alerts = [recorded for incident in bench.incidents() for recorded in incident.spec.alerts]
    return ["firing" if a.status == "firing" else "resolved" if confirms_recovery(a) else "expired" for a in alerts]


class Site(Bench):
    """Two replicas whose alerts Prometheus refreshes, and one gateway."""

    def __init__(self):
        super().__init__()
        self.started = [self.clock.now() - timedelta(days=days) for days in (1, 2)]
        self.listed, self.down, self.is_refreshed = [{}, {}], set(), True
        self.gateway = self.app()
        self.pollers = [self.gateway.state.gateway.build_poller(self.read, "main")]

    def new_poller(self, source="main"):
        return self.app().state.gateway.build_poller(self.read, source)

    def fire(self, number=0, *, on=(0, 1), state=ListedState.ACTIVE, age=0, **labels):
        start = self.clock.now().replace(microsecond=0) - timedelta(seconds=age)
        body = alert(number, at=start.isoformat(), **labels)
        for replica in on:
            self.listed[replica][body["fingerprint"]] = ListedAlert(state, start, start, json.dumps([body]).encode())
        return body

    def clear(self, *replicas, restart=False):
        for replica in replicas or (0, 1):
            self.listed[replica] = {}
            if restart:
                self.started[replica] = self.clock.now() - timedelta(milliseconds=replica)

    async def read(self, _names=()):
        now = self.clock.now()
        if self.is_refreshed:
            end = now + timedelta(minutes=4)
            self.listed = [{k: replace(a, expires_at=end) for k, a in alerts.items()} for alerts in self.listed]
        live = [{k: a for k, a in alerts.items() if a.expires_at >= now} for alerts in self.listed]
        listings = [Listing(self.started[i], now, live[i]) for i in (0, 1) if i not in self.down]
        return Poll(listings, ["refused"] * len(self.down))

    async def run(self, seconds):
        for _ in range(int(seconds / POLL_SECONDS)):
            for poller in self.pollers:
                await poller.reconcile()
            self.clock.advance(POLL_SECONDS)
        return list_states(self)


@pytest.fixture
async def site():
    site = Site()
    site.fire()
    assert await site.run(15) == ["firing"]
    return site


async def test_two_gateways_write_once_per_change(site):
    site.pollers.append(site.new_poller())
    await site.run(700)
    assert site.writes() == 1
    site.clear()
    assert await site.run(30) == ["resolved"]
    assert (await site.run(700), site.writes()) == (["resolved"], 2)


@pytest.mark.parametrize("state", [ListedState.SUPPRESSED, ListedState.UNDECIDED, ListedState.UNMATCHED])
async def test_an_inactive_alert_neither_opens_nor_resolves(site, state):
    site.fire(0, state=state, age=15)
    site.fire(1, state=state)
    assert await site.run(700) == ["firing"]
    site.fire(1)
    assert await site.run(15) == ["firing", "firing"]


async def test_a_restart_does_not_lift_an_inhibition_before_its_source_is_resent():
    site = Site()
    site.fire(state=ListedState.SUPPRESSED)
    await site.run(15)
    site.clear(restart=True)
    site.fire(age=15)
    assert await site.run(120) == []


async def test_an_unreachable_or_restarted_alertmanager_resolves_nothing(site):
    site.down = {0, 1}
    assert await site.run(1000) == ["firing"]
    site.down = set()
    site.clear(restart=True)
    assert await site.run(400) == ["firing"]
    assert await site.run(60) == ["expired"]


async def test_a_dead_replica_only_delays_a_resolution(site):
    site.down = {1}
    site.clear(0)
    assert await site.run(200) == ["firing"]
    assert await site.run(100) == ["resolved"]


async def test_expiry_is_not_a_recovery(site):
    site.is_refreshed = False
    assert await site.run(500) == ["firing"]
    assert await site.run(100) == ["expired"]


@pytest.mark.parametrize(
    ("source", "seconds", "state"), [("main", 5, "resolved"), ("main", 0, "expired"), ("other", 0, "firing")]
)
async def test_a_restarted_gateway_resolves_only_its_own_alerts(site, source, seconds, state):
    site.pollers = [site.new_poller(source)]
    await site.run(seconds)
    site.clear()
    assert await site.run(400) == [state]


async def test_an_alert_outside_the_matchers_does_not_resolve_unless_it_was_queried(site):
    site.pollers = [site.new_poller()]
    site.fire(state=ListedState.UNMATCHED, age=15)
    await site.run(15)
    site.clear()
    assert await site.run(120) == ["firing"]


async def test_other_senders_alerts_stay_firing(site):
    detected = site.fire(2, namespace="shop", deployment="api", **SOURCE_LABELS)
    await post(site.gateway, alert(1) | {"annotations": {POLLED_FROM: "main"}}, detected)
    await site.run(15)
    site.clear()
    assert await site.run(700) == ["resolved", "firing", "firing"]


@pytest.mark.parametrize("head_start", [0, 15])
async def test_the_webhook_and_polling_share_an_incident(head_start):
    site = Site()
    body = site.fire()
    await site.run(head_start)
    await post(site.gateway, body)
    assert (await site.run(60), site.writes()) == (["firing"], 1)
    site.clear()
    assert await site.run(30) == ["resolved"]


async def test_only_a_new_start_on_the_same_replica_is_a_new_firing(site):
    site.set_phase("Resolved", outcome="Remediated")
    site.clear(1, restart=True)
    site.fire(on=[1])
    assert await site.run(600) == ["firing"]
    site.fire()
    await site.run(15)
    assert len(site.incidents()) == 2


async def test_a_backlog_is_no_storm_and_delays_no_new_alert():
    site = Site()
    site.fire(1000, age=9000, alertname="Watchdog")
    site.fire(1001, alertname="InfoInhibitor", namespace="shop")
    for number in range(1, 301):
        site.deployment(f"old-{number}")
        severity = "critical" if number == 300 else "warning"
        site.fire(number, age=9000 + number, namespace="shop", deployment=f"old-{number}", severity=severity)
    await site.run(60)
    site.fire()
    await site.run(15)
    targets = {incident.spec.target_ref.name for incident in site.incidents()}
    assert targets == {"api", "old-300", *(f"old-{number}" for number in range(1, 8))}


async def test_a_storm_is_stored_once_and_resolves():
    site = Site()
    for number in range(40):
        site.deployment(f"app-{number}")
        site.fire(number, namespace="shop", deployment=f"app-{number}")
    await site.run(15)
    writes, site.pollers = site.writes(), [site.new_poller()]
    await site.run(30)
    assert (site.accounted(), site.writes()) == (40, writes)
    site.clear()
    assert set(await site.run(30)) == {"resolved"}


async def test_failures_are_retried_and_shown_by_doctor():
    site = Site()

    async def run_doctor():
        page = ServiceResponse(200, (await site.gateway.state.gateway.metrics()).body, "directly")
        [finding] = check_polling(Facts(site.clock.now(), "operator", "jane", polling_metrics=page))
        return finding.verdict

    site.down = {0, 1}
    assert (await site.run(5), await run_doctor()) == ([], Verdict.FAIL)
    site.down = set()
    for change, before, after in ((site.fire, [], ["firing"]), (site.clear, ["firing"], ["resolved"])):
        change()
        site.faults.inject(lambda: errors.Unavailable("down"), writes=True, times=None)
        assert (await site.run(35), await run_doctor()) == (before, Verdict.WARN)
        site.faults.clear()
        assert (await site.run(20), await run_doctor()) == (after, Verdict.OK)


@pytest.mark.parametrize("seed", range(10))
async def test_load_balancing_and_restarts_never_resolve_a_firing_alert(seed):
    site, tracker, rng = Site(), AlertTracker(), random.Random(seed)
    for step in range(600):
        if step % 15 == 0:
            site.fire(on=(0, 1) if seed % 2 else (0,), age=step * POLL_SECONDS)
        if rng.random() < 0.02:
            site.clear(rng.randrange(2), restart=True)
        poll = Poll([rng.choice((await site.read()).listings)]) if rng.random() < 0.9 else Poll([], ["timeout"])
        assert tracker.observe(poll, site.clock.now())[1] == []
        site.clock.advance(POLL_SECONDS)
    assert tracker.alerts


@pytest.mark.parametrize(("then", "incidents"), [("resolves", 1), ("fires-again", 2), ("keeps-firing", 2)])
async def test_a_restart_after_a_verified_fix_opens_no_duplicate(site, then, incidents):
    site.set_phase("Resolved", outcome="Remediated", finishedAt=site.clock.now().isoformat())
    site.pollers = [site.new_poller()]
    assert await site.run(30) == ["firing"]
    if then == "resolves":
        site.clear()
    elif then == "fires-again":
        site.fire()
    else:
        for _ in range(20):
            site.clock.advance(180)
            await site.run(5)
    await site.run(30)
    assert len(site.incidents()) == incidents
