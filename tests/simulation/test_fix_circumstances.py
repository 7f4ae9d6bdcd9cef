"""Traffic, capacity and neighbours change while a fix is verified. It gets only the credit and blame that it earns."""

from dataclasses import replace

import pytest

from incident_commander._adapters.destinations.content import Stage, classify_notice
from incident_commander._facts.kube.backends import list_backend_names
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
from tests.simulation.test_fix_attribution import METRICS, after_write, count_replicas, steer, with_any_metrics
from tests.simulation.test_proposed_fix_verdicts import Store, patch, set_variable
from tests.simulation.test_what_happens_while_measuring import edit

QUIET_SECONDS = 700
IDLE = Behaviour(delay_seconds=0.02)
BUSY = replace(IDLE, cpu_seconds_per_request=0.04)
"""Three such pods carry 30 requests a second, and two do not."""


class Site(Store):
    """A namespace in mode Auto on four nodes. Its clients send ``rates``."""

    def __init__(self, monitoring=METRICS["known metrics"], mode=Mode.AUTO):
        self.world, self.proposals, self.notices, self.rates = World(5), 0, [], {"api": 30}
        options = {"destinations": {"team": self}, "fix_proposals": True, "reverts_objects": True}
        self.system = RehearsedSystem(self.world, policies=[build_policy(mode)], **options)
        self.world.add_namespace("shop", managed=True, rollback="safe")
        for zone in "abcd":
            self.world.add_node(zone, cpu="16", memory="32Gi")
        Traffic(self.world, monitoring)
        self.deploy("clients", Behaviour(requests_per_second=self.rates), 1, port=None)

    async def send(self, notice, key, thread=""):
        self.notices.append(notice)
        return ""

    def deploy(self, name, behaviour=IDLE, replicas=3, **options):
        program = behaviour if callable(behaviour) else lambda _: behaviour
        service = Service(self.world, "shop", name, program, ("1", "2"), replicas, **options)
        service.deploy()
        return service

    def list_pods(self, name):
        return [pod for pod in self.world.api.store.scan(kinds.POD, "shop") if pod["metadata"]["labels"]["app"] == name]

    def count_ready(self, name):
        return sum(map(is_ready, self.list_pods(name)))

    def cordon(self):
        for node in list(self.world.api.store.scan(kinds.NODE)):
            self.world.edit(kinds.NODE, None, node["metadata"]["name"], spec={"unschedulable": True})

    def is_past(self, seconds):
        return self.world.clock.elapsed() > QUIET_SECONDS + seconds

    async def approve_request(self):
        def list_requests():
            stored = self.world.api.store.scan(kinds.INCIDENT)
            return [i["metadata"]["name"] for i in stored if i.get("status", {}).get("phase") == "AwaitingApproval"]

        assert await self.system.engine.run(seconds=2400, until=list_requests), "no approval was requested"
        incident = next(incident for incident in self.system.incidents() if incident.metadata.name in list_requests())
        self.decide(
            incident, approval={"approver": "ana", "decision": "Approve", "planDigest": incident.status.plan.digest}
        )

    async def await_verdict(self):
        """Return the status of the Incident whose fix is judged first, once its undo and messages are through."""

        def list_judged():
            stored = self.world.api.store.scan(kinds.INCIDENT)
            return [i["metadata"]["name"] for i in stored if i.get("status", {}).get("verification", {}).get("result")]

        assert await self.system.engine.run(seconds=2400, until=list_judged), "no fix was judged"
        name = list_judged()[0]
        await self.wait(45)
        return next(incident.status for incident in self.system.incidents() if incident.metadata.name == name)

    async def release_flaky_api(self, **options):
        api = self.deploy("api", lambda context: replace(BUSY, error_ratio=0.09 * (context.tag == "2")), **options)
        await self.wait(QUIET_SECONDS)
        api.roll_out(tag="2")
        return await self.await_verdict()


def lose_node(site):
    clients = site.list_pods("clients")[0]["spec"]["nodeName"]
    site.world.lose_node(min({pod["spec"]["nodeName"] for pod in site.list_pods("api")} - {clients}))


def drain_pod(site):
    site.cordon()
    site.world.api.delete(kinds.POD, "shop", next(filter(is_ready, site.list_pods("api")))["metadata"]["name"])


