"""What is long over for everybody is archived; whatever somebody may still ask for is not, or no longer."""

from datetime import timedelta
from typing import Any

import pytest

from incident_commander._core.ports import Object
from incident_commander._facts.intake.naming import target_hash
from incident_commander._processes.coordinator import retention
from incident_commander._processes.coordinator.archiving import needed_change
from incident_commander._processes.coordinator.reconciler import Coordinator
from incident_commander._processes.coordinator.retention import Retention, Rule, to_deletion_candidate
from incident_commander._processes.runtime.predicates import undo_interest
from incident_commander.api import kinds
from incident_commander.api.incident import AlertStatus
from incident_commander.api.meta import TargetRef
from incident_commander.api.names import LABEL_ARCHIVED, LABEL_RESTORED, LABEL_TARGET_HASH, NOT_ARCHIVED
from incident_commander.errors import Forbidden
from incident_rehearsal._simulator.world import World
from tests.unit.cli.stage import applied
from tests.unit.core.consensus.council import NOW

HOUR = timedelta(hours=1)
ARCHIVED = {LABEL_ARCHIVED: "true"}


def incident(name: str = "a", *, age: timedelta = 2 * HOUR, alert: Object | None = None, **changes: Any) -> Object:
    told = {"fingerprint": "f", "startsAt": (NOW - 9 * HOUR).isoformat(), "status": AlertStatus.RESOLVED.value}
    status = {"phase": "Closed", "finishedAt": (NOW - age).isoformat(), **changes.pop("status", {})}
    spec = {"alerts": [told | (alert or {})], **changes.pop("spec", {})}
    meta = {"namespace": "shop", "name": name, "uid": f"uid-{name}", "resourceVersion": "7", **changes}
    return {"metadata": meta, "spec": spec, "status": status}


def acted(outcome: str, **changes: Any) -> Object:
    execution = applied().to_json()
    execution["attempts"][-1]["outcome"] = outcome
    return incident(status={"phase": "Resolved", "execution": execution}, **changes)


STORED = {("uid-a", applied().attempts[0].id)}
FIRING: Object = {"status": AlertStatus.FIRING.value}


def archived(found: Object, stored: set[tuple[str, str]] = STORED) -> bool | None:
    """What the label is to become; None: it is right."""
    change = needed_change(found, stored, undo_interest, NOW)
    return None if change is None else change.archived


def test_what_was_made_again_from_the_audit_record_keeps_its_label_though_it_ended_a_moment_ago() -> None:
    restored = {LABEL_RESTORED: "uid-of-another-cluster"}
    assert archived(incident(age=timedelta(minutes=1), labels=restored | ARCHIVED)) is None
    assert archived(incident(age=timedelta(minutes=1), labels=restored)) is True


@pytest.mark.parametrize(
    "over",
    [
        incident(),
        incident(spec={"alerts": []}),
        incident(labels={"incidentcommander.io/keep": "true"}),
        incident(alert=FIRING, status={"phase": "Resolved"}),
        incident(status={"phase": "Escalated"}),
        acted("Applied"),
        acted("Undone", spec={"undo": {"planDigest": "d"}}),
    ],
    ids=["closed", "without alerts", "pinned", "healed", "escalated", "acted", "undone"],
)
def test_what_is_over_for_everybody_is_archived_once(over: Object) -> None:
    assert archived(over) is True
    over["metadata"]["labels"] = over["metadata"].get("labels", {}) | ARCHIVED
    assert archived(over) is None


@pytest.mark.parametrize(
    "asked_for",
    [
        incident(age=HOUR / 2),
        incident(alert={"endsAt": (NOW - HOUR / 2).isoformat()}),
        incident(status={"phase": "Voting"}),
        incident(status={"phase": "SomethingNewer"}),
        incident(alert=FIRING, status={"phase": "Escalated"}),
        incident(spec={"omittedAlerts": 3}, status={"phase": "Escalated"}),
        acted("Applied", spec={"undo": {"planDigest": "d"}}),
        acted("Undoing"),
    ],
    ids=["just ended", "just resolved", "open", "not known", "with people", "a storm", "undo wanted", "half undone"],
)
def test_what_somebody_may_still_ask_for_is_not_archived_or_no_longer(asked_for: Object) -> None:
    assert archived(asked_for) is None
    asked_for["metadata"]["labels"] = dict(ARCHIVED)
    assert archived(asked_for) is False


def test_what_guards_ask_of_it_is_stored_apart_first() -> None:
    assert archived(acted("Applied"), set()) is None


