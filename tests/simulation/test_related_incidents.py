"""Related Incidents share a page, but none waits behind something less urgent, and decisions outlive an Incident."""

from dataclasses import replace

import pytest

from incident_commander._adapters.destinations.content import Stage, classify_notice
from incident_commander._facts.collect.runway import read_runway
from incident_commander.api import kinds
from incident_commander.api.incident import Incident, Phase
from incident_commander.api.policy import Mode
from incident_rehearsal._simulator.behaviour import MIB, Behaviour, Exit
from incident_rehearsal._simulator.objects import is_ready, kube_time
from incident_rehearsal._simulator.scenarios.scenario import Service
from incident_rehearsal._simulator.system import RehearsedSystem, build_policy
from incident_rehearsal._simulator.world import World
from tests.simulation.test_common_cause import Inbox
from tests.unit.processes.gateway.harness import alert, webhook

HEALTHY = Behaviour(start_lines=("listening on :8080",))


class Platform:
    def __init__(self, mode=Mode.AUTO, **policy):
        self.world, self.pager = World(1), Inbox()
        self.system = RehearsedSystem(
            self.world, policies=[build_policy(mode, **policy)], destinations={"pager": self.pager}
        )
        self.run = self.system.engine.run
        self.world.add_node("node", cpu="32", memory="64Gi")
        for namespace in ("shop", "blog", "login"):
            self.world.add_namespace(namespace, managed=True, rollback="safe")

    def deploy(self, name, program=lambda _: HEALTHY, namespace="shop", **options):
        service = Service(self.world, namespace, name, program, ("1", "2"), 2, **options)
        service.deploy()
        return service

    def list_ready(self, name, namespace="shop"):
        pods = (pod["metadata"] for pod in self.world.api.store.scan(kinds.POD, namespace) if is_ready(pod))
        return {pod["name"] for pod in pods if pod["labels"]["app"] == name}

    def list_changed(self):
        return sorted(str(i.spec.target_ref) for i in self.system.incidents() if i.status.execution.attempts)

    def list_stages(self):
        return [classify_notice(notice)[1] for notice in self.pager.notices]

    async def fire(self, number, **labels):
        firing = alert(number, at=kube_time(self.world.clock.now()), namespace="shop", **labels)
        await self.system.receive(webhook(firing))
        return firing

    async def resolve(self, firing):
        await self.system.receive(webhook(firing | {"status": "resolved", "endsAt": kube_time(self.world.clock.now())}))


def crash_after(seconds):
    crashing = replace(HEALTHY, exit_after=seconds, exit=Exit(1, ("KeyError: 'region'",)))
    return lambda context: HEALTHY if context.tag == "1" else crashing


async def test_a_bad_release_does_not_wait_for_a_dependency_that_still_serves():
    platform = Platform()
    platform.deploy("cart")
    web = platform.deploy("web", crash_after(1), env={"CART_URL": "http://cart"}, strategy="Recreate")
    await platform.run(seconds=600)
    await platform.fire(1, alertname="Slow", deployment="cart", severity="critical")
    await platform.run(seconds=100)
    web.roll_out(tag="2")
    assert await platform.run(seconds=300, until=platform.list_changed)


async def test_the_callers_of_a_stopped_database_share_one_page():
    platform = Platform()
    platform.deploy("db")
    refused = Exit(1, ("FATAL: dial tcp db:8080: connect: connection refused",))
    await platform.run(seconds=30)
    for name in ("web", "worker"):
        caller = Behaviour(failing=lambda: None if platform.list_ready("db") else refused)
        platform.deploy(name, lambda _, caller=caller: caller, env={"DB_HOST": "db"})
    await platform.run(seconds=400)
    spec = platform.world.api.get(kinds.DEPLOYMENT, "shop", "db")["spec"]
    platform.world.edit(kinds.DEPLOYMENT, "shop", "db", spec=spec | {"replicas": 0})
    await platform.run(seconds=240)
    await platform.fire(1, alertname="TargetDown", service="db", job="db")
    await platform.fire(2, alertname="CheckoutErrors")
    await platform.run(seconds=200)
    states = [(i.key, i.status.phase, i.status.cause, i.status.message) for i in platform.system.incidents()]
    assert platform.list_stages() == [Stage.CALL], states
    assert all(incident.status.hypotheses for incident in platform.system.incidents())


@pytest.mark.parametrize("order", [1, -1])
async def test_a_warning_on_a_dependency_and_a_critical_caller_page_once(order):
    platform = Platform()
    platform.deploy("redis")
    full = ("ERROR redis:8080 OOM command not allowed when used memory > 'maxmemory'.",) * 5
    platform.deploy("web", lambda _: Behaviour(start_lines=full), env={"REDIS_URL": "redis://redis:8080"})
    await platform.run(seconds=60)
    for number, (name, severity) in enumerate([("redis", "warning"), ("web", "critical")][::order]):
        await platform.fire(number, alertname="Errors", deployment=name, severity=severity)
    await platform.run(seconds=200)
    states = [
        (i.status.target, i.status.cause, [e.reason for e in i.status.timeline]) for i in platform.system.incidents()
    ]
    assert [notice.severity for notice in platform.pager.notices] == ["Critical"], states