def autoscale_down(site):
    def scale(old):
        return old | {"spec": old["spec"] | {"replicas": 2}}

    site.world.api.change(kinds.DEPLOYMENT, "shop", "api", scale, manager="kube-controller-manager")


def double_traffic(site):
    site.rates["api"] = 60


@with_any_metrics
@pytest.mark.parametrize(
    ("overload", "reason"),
    [
        (lose_node, "was lost"),
        (drain_pod, "another pod"),
        (double_traffic, "the traffic of"),
        (autoscale_down, "scaled down"),
    ],
)
async def test_an_overload_after_a_rollback_does_not_bring_the_release_back(monitoring, overload, reason):
    site = Site(monitoring)
    after_write(site, 35, lambda: overload(site))
    status = await site.release_flaky_api()
    assert status.execution.attempts[0].outcome == "Applied", status.message
    assert reason in status.verification.message


async def test_a_small_rise_that_saturates_the_pods_does_not_bring_the_release_back():
    site = Site()
    after_write(site, 0, lambda: site.rates.update(api=37))
    status = await site.release_flaky_api()
    assert (status.execution.attempts[0].outcome, "the traffic of" in status.message) == ("Applied", True), (
        status.message
    )


async def test_a_drain_during_the_rollout_does_not_bring_the_release_back():
    site = Site()
    for seconds in (70, 80):
        after_write(site, seconds, lambda: drain_pod(site))
    api = site.deploy("api", lambda context: replace(BUSY, error_ratio=0.09 * (context.tag == "2"), ready_after=30))
    await site.wait(QUIET_SECONDS + 300)
    api.roll_out(tag="2")
    status = await site.await_verdict()
    assert status.execution.attempts[0].outcome == "Applied", status.message
    assert "lost a pod during its rollout" in status.verification.message


async def test_a_restart_whose_pods_wait_for_a_node_is_not_undone():
    site = Site()
    site.deploy("api")
    await site.wait(QUIET_SECONDS)
    hung = {pod["metadata"]["name"] for pod in site.list_pods("api")}
    steer(site.world, "api", answer_status=lambda pod: 503 if pod["metadata"]["name"] in hung else 200)
    site.cordon()
    await site.approve_request()
    status = await site.await_verdict()
    assert (status.phase, status.execution.attempts[0].outcome) == ("Escalated", "Applied"), status.message
    assert "wait for a node" in status.message


async def test_workers_that_wait_for_a_node_are_not_removed():
    site, backlog = Site(), [0.0]
    site.deploy("mailer", port=None)
    labels = {"namespace": "shop", "deployment": "mailer"}
    site.world.clock.every(10, lambda: backlog.append(max(0, backlog[-1] + 100 * (4 - site.count_ready("mailer")))))
    site.world.prometheus.exporters["broker"] = lambda: [("unsent_mails", labels, backlog[-1])]
    site.world.prometheus.add_rules([Rule("MailsUnsent", "unsent_mails > 500", 60, "critical")])
    site.world.clock.after(60, site.cordon)
    after_write(site, 400, lambda: site.world.add_node("e"))
    status = await site.propose(patch("Deployment", "mailer", spec={"replicas": 5}))
    await site.wait(200)
    assert (count_replicas(site, "mailer"), backlog[-1] < max(backlog)) == (5, True), status.message


@pytest.mark.parametrize(
    ("metrics", "host", "failure", "outcome"),
    [
        ("known metrics", "db", "error_ratio", "RolledBack"),
        ("own metrics", "db", "error_ratio", "RolledBack"),
        ("known metrics", "sql.example.com", "answer_status", "RolledBack"),
        ("known metrics", "{}.example.com", "error_ratio", "Remediated"),
    ],
)
async def test_a_raised_maximum_is_judged_on_the_clients_of_its_database(metrics, host, failure, outcome):
    site, levels = Site(METRICS[metrics]), {"error_ratio": (0.0, 0.7), "answer_status": (200, 503)}[failure]
    site.deploy("db", replicas=1, port=5432)
    site.deploy("api", env={"DATABASE": f"{host.format('orders')}:5432"})
    site.deploy("mailer", replicas=2, port=None, cpu="2", env={"DATABASE": f"{host.format('mails')}:5432"})
    usage = {"name": "cpu", "target": {"type": "Utilization", "averageUtilization": 400}}
    spec = {
        "scaleTargetRef": {"apiVersion": "apps/v1", "kind": "Deployment", "name": "mailer"},
        "minReplicas": 2,
        "maxReplicas": 3,
        "metrics": [{"type": "Resource", "resource": usage}],
    }
    site.world.apply(kinds.HORIZONTAL_POD_AUTOSCALER, "shop", {"metadata": {"name": "mailer"}, "spec": spec})
    steer(site.world, "mailer", cpu_cores=lambda _: 1.9 / count_replicas(site, "mailer") if site.is_past(0) else 0.1)
    steer(site.world, "api", **{failure: lambda _: levels[site.count_ready("mailer") > 3]})
    status = await site.await_verdict()
    assert (status.action, status.outcome) == ("PatchHPA", outcome), status.message


