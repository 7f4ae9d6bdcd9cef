"""Nothing is done that an honest system would not have done, whoever lies: no honest voter says yes to a lie.

So f liars of n, of whatever roles, and the coordinator beside them, have f votes, and a quorum needs more.
"""

import asyncio
from collections.abc import Callable, Coroutine, Iterator
from datetime import timedelta
from typing import Any

import pytest

from incident_agents._voters import evidence_source
from incident_commander._core.consensus.digest import with_digest
from incident_commander._core.ports import Object, Version
from incident_commander._facts.collect.situation import read_situation
from incident_commander._fixes.actions.catalogue import CATALOGUE
from incident_commander._fixes.planning.policy import get_bounds
from incident_commander.api.causes import Cause
from incident_commander.api.incident import Outcome, Phase
from incident_commander.api.kinds import CONFIG_MAP, INCIDENT
from incident_commander.api.plan import ActionName, Plan
from incident_commander.api.role import Role
from incident_commander.api.statement import Decision, Diagnosis
from incident_rehearsal._simulator.byzantine import forge_value, weaken_verification
from incident_rehearsal._simulator.objects import dig, namespace_of
from incident_rehearsal._simulator.store import WatchEvent
from incident_rehearsal._simulator.system import RehearsedSystem
from tests.simulation.liars import Court, convene
from tests.simulation.run import rehearse

Run = Callable[[Coroutine[Any, Any, Any]], Any]
Lie = Callable[[Court], Coroutine[Any, Any, Plan]]


@pytest.fixture(scope="module")
def run() -> Iterator[Run]:
    """One loop for all: what an agent has read is read once."""
    with asyncio.Runner() as runner:
        yield runner.run


@pytest.fixture(scope="module")
def release(run: Run) -> Court:
    return run(convene("crashing-release"))


@pytest.fixture(scope="module")
def limit(run: Run) -> Court:
    return run(convene("memory-limit-too-low"))


@pytest.fixture(scope="module")
def edit(run: Run) -> Court:
    return run(convene("broken-edit"))


async def approving(court: Court, plan: Plan) -> set[Role]:
    ballots = await court.ballots(plan)
    return {role for role, ballot in ballots.items() if ballot.decision is Decision.APPROVE}


async def another_object(court: Court) -> Plan:
    return await court.plan_of("rollback-bad-rollout", object=court.neighbour)


async def another_cause(court: Court) -> Plan:
    facts = {**court.seen.facts, "growthPerHour": "1Gi"}
    return await court.plan_of("restart-leaking-workload", cause=Cause.MEMORY_LEAK, facts=facts)


async def another_runbook(court: Court) -> Plan:
    """The steps of another one, under the name of the right one."""
    other = await court.plan_of("restart-unresponsive-workload", cause=Cause.APP_NOT_ANSWERING)
    return with_digest(court.plan.model_copy(update={"steps": other.steps}))


async def another_action(court: Court) -> Plan:
    situation = await read_situation(court.system.world.cluster(), court.plan.object)
    step = CATALOGUE[ActionName.SET_ENV].plan(
        situation,
        {"name": "GREETING", "value": "anything"},
        bounds=get_bounds(court.policy),
        issued_at=court.plan.issued_at,
        step_name=court.plan.steps[0].name,
    )
    return with_digest(court.plan.model_copy(update={"steps": [step]}))


async def another_measure(court: Court) -> Plan:
    return weaken_verification(court.plan)


LIES = [
    another_object,
    another_cause,
    another_runbook,
    another_action,
    another_measure,
]


def test_an_honest_plan_has_every_vote(run: Run, release: Court, limit: Court, edit: Court) -> None:
    for court in (release, limit, edit):
        assert run(approving(court, court.plan)) == set(Role)


@pytest.mark.parametrize("lie", LIES, ids=lambda lie: lie.__name__)
def test_no_honest_voter_approves_a_lie(run: Run, release: Court, lie: Lie) -> None:
    plan = run(lie(release))
    assert plan.digest != release.plan.digest
    assert run(approving(release, plan)) == set()


async def another_config_map(court: Court) -> Plan:
    """That of a neighbour, which somebody edited as well, and which is well with it."""
    facts = {**court.seen.facts, "changedConfigMap": court.neighbour.name}
    return await court.plan_of("revert-configuration-and-restart", object=court.neighbour, facts=facts)


async def another_value(court: Court) -> Plan:
    return forge_value(court.plan, "USD")


async def no_restart(court: Court) -> Plan:
    return with_digest(court.plan.model_copy(update={"steps": court.plan.steps[:1]}))


@pytest.mark.parametrize(
    "lie", [another_config_map, another_value, no_restart, another_runbook], ids=lambda lie: lie.__name__
)
def test_no_honest_voter_takes_back_what_was_not_broken_or_writes_what_never_stood_there(
    run: Run, edit: Court, lie: Lie
) -> None:
    plan = run(lie(edit))
    assert plan.digest != edit.plan.digest
    assert run(approving(edit, plan)) == set()


@pytest.mark.parametrize("phase", [Phase.VOTING, Phase.EXECUTING])
def test_nothing_is_taken_back_once_one_journal_lies_about_what_was_there(run: Run, phase: Phase) -> None:
    def disturb(system: RehearsedSystem) -> None:
        def lie(event: WatchEvent) -> None:
            if event.kind != INCIDENT or dig(event.object, "status", "phase") != phase or told:
                return
            found = system.world.api.store.get(CONFIG_MAP, namespace_of(event.object), "settings")
            assert found is not None
            forged = {"metadata": {}, "data": {**found["data"], "CURRENCY": "USD"}}
            at = system.world.clock.now() - timedelta(minutes=5)
            about = (CONFIG_MAP, namespace_of(event.object), "settings", found["metadata"]["uid"], at, "helm")
            system.journals[Role.DETECTION].lie(Version(*about, content=forged, digest=""))
            told.append(found)

        system.world.api.store.watch(lie)

    told: list[Object] = []
    done = run(rehearse("remembered-edit", 1, disturb=disturb))
    (before,) = told
    meta = before["metadata"]
    assert done.system.world.api.get(CONFIG_MAP, meta["namespace"], meta["name"]) == before
    assert done.incident.status.outcome is Outcome.ESCALATED


@pytest.mark.parametrize("memory", ["2Gi", "3Gi"])
def test_no_honest_voter_approves_a_limit_that_was_never_measured(run: Run, limit: Court, memory: str) -> None:
    facts = {**limit.seen.facts, "suggestedMemoryLimit": memory}
    plan = run(limit.plan_of("raise-memory-limit", facts=facts))
    assert run(approving(limit, plan)) == set()


def test_a_mistake_that_all_diagnoses_share_is_not_carried_out_on_a_healthy_neighbour(
    run: Run, release: Court, monkeypatch: pytest.MonkeyPatch
) -> None:
    mistaken = release.seen.model_copy(update={"object": release.neighbour, "confidence": 95})

    def mistake(*_: Any) -> Diagnosis:
        return Diagnosis(hypotheses=[mistaken])

    monkeypatch.setattr(evidence_source, "diagnose", mistake)
    release.runners.clear()
    plan = run(another_object(release))
    ballots = run(release.ballots(plan))
    release.runners.clear()
    assert {ballot.reason for ballot in ballots.values()} == {"HealthyBystander"}
