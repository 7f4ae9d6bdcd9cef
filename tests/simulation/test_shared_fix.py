"""Two workloads fail on one invalid ConfigMap: one Incident fixes it, and the other waits for that fix."""

from collections.abc import Callable
from typing import Any

import pytest

from incident_agents._voters.resolution.agent import ResolutionAgent
from incident_commander._processes.coordinator import decide
from incident_commander._processes.coordinator.phases import vote
from incident_commander._processes.coordinator.transition import Draft
from incident_commander._processes.coordinator.view import View
from incident_commander._processes.executor.reconciler import Executor
from incident_commander.api import kinds
from incident_commander.api.incident import Incident, Outcome, Phase
from incident_commander.api.policy import Mode
from incident_commander.api.reasons import Reason
from incident_rehearsal._simulator.behaviour import Behaviour, Exit
from incident_rehearsal._simulator.dataplane.monitoring import RequestMonitoring
from incident_rehearsal._simulator.scenarios.scenario import Service
from incident_rehearsal._simulator.system import RehearsedSystem, build_policy
from incident_rehearsal._simulator.world import World
from tests.simulation import test_harmful_changes as harmful
from tests.simulation.test_last_working_state import Site

CRASH = Behaviour(exit_after=1.0, exit=Exit(1, ("ValueError: invalid value for WORKERS: 'four'",)))


def parse_workers(context: Any) -> Behaviour:
    return Behaviour() if context.env["WORKERS"].isdigit() else CRASH


async def break_shared_config(
    seed: int, delay: int, second_program: Callable[[Any], Behaviour] = parse_workers
) -> tuple[Incident, Incident]:
    """Return the Incident that reverted the ConfigMap and the other one."""
    world = World(seed)
    system = RehearsedSystem(world, policies=[build_policy(Mode.AUTO)])
    world.add_namespace("shop", managed=True, rollback="safe")
    world.add_node("node-1", cpu="32", memory="64Gi")
    world.set_config("shop", "shared", {"WORKERS": "4"})
    for name, program in (("web", parse_workers), ("api", second_program)):
        Service(world, "shop", name, program, ("1.0",), 2, config="shared").deploy()
    await system.engine.run(seconds=900)
    world.set_config("shop", "shared", {"WORKERS": "four"})
    for name in ("web", "api"):
        for pod in list(world.api.store.scan(kinds.POD, "shop")):
            if pod["metadata"]["labels"]["app"] == name:
                world.api.delete(kinds.POD, "shop", pod["metadata"]["name"])
        await system.engine.run(seconds=delay)
    await system.engine.run(seconds=1000)
    fixer, other = sorted(system.incidents(), key=lambda incident: Reason.APPLIED not in reasons(incident))
    assert Reason.APPLIED in reasons(fixer)
    assert Reason.APPLIED not in reasons(other)
    return fixer, other


def reasons(incident: Incident) -> list[str]:
    return [entry.reason for entry in incident.status.timeline]


@pytest.mark.parametrize(("seed", "delay"), [(1, 0), (2, 0), (5, 45)])
async def test_the_second_incident_recovers_without_escalating(seed: int, delay: int) -> None:
    fixer, other = await break_shared_config(seed, delay)
    assert fixer.status.outcome is Outcome.REMEDIATED
    assert all(entry.phase is not Phase.ESCALATED for entry in other.status.timeline), reasons(other)
    assert reasons(other)[-1] == Reason.SHARED_FIX, reasons(other)
    assert fixer.key in other.status.message


async def test_a_workload_that_the_fix_does_not_help_escalates() -> None:
    seen: set[str] = set()

    def never_recovers(context: Any) -> Behaviour:
        seen.add(context.env["WORKERS"])
        return CRASH if "four" in seen else Behaviour()

    fixer, other = await break_shared_config(1, 45, never_recovers)
    assert reasons(other).count(Reason.AWAITING_SHARED_FIX) == 1
    assert other.status.phase is Phase.ESCALATED
    assert fixer.key in other.status.message


