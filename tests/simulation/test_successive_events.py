"""An earlier page, fix or verdict does not cover the next failure, and a slow start is no hang."""

from dataclasses import replace

import pytest

from incident_commander._adapters.destinations.content import Stage, classify_notice
from incident_commander.api import kinds
from incident_commander.api.incident import Phase
from incident_commander.api.policy import Mode
from incident_rehearsal._simulator.behaviour import Behaviour
from incident_rehearsal._simulator.dataplane.monitoring import RequestMonitoring
from incident_rehearsal._simulator.dataplane.traffic import Traffic
from incident_rehearsal._simulator.objects import is_ready
from incident_rehearsal._simulator.prometheus.rules import Rule
from incident_rehearsal._simulator.scenarios.scenario import Service
from incident_rehearsal._simulator.system import RehearsedSystem, build_policy
from incident_rehearsal._simulator.world import World


class Site:
    """Three pods of ``web`` on four nodes, under load. Releases named ``bad-*`` fail most requests."""

    def __init__(self, window="1m"):
        self.world, self.pages, self.behaviour = World(2), [], Behaviour()
        self.system = RehearsedSystem(self.world, policies=[build_policy(Mode.AUTO)], destinations={"pager": self})
        self.world.add_namespace("shop", managed=True, rollback="safe")
        for name in "abcd":
            self.world.add_node(name)
        Traffic(self.world, RequestMonitoring(window=window, for_seconds=60).with_known_names())
        self.web = Service(self.world, "shop", "web", self._start, ("good", "next", "bad-1", "bad-2"), 3)
        self.web.deploy()
        load = Behaviour(requests_per_second={"web": 10})
        Service(self.world, "shop", "load", lambda _: load, ("1",), 1, port=None).deploy()

    def _start(self, context):
        return replace(self.behaviour, error_ratio=0.7) if context.tag.startswith("bad") else self.behaviour

    async def send(self, notice, key, thread=""):
        if classify_notice(notice)[1] is Stage.CALL and notice.namespace == "shop":
            self.pages.append(notice)
        return ""

    async def run(self, seconds, until=lambda: False):
        return await self.system.engine.run(seconds=seconds, until=until)

    async def reach(self, phase, seconds=900):
        def is_reached():
            incidents = self.world.api.store.scan(kinds.INCIDENT, "shop")
            return any(incident.get("status", {}).get("phase") == phase for incident in incidents)

        assert await self.run(seconds, is_reached), self.list_messages()

    def list_messages(self):
        return [entry.message for incident in self.system.incidents("shop") for entry in incident.status.timeline]

    def list_actions(self):
        attempts = (attempt for incident in self.system.incidents() for attempt in incident.status.execution.attempts)
        return [attempt.steps[0].action for attempt in attempts]

    def list_pods(self, app="web"):
        return [pod for pod in self.world.api.store.scan(kinds.POD, "shop") if pod["metadata"]["labels"]["app"] == app]

    def fail_requests(self, ratio):
        for _, process in self.world.kubelet.running():
            if process.name == "web":
                process.behaviour = replace(process.behaviour, error_ratio=ratio)

    def lose_node(self):
        web, load = ({pod["spec"]["nodeName"] for pod in self.list_pods(app)} for app in ("web", "load"))
        self.world.lose_node(min(web - load))


@pytest.mark.parametrize("seconds", [720, 2100])
async def test_a_lost_node_whose_pod_was_replaced_does_not_explain_a_bad_release(seconds):
    site = Site()
    await site.run(600)
    site.lose_node()
    await site.run(seconds)
    site.web.roll_out(tag="bad-1")
    await site.run(240)
    assert (site.list_actions(), site.pages) == (["RollbackRollout"], []), site.list_messages()


async def test_the_page_for_a_lost_node_does_not_cover_errors_that_begin_much_later():
    site = Site()
    await site.run(600)
    site.behaviour = Behaviour(ready_after=9000)  # The lost pod has no successor.
    site.lose_node()
    await site.run(1500)
    assert not site.pages, site.list_messages()
    site.fail_requests(0.7)
    assert await site.run(300, lambda: bool(site.pages)), site.list_messages()


@pytest.mark.parametrize(("tag", "errors"), [("bad-1", 0.0), ("", 0.7), ("", 0.0)])
async def test_the_wait_for_a_lost_node_ends_if_errors_outlast_the_replacement_of_its_pod(tag, errors):
    site = Site("30m")
    await site.run(600)
    site.lose_node()
    await site.run(50)
    site.fail_requests(0.7)
    await site.run(250)
    assert "effect of Incident" in str(site.list_messages())
    site.behaviour = Behaviour(error_ratio=errors)
    if tag:
        site.web.roll_out(tag=tag)
    assert await site.run(120, lambda: sum(map(is_ready, site.list_pods())) >= 3)
    if not tag:
        site.fail_requests(errors)
    await site.run(300)
    assert bool(site.pages or site.list_actions()) == bool(tag or errors), site.list_messages()


