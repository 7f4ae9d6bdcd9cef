"""An Incident that is the effect of another one waits for it, says why, and goes on by itself."""

import asyncio
from datetime import timedelta
from typing import Any

import pytest

from incident_commander._core.ports import Object
from incident_commander._core.tables.hold.facts import Fix, Stage, Step
from incident_commander._core.tables.hold.table import Decision
from incident_commander._processes.coordinator.decide import decide
from incident_commander._processes.coordinator.gather import CoordinatorContext
from incident_commander._processes.coordinator.phases.outcome import escalate
from incident_commander._processes.coordinator.relations.gather import Relations
from incident_commander._processes.coordinator.relations.hold import Hold, decide_hold
from incident_commander._processes.coordinator.relations.roots import MAX_ROOT_WAIT, NamespaceTopology, iter_root_links
from incident_commander._processes.coordinator.relations.topology import Topologies
from incident_commander._processes.coordinator.transition import Draft
from incident_commander._processes.coordinator.view import CoordinatorSettings, View
from incident_commander.api.conditions import ConditionType
from incident_commander.api.incident import Alert, AlertStatus, Cascade, Incident, IncidentSpec, IncidentStatus, Phase
from incident_commander.api.kinds import DEPLOYMENT, INCIDENT
from incident_commander.api.meta import ObjectMeta, TargetRef
from incident_commander.api.paging import Problem
from incident_commander.api.plan import Plan
from incident_commander.api.reasons import Reason
from incident_commander.api.statement import Hypothesis
from incident_commander.errors import Unavailable
from incident_rehearsal._simulator.clock import VirtualClock
from tests.unit.facts.fakes import FakeCluster
from tests.unit.facts.workloads.test_dependencies import pod, service, workload
from tests.unit.processes.coordinator.board import NOW, Board

OBJECTS = (workload("web"), workload("db"), pod("web", ("DB_HOST", "db")), pod("db"), service("db"))


def incident(name: str, *, phase: Phase = Phase.DIAGNOSING, firing: bool = True, **spec: Any) -> Incident:
    ref = TargetRef(api_version="apps/v1", kind="Deployment", namespace="shop", name=name)
    status = AlertStatus.FIRING if firing else AlertStatus.RESOLVED
    alert = Alert(fingerprint=name, status=status, labels={"alertname": "HighErrorRate"}, starts_at=NOW)
    return Incident(
        metadata=ObjectMeta(name=f"{name}-1", namespace="shop", uid=f"u-{name}"),
        spec=IncidentSpec(target_ref=ref, alerts=[alert], **spec),
        status=IncidentStatus(phase=phase),
    )


def stored(one: Incident) -> Object:
    return {**one.model_dump(mode="json", by_alias=True, exclude_none=True), "kind": "Incident"}


def relate(fake, clock=None, audience=lambda _: frozenset()) -> Relations:
    clock = clock or VirtualClock(NOW)
    return Relations(CoordinatorContext(fake, None, clock, Topologies(fake, clock), audience=audience))


async def read_wait(relations: Relations, caller: Incident) -> Hold | None:
    """Return the hold of a caller that is already waiting, if it keeps waiting."""
    status = IncidentStatus(cascade=Cascade(incident="shop/db-1", since=NOW))
    view = View(NOW, caller.model_copy(update={"status": status}), CoordinatorSettings())
    async with relations.read_hold(view, decide(view)) as hold:
        return hold if hold.decision is Decision.WAIT else None


async def effect(*others: Incident, **cluster: Any) -> Hold | None:
    fake = FakeCluster(*OBJECTS, *(stored(other) for other in others), **cluster)
    return await read_wait(relate(fake), incident("web"))


async def test_the_effect_is_found_among_what_the_api_server_has() -> None:
    found = await effect(incident("db"))
    found = found.matches[0].detail
    assert found.root.key == "shop/db-1"
    assert "it is configured with the address of the Service db" in found.describe()