async def test_an_incident_that_recovers_before_its_proposal_names_the_fix(monkeypatch) -> None:
    propose = ResolutionAgent.speak

    async def propose_for_web(agent, case):
        return await propose(agent, case) if case.incident.spec.target_ref.name == "web" else None

    monkeypatch.setattr(ResolutionAgent, "speak", propose_for_web)
    monkeypatch.setattr(View, "overdue", False)
    monkeypatch.setattr(
        "incident_commander._processes.coordinator.phases.diagnosis._get_planning_seconds_left", lambda _: 15
    )
    _, other = await break_shared_config(1, 0)
    assert reasons(other) == [Reason.RECEIVED, Reason.SHARED_FIX]


async def test_a_recovery_names_the_incident_that_fixed_the_workload_or_its_backend() -> None:
    shop = harmful.Shop(monitoring=RequestMonitoring)
    await shop.system.engine.run(seconds=900)
    shop.release()
    await shop.system.engine.run(seconds=700)
    (sibling,) = (incident for incident in shop.system.incidents() if not incident.status.execution.attempts)
    assert sibling.status.timeline[-1].reason == Reason.SHARED_FIX, sibling.status.message


async def test_an_incident_whose_revert_was_made_by_another_does_not_escalate(monkeypatch) -> None:
    site, propose = Site(), ResolutionAgent.speak
    status = await site.run(lambda s: s.delete(kinds.SERVICE))

    async def propose_after_the_fix(agent, case):
        return await propose(agent, case) if site.incident.status.phase is Phase.VERIFYING else None

    monkeypatch.setattr(ResolutionAgent, "speak", propose_after_the_fix)
    site.create(kinds.INCIDENT, "second", spec=site.incident.spec.to_json())
    await site.system.engine.run(seconds=5)
    approval = {"planDigest": status.plan.digest, "decision": "Approve", "approver": "kim"}
    approval["permissions"] = status.approval.to_json()["permissions"]
    site.patch(kinds.INCIDENT, site.name, spec={"approval": approval})
    await site.system.engine.run(seconds=150)
    (second,) = (incident for incident in site.system.incidents() if incident.metadata.name == "second")
    assert Reason.AWAITING_SHARED_FIX in reasons(second), second.status.message
    assert all(entry.phase is not Phase.ESCALATED for entry in second.status.timeline)


@pytest.mark.parametrize("phase", [Phase.EXECUTING, Phase.VERIFYING])
async def test_a_fix_that_is_approved_during_another_incidents_vote_is_not_requested_again(monkeypatch, phase) -> None:
    site = Site()
    status = await site.run(lambda s: s.delete(kinds.SERVICE))

    def count_late(view):
        is_due = site.incident.status.phase in (phase, Phase.VERIFYING)
        return vote.count(view) if is_due else Draft(view.incident, view.now).build(0.5)

    async def start_slowly(*arguments, reconcile=Executor.reconcile):
        return 1.0 if site.world.clock.elapsed() < starts_at else await reconcile(*arguments)

    starts_at = site.world.clock.elapsed() + 8
    monkeypatch.setitem(decide._PHASE_HANDLERS, Phase.VOTING, count_late)
    monkeypatch.setattr(Executor, "reconcile", start_slowly)
    site.create(kinds.INCIDENT, "second", spec=site.incident.spec.to_json())
    await site.system.engine.run(seconds=5)
    approval = {"planDigest": status.plan.digest, "decision": "Approve", "approver": "kim"}
    approval["permissions"] = status.approval.to_json()["permissions"]
    site.patch(kinds.INCIDENT, site.name, spec={"approval": approval})
    await site.system.engine.run(seconds=30)
    (second,) = (incident for incident in site.system.incidents() if incident.metadata.name == "second")
    assert list(reasons(second))[-2:] == [Reason.ROUND_OPENED, Reason.AWAITING_SHARED_FIX]
