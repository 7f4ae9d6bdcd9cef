"""An Incident that timed out because a component of the operator was unavailable resumes when that one returns."""

from dataclasses import dataclass
from datetime import timedelta

import pytest

from incident_commander._fixes.guards.stops import BREAKER_CONFIG_MAP
from incident_commander.api import kinds
from incident_commander.api.incident import CheckResult, Incident, Outcome, Phase, StepOutcome
from incident_commander.api.meta import format_time
from incident_commander.api.names import OPERATOR_NAMESPACE
from incident_commander.api.policy import Limits, Mode
from incident_commander.api.reasons import Reason
from incident_rehearsal._campaign.chaos import install_disruptions
from incident_rehearsal._campaign.invariants import InvariantMonitor
from incident_rehearsal._campaign.invariants.paging import Pager, check_pages
from incident_rehearsal._campaign.invariants.writes import list_foreign_writes
from incident_rehearsal._campaign.model import Disruption
from incident_rehearsal._simulator.scenarios.catalogue import SCENARIOS
from incident_rehearsal._simulator.system import RehearsedSystem, build_policy
from incident_rehearsal._simulator.world import World

VOTERS = ("detection", "prediction", "communication")


@dataclass
class Outage:
    system: RehearsedSystem
    pager: Pager
    monitor: InvariantMonitor

    @property
    def incident(self) -> Incident:
        (incident,) = self.system.incidents()
        return incident

    @property
    def reasons(self) -> list[str]:
        return [entry.reason for entry in self.incident.status.timeline]

    @property
    def patches(self) -> int:
        return sum(write.call.resource == kinds.DEPLOYMENT.resource for write in list_foreign_writes(self.system))

    def stop(self, *components) -> None:
        for name in components:
            self.system.engine.stop(name)

    def start(self, *components) -> None:
        for name in components:
            self.system.engine.start(name)

    def edit(self, part, change) -> None:
        store, meta = self.system.world.api.store, self.incident.metadata
        stored = store.get(kinds.INCIDENT, meta.namespace, meta.name)
        content = {key: value for key, value in (stored[part] | change).items() if value is not None}
        store.put(kinds.INCIDENT, stored | {part: content})

    def approve(self) -> None:
        digest = self.incident.status.plan.digest
        self.edit("spec", {"approval": {"approver": "ana", "decision": "Approve", "planDigest": digest}})

    async def run(self, seconds) -> None:
        await self.system.engine.run(seconds=seconds)

    async def reach(self, phase, seconds=1800) -> None:
        def is_reached():
            stored = self.system.world.api.store.scan(kinds.INCIDENT)
            return any(incident.get("status", {}).get("phase") == phase for incident in stored)

        assert await self.system.engine.run(seconds=seconds, until=is_reached), self.reasons

    async def check_remediated(self) -> None:
        await self.reach(Phase.RESOLVED)
        await self.run(10)
        assert (self.incident.status.outcome, self.patches) == (Outcome.REMEDIATED, 1)
        assert [*self.monitor.finish(), *check_pages(self.system)] == []


def begin(mode=Mode.AUTO, scenario="bad-image", disruptions=()) -> Outage:
    world, pager = World(6), Pager()
    policy = build_policy(mode, release_grace_seconds=0, limits=Limits(max_attempts=1))
    system = RehearsedSystem(world, policies=[policy], destinations={"pager": pager})
    pager.is_healthy = SCENARIOS[scenario].prepare(world).healthy
    install_disruptions(system, disruptions)
    return Outage(system, pager, InvariantMonitor(system, disruptions))


async def time_out(*components) -> Outage:
    outage = begin()
    outage.stop(*components)
    await outage.reach(Phase.ESCALATED)
    await outage.run(30)
    return outage