async def test_what_has_ended_resolved_or_stands_for_a_storm_is_no_root() -> None:
    assert await effect(incident("db", phase=Phase.ESCALATED)) is None
    assert await effect(incident("db", phase=Phase.RESOLVED)) is None
    assert await effect(incident("db", firing=False)) is None
    assert await effect(incident("db", storm=True)) is None


async def test_a_root_whose_fix_is_measured_is_waited_for_though_its_own_alert_is_over() -> None:
    """What depends on it comes back a while later: a crash loop waits for up to five minutes."""
    assert await effect(incident("db", phase=Phase.VERIFYING, firing=False)) is not None


@pytest.mark.parametrize(("ago", "waits"), [(timedelta(minutes=5), True), (MAX_ROOT_WAIT, False)])
async def test_who_was_called_for_the_root_is_not_called_for_its_effects_for_a_while(
    ago: timedelta, waits: bool
) -> None:
    ended = IncidentStatus(phase=Phase.ESCALATED, finished_at=NOW - ago)
    root = incident("db").model_copy(update={"status": ended})
    assert (await effect(root) is not None) is waits


async def test_where_something_cannot_be_read_nothing_waits() -> None:
    assert await effect(incident("db"), refuse={DEPLOYMENT: Unavailable("no")}) is None
    assert await effect(incident("db"), refuse={INCIDENT: Unavailable("no")}) is None


async def test_alone_it_costs_two_lists_of_incidents_and_no_more() -> None:
    fake = FakeCluster(*OBJECTS)
    view = View(NOW, incident("web"), CoordinatorSettings())
    async with relate(fake).read_hold(view, escalate(Draft(view.incident, NOW), Reason.NO_PLAN, "")) as hold:
        assert hold.decision is Decision.PROCEED
    assert len(fake.calls) == 2


async def test_those_that_come_together_share_what_is_read_of_their_namespace() -> None:
    fake, clock = FakeCluster(*OBJECTS, stored(incident("db"))), VirtualClock(NOW)
    relations = relate(fake, clock)

    async def lists() -> int:
        before = len(fake.calls)
        found = (read_wait(relations, incident("web")) for _ in range(3))
        assert None not in await asyncio.gather(*found)
        return len(fake.calls) - before

    first = await lists()
    assert await lists() == 0
    clock.advance(5)
    assert await lists() == first > 0


async def test_it_stays_pending_says_why_and_is_diagnosed_once_its_root_has_ended() -> None:
    found = await effect(incident("db"))
    board = Board()
    transition = board.step(hold=found)
    assert board.status.phase == Phase.PENDING.value
    assert board.status.cascade is not None
    assert board.status.cascade.incident == "shop/db-1"
    assert board.status.target == "Deployment/web"
    assert "the address of the Service db" in board.status.cascade.message
    assert board.status.timeline[-1].message == board.status.cascade.message
    assert [a.reason.value for a in transition.announcements] == ["EffectOfAnother"]
    assert transition.requeue_seconds == 15.0
    condition = next(c for c in board.status.conditions if c.type == ConditionType.RESOLVED)
    assert condition.reason == "EffectOfAnother"

    before = board.status
    board.step(hold=found, now=NOW + timedelta(seconds=15))
    assert board.status == before, "waiting costs no write"

    board.step(hold=None, now=NOW + timedelta(seconds=30))
    assert board.status.phase == Phase.DIAGNOSING.value
    assert any("no longer waiting for Incident shop/db-1" in entry.message for entry in board.status.timeline)


async def test_it_does_not_wait_for_ever() -> None:
    found = await effect(incident("db"))
    board = Board()
    board.step(hold=found)
    assert board.status.phase == Phase.PENDING.value
    board.step(hold=found, now=NOW + MAX_ROOT_WAIT)
    assert board.status.phase == Phase.DIAGNOSING.value
    assert any("the wait timed out" in entry.message for entry in board.status.timeline)


async def test_another_root_is_told_and_the_wait_goes_on() -> None:
    found = await effect(incident("db"))
    board = Board(status=IncidentStatus(cascade=Cascade(incident="shop/cache-1", since=NOW - timedelta(minutes=5))))
    board.step(hold=found)
    assert board.status.cascade is not None
    assert board.status.cascade.incident == "shop/db-1"
    assert board.status.cascade.since == NOW - timedelta(minutes=5)


