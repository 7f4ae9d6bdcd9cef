"""A read that fails, is slow or never satisfies the decision causes no write and blocks no other Incident."""

from contextlib import asynccontextmanager
from dataclasses import replace
from datetime import timedelta
from unittest.mock import AsyncMock, Mock

import pytest

from incident_commander._core.tables.hold.facts import Step
from incident_commander._core.tables.hold.table import Decision
from incident_commander._core.tables.verdict.facts import Attribution
from incident_commander._facts.metrics.service.comparison import Trend
from incident_commander._fixes.verification.credit.steps import ServiceStep
from incident_commander._processes.coordinator import reconciler
from incident_commander._processes.coordinator.relations.gather import Relations
from incident_commander._processes.coordinator.relations.hold import Hold
from incident_commander._processes.coordinator.relations.intent import Intent
from incident_commander._processes.coordinator.snapshot.reads import Read
from incident_commander._processes.coordinator.transition import Draft
from incident_commander._processes.coordinator.verification.timeline import read_surroundings
from incident_commander.api import kinds
from incident_commander.api.incident import Attempt, StepOutcome, Verification
from incident_commander.errors import Forbidden, Unavailable
from tests.unit.processes.coordinator.board import NOW, TARGET, a_plan
from tests.unit.processes.coordinator.test_gather import Noon, Stored
from tests.unit.processes.coordinator.test_shared_cause import VIEW


@pytest.mark.parametrize(
    ("failing_kind", "journal_error", "attribution"),
    [
        (None, None, Attribution.THIS_FIX),
        (None, Forbidden("no journal"), Attribution.THIS_FIX),
        (kinds.REPLICA_SET, None, Attribution.DOUBTFUL),
        (None, Unavailable("timeout"), Attribution.DOUBTFUL),
    ],
)
async def test_a_fix_is_not_blamed_while_other_changes_are_unread(failing_kind, journal_error, attribution):
    async def list_objects(kind, *_, **__):
        if kind == failing_kind:
            raise Unavailable("timeout")
        return []

    at = NOW - timedelta(minutes=2)
    history = Mock(spec=["since"], since=AsyncMock(return_value=[], side_effect=journal_error))
    attempt = Attempt(id="1-x", round=1, plan_digest="sha256:x", started_at=at, outcome=StepOutcome.APPLIED)
    record = Verification(attempt_id=attempt.id, started_at=at, deadline=NOW)
    around = await read_surroundings(Mock(list=list_objects), history, Noon(), TARGET, a_plan(), attempt, record)
    step = ServiceStep(str(TARGET), Trend.WORSE, (at.timestamp(), at.timestamp() + 30))
    assert around.timeline.attribute_step(step).attribution is attribution


@pytest.mark.parametrize(
    ("step", "decision"),
    [(Step.WRITE, Decision.AWAIT_PEERS), (Step.OFFER, Decision.PROCEED), (Step.PAGE, Decision.PROCEED)],
)
async def test_only_an_automatic_fix_waits_for_the_namespaces_incidents(step, decision, monkeypatch):
    monkeypatch.setattr(Relations, "_list", AsyncMock(side_effect=Unavailable("timeout")))
    hold = await Relations(Mock(clock=Noon()))._derive(Intent(VIEW, VIEW.incident, step), None)
    assert hold.decision is decision


def build_coordinator(monkeypatch, find_missing):
    decisions = iter(range(10))

    def decide(view):
        assert next(decisions, None) is not None, "the loop does not end"
        return replace(Draft(view.incident, NOW).build(), lacks=find_missing(view))

    monkeypatch.setattr(reconciler, "decide", decide)
    coordinator = reconciler.Coordinator(
        cluster=Stored(incidents=[VIEW.incident.to_json()]), metrics=None, clock=Noon()
    )
    monkeypatch.setattr(coordinator, "_gather_view", AsyncMock(return_value=VIEW))
    return coordinator


async def test_a_read_that_is_requested_twice_is_an_error(monkeypatch):
    with pytest.raises(RuntimeError, match="still lacks PODS"):
        await build_coordinator(monkeypatch, lambda _: Read.PODS).reconcile("shop", "c")


async def test_the_locks_cover_the_stored_decision_but_no_other_read(monkeypatch):
    events = []

    @asynccontextmanager
    async def read_hold(*_):
        events.append("lock")
        yield Hold(Step.PAGE)
        events.append("unlock")

    async def recheck_health(_, view):
        events.append("read")
        return replace(view, is_final_check=True)

    coordinator = build_coordinator(
        monkeypatch, lambda view: Read.HOLD if view.hold is None else None if view.is_final_check else Read.FINAL_CHECK
    )
    monkeypatch.setattr(Relations, "read_hold", read_hold)
    monkeypatch.setattr(reconciler, "recheck_health", recheck_health)
    monkeypatch.setattr(coordinator, "store", AsyncMock(side_effect=lambda *_: events.append("store")))
    await coordinator.reconcile("shop", "c")
    assert events == ["lock", "unlock", "read", "lock", "store", "unlock"]
