"""A release that is forecast to exhaust its memory, from the first warning to the outcome."""

from collections.abc import Callable
from copy import deepcopy
from dataclasses import replace
from typing import Any

import pytest

from incident_commander._processes.coordinator.problem_monitor import ProblemMonitor, problem_interest
from incident_commander._processes.gateway.predictions import PredictionReceiver
from incident_commander._processes.gateway.settings import GatewaySettings
from incident_commander._processes.scanner.config import ScannerConfig
from incident_commander._processes.scanner.sampling import SCAN_SECONDS
from incident_commander._processes.scanner.scan import Scanner
from incident_commander._reporting.formatting.forecast import build_forecast_rows
from incident_commander._reporting.summary import summarise
from incident_commander.api import kinds
from incident_commander.api.incident import Incident, IncidentStatus, Outcome, Phase
from incident_commander.api.plan import ActionName
from incident_commander.api.policy import ApprovalPolicy, Mode
from incident_rehearsal._campaign.invariants import InvariantMonitor
from incident_rehearsal._campaign.invariants.writes import list_foreign_writes
from incident_rehearsal._simulator.behaviour import MIB, Behaviour, Image
from incident_rehearsal._simulator.gitops import SimulatedGitOps
from incident_rehearsal._simulator.scenarios.scenario import Service
from incident_rehearsal._simulator.system import RehearsedSystem, build_policy
from incident_rehearsal._simulator.world import World

FLAT = Behaviour(memory_bytes=64 * MIB)
LEAK = replace(FLAT, memory_growth=192 * MIB / 1200)
"""Reaches the limit of 256 MiB at the age of 20 minutes."""


class Release:
    """A Deployment whose first revision runs for 12 minutes, under the scanner and a policy that is all Auto."""

    def __init__(self, old: Behaviour = FLAT, new: Behaviour = LEAK, **policy: Any) -> None:
        self.world = world = World(1, rules=[])
        defaults: dict[str, Any] = {"mode": Mode.AUTO, "prevention": Mode.AUTO}
        self.git = SimulatedGitOps(world) if "gitOps" in policy else None
        self.system = RehearsedSystem(world, policies=[build_policy(**defaults | policy)], gitops=self.git)
        self.old, self.new = old, new
        self.service = Service.generate(world, self._behave, memory_mib=256)
        self.service.replicas = 2
        gateway = PredictionReceiver(world.cluster(), world.clock, GatewaySettings())
        self._scanner = Scanner(world.metrics(), world.clock, gateway.receive, ScannerConfig())

    def _behave(self, context: Any) -> Behaviour:
        return self.old if context.tag == self.service.tags[0] else self.new

    async def start(self) -> Release:
        self.service.deploy()
        await self.system.engine.run(seconds=720)
        self.service.roll_out(tag=self.service.tags[1])
        if self.git:
            namespace, name, git = self.service.namespace, self.service.name, self.git
            git.adopt([self.world.api.change(kinds.DEPLOYMENT, namespace, name, git.mark, manager=git.manager)])
        return self

    async def run(self, minutes: int, until: Callable[[IncidentStatus], bool] = lambda _: False) -> bool:
        for _ in range(int(minutes * 60 / SCAN_SECONDS)):
            await self._scanner.scan()
            await self.system.engine.run(seconds=SCAN_SECONDS)
            if self.system.incidents() and until(self.status):
                return True
        return False

    async def wait_for(self, phase: Phase, minutes: int = 20) -> IncidentStatus:
        assert await self.run(minutes, lambda status: status.phase is phase), self.story
        return self.status

    def decide(self, decision: str) -> None:
        approval = {"planDigest": self.status.consensus.plan_digest, "decision": decision, "approver": "alice"}
        meta, spec = self.incident.metadata, self.incident.spec.to_json() | {"approval": approval}
        self.world.edit(kinds.INCIDENT, meta.namespace, meta.name, spec=spec)

    def restart(self) -> None:
        namespace, name = self.service.namespace, self.service.name
        spec = self.world.api.get(kinds.DEPLOYMENT, namespace, name)["spec"]
        annotations = {"kubectl.kubernetes.io/restartedAt": self.world.clock.now().isoformat()}
        template = spec["template"] | {"metadata": spec["template"]["metadata"] | {"annotations": annotations}}
        self.world.edit(kinds.DEPLOYMENT, namespace, name, spec=spec | {"template": template})

    @property
    def incident(self) -> Incident:
        return self.system.incidents()[0]

    @property
    def status(self) -> IncidentStatus:
        return self.incident.status

    @property
    def story(self) -> str:
        return "\n".join(f"{e.at:%X} {e.message}" for i in self.system.incidents() for e in i.status.timeline)

    @property
    def actions(self) -> list[ActionName]:
        attempts = (attempt for each in self.system.incidents() for attempt in each.status.execution.attempts)
        return [step.action for attempt in attempts if attempt.outcome != "Refused" for step in attempt.steps]

    @property
    def has_crashed(self) -> bool:
        pods = self.service.stage(None, "").pods()
        return any(status["restartCount"] for pod in pods for status in pod["status"].get("containerStatuses", ()))