@pytest.mark.parametrize("components", [("diagnosis",), ("resolution", "verification"), VOTERS], ids="+".join)
async def test_the_fix_follows_the_return_of_the_agents_after_one_page(components):
    outage = await time_out(*components)
    assert outage.pager.events == ["Escalated"]
    assert outage.incident.status.finished_at - outage.incident.metadata.creation_timestamp < timedelta(minutes=5)
    await outage.run(200)
    assert Reason.RESUMED not in outage.reasons

    returned_at = outage.system.world.clock.now()
    outage.start(*components)
    await outage.reach(Phase.VERIFYING, seconds=30)

    status = outage.incident.status
    assert min(status.plan.issued_at, *(vote.at for vote in status.consensus.votes)) >= returned_at
    await outage.check_remediated()
    assert (outage.pager.events.count("Escalated"), outage.pager.pages_opened) == (1, 1)


async def test_one_voter_is_enough_if_it_completes_the_quorum():
    outage = await time_out(*VOTERS)
    outage.start("prediction")
    await outage.reach(Phase.VERIFYING, seconds=60)


async def test_a_returning_executor_gets_a_new_certificate():
    outage = await time_out("executor")
    expired = outage.incident.status.plan.digest
    outage.start("executor")
    await outage.check_remediated()
    assert [attempt.plan_digest == expired for attempt in outage.incident.status.execution.attempts] == [False]


async def test_a_certificate_that_expired_with_the_coordinator_and_the_executor_uses_no_attempt():
    outage = begin()
    outage.stop("executor")
    await outage.reach(Phase.EXECUTING)
    outage.stop("coordinator")
    await outage.run(700)
    outage.start("executor")
    await outage.run(5)
    outage.start("coordinator")
    await outage.check_remediated()
    attempts = outage.incident.status.execution.attempts
    assert [attempt.outcome for attempt in attempts] == [StepOutcome.REFUSED, StepOutcome.APPLIED]


@pytest.mark.parametrize("component", ["coordinator", "executor"])
async def test_an_approval_that_was_not_acted_on_in_time_is_requested_again(component):
    outage = begin(Mode.APPROVE)
    await outage.reach(Phase.AWAITING_APPROVAL)
    await outage.run(800)
    outage.stop(component)
    outage.approve()
    await outage.run(200)
    outage.start(component)
    await outage.run(90)
    assert (outage.incident.status.phase, outage.patches) == (Phase.AWAITING_APPROVAL, 0)
    outage.approve()
    await outage.reach(Phase.VERIFYING, seconds=30)


async def test_an_approval_request_that_no_user_answered_stays_expired():
    outage = begin(Mode.APPROVE)
    await outage.reach(Phase.ESCALATED, seconds=3600)
    await outage.run(60)
    assert (outage.incident.status.outcome, outage.incident.status.interruption) == (Outcome.EXPIRED, None)


async def test_a_write_with_an_unknown_result_is_not_repeated():
    outage = begin()
    outage.system.world.faults.crash("system:serviceaccount:incident-commander:executor", at_write=2, after=False)
    await outage.system.engine.run(seconds=1800, until=lambda: bool(outage.system.engine.crashes))
    outage.system.engine.components["executor"].factory, factory = (
        lambda: None,
        outage.system.engine.components["executor"].factory,
    )
    await outage.reach(Phase.ESCALATED)
    assert [attempt.outcome for attempt in outage.incident.status.execution.attempts] == [StepOutcome.INTENDED]
    outage.system.engine.components["executor"].factory = factory
    outage.start("executor")
    await outage.run(120)
    assert (outage.incident.status.phase, outage.patches) == (Phase.ESCALATED, 0)


async def test_an_interrupted_verification_keeps_the_fix_and_credits_it_only_after_the_diagnosis():
    outage = begin()
    await outage.reach(Phase.VERIFYING)
    outage.stop("diagnosis")
    await outage.reach(Phase.ESCALATED)
    assert (outage.incident.status.verification.result, outage.patches) == (CheckResult.INCONCLUSIVE, 1)
    outage.start("diagnosis")
    await outage.check_remediated()
    assert outage.pager.events.count("Escalated") == 1