async def test_late_alerts_join_an_escalation_and_page_only_if_more_severe():
    platform = Platform(actions=["ScaleWorkload"])
    platform.deploy("web")
    await platform.run(seconds=60)
    for number, (severity, pages) in enumerate([("warning", 1), ("warning", 1), ("critical", 2)]):
        await platform.fire(number, alertname=f"Errors{number}", deployment="web", severity=severity)
        await platform.run(seconds=600 if number == 0 else 150)
        assert platform.list_stages() == [Stage.CALL] * pages
    assert len(platform.system.incidents()) == 1


@pytest.mark.parametrize("blog_calls", ["http://sso.login.svc", "http://web.shop:8080"], ids=["direct", "chain"])
async def test_a_hung_shared_service_is_restarted_after_one_page_and_its_callers_wait(blog_calls):
    platform, hung = Platform(), set()
    platform.deploy("sso", lambda c: Behaviour(accepts_probes=lambda: c.pod["metadata"]["name"] not in hung), "login")
    caller = Behaviour(accepts_probes=lambda: bool(platform.list_ready("sso", "login")))
    for namespace, url in (("shop", "http://sso.login.svc"), ("blog", blog_calls)):
        platform.deploy("web", lambda _: caller, namespace, env={"UPSTREAM_URL": url})
    await platform.run(seconds=700)
    hung |= platform.list_ready("sso", "login")
    await platform.run(seconds=240)
    (request,) = (i for i in platform.system.incidents() if i.status.phase is Phase.AWAITING_APPROVAL)
    approval = {"planDigest": request.status.plan.digest, "decision": "Approve", "approver": "kim"}
    spec = request.spec.to_json() | {"approval": approval}
    platform.world.edit(kinds.INCIDENT, "login", request.metadata.name, spec=spec)
    await platform.run(seconds=180)
    assert platform.list_changed() == ["Deployment/login/sso"]
    assert platform.list_stages().count(Stage.CALL) == 1


async def test_two_teams_that_release_the_same_delayed_crash_are_both_rolled_back():
    platform = Platform()
    services = [platform.deploy("web", crash_after(100), namespace) for namespace in ("shop", "blog")]
    await platform.run(seconds=700)
    for service in services:
        service.roll_out(tag="2")
    fixed = await platform.run(seconds=900, until=lambda: len(platform.list_changed()) == 2)
    assert fixed, [(i.status.message, i.status.hypotheses[0].facts) for i in platform.system.incidents()]


async def test_an_approval_request_stays_open_between_periodic_crashes():
    platform = Platform()
    web = platform.deploy("web", crash_after(360))
    await platform.run(seconds=700)
    web.roll_out(tag="2")
    paged = await platform.run(seconds=1900, until=lambda: Stage.CALL in platform.list_stages())
    assert paged, [entry.reason for i in platform.system.incidents() for entry in i.status.timeline]
    stages = platform.list_stages()
    await platform.run(seconds=500)
    assert platform.list_stages() == stages


async def test_a_plan_rejected_in_one_incident_needs_approval_in_the_next():
    platform = Platform(Mode.APPROVE)
    world, web = platform.world, platform.deploy("web", crash_after(1))
    await platform.run(seconds=700)
    web.roll_out(tag="2")
    assert await platform.run(seconds=400, until=platform.list_stages)
    (first,) = platform.system.incidents()
    rejection = {"planDigest": first.status.plan.digest, "decision": "Reject", "approver": "ann"}
    world.edit(kinds.INCIDENT, "shop", first.metadata.name, spec=first.spec.to_json() | {"approval": rejection})
    await platform.run(seconds=10)
    (policy,) = world.api.store.scan(kinds.REMEDIATION_POLICY)
    world.edit(kinds.REMEDIATION_POLICY, None, policy["metadata"]["name"], spec=policy["spec"] | {"mode": "Auto"})
    world.apply(kinds.INCIDENT, "shop", {"metadata": {"name": "next"}, "spec": first.spec.to_json()})
    await platform.run(seconds=90)
    (second,) = (i for i in platform.system.incidents() if i.metadata.name == "next")
    assert second.status.phase is Phase.AWAITING_APPROVAL
    assert "ann rejected" in second.status.plan.approval_reason


@pytest.mark.parametrize(("namespace", "visible"), [("shop", False), ("blog", True)])
async def test_a_custom_forecast_reads_only_its_own_namespace(namespace, visible):
    platform = Platform()
    platform.deploy("web", lambda _: Behaviour(memory_growth=0.2 * MIB), "blog")
    await platform.run(seconds=300)
    series = {"resource": "heap", "usage": "container_memory_working_set_bytes", "limit": str(256 * MIB)}
    incident = Incident.model_validate({"metadata": {"namespace": namespace}, "spec": {"prediction": series}})
    world = platform.world
    assert bool((await read_runway(world.cluster(), world.metrics(), world.clock, incident)).series) is visible