async def test_a_leaking_release_is_rolled_back_after_approval() -> None:
    release = await Release().start()
    monitor = InvariantMonitor(release.system)
    offer = await release.wait_for(Phase.AWAITING_APPROVAL, minutes=8)
    assert (offer.action, offer.votes) == (ActionName.ROLLBACK_ROLLOUT, "6/6")
    assert offer.plan
    assert offer.forecast
    assert offer.forecast.revisions
    assert all(text in offer.plan.summary for text in ("by Helm", *release.service.tags)), offer.plan.summary
    new, previous = offer.forecast.revisions.curves
    assert (new.revision, previous.revision, set(previous.permille)) == (2, 1, {250})
    assert 300 < new.permille[-1] < 600
    assert not list_foreign_writes(release.system)
    release.decide("Approve")
    status = await release.wait_for(Phase.RESOLVED)
    assert (status.outcome, release.actions) == (Outcome.PREVENTED, [ActionName.ROLLBACK_ROLLOUT])
    assert "has stopped growing" in release.story
    assert monitor.finish() == []


@pytest.mark.parametrize("expires_after", [300, 3600], ids=["expired", "pending"])
async def test_an_unapproved_rollback_gives_way_to_the_automatic_restart(expires_after: int) -> None:
    release = await Release(approval=ApprovalPolicy(expires_after_seconds=expires_after)).start()
    await release.wait_for(Phase.AWAITING_APPROVAL)
    await release.wait_for(Phase.VERIFYING)
    assert not release.has_crashed
    status = await release.wait_for(Phase.RESOLVED)
    assert (status.outcome, release.actions) == (Outcome.PREVENTED, [ActionName.RESTART_ROLLOUT])
    rows = dict(build_forecast_rows(release.incident))
    assert "revision 2 grows" in rows["Release"]
    assert rows["Restart"] in status.message


async def test_a_pending_rollback_stays_if_the_restart_needs_approval_too() -> None:
    release = await Release(prevention=Mode.APPROVE, approval=ApprovalPolicy(expires_after_seconds=3600)).start()
    offer = await release.wait_for(Phase.AWAITING_APPROVAL)
    assert not await release.run(19, lambda status: status.plan != offer.plan), release.story
    assert release.has_crashed
    assert not list_foreign_writes(release.system)


async def test_after_a_rejected_rollback_the_restart_is_offered() -> None:
    release = await Release().start()
    await release.wait_for(Phase.AWAITING_APPROVAL)
    release.decide("Reject")
    assert (await release.wait_for(Phase.CLOSED)).outcome is Outcome.REJECTED
    status = await release.wait_for(Phase.AWAITING_APPROVAL)
    assert status.action == ActionName.RESTART_ROLLOUT
    assert status.plan
    assert "alice rejected" in status.plan.approval_reason
    assert not list_foreign_writes(release.system)