@pytest.mark.parametrize("errors", [0.7, 0.0])
async def test_the_wait_for_a_lost_node_ends_if_errors_outlast_a_pod_that_needed_no_replacement(errors):
    site = Site("30m")
    await site.run(600)
    site.lose_node()
    await site.run(50)
    site.fail_requests(0.7)
    await site.run(250)
    assert "effect of Incident" in str(site.list_messages())
    spec = site.world.api.get(kinds.DEPLOYMENT, "shop", "web")["spec"]
    site.world.edit(kinds.DEPLOYMENT, "shop", "web", spec=spec | {"replicas": 2})
    site.fail_requests(errors)
    await site.run(300)
    assert bool(site.pages or site.list_actions()) == bool(errors), site.list_messages()


@pytest.mark.parametrize(("seconds", "pages"), [(30, 0), (290, 1)])
async def test_a_smaller_failure_during_verification_pages_although_its_alert_never_resolved(seconds, pages):
    site = Site(window="1h")
    await site.run(660)
    site.web.roll_out(tag="bad-1")
    await site.reach(Phase.VERIFYING)
    await site.run(180)
    site.fail_requests(0.15)
    await site.run(seconds)
    site.fail_requests(0)
    await site.run(300 - seconds)
    assert (len(site.pages), site.list_actions()) == (pages, ["RollbackRollout"]), site.list_messages()


async def verify_rollback_under_firing_alert():
    site = Site(window="1h")
    await site.run(660)
    site.web.roll_out(tag="bad-1")
    await site.reach(Phase.RESOLVED, 1500)
    await site.run(240)
    [incident] = site.system.incidents()
    assert (incident.status.phase, incident.spec.alerts[0].status) == (Phase.RESOLVED, "firing")
    return site


async def test_a_bad_release_under_an_excused_alert_is_rolled_back_and_verified():
    site = await verify_rollback_under_firing_alert()
    site.web.roll_out(tag="bad-2")
    await site.reach(Phase.VERIFYING, 300)
    await site.reach(Phase.RESOLVED)
    assert (site.list_actions(), site.pages) == (["RollbackRollout"] * 2, [])


async def test_an_outage_under_an_excused_alert_pages_once_and_a_blip_does_not():
    site = await verify_rollback_under_firing_alert()
    for ratio, seconds, pages in ((0.7, 15, 0), (0, 240, 0), (0.3, 300, 1), (0.3, 600, 1)):
        site.fail_requests(ratio)
        await site.run(seconds)
        assert len(site.pages) == pages, site.list_messages()
    assert site.list_actions() == ["RollbackRollout"]


@pytest.mark.parametrize(
    ("severity", "growth", "pages"), [("critical", 5, 1), ("critical", 0, 1), ("critical", -5, 0), ("warning", 5, 0)]
)
async def test_a_critical_alert_after_a_fix_pages_unless_its_series_improves(severity, growth, pages):
    site = Site()
    await site.run(600)
    site.web.roll_out(tag="missing")
    await site.reach(Phase.VERIFYING)
    clock, labels = site.world.clock, {"namespace": "shop", "deployment": "web"}
    fixed_at = clock.elapsed()
    site.world.prometheus.exporters["outbox"] = lambda: [
        ("outbox_messages", labels, 5000.0 + growth * (clock.elapsed() - fixed_at))
    ]
    site.world.prometheus.add_rules([Rule("OutboxFull", "outbox_messages > 100", 0, severity)])
    await site.run(315)
    assert len(site.pages) == pages, site.list_messages()


@pytest.mark.parametrize(("count", "ready_after", "actions"), [(1, 240, []), (3, 240, []), (1, 9000, ["EvictPod"])])
async def test_a_pod_that_has_never_been_ready_gets_five_minutes(count, ready_after, actions):
    site = Site()
    await site.run(1200)
    site.behaviour = Behaviour(ready_after=ready_after)
    for pod in site.list_pods()[:count]:
        site.world.api.delete(kinds.POD, "shop", pod["metadata"]["name"])
    await site.run(295)
    assert site.list_actions() == []
    site.behaviour = Behaviour()
    await site.run(420)
    assert site.list_actions() == actions, site.list_messages()
    assert sum(map(is_ready, site.list_pods())) == 3
