"""The executor knows every past attempt without asking: from one reading, its own writes, and what its watch shows."""

from datetime import timedelta
from typing import Any

import pytest

from incident_commander._core.ports import Object
from incident_commander._facts.intake.naming import target_hash
from incident_commander._fixes.guards.gather import read_history
from incident_commander._fixes.guards.stored.attempts import ATTEMPTS_CONFIG_MAP
from incident_commander._processes.executor.ledger import Ledger
from incident_commander.api import kinds
from incident_commander.api.incident import Incident, StepOutcome
from incident_commander.api.names import API_VERSION, LABEL_ARCHIVED, LABEL_TARGET_HASH, OPERATOR_NAMESPACE
from incident_commander.errors import Conflict, Unavailable
from incident_rehearsal._simulator.world import World
from tests.unit.fixes.guards.scene import past
from tests.unit.processes.executor.stage import Stage

EXECUTOR = "system:serviceaccount:incident-commander:executor"


class Books:
    """Incidents of a rehearsed cluster, and the ledger about them."""

    def __init__(self) -> None:
        self.world = World(1)
        self.world.add_namespace("shop", managed=True, rollback="safe")
        self.cluster = self.world.cluster(EXECUTOR)

    def incident(self, name: str, phase: str = "Verifying", outcome: str = "Applied", **status: Any) -> Object:
        """Made, or changed."""
        if not any(o["metadata"]["name"] == name for o in self.world.api.store.scan(kinds.INCIDENT, "shop")):
            body = {"apiVersion": API_VERSION, "kind": "Incident", "metadata": {"name": name}, "spec": {}}
            self.world.apply(kinds.INCIDENT, "shop", body)
        at = self.world.clock.now().isoformat()
        attempt = past().attempt.to_json() | {"outcome": outcome, "startedAt": at, "finishedAt": at}
        attempt["steps"][0]["finishedAt"] = at
        new = {"phase": phase, "execution": {"attempts": [attempt]}, **status}
        self.world.api.change(kinds.INCIDENT, "shop", name, lambda o: {**o, "status": new}, subresource="status")
        return self.world.api.get(kinds.INCIDENT, "shop", name)

    async def ledger(self) -> Ledger:
        made = Ledger(self.cluster, self.world.clock, OPERATOR_NAMESPACE)
        await made.load()
        return made

    def requests(self) -> int:
        return len(self.world.audit.entries)


def known(ledger: Ledger) -> dict[str, tuple[str, bool]]:
    return {p.incident: (p.attempt.outcome.value, p.terminal) for p in ledger.history()}


async def test_it_is_read_once_and_then_kept_without_a_request() -> None:
    books = Books()
    books.incident("a", "Resolved")
    books.incident("b")
    ledger = await books.ledger()
    assert known(ledger) == {"shop/a": ("Applied", True), "shop/b": ("Applied", False)}
    before = books.requests()
    ledger.note(books.incident("b", "RollingBack", "Undone"))
    ledger.saw("MODIFIED", books.incident("b", "Escalated", "Undone"))
    assert known(ledger)["shop/b"] == ("Undone", True)
    assert books.requests() == before


async def test_a_reservation_counts_at_once_and_until_it_is_released() -> None:
    books = Books()
    ledger = await books.ledger()
    stored = Incident.model_validate(books.incident("a", "Executing"))
    attempt = stored.status.execution.attempts[0].model_copy(update={"outcome": StepOutcome.INTENDED})
    ledger.reserve(stored, attempt)
    assert known(ledger) == {"shop/a": ("Intended", False)}
    ledger.release(stored, attempt)
    assert known(ledger) == {}


async def test_an_old_event_of_the_watch_takes_no_reservation_away() -> None:
    books = Books()
    ledger = await books.ledger()
    old = books.incident("a", "Executing")
    stored = Incident.model_validate(old)
    ledger.reserve(stored, stored.status.execution.attempts[0])
    ledger.saw("MODIFIED", {**old, "status": {"phase": "Executing"}})
    assert known(ledger) == {"shop/a": ("Applied", False)}


@pytest.mark.parametrize("event", [None, "MODIFIED", "DELETED"])
@pytest.mark.parametrize("listed_as", ["Verifying", "Resolved"])
async def test_an_end_that_the_watch_shows_while_it_is_read_takes_no_attempt_away(
    event: str | None, listed_as: str
) -> None:
    books = Books()
    stored = books.incident("a", listed_as)
    ledger = Ledger(books.cluster, books.world.clock, OPERATOR_NAMESPACE)

    async def slowly(*_: Any, **__: Any) -> Any:
        ledger.saw(event, {**stored, "status": {**stored["status"], "phase": "Resolved"}})
        yield [stored]

    books.cluster.pages = slowly
    await ledger.load()
    assert known(ledger) == {"shop/a": ("Applied", True)}


async def test_what_guards_may_still_ask_outlasts_a_deleted_incident_and_a_restart() -> None:
    books = Books()
    books.incident("a")
    ledger = await books.ledger()
    await ledger.save()
    ledger.saw("MODIFIED", books.incident("a", "Resolved"))
    await ledger.save()
    await books.world.cluster().delete(kinds.INCIDENT, "shop", "a")
    assert known(await books.ledger()) == {"shop/a": ("Applied", True)}
    assert [p.incident for p in await read_history(books.cluster, OPERATOR_NAMESPACE)] == ["shop/a"]