async def test_a_chronic_leak_gets_a_restart_with_the_time_that_it_buys() -> None:
    release = await Release(old=LEAK, prevention=Mode.APPROVE).start()
    status = await release.wait_for(Phase.AWAITING_APPROVAL)
    assert status.action == ActionName.RESTART_ROLLOUT
    assert status.plan
    assert status.forecast
    assert status.forecast.revisions
    lifetime = (status.forecast.restart_gain_seconds or 0) + (status.forecast.exhaustion_seconds or 0)
    assert lifetime == pytest.approx(1200, abs=60)
    summary = summarise(release.incident)
    assert "a restart buys about 1" in summary.cause
    assert "pods fail" not in summary.problem
    assert "a restart buys about 1" in status.plan.summary
    assert "the previous revision grew too" in status.forecast.revisions.message


async def test_growth_under_more_load_is_not_blamed_on_the_release() -> None:
    release = await Release(new=replace(LEAK, cpu_cores=0.2)).start()
    assert not await release.run(12, lambda status: status.phase is Phase.AWAITING_APPROVAL)
    assert release.status.forecast
    assert release.status.forecast.revisions
    assert "the load differs" in release.status.forecast.revisions.message


async def test_a_healthy_release_is_not_touched() -> None:
    cache = replace(LEAK, memory_ceiling=150 * MIB)
    release = await Release(old=cache, new=cache).start()
    assert not await release.run(15, lambda status: any("growingRelease" in top.facts for top in status.hypotheses))
    assert not list_foreign_writes(release.system)


async def test_the_offer_ends_when_a_larger_cache_levels_off() -> None:
    release = await Release(new=replace(LEAK, memory_ceiling=140 * MIB)).start()
    assert (await release.wait_for(Phase.CLOSED)).outcome is Outcome.SELF_HEALED
    assert not list_foreign_writes(release.system)


@pytest.mark.parametrize(
    ("policy", "new", "reason", "advice"),
    [
        ({"prevention": Mode.OBSERVE}, LEAK, "PreventionDisabled", "kubectl"),
        ({"mode": Mode.OBSERVE}, LEAK, "PreventionDisabled", "kubectl"),
        ({"actions": [ActionName.RESTART_ROLLOUT]}, LEAK, "ActionNotAllowed", "kubectl"),
    ],
)
async def test_a_release_that_may_not_be_reverted_is_only_named(
    policy: dict[str, Any], new: Behaviour, reason: str, advice: str
) -> None:
    release = await Release(new=new, **policy).start()
    assert await release.run(9, lambda status: any("growingRelease" in top.facts for top in status.hypotheses))
    status = await release.wait_for(Phase.ESCALATED, minutes=1)
    assert {plan.runbook: plan.reason for plan in status.rejected_plans or ()}["rollback-growing-release"] == reason
    assert advice in status.message
    assert not list_foreign_writes(release.system)


async def test_the_request_for_a_growing_release_quotes_its_migration() -> None:
    line = 'Successfully applied 1 migration to schema "public"'
    release = await Release(new=replace(LEAK, start_lines=(line,))).start()
    status = await release.wait_for(Phase.AWAITING_APPROVAL)
    assert (status.plan.autonomy.way_back, line in status.plan.approval_reason) == ("Unsafe", True)
    assert not list_foreign_writes(release.system)


async def test_a_rollback_that_does_not_stop_the_growth_is_not_verified() -> None:
    release = await Release().start()
    await release.wait_for(Phase.AWAITING_APPROVAL)
    release.old = LEAK
    release.decide("Approve")
    assert await release.run(15, lambda status: status.phase.terminal)
    assert release.status.outcome is Outcome.INCONCLUSIVE
    assert "still grows" in release.status.message
    assert len(list_foreign_writes(release.system)) == 1


async def test_a_release_that_has_crashed_once_is_still_named() -> None:
    release = await Release(prevention=Mode.APPROVE).start()
    await release.system.engine.run(seconds=1260)
    assert release.has_crashed
    status = await release.wait_for(Phase.AWAITING_APPROVAL, minutes=6)
    assert status.action == ActionName.ROLLBACK_ROLLOUT
    assert status.forecast
    assert status.forecast.revisions
    assert [curve.has_crashed for curve in status.forecast.revisions.curves] == [False, True, False]