async def test_a_neighbour_cannot_bring_a_rolled_back_release_back():
    site, address = Site(), {"DATABASE": "sql.example.com:5432"}
    site.rates["search"] = 30
    site.deploy("search", env=address)
    after_write(site, 0, lambda: steer(site.world, "search", error_ratio=lambda _: 0.7))
    status = await site.release_flaky_api(env=address)
    assert (status.outcome, "Deployment/search got worse" in status.message) == ("Inconclusive", True), status.message


def assert_closed_without_credit(site, status, reason, stages=(Stage.CHANGE, Stage.OVER)):
    assert (status.phase, status.outcome, reason in status.message) == ("Closed", "Inconclusive", True), status.message
    assert tuple(classify_notice(notice)[1] for notice in site.notices) == stages


async def test_a_restart_gets_no_credit_for_a_database_that_returns():
    site = Site(RequestMonitoring(is_proxy=True).with_known_names())

    def read_status(_):
        return 503 if site.is_past(0) and not site.is_past(400) else 200

    site.deploy("api", lambda context: replace(IDLE, answer_status=read_status(context)))
    steer(site.world, "api", answer_status=read_status)
    await site.approve_request()
    stages = (Stage.CALL, Stage.OVER)
    assert_closed_without_credit(site, await site.await_verdict(), "before it became Ready", stages)


async def slow_down_one_pod(rate):
    site = Site()
    site.rates["api"] = rate
    site.deploy("api", replace(BUSY, ready_after=130))
    await site.wait(QUIET_SECONDS + 200)
    slow = site.list_pods("api")[0]["metadata"]["name"]
    steer(site.world, "api", delay_seconds=lambda pod: 1.5 if pod["metadata"]["name"] == slow else 0.02)
    return site


async def test_an_eviction_needs_approval_if_the_other_pods_cannot_carry_the_load():
    site = await slow_down_one_pod(30)
    await site.wait(360)
    (status,) = (incident.status for incident in site.system.incidents() if incident.status.cause == "ReplicaDegraded")
    assert (status.phase, site.count_ready("api")) == (Phase.AWAITING_APPROVAL, 3), status.message
    assert "would reach their CPU limit" in status.plan.approval_reason


@pytest.mark.parametrize("rate", [30, 15])
async def test_an_eviction_gets_credit_only_if_the_other_pods_carry_the_load(monkeypatch, rate):
    if rate == 30:  # A bottleneck other than CPU is not foreseen.
        monkeypatch.setattr("incident_agents._diagnosis.attribution.replicas.explain_missing_headroom", lambda *_: "")
    site = await slow_down_one_pod(rate)
    status = await site.await_verdict()
    if rate == 30:
        assert (status.phase, "made the service worse" in status.message) == ("Escalated", True), status.message
    else:
        assert status.outcome == "Remediated", status.message


async def test_a_useless_fix_gets_no_credit_for_the_end_of_a_peak():
    site = Site(mode=Mode.APPROVE)
    site.deploy("api", BUSY, replicas=2)
    after_write(site, 10, lambda: site.rates.update(api=12))
    status = await site.propose(set_variable("red", "COLOUR"))
    assert (status.verdict, "has recovered, but the traffic" in status.message) == ("Unverified", True), status.message


def leave(site):
    site.rates.update(api=4)
    site.notices.clear()