async def test_a_flapping_agent_causes_three_resumptions_and_one_page():
    outage = await time_out("diagnosis")
    for _ in range(3):
        outage.start("diagnosis")
        await outage.reach(Phase.DIAGNOSING, seconds=300)
        outage.stop("diagnosis")
        await outage.reach(Phase.ESCALATED)
    outage.start("diagnosis")
    await outage.run(900)
    assert (outage.reasons.count(Reason.RESUMED), outage.incident.status.phase) == (3, Phase.ESCALATED)
    assert (outage.pager.events, outage.patches) == (["Escalated"], 0)


async def test_voters_that_leave_again_cause_no_second_page():
    outage = await time_out(*VOTERS)
    outage.start(*VOTERS)
    await outage.reach(Phase.DIAGNOSING, seconds=30)
    outage.stop(*VOTERS)
    await outage.reach(Phase.ESCALATED)
    await outage.run(10)
    assert outage.pager.events == ["Escalated"]
    outage.start(*VOTERS)
    await outage.reach(Phase.VERIFYING, seconds=90)


async def test_a_restarted_coordinator_still_resumes():
    outage = await time_out("diagnosis")
    outage.stop("coordinator")
    outage.start("diagnosis", "coordinator")
    await outage.reach(Phase.VERIFYING, seconds=30)


async def claim_and_release(outage):
    outage.edit("spec", {"claim": {"by": "ana", "at": format_time(outage.system.world.clock.now())}})
    await outage.run(5)
    outage.edit("spec", {"claim": None})


async def close(outage):
    outage.edit("spec", {"closure": {"by": "ana", "serial": 2, "at": format_time(outage.system.world.clock.now())}})


async def stop_fixes(outage):
    namespace = outage.incident.metadata.namespace
    data = {f"{namespace}.state": "Tripped", f"{namespace}.trippedBy": "ana"}
    metadata = {"name": BREAKER_CONFIG_MAP, "namespace": OPERATOR_NAMESPACE, "uid": "breaker"}
    outage.system.world.api.store.put(kinds.CONFIG_MAP, kinds.CONFIG_MAP.body(metadata=metadata, data=data))


async def begin_manual_fix(outage):
    world, target = outage.system.world, outage.incident.spec.target_ref
    deployment = world.api.store.get(kinds.DEPLOYMENT, target.namespace, target.name)
    owned = [
        rs for rs in world.api.store.scan(kinds.REPLICA_SET, target.namespace) if rs["status"].get("readyReplicas")
    ]
    healthy = next(rs for rs in owned if rs["metadata"]["ownerReferences"][0]["name"] == target.name)
    template = deployment["spec"]["template"] | {"spec": healthy["spec"]["template"]["spec"]}
    world.api.store.put(kinds.DEPLOYMENT, deployment | {"spec": deployment["spec"] | {"template": template}})


async def fix_manually(outage):
    await begin_manual_fix(outage)
    await outage.run(420)


async def store_as_earlier_release(outage):
    outage.edit("status", {"interruption": None})
    outage.start("coordinator")


async def wait_for_an_hour(outage):
    await outage.run(3600)


@pytest.mark.parametrize(
    "event",
    [claim_and_release, close, stop_fixes, begin_manual_fix, fix_manually, store_as_earlier_release, wait_for_an_hour],
)
async def test_nothing_resumes_after(event):
    outage = await time_out("diagnosis")
    await event(outage)
    outage.start("diagnosis")
    await outage.run(120)
    assert Reason.RESUMED not in outage.reasons
    assert (outage.incident.status.phase.terminal, outage.patches) == (True, 0)


@pytest.mark.parametrize("phase", ["Diagnosing", "Voting", "Executing", "Verifying"])
@pytest.mark.parametrize(
    ("kind", "params"),
    [("api-errors", {"percent": 100}), ("blind-prometheus", {"failing": "queries"})],
    ids=["api-server", "prometheus"],
)
@pytest.mark.slow
async def test_a_restart_of_a_minute_only_delays_the_fix(kind, params, phase):
    outage = begin(disruptions=(Disruption(kind, 0, params | {"phase": phase, "seconds": 60}),))
    await outage.reach(Phase.DIAGNOSING)
    await outage.check_remediated()
    assert outage.pager.pages_opened == 0