@pytest.mark.parametrize("has_release", [False, True])
async def test_a_restart_is_not_a_release(has_release: bool) -> None:
    release = Release()
    service = release.service
    if has_release:
        await release.start()
        await release.system.engine.run(seconds=300)
    else:
        service.deploy()
        await release.system.engine.run(seconds=720)
        release.old = LEAK
    release.restart()
    assert await release.run(10, lambda status: status.phase is Phase.AWAITING_APPROVAL) is has_release, release.story
    if has_release:
        assert release.status.plan
        assert release.status.plan.steps[0].parameters["toRevision"] == "1"
    else:
        assert "growingRelease" not in release.status.hypotheses[0].facts


@pytest.mark.parametrize("git_ops", ["Propose", "PullRequest"])
async def test_a_rollback_that_is_left_to_git_does_not_cost_the_automatic_restart(git_ops: str) -> None:
    release = await Release(gitOps=git_ops).start()
    status = await release.wait_for(Phase.CLOSED, minutes=8)
    assert status.outcome is Outcome.RECOMMENDED
    assert "back from revision 2" in status.message
    await release.wait_for(Phase.VERIFYING)
    assert (release.actions, release.has_crashed) == ([ActionName.RESTART_ROLLOUT], False)


async def test_the_restart_follows_a_rejection_that_is_over_an_hour_old() -> None:
    release = await Release(new=replace(LEAK, memory_growth=192 * MIB / 5400)).start()
    await release.wait_for(Phase.AWAITING_APPROVAL)
    release.decide("Reject")
    await release.system.engine.run(seconds=4600)
    assert (release.status.phase, release.status.action) == (Phase.AWAITING_APPROVAL, ActionName.RESTART_ROLLOUT)


async def test_a_config_map_of_the_same_upgrade_is_reverted_with_the_release() -> None:
    release = Release()
    service, world = release.service, release.world
    service.config = "settings"
    world.apply(kinds.CONFIG_MAP, service.namespace, {"metadata": {"name": "settings"}, "data": {"FORMAT": "old"}})
    service.deploy()
    await release.system.engine.run(seconds=720)
    edited = {"data": {"FORMAT": "new"}}
    world.api.change(kinds.CONFIG_MAP, service.namespace, "settings", lambda old: old | edited, manager="helm")
    service.roll_out(tag=service.tags[1])
    await release.wait_for(Phase.AWAITING_APPROVAL, minutes=8)
    release.decide("Approve")
    await release.wait_for(Phase.VERIFYING, minutes=2)
    assert release.actions == [ActionName.REVERT_CHANGE, ActionName.ROLLBACK_ROLLOUT]
    assert world.api.get(kinds.CONFIG_MAP, service.namespace, "settings")["data"] == {"FORMAT": "old"}


async def test_a_rollback_whose_pods_cannot_start_is_undone() -> None:
    release = await Release().start()
    await release.wait_for(Phase.AWAITING_APPROVAL)
    release.old = replace(FLAT, exit_after=1)
    release.decide("Approve")
    assert await release.run(12, lambda status: status.phase.terminal), release.story
    assert release.status.outcome is Outcome.ROLLED_BACK, release.story
    await release.run(1)
    assert release.service.stage(None, "").healthy()


async def test_a_later_release_withdraws_the_offer() -> None:
    release = await Release().start()
    offer = await release.wait_for(Phase.AWAITING_APPROVAL)
    release.new = FLAT
    release.service.roll_out(tag=release.service.tags[1], env={"FIXED": "true"})
    await release.run(1)
    approval = {"planDigest": offer.consensus.plan_digest, "decision": "Approve", "approver": "alice"}
    meta, spec = release.incident.metadata, release.incident.spec.to_json() | {"approval": approval}
    release.world.edit(kinds.INCIDENT, meta.namespace, meta.name, spec=spec)
    assert not await release.run(7, lambda status: status.phase is Phase.AWAITING_APPROVAL), release.story
    assert not list_foreign_writes(release.system)