async def lose_clients(seconds, errors=0.0):
    site = Site()
    site.deploy("api", lambda context: replace(IDLE, error_ratio=errors if "MODE" in context.env else 0.3))
    after_write(site, seconds, lambda: leave(site))
    assert (await site.propose(set_variable("ok"))).verdict == "Unverified"
    return site, await site.await_verdict()


@pytest.mark.parametrize("seconds", [50, 150])
async def test_a_right_fix_pages_no_one_when_most_clients_leave_after_its_rollout(seconds):
    assert_closed_without_credit(*await lose_clients(seconds), "the traffic of", stages=(Stage.OVER,))


@pytest.mark.parametrize(("seconds", "errors"), [(5, 0.0), (50, 0.15)], ids=["with the rollout", "errors remain"])
async def test_a_fix_stays_and_pages_if_lost_traffic_may_hide_a_failure(seconds, errors):
    _, status = await lose_clients(seconds, errors)
    assert (status.phase, status.execution.attempts[-1].outcome) == (Phase.ESCALATED, "Applied"), status.message


async def test_a_rollback_pages_no_one_when_most_clients_leave_after_it():
    site = Site()
    after_write(site, 90, lambda: leave(site))
    assert_closed_without_credit(site, await site.release_flaky_api(), "the traffic of", stages=(Stage.OVER,))


async def test_a_fix_of_crashing_pods_is_verified_beside_an_unrelated_slowdown():
    site = Site()
    site.rates["search"] = 10
    site.deploy("api", lambda context: IDLE if "MODE" in context.env else Behaviour(exit_after=1.0))
    site.deploy("search")
    after_write(site, 20, lambda: steer(site.world, "search", delay_seconds=lambda _: 1.0))
    status = await site.propose(set_variable("ok"))
    assert status.verdict == "Remediated", status.message


@pytest.mark.parametrize(("is_proposed", "errors"), [(False, 0.0), (True, 0.0), (False, 1.0)])
async def test_a_service_that_is_switched_back_is_judged_on_its_new_backend(is_proposed, errors):
    site = Site(mode=Mode.APPROVE)
    site.deploy("api")
    site.deploy("next", replace(IDLE, error_ratio=1.0))
    site.world.api.delete(kinds.SERVICE, "shop", "next")
    await site.wait(QUIET_SECONDS + 200)
    edit(site.world, kinds.SERVICE, "shop", "api", lambda spec: spec.update(selector={"app": "next"}))
    await site.wait(200)
    steer(site.world, "api", error_ratio=lambda _: errors)
    if is_proposed:
        await site.propose(patch("Service", spec={"selector": {"app": "api"}}))
    else:
        [incident] = [i for i in site.system.incidents() if i.status.phase is Phase.AWAITING_APPROVAL]
        approval = {"approver": "ana", "decision": "Approve", "planDigest": incident.status.plan.digest}
        site.decide(incident, approval=approval)
    status = await site.await_verdict()
    assert status.verification.result == ("Fail" if errors else "Pass"), status.message


def route_to(kind, service):
    if kind is kinds.HTTP_ROUTE:
        return {"rules": [{"backendRefs": [{"name": service, "port": 80}]}]}
    return {"defaultBackend": {"service": {"name": service, "port": {"number": 80}}}}


@pytest.mark.parametrize(
    ("kind", "original", "is_verified"),
    [(kinds.INGRESS, "api", True), (kinds.HTTP_ROUTE, "api", True), (kinds.INGRESS, "next", False)],
)
async def test_a_route_is_judged_on_its_new_backend_only_if_it_had_that_before(kind, original, is_verified):
    site = Site(mode=Mode.APPROVE)
    site.deploy("api")
    site.deploy("next")

    def follow_route():
        backends = list_backend_names(site.world.api.get(kind, "shop", "www"))
        site.rates.clear()
        site.rates.update(dict.fromkeys(backends, 30))

    site.world.apply(kind, "shop", {"metadata": {"name": "www"}, "spec": route_to(kind, original)})
    site.world.clock.every(5, follow_route)
    await site.wait(QUIET_SECONDS)
    steer(site.world, "next", error_ratio=lambda _: 1.0)
    edit(site.world, kind, "shop", "www", lambda spec: spec.update(route_to(kind, "next")))
    status = await site.propose(patch(kind.kind, "www", spec=route_to(kind, "api")) | {"patchType": "merge"})
    assert (status.verdict == "Remediated") is is_verified, status.message
