"""One outage pages once, and a failure that has ended does not page."""

from dataclasses import replace

import pytest

from incident_agents._voters.agent import Ballot
from incident_agents._voters.communication.agent import CommunicationAgent
from incident_agents._voters.detection.agent import DetectionAgent
from incident_agents._voters.prediction.agent import PredictionAgent
from incident_commander._adapters.destinations.content import Stage, classify_notice
from incident_commander.api import kinds
from incident_commander.api.incident import Outcome, Phase
from incident_commander.api.policy import Mode
from incident_commander.api.presets import Preset
from incident_commander.api.reasons import Reason, VoteReason
from incident_commander.api.statement import Decision
from incident_rehearsal._simulator.behaviour import Behaviour, Exit
from incident_rehearsal._simulator.dataplane.monitoring import RequestMonitoring
from incident_rehearsal._simulator.dataplane.traffic import Traffic
from incident_rehearsal._simulator.detection import DETECTOR
from incident_rehearsal._simulator.objects import kube_time
from incident_rehearsal._simulator.scenarios.scenario import Service
from incident_rehearsal._simulator.system import RehearsedSystem, build_policy
from incident_rehearsal._simulator.world import World
from tests.simulation.preset_shop import PresetShop
from tests.simulation.test_common_cause import Inbox
from tests.simulation.test_last_working_state import extend_simulator  # noqa: F401
from tests.simulation.test_related_incidents import Platform
from tests.simulation.test_shared_fix import parse_workers
from tests.simulation.test_suspected_jobs import Batch, fail_silently
from tests.unit.processes.gateway.harness import alert, webhook


def describe(system):
    return [(i.status.target, [(f"{e.at:%M:%S}", e.reason) for e in i.status.timeline]) for i in system.incidents()]


def list_reasons(incident):
    return [entry.reason for entry in incident.status.timeline]


class Frontend:
    """web's alert has a five-minute range and waits five minutes. No object shows that web calls backend."""

    def __init__(self):
        world = self.world = World(3, scrape_seconds=30)
        self.pager, self.error_ratio = Inbox(), 0.0
        policy = build_policy(Mode.AUTO, release_grace_seconds=0)
        self.system = RehearsedSystem(world, policies=[policy], destinations={"pager": self.pager})
        self.run = self.system.engine.run
        world.add_namespace("shop", managed=True, rollback="safe")
        world.add_node("node", cpu="32", memory="64Gi")
        Traffic(world, RequestMonitoring(for_seconds=300, window="5m").with_known_names())
        programs = {"1": Behaviour(), "2": Behaviour(exit_after=1, exit=Exit(1, ("panic: nil map",)))}
        self.backend = Service(world, "shop", "backend", lambda c: programs[c.tag], ("1", "2"), 1, strategy="Recreate")
        self.backend.deploy()
        Service(world, "shop", "web", lambda _: Behaviour(), ("1",), 2).deploy()
        users = Behaviour(requests_per_second={"web": 20})
        Service(world, "shop", "users", lambda _: users, ("1",), 1, port=None).deploy()

    async def fail(self, ratio, seconds):
        for pod, process in self.world.kubelet.running():
            if pod["metadata"]["labels"].get("app") == "web":
                process.behaviour = replace(process.behaviour, error_ratio=ratio)
        await self.run(seconds=seconds)

    @property
    def incident(self):
        return next(incident for incident in self.system.incidents() if incident.spec.target_ref.name == "web")

    @property
    def pages(self):
        return [notice for notice in self.pager.notices if classify_notice(notice)[1] is Stage.CALL]


async def fail_until_just_before_the_alert():
    site = Frontend()
    await site.run(seconds=900)
    await site.fail(1, 280)
    return site


async def test_an_alert_that_fires_after_its_failure_closes_without_a_page_and_names_the_fix():
    site = Frontend()
    await site.run(seconds=900)
    await site.fail(1, 100)
    site.backend.roll_out(tag="2")
    assert await site.run(seconds=200, until=lambda: any(i.status.execution.attempts for i in site.system.incidents()))
    await site.fail(1, 1180 - site.world.clock.elapsed())
    await site.fail(0, 800)
    assert (site.pages, site.incident.status.outcome) == ([], Outcome.SELF_HEALED), describe(site.system)
    assert list_reasons(site.incident)[-2:] == [Reason.HARM_ENDED, Reason.SHARED_FIX]


async def test_a_failure_that_has_only_become_milder_pages():
    site = await fail_until_just_before_the_alert()
    await site.fail(0.3, 180)
    assert len(site.pages) == 1, describe(site.system)


async def test_a_failure_that_returns_while_its_alert_lingers_pages():
    site = await fail_until_just_before_the_alert()
    await site.fail(0, 180)
    assert (site.pages, list_reasons(site.incident)[-1]) == ([], Reason.HARM_ENDED), describe(site.system)
    await site.fail(1, 75)
    assert len(site.pages) == 1, describe(site.system)


async def break_shared_config():
    platform = Platform(Mode.APPROVE)
    world = platform.world
    world.set_config("shop", "shared", {"WORKERS": "4"})
    for name in ("web", "api"):
        platform.deploy(name, parse_workers, config="shared")
    await platform.run(seconds=900)
    world.set_config("shop", "shared", {"WORKERS": "four"})
    for pod in list(world.api.store.scan(kinds.POD, "shop")):
        world.api.delete(kinds.POD, "shop", pod["metadata"]["name"])
    await platform.run(seconds=600)
    return platform