@pytest.mark.parametrize("kind", [kinds.STATEFUL_SET, kinds.DAEMON_SET], ids=lambda kind: kind.kind)
@pytest.mark.parametrize(("old", "is_offered"), [(FLAT, True), (LEAK, False)], ids=["new", "chronic"])
async def test_revisions_are_told_apart_by_time(kind: kinds.Kind, old: Behaviour, is_offered: bool) -> None:
    release = Release(old=old)
    service, world = release.service, release.world
    world.registry.publish(Image(service.repository, frozenset(service.tags), service.program))
    body = service.build_deployment()
    del body["spec"]["strategy"]
    world.apply(kind, service.namespace, body)
    await release.system.engine.run(seconds=720)
    spec = deepcopy(world.api.get(kind, service.namespace, service.name)["spec"])
    spec["template"]["spec"]["containers"][0]["image"] = f"{service.repository}:{service.tags[1]}"
    world.edit(kind, service.namespace, service.name, spec=spec)
    assert await release.run(13, lambda status: status.phase is Phase.AWAITING_APPROVAL) is is_offered, release.story
    if is_offered:
        release.decide("Approve")
        assert (await release.wait_for(Phase.RESOLVED)).outcome is Outcome.PREVENTED
        assert release.actions == [ActionName.ROLLBACK_ROLLOUT]


async def test_growth_that_began_long_after_the_release_is_not_attributed_to_it_after_restarts() -> None:
    release = await Release(new=FLAT).start()
    await release.system.engine.run(seconds=1200)
    release.new = LEAK
    release.restart()
    await release.system.engine.run(seconds=500)
    release.restart()
    assert not await release.run(10, lambda status: any("growingRelease" in top.facts for top in status.hypotheses))
    assert release.status.cause == "ExhaustionPredicted"


async def test_a_release_that_ended_a_crash_loop_is_named_but_not_reverted() -> None:
    release = await Release(old=replace(FLAT, exit_after=220)).start()
    assert await release.run(9, lambda status: any("growingRelease" in top.facts for top in status.hypotheses))
    status = await release.wait_for(Phase.ESCALATED, minutes=1)
    assert "revision 1 failed when it last ran" in status.message
    assert "kubectl" not in status.message
    await release.wait_for(Phase.VERIFYING)
    assert release.actions == [ActionName.RESTART_ROLLOUT]


async def test_a_rollback_by_a_user_is_not_reverted() -> None:
    release = await Release(old=LEAK, new=FLAT).start()
    await release.system.engine.run(seconds=720)
    release.service.roll_out(tag=release.service.tags[0])
    assert await release.run(14, lambda status: any("growingRelease" in top.facts for top in status.hypotheses))
    status = await release.wait_for(Phase.ESCALATED, minutes=1)
    assert "revision 2 was rolled back" in status.message


async def test_a_rejection_stands_if_no_restart_is_allowed() -> None:
    release = await Release(prevention=Mode.APPROVE, actions=[ActionName.ROLLBACK_ROLLOUT]).start()
    await release.wait_for(Phase.AWAITING_APPROVAL)
    release.decide("Reject")
    await release.wait_for(Phase.CLOSED)
    assert not await release.run(14, lambda status: status.outcome is not Outcome.REJECTED), release.story


async def test_a_rejected_incident_stays_closed_once_its_risk_has_passed() -> None:
    release = await Release(prevention=Mode.APPROVE).start()
    monitor = ProblemMonitor(release.world.cluster(), release.world.metrics(), release.world.clock)
    release.system.engine.add("problem-monitor", lambda: monitor, interest=problem_interest)
    await release.wait_for(Phase.AWAITING_APPROVAL)
    release.decide("Reject")
    await release.wait_for(Phase.CLOSED)
    release.new = FLAT
    release.restart()
    await release.run(20)
    assert release.status.problem
    assert release.status.problem.recovered_at
    release.new = LEAK
    release.restart()
    await release.run(17)
    phases = sorted(incident.status.phase for incident in release.system.incidents())
    assert phases == [Phase.AWAITING_APPROVAL, Phase.CLOSED], release.story
