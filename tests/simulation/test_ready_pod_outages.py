"""Common causes and new failures that only request metrics show."""

from dataclasses import replace

import pytest

from incident_commander._processes.coordinator.relations import index
from incident_commander.api import kinds
from incident_commander.api.incident import Phase
from incident_commander.api.policy import Mode
from incident_rehearsal._campaign.invariants.paging import Pager
from incident_rehearsal._simulator.behaviour import Behaviour
from incident_rehearsal._simulator.dataplane.monitoring import RequestMonitoring
from incident_rehearsal._simulator.dataplane.traffic import Traffic
from incident_rehearsal._simulator.scenarios.scenario import Service
from incident_rehearsal._simulator.system import RehearsedSystem, build_policy
from incident_rehearsal._simulator.world import World
from tests.unit.agents.diagnosis.attribution.test_attribution import monitor_errors_as


class Teams:
    """Each team has a Deployment ``api``, whose release ``bad`` fails most requests."""

    def __init__(
        self, alerting=None, has_known_metrics=True, for_seconds=60, reverts_objects=False, monitoring=None, **upstreams
    ):
        self.world, self.pager, self.errors, self.apis = World(1), Pager(), {}, {}
        self.delay = 0.0
        self.system = RehearsedSystem(
            self.world,
            policies=[build_policy(Mode.AUTO)],
            destinations={"pager": self.pager},
            reverts_objects=reverts_objects,
        )
        self.world.add_node("node-1", cpu="32", memory="64Gi")
        monitoring = monitoring or RequestMonitoring(for_seconds=for_seconds, is_proxy=True)
        Traffic(self.world, monitoring.with_known_names() if has_known_metrics else monitoring)
        for team, host in upstreams.items():
            self.world.add_namespace(team, managed=True, rollback="safe")
            env = {"UPSTREAM_URL": f"http://{host}"} if host else {}
            self.apis[team] = Service(self.world, team, "api", self._behave, ("1", "2", "bad"), 1, env=env)
            self.apis[team].deploy()
            Service(
                self.world, team, "load", lambda _: Behaviour(requests_per_second={"api": 10}), ("1",), 1, port=None
            ).deploy()

        async def receive(payload):
            if alerts := [alert for alert in payload["alerts"] if alerting in (None, alert["labels"]["namespace"])]:
                await self.system.receive(payload | {"alerts": alerts})

        self.system.engine.receiver = receive

    def _behave(self, context):
        hosts = tuple(url.removeprefix("http://") for url in context.env.values() if url.startswith("http://api."))
        errors = 0.8 if context.tag == "bad" else self.errors.get(context.pod["metadata"]["namespace"], 0)
        return Behaviour(error_ratio=errors, upstreams=hosts, delay_seconds=self.delay)

    async def fail(self, seconds, **errors):
        self.errors = errors
        for pod, process in self.world.kubelet.running():
            if process.name == "api" and (team := pod["metadata"]["namespace"]) in errors:
                process.behaviour = replace(process.behaviour, error_ratio=errors[team], delay_seconds=self.delay)
        await self.system.engine.run(seconds=seconds)

    def list_fixed(self):
        return [
            incident.metadata.namespace for incident in self.system.incidents() if incident.status.execution.attempts
        ]


@pytest.mark.parametrize(
    ("setup", "errors"),
    [
        pytest.param(
            {"shop": "api.bank", "bank": "", "alerting": "shop"}, {"bank": 0.4}, id="dependency without alert"
        ),
        pytest.param(
            {"shop": "pay.example.com", "bank": "pay.example.com", "alerting": "shop"},
            {"shop": 0.4, "bank": 0.4},
            id="vendor",
        ),
        pytest.param({"shop": "", "bank": ""}, {"shop": 0.4, "bank": 0.4}, id="no known link"),
        pytest.param(
            {"shop": "", "bank": "", "has_known_metrics": False}, {"shop": 0.4, "bank": 0.4}, id="own metrics"
        ),
    ],
)
async def test_a_release_stays_if_another_namespace_fails_at_the_same_time(setup, errors):
    teams = Teams(**setup)
    await teams.fail(700)
    teams.apis["shop"].roll_out(tag="2")
    await teams.fail(300, **errors)
    assert teams.list_fixed() == []
    note = "Suspected shared cause" if setup["shop"] == "api.bank" else "1 other workload also began failing"
    assert note in str(teams.pager.notices)


@pytest.mark.parametrize(
    ("line", "alerting", "fixed"),
    [
        pytest.param("{time} ERROR token 7 rejected: signing key is unknown", None, [], id="same line"),
        pytest.param(
            'time={time} level=error msg="transfer failed: token 9 rejected: signing key is unknown"',
            None,
            [],
            id="other format",
        ),
        pytest.param("{time} ERROR token 7 rejected: signing key is unknown", "shop", [], id="peer without alert"),
        pytest.param("{time} ERROR ledger entry 7 is out of balance", None, ["shop"], id="other error"),
    ],
)
async def test_a_busy_cluster_does_not_explain_an_error_that_a_peer_may_log_too(monkeypatch, line, alerting, fixed):
    monkeypatch.setattr(index, "is_usual_count", lambda *_: True)
    teams = Teams(shop="", bank="", alerting=alerting)
    lines = {"shop": "{time} ERROR token 4 rejected: signing key is unknown", "bank": line}

    def log_errors():
        for pod, process in teams.world.kubelet.running():
            if process.name == "api":
                process.write_log(lines[pod["metadata"]["namespace"]].format(time=f"{teams.world.clock.now():%FT%TZ}"))

    await teams.fail(700)
    teams.apis["shop"].roll_out(tag="2")
    teams.world.clock.every(0.5, log_errors)
    await teams.fail(240, shop=0.4, bank=0.4)
    assert teams.list_fixed() == fixed
    assert fixed or "shop" in {notice.namespace for notice in teams.pager.notices}