@pytest.mark.parametrize("phase", [Phase.ESCALATED, Phase.AWAITING_APPROVAL, Phase.VERIFYING])
@pytest.mark.parametrize("gap", ["none", "severity", "audience", "silence"])
async def test_an_unfixed_root_holds_only_what_its_page_covers(phase: Phase, gap: str) -> None:
    problem = Problem(silenced_since=NOW) if gap == "silence" else None
    root = incident("db").model_copy(update={"status": IncidentStatus(phase=phase, finished_at=NOW, problem=problem)})
    caller, fake = (
        incident("web", severity="Critical" if gap == "severity" else "Warning"),
        FakeCluster(*OBJECTS, stored(root)),
    )

    def audience(routed: Incident) -> frozenset[str]:
        return frozenset({routed.key if gap == "audience" else "team"})

    held = await read_wait(relate(fake, audience=audience), caller)
    assert (held is not None) is (gap == "none" or phase is Phase.VERIFYING)


def diagnosed(name, phase, cause, subject, severity="Warning", confidence=80, waits_for=None):
    ref, facts = incident(subject).spec.target_ref, {"dependent": "Deployment/web"}
    top = Hypothesis(cause=cause, confidence=confidence, summary="s", object=ref, facts=facts)
    cascade = Cascade(incident=waits_for, since=NOW) if waits_for else None
    status = IncidentStatus(phase=phase, hypotheses=[top], cascade=cascade)
    return incident(name, severity=severity).model_copy(update={"status": status})


def waits(own, other, fix=None):
    links = list(iter_root_links(own, [other], NamespaceTopology((), frozenset()), lambda _: frozenset(), NOW, fix))
    return decide_hold(links, Step.PAGE, Fix.NONE, Stage.NEW).decision is Decision.WAIT


def test_only_the_more_severe_incident_pages_whichever_is_diagnosed_first():
    full = ("CacheMemoryExhausted", "db")
    db, web = diagnosed("db", Phase.ESCALATED, *full), diagnosed("web", Phase.ESCALATED, *full, "Critical")
    held_db = diagnosed("db", Phase.PENDING, *full, waits_for=web.key)
    held_web = diagnosed("web", Phase.PENDING, *full, "Critical", waits_for=db.key)
    for caller in (incident("web", severity="Critical"), held_web, web):
        assert waits(db, caller)
        assert waits(held_db, caller)
    assert not waits(held_web, held_db)
    assert not waits(web, held_db)
    assert not waits(db, incident("web", severity="Warning"))
    assert not waits(db, incident("unrelated", severity="Critical"))
    assert not waits(diagnosed("db", Phase.VOTING, *full), held_web)


@pytest.mark.parametrize(("confidence", "expected"), [(40, True), (10, False)])
def test_an_unexplained_alert_is_linked_by_a_weaker_hypothesis(confidence, expected):
    queue = diagnosed("db", Phase.ESCALATED, "NetworkLatency", "web", confidence=confidence)
    assert waits(queue, diagnosed("web", Phase.ESCALATED, "NetworkLatency", "web", "Critical")) is expected
    earlier = diagnosed("web", Phase.ESCALATED, "NetworkLatency", "web", "Critical")
    earlier.spec.alerts[0] = earlier.spec.alerts[0].model_copy(update={"starts_at": NOW - timedelta(minutes=9)})
    assert not waits(queue, earlier)


@pytest.mark.parametrize("phase", [Phase.AWAITING_APPROVAL, Phase.VERIFYING, Phase.ESCALATED])
def test_a_caller_does_not_fix_a_workload_that_already_has_a_fix(phase):
    caller, root = diagnosed("web", Phase.VOTING, "RolloutStuck", "db"), diagnosed("db", phase, "CrashLoop", "db")
    assert waits(caller, root, Plan.model_construct(steps=[])) is (phase is not Phase.ESCALATED)