@pytest.mark.parametrize(
    ("status", "hours", "expected"),
    [
        ({"phase": "Escalated"}, 3, None),
        ({"phase": "Closed", "outcome": "Rejected"}, 3, None),
        ({"phase": "Escalated"}, 25, True),
        ({"phase": "Closed", "outcome": "SelfHealed"}, 3, True),
    ],
)
def test_a_prediction_is_watched_for_a_day_because_its_change_may_become_due(status, hours, expected) -> None:
    spec = {"alerts": [], "predicted": True, "prediction": {"resource": "memory", "labels": {"pod": "web-0"}}}
    assert archived(incident(age=hours * HOUR, status=status, spec=spec)) is expected


def filed(incident: Object, target: TargetRef) -> Object:
    incident["metadata"]["labels"] = {LABEL_TARGET_HASH: target_hash(target)}
    return incident


def test_an_old_attempt_without_room_apart_is_archived_where_the_executor_finds_it_by_its_target() -> None:
    written = applied().attempts[0].steps[0].target

    def is_archived(found: Object, after: timedelta = 25 * HOUR) -> bool:
        assert to_deletion_candidate(found, (), NOW + after) is None, "it is the only record, and is not deleted"
        return needed_change(found, (), undo_interest, NOW + after) is not None

    assert is_archived(filed(acted("Applied"), written))
    assert not is_archived(filed(acted("Applied"), written), 23 * HOUR)
    assert not is_archived(filed(acted("Applied"), written.model_copy(update={"name": "its-caller"})))
    assert not is_archived(filed(acted("Applied", namespace="incident-commander"), written))
    assert not is_archived(acted("Applied"))


def names(world: World, labels: str) -> list[str]:
    return [found["metadata"]["name"] for found in world.api.list(kinds.INCIDENT, None, labels, None)]


async def test_a_sweep_archives_in_small_parts_and_first_brings_back_what_is_wanted(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(retention, "MAX_BATCH_SIZE", 2)
    world = World(1)
    finished = (world.clock.now() - 2 * HOUR).isoformat()
    for n in range(3):
        world.api.store.put(kinds.INCIDENT, incident(f"i{n}", status={"finishedAt": finished}))
    world.api.store.put(kinds.INCIDENT, incident("open", labels=dict(ARCHIVED), status={"phase": "RollingBack"}))
    sweeper = Retention(world.cluster(), world.clock, Rule(), "incident-commander", undo_interest)
    assert await sweeper.sweep() == retention.MORE_SECONDS
    assert names(world, NOT_ARCHIVED) == ["i1", "i2", "open"]
    changed = world.api.get(kinds.INCIDENT, "shop", "i1")
    world.api.store.put(kinds.INCIDENT, changed)  # somebody writes to it meanwhile: it is judged anew the next time
    assert await sweeper.sweep() == retention.SWEEP_SECONDS
    assert names(world, NOT_ARCHIVED) == ["i1", "open"]
    await sweeper.sweep()
    assert names(world, NOT_ARCHIVED) == ["open"]


async def test_without_the_right_to_label_old_incidents_are_deleted_all_the_same() -> None:
    world = World(1)
    for n in range(3):
        finished = (world.clock.now() - (n + 1) * 24 * HOUR).isoformat()
        world.api.store.put(kinds.INCIDENT, incident(f"i{n}", status={"finishedAt": finished}))
    cluster = world.cluster()

    async def patch(*_: Any, **__: Any) -> Object:
        raise Forbidden("no")

    cluster.patch = patch  # type: ignore[method-assign]
    sweeper = Retention(cluster, world.clock, Rule(days=0, count=2), "incident-commander")
    assert await sweeper.sweep() == retention.SWEEP_SECONDS
    assert names(world, "") == ["i0", "i1"]


async def test_an_archived_incident_that_goes_on_is_brought_back_before_anything_is_done() -> None:
    world = World(1)
    body = {"metadata": {"namespace": "shop", "name": "a", "uid": "a", "labels": dict(ARCHIVED)}, "spec": {}}
    queued = {"timeline": [{"at": NOW.isoformat(), "actor": "coordinator", "reason": "EffectOfAnother", "serial": 1}]}
    world.api.store.put(kinds.INCIDENT, body | {"status": queued})
    coordinator = Coordinator(cluster=world.cluster(), metrics=None, clock=world.clock)
    assert await coordinator.reconcile("shop", "a") == 0.0
    stored = world.api.get(kinds.INCIDENT, "shop", "a")
    assert names(world, NOT_ARCHIVED) == ["a"]
    assert stored["status"] == queued
    await coordinator.reconcile("shop", "a")
    assert world.api.get(kinds.INCIDENT, "shop", "a")["status"]["phase"]