async def test_no_release_is_rolled_back_if_four_teams_become_slow_together():
    teams = Teams(shop="", bank="", mail="", maps="")
    receive = teams.system.engine.receiver

    async def receive_from_releasers(payload):
        await receive(payload | {"alerts": [a for a in payload["alerts"] if a["labels"]["namespace"] in released]})

    teams.system.engine.receiver, released = receive_from_releasers, ("shop", "bank")
    await teams.fail(700)
    for team in released:
        teams.apis[team].roll_out(tag="2")
    teams.delay = 0.8
    await teams.fail(200, shop=0, bank=0, mail=0, maps=0)
    assert teams.list_fixed() == []
    offers = [i.status for i in teams.system.incidents() if i.status.phase is Phase.AWAITING_APPROVAL]
    assert [(s.cause, "began failing" in s.plan.approval_reason) for s in offers] == [("HarmfulChange", True)] * 2


async def test_an_outage_elsewhere_does_not_remove_the_offer_for_a_failing_second_deployment():
    teams = Teams(shop="", bank="", reverts_objects=True)
    await teams.fail(700)
    await teams.fail(60, bank=0.4)
    second = teams.apis["shop"].build_deployment()
    second["metadata"]["name"] = "api-next"
    second["spec"]["template"]["spec"]["containers"][0]["image"] = f"{teams.apis['shop'].repository}:bad"
    second["spec"]["selector"]["matchLabels"]["track"] = "next"
    second["spec"]["template"]["metadata"]["labels"]["track"] = "next"
    teams.world.apply(kinds.DEPLOYMENT, "shop", second)
    await teams.fail(200, bank=0.4)
    status = teams.system.incidents("shop")[0].status
    assert (status.cause, status.plan.steps[0].target.name) == ("HarmfulChange", "api-next"), status.message
    assert status.phase is Phase.AWAITING_APPROVAL, status.message


async def test_a_failing_caller_is_no_peer():
    teams = Teams(shop="api.bank", bank="")
    await teams.fail(700)
    teams.apis["bank"].roll_out(tag="bad")
    await teams.fail(200)
    assert teams.list_fixed() == ["bank"]


@pytest.mark.parametrize(("tag", "errors", "is_new"), [("bad", 0.1, True), ("2", 0.1, False), ("", 0.8, True)])
async def test_a_firing_alert_does_not_hide_a_worse_failure(tag, errors, is_new):
    teams = Teams(shop="")
    await teams.fail(700)
    await teams.fail(600, shop=0.1)
    assert teams.pager.events == ["Escalated"]
    if tag:
        teams.apis["shop"].roll_out(tag=tag)
    await teams.fail(300, shop=errors)
    assert len(teams.pager.events) == 1 + is_new


async def test_a_worse_release_is_noticed_from_the_alerts_own_series():
    teams = Teams(shop="", has_known_metrics=False)
    await teams.fail(700)
    await teams.fail(900, shop=0.1)
    teams.apis["shop"].roll_out(tag="bad")
    await teams.fail(280)
    assert teams.pager.notices[-1].cause == "HarmfulChange"


async def test_a_release_during_a_shared_outage_gets_its_own_page_with_an_offer():
    teams = Teams(shop="", bank="", mail="", maps="")
    await teams.fail(700)
    await teams.fail(70, bank=0.4, mail=0.4, maps=0.4)
    teams.apis["shop"].roll_out(tag="bad")
    await teams.fail(300, **teams.errors)
    assert (teams.list_fixed(), teams.pager.events) == ([], ["Escalated", "ApprovalRequired"])
    own = str(teams.pager.notices[-1])
    assert "3 other workloads also began failing" in own
    assert "Deployment/api was released" in own


async def test_the_release_of_a_proxy_whose_requests_are_refused_is_offered_and_never_automatic():
    teams = Teams(has_known_metrics=False, monitoring=monitor_errors_as("404"), shop="")
    proxy = Service(teams.world, "shop", "proxy", lambda _: Behaviour(), ("1", "2"), 1, env={"URL": "http://api"})
    proxy.deploy()
    await teams.fail(900)
    proxy.roll_out(tag="2")
    await teams.fail(500, shop=1.0)
    (incident,) = teams.system.incidents()
    assert (teams.list_fixed(), incident.status.phase) == ([], Phase.AWAITING_APPROVAL)
    assert [step.target.name for step in incident.status.plan.steps] == ["proxy"]