async def test_incidents_with_the_same_fix_share_the_page_of_its_request():
    platform = await break_shared_config()
    assert platform.list_stages() == [Stage.CALL], describe(platform.system)
    (first,) = (i for i in platform.system.incidents() if i.status.phase is Phase.AWAITING_APPROVAL)
    approval = {k: v for k, v in first.status.approval.to_json().items() if k in ("planDigest", "permissions")}
    approval |= {"decision": "Approve", "approver": "ann"}
    platform.world.edit(kinds.INCIDENT, "shop", first.metadata.name, spec=first.spec.to_json() | {"approval": approval})
    await platform.run(seconds=1000)
    outcomes = {incident.status.outcome for incident in platform.system.incidents()}
    assert outcomes == {Outcome.REMEDIATED, Outcome.SELF_HEALED}, describe(platform.system)
    assert platform.list_stages().count(Stage.CALL) == 1, describe(platform.system)


class FailingBatch(Batch):
    def _behave(self, _):
        return Behaviour(exit_after=self.run_seconds, exit=Exit(1, ("ERROR: deadlock detected",)))


@pytest.mark.parametrize("run_seconds", [15, None])
async def test_the_alert_of_a_suspected_job_joins_the_page_that_named_it(run_seconds):
    site = FailingBatch()
    site.run_seconds = run_seconds
    await site.run(lambda s: s.start_job(backoffLimit=0), fail_silently, pause=5)
    await site.system.engine.run(seconds=400)
    labels = {"alertname": "KubeJobFailed", "namespace": "shop", "job_name": "report", "severity": "warning"}
    await site.system.receive(webhook(alert(1, at=kube_time(site.world.clock.now()), **labels)))
    await site.system.engine.run(seconds=100)
    (job,) = (incident for incident in site.system.incidents() if incident.spec.target_ref.kind == "Job")
    assert job.status.phase is Phase.PENDING, describe(site.system)
    assert job.status.cascade.incident == site.incident.key


@pytest.mark.parametrize("is_diagnosed", [True, False])
async def test_the_teams_alert_does_not_page_again_for_an_outage_that_is_critical(is_diagnosed):
    shop = await PresetShop(lambda c: {"error_ratio": float(c.tag == "2")}, preset=Preset.AUTO).settle()
    for voter in ("detection", "prediction", "communication"):
        shop.system.engine.stop(voter)
    shop.web.roll_out(tag="2")
    assert await shop.run(600, lambda: shop.pages)
    if not is_diagnosed:
        shop.system.engine.stop("diagnosis")
    await shop.run(500)
    assert [page.severity for page in shop.pages] == ["Critical"], describe(shop.system)


async def test_a_vote_that_fails_again_after_the_teams_alert_does_not_page_again(monkeypatch):
    async def reject(*_):
        return Ballot(Decision.REJECT, VoteReason.HEALTHY_BYSTANDER, "the object is healthy")

    for agent in (DetectionAgent, PredictionAgent, CommunicationAgent):
        monkeypatch.setattr(agent, "vote", reject)
    shop = await PresetShop(lambda c: {"error_ratio": float(c.tag == "2")}).settle()
    shop.web.roll_out(tag="2")
    assert await shop.run(300, lambda: shop.pages)
    rounds = shop.status.consensus.round
    await shop.run(500)
    assert shop.status.consensus.round > rounds, describe(shop.system)
    assert (shop.status.phase, len(shop.pages)) == (Phase.ESCALATED, 1), describe(shop.system)


async def fail_until_the_vote():
    """Return a shop whose errors end while the agents vote on a fix that needs approval."""
    shop = await PresetShop(lambda c: {"error_ratio": float(c.tag == "2")}, policy={"mode": "Approve"}).settle()
    shop.system.engine.stop(DETECTOR)
    shop.web.roll_out(tag="2")
    assert await shop.run(900, lambda: shop.system.incidents() and shop.status.phase is Phase.VOTING)
    shop.system.engine.stop("coordinator")
    await shop.run(5)
    shop.change_running_pods(error_ratio=0)
    await shop.run(50)
    shop.system.engine.start("coordinator")
    await shop.run(20)
    assert (shop.pages, list_reasons(shop.incident)[-1]) == ([], Reason.HARM_ENDED), describe(shop.system)
    return shop


async def test_no_approval_is_requested_for_a_failure_that_has_ended_since_the_vote():
    shop = await fail_until_the_vote()
    await shop.run(900)
    assert (shop.pages, shop.status.outcome) == ([], Outcome.SELF_HEALED), describe(shop.system)


async def test_the_approval_is_requested_when_that_failure_returns():
    shop = await fail_until_the_vote()
    shop.change_running_pods(error_ratio=1)
    await shop.run(120)
    assert (shop.status.phase, shop.writes) == (Phase.AWAITING_APPROVAL, []), describe(shop.system)
    assert shop.pages[-1].event == "ApprovalRequired"


@pytest.mark.parametrize("phase", [Phase.DIAGNOSING, Phase.VOTING, Phase.VERIFYING])
async def test_an_incident_in_a_terminating_namespace_closes_without_a_page(phase):
    mode = "Auto" if phase is Phase.VERIFYING else "Approve"
    shop = await PresetShop(lambda c: {"error_ratio": float(c.tag == "2")}, policy={"mode": mode}).settle()
    shop.web.roll_out(tag="2")
    assert await shop.run(900, lambda: shop.system.incidents() and shop.status.phase is phase)
    # Kubernetes deletes the pods first, and the Incidents only when those are gone.
    namespace = shop.world.api.store.get(kinds.NAMESPACE, None, "shop")
    namespace["metadata"]["deletionTimestamp"] = kube_time(shop.world.clock.now())
    for pod in list(shop.world.api.store.scan(kinds.POD, "shop")):
        shop.world.api.delete(kinds.POD, "shop", pod["metadata"]["name"])
    await shop.run(1200)
    assert (shop.pages, shop.status.phase) == ([], Phase.CLOSED), describe(shop.system)