async def test_nothing_is_stored_when_nothing_changed_and_a_failure_is_made_good() -> None:
    books = Books()
    books.incident("a")
    ledger = await books.ledger()
    books.world.faults.inject(lambda: Unavailable("away"), resource="configmaps", writes=True)
    await ledger.save()
    await ledger.save()
    assert (
        "shop/a" in books.world.api.get(kinds.CONFIG_MAP, OPERATOR_NAMESPACE, ATTEMPTS_CONFIG_MAP)["data"]["attempts"]
    )
    before = books.requests()
    ledger.note(books.world.api.get(kinds.INCIDENT, "shop", "a"))
    await ledger.save()
    assert books.requests() == before


async def test_what_is_archived_is_known_from_what_is_kept_and_not_listed() -> None:
    books = Books()
    stored = books.incident("a", "Resolved")
    await (await books.ledger()).save()
    stored["metadata"]["labels"] = {LABEL_ARCHIVED: "true"}
    books.world.api.store.put(kinds.INCIDENT, stored)
    assert [p.incident for p in (await books.ledger()).history()] == ["shop/a"]
    books.world.api.delete(kinds.CONFIG_MAP, OPERATOR_NAMESPACE, ATTEMPTS_CONFIG_MAP)
    assert [p.incident for p in (await books.ledger()).history()] == ["shop/a"]


async def archived_without_room(runs: int) -> Stage:
    """A certified plan whose Runbook ran so often two days ago, of which nothing is kept apart."""
    stage = Stage()
    plan = await stage.prepare()
    await stage.executor().sync_ledger()
    at = (stage.world.clock.now() - timedelta(days=2)).isoformat()
    attempt = past(runbook=plan.runbook, target_uid=plan.object.uid or "").attempt.to_json()
    for dated in (attempt, *attempt["steps"]):
        dated |= {key: at for key in ("startedAt", "finishedAt") if key in dated}
    labels = {LABEL_ARCHIVED: "true", LABEL_TARGET_HASH: target_hash(stage.target)}
    for name in map(str, range(runs)):
        meta = {"namespace": "shop", "name": name, "uid": name, "labels": labels}
        status = {"phase": "Resolved", "execution": {"attempts": [attempt]}}
        stage.world.api.store.put(kinds.INCIDENT, {"metadata": meta, "spec": {}, "status": status})
    return stage


@pytest.mark.parametrize(("runs", "writes"), [(1, 1), (2, 0)])
async def test_the_loop_guard_counts_what_only_archived_incidents_record(runs: int, writes: int) -> None:
    stage = await archived_without_room(runs)
    await stage.executor().reconcile("shop", "inc")
    assert stage.workload_writes() == writes


async def test_an_archived_incident_of_which_one_attempt_is_known_tells_of_its_others_alone() -> None:
    books, target = Books(), past().attempt.steps[0].target
    ledger = await books.ledger()
    ledger.note(books.incident("a", "Resolved", "Undone"))
    stored = books.incident("a", "Resolved")
    stored["metadata"]["labels"] = {LABEL_ARCHIVED: "true", LABEL_TARGET_HASH: target_hash(target)}
    attempts = stored["status"]["execution"]["attempts"]
    attempts.append(attempts[0] | {"id": "2"})
    books.world.api.store.put(kinds.INCIDENT, stored)
    await ledger.recall([target])
    assert {p.attempt.id: p.attempt.outcome.value for p in ledger.history()} == {"1": "Undone", "2": "Applied"}


async def test_nothing_is_written_while_archived_incidents_cannot_be_read() -> None:
    stage = await archived_without_room(0)
    executor = stage.executor()
    await executor.sync_ledger()
    stage.world.faults.inject(lambda: Unavailable("away"), verb="list", resource=kinds.INCIDENT.resource)
    with pytest.raises(Unavailable):
        await executor.reconcile("shop", "inc")
    assert stage.workload_writes() == 0


async def test_readers_list_the_incidents_where_nothing_is_kept_for_them() -> None:
    books = Books()
    books.incident("a", "Resolved")
    assert [p.incident for p in await read_history(books.cluster, OPERATOR_NAMESPACE)] == ["shop/a"]


class Pages:
    """A cluster that hands out long lists in pieces, and forgets now and then where it was."""

    def __init__(self, outcomes: dict[str, str], forgets: int = 0) -> None:
        self.outcomes, self.forgets = outcomes, forgets

    async def pages(
        self, kind: kinds.Kind, namespace: str | None = None, *, labels: str | None = None, size: int
    ) -> Any:
        for number, (name, outcome) in enumerate(self.outcomes.items()):
            if number == 1 and self.forgets:
                self.forgets -= 1
                raise Conflict("too old", status=410)
            status = {"execution": {"attempts": [past().attempt.to_json() | {"outcome": outcome}]}}
            yield [{"metadata": {"namespace": "shop", "name": name, "uid": name}, "status": status}]


async def listed(cluster: Any) -> list[str]:
    return [p.incident for p in await read_history(cluster)]


async def test_a_long_list_is_read_in_pieces_and_begun_anew_when_the_server_forgot_it() -> None:
    assert await listed(Pages({"a": "Applied", "b": "Undone"}, forgets=1)) == ["shop/a", "shop/b"]
    with pytest.raises(Unavailable):
        await listed(Pages({"a": "Applied", "b": "Undone"}, forgets=9))


async def test_what_a_newer_version_recorded_stops_nothing_but_itself() -> None:
    assert await listed(Pages({"a": "Applied", "newer": "Postponed", "b": "Applied"})) == ["shop/a", "shop/b"]
