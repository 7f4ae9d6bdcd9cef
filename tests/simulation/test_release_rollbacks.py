"""When mode Auto rolls back a release that the detector reports, with the default waits."""

import copy

import pytest

from incident_commander._fixes.guards.stored.attempts import read_stored_attempts
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.incident import Outcome, Phase
from incident_commander.api.names import FIELD_MANAGER_EXECUTOR, OPERATOR_NAMESPACE
from incident_commander.api.policy import Mode
from incident_rehearsal._simulator.behaviour import Behaviour, Exit
from incident_rehearsal._simulator.identities import agent_account
from incident_rehearsal._simulator.prometheus.stock import STOCK_RULES
from incident_rehearsal._simulator.scenarios.scenario import Service
from incident_rehearsal._simulator.system import RehearsedSystem, build_policy
from incident_rehearsal._simulator.world import World
from tests.simulation.app import crash


class Team:
    def __init__(self, **options):
        self.world, self.crashing, self.events = World(4, rules=STOCK_RULES, target_labels=True), {}, []
        policy = build_policy(Mode.AUTO, detection="Watch")
        self.system = RehearsedSystem(self.world, policies=[policy], destinations={"chat": self})
        self.world.add_namespace("shop", managed=True, rollback="safe")
        self.world.add_node("a", cpu="32", memory="64Gi")
        self.api = Service(
            self.world, "shop", "api", lambda c: self.crashing.get(c.tag, Behaviour()), ("1", "2", "3"), 2, **options
        )
        self.api.deploy()

    async def send(self, notice, key, thread=""):
        self.events.append(notice.event)
        return ""

    async def wait(self, seconds):
        await self.system.engine.run(seconds=seconds)
        return next((incident.status for incident in self.system.incidents()), None)

    async def release(self, tag, behaviour=None):
        await self.wait(300)
        self.crashing = {tag: behaviour} if behaviour else {}
        self.api.roll_out(tag=tag)
        return await self.wait(50)


async def test_a_users_failing_rollback_is_not_reversed_without_approval():
    team = Team()
    await team.release("2")
    await team.release("1", crash())
    status = await team.wait(240)
    assert (status.phase, status.execution.attempts) == (Phase.AWAITING_APPROVAL, [])
    assert "withdrawn by a user" in status.plan.approval_reason
    assert status.confidence < 80
    assert team.events == ["ApprovalRequired"]


@pytest.mark.parametrize("seconds", [10, 90])
async def test_a_release_that_recovers_within_the_grace_period_completes(seconds):
    team = Team()
    await team.release("2", crash('relation "invoices" does not exist'))
    assert (await team.wait(seconds)).phase is Phase.PLANNING
    team.crashing.clear()
    status = await team.wait(600)
    assert (status.outcome, status.execution.attempts, team.events) == (Outcome.SELF_HEALED, [], []), status.timeline


@pytest.mark.parametrize("tag", ["1", "3"], ids=["rollback", "hotfix"])
async def test_the_owners_fix_during_the_grace_period_is_left_alone(tag):
    team = Team()
    await team.release("2", crash())
    team.api.roll_out(tag=tag)
    status = await team.wait(600)
    assert (status.outcome, status.execution.attempts, team.events) == (Outcome.SELF_HEALED, [], []), status.timeline


async def test_a_release_that_keeps_failing_is_rolled_back_and_reported():
    team = Team()
    await team.release("2", crash())
    assert (await team.wait(120)).phase is Phase.PLANNING
    assert (await team.wait(40)).phase is Phase.VERIFYING
    assert team.events == ["Acting"]
    (stored,) = await read_stored_attempts(team.world.cluster(agent_account("resolution")), OPERATOR_NAMESPACE)
    assert stored.attempt.steps[0].action == "RollbackRollout"


async def test_a_release_that_stopped_the_old_pods_gets_no_grace_period():
    team = Team(strategy="Recreate")
    await team.release("2", crash())
    assert (await team.wait(20)).phase is Phase.VERIFYING


async def test_the_loss_of_an_old_pod_ends_the_grace_period():
    team = Team()
    assert (await team.release("2", crash())).phase is Phase.PLANNING
    team.crashing["1"] = Behaviour(ready_after=100)
    old = next(p for p in team.world.api.store.scan(kinds.POD) if p["spec"]["containers"][0]["image"].endswith(":1"))
    team.world.api.delete(kinds.POD, "shop", old["metadata"]["name"])
    assert (await team.wait(40)).phase is Phase.VERIFYING


@pytest.mark.parametrize(
    "line", ["could not reach the database", "dial tcp 10.20.0.5:5432: connect: connection refused"]
)
async def test_an_outage_after_an_undo_is_not_attributed_to_the_restored_revision(line):
    team = Team(strategy="Recreate")
    await team.release("2")
    await team.wait(200)

    def restore(deployment):
        restored = copy.deepcopy(deployment)
        restored["spec"]["template"]["spec"]["containers"][0]["image"] = f"{team.api.repository}:1"
        return restored

    team.crashing["1"] = Behaviour(exit_after=1, exit=Exit(1, (line,)))
    team.world.api.change(kinds.DEPLOYMENT, "shop", "api", restore, manager=FIELD_MANAGER_EXECUTOR)
    status = await team.wait(180)
    assert Cause.CRASH_AFTER_ROLLOUT not in [hypothesis.cause for hypothesis in status.hypotheses]
    assert status.phase is Phase.ESCALATED
