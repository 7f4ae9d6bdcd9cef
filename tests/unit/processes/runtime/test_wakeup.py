"""Which changes of an Incident wake whom."""

import copy
from typing import Any

import pytest

from incident_commander._processes.runtime.predicates import (
    ChangeFilter,
    agent_interest,
    coordinator_interest,
    execution_interest,
    executor_interest,
    undo_interest,
)
from incident_commander._processes.runtime.watcher import MAX_CACHED_EVENTS, Subscriber
from incident_commander._processes.runtime.workqueue import Key, WorkQueue
from incident_commander.api.incident import Phase, StepOutcome
from incident_commander.api.names import LABEL_ARCHIVED

DIAGNOSING = frozenset({Phase.DIAGNOSING})


def incident(phase: str | None = "Diagnosing", **status: Any) -> dict[str, Any]:
    return {
        "metadata": {"namespace": "shop", "name": "x", "uid": "u1", "annotations": {}},
        "spec": {"alerts": []},
        "status": {"phase": phase, "planningSerial": 1, **status},
    }


def with_alerts(body: dict[str, Any], *alerts: tuple[str, str]) -> dict[str, Any]:
    listed = [
        {"labels": {"alertname": name, "pod": f"p{n}"}, "status": status} for n, (name, status) in enumerate(alerts)
    ]
    return {**body, "spec": {**body["spec"], "alerts": listed}}


def with_annotation(body: dict[str, Any], key: str, value: str = "{}") -> dict[str, Any]:
    changed = copy.deepcopy(body)
    changed["metadata"]["annotations"][f"incidentcommander.io/{key}"] = value
    return changed


class TestCoordinator:
    def test_hears_a_new_incident(self) -> None:
        assert ChangeFilter(coordinator_interest).detect_change({**incident(None), "status": {}})

    def test_hears_every_word_of_an_agent_once(self) -> None:
        memory = ChangeFilter(coordinator_interest)
        memory.detect_change(incident())
        spoken = with_annotation(incident(), "detection-statement")
        assert memory.detect_change(spoken)
        assert not memory.detect_change(spoken)

    def test_hears_what_the_executor_recorded_and_what_a_person_approved(self) -> None:
        memory = ChangeFilter(coordinator_interest)
        memory.detect_change(incident("Executing"))
        assert memory.detect_change(incident("Executing", execution={"attempts": [{"outcome": "Applied"}]}))
        approved = incident("AwaitingApproval")
        memory.detect_change(approved)
        assert memory.detect_change({**approved, "spec": {"approval": {"decision": "Approve"}}})

    def test_hears_that_all_alerts_are_over_but_not_of_each_that_joins_or_is_counted(self) -> None:
        memory = ChangeFilter(coordinator_interest)
        memory.detect_change(with_alerts(incident(), ("Down", "firing")))
        more = with_alerts(incident(), ("Down", "firing"), ("Slow", "firing"))
        assert not memory.detect_change(more)
        counted = with_annotation({**more, "spec": {**more["spec"], "omittedAlerts": 7}}, "omitted-alerts")
        assert not memory.detect_change(counted)
        assert memory.detect_change(with_alerts(incident(), ("Down", "resolved"), ("Slow", "resolved")))

    def test_does_not_hear_its_own_message(self) -> None:
        memory = ChangeFilter(coordinator_interest)
        memory.detect_change(incident())
        assert not memory.detect_change(incident(message="gathering evidence"))

    def test_is_done_with_what_has_ended_unless_a_person_wants_it_undone(self) -> None:
        ended = incident("Resolved")
        assert coordinator_interest(ended) is None
        ended["spec"]["undo"] = {"planDigest": "sha256:0"}
        assert coordinator_interest(ended) is not None

    def test_hears_that_what_was_handed_to_people_may_be_well_by_itself(self) -> None:
        firing = with_alerts(incident("Escalated"), ("Down", "firing"))
        assert coordinator_interest(firing) is None
        over = with_alerts(incident("Escalated"), ("Down", "resolved"))
        assert coordinator_interest(over) is not None
        over["metadata"]["labels"] = {LABEL_ARCHIVED: "true"}
        assert coordinator_interest(over) is None, "it stayed ill for long: nobody looks any more"
        acted = with_alerts(incident("Escalated", execution={"attempts": [{"id": "1"}]}), ("Down", "resolved"))
        assert coordinator_interest(acted) is None
        for outcome in (StepOutcome.REFUSED, StepOutcome.NO_OP):
            acted["status"]["execution"]["attempts"][0]["outcome"] = outcome.value
            assert coordinator_interest(acted) is not None, "nothing was written"

    def test_hears_that_an_alert_has_come_back_while_people_have_it(self) -> None:
        with_people = with_alerts(incident("Escalated", finishedAt="2026-01-01T12:00:00Z"), ("Down", "firing"))
        for starts, hears in (("2026-01-01T11:59:00Z", False), ("2026-01-01T12:09:00.5Z", True)):
            with_people["spec"]["alerts"][0]["startsAt"] = starts
            assert (coordinator_interest(with_people) is not None) is hears


class TestExecutor:
    @pytest.mark.parametrize("phase", ["Pending", "Diagnosing", "Voting", "Verifying"])
    def test_is_not_concerned_before_and_after(self, phase: str) -> None:
        assert executor_interest(incident(phase)) is None

    @pytest.mark.parametrize("phase", ["Executing", "RollingBack"])
    def test_is_concerned_when_something_is_to_be_done(self, phase: str) -> None:
        assert executor_interest(incident(phase)) is not None

    def test_hears_the_next_round(self) -> None:
        memory = ChangeFilter(executor_interest)
        memory.detect_change(incident("Executing", consensus={"round": 1, "planDigest": "a"}))
        assert memory.detect_change(incident("Executing", consensus={"round": 2, "planDigest": "b"}))

    def test_looks_at_an_ended_incident_that_it_had_acted_on(self) -> None:
        assert executor_interest(incident("Closed", execution={"attempts": [{"id": "1"}]})) is not None
        assert executor_interest(incident("Closed")) is None

    def test_fixes_and_undos_wake_workers_of_their_own(self) -> None:
        for phase, who in (("Executing", execution_interest), ("RollingBack", undo_interest)):
            concerned = [i for i in (execution_interest, undo_interest) if i(incident(phase)) is not None]
            assert concerned == [who]

    @pytest.mark.parametrize("outcome", list(StepOutcome))
    def test_what_ended_costs_nothing_unless_something_is_left_of_it(self, outcome: StepOutcome) -> None:
        ended = incident("Escalated", execution={"attempts": [{"outcome": outcome.value}]})
        left = outcome in (StepOutcome.INTENDED, StepOutcome.UNDOING)
        assert (undo_interest(ended) is not None) is left
        ended["status"]["conditions"] = [{"type": "Resolved", "reason": "UndoFailed"}]
        assert (undo_interest(ended) is not None) is (left or outcome is StepOutcome.APPLIED)


class TestAgents:
    def test_hear_of_a_measurement_when_they_are_asked_for_the_cause(self) -> None:
        interest = agent_interest("diagnosis", "diagnosis", DIAGNOSING | {Phase.VERIFYING})
        health = {"name": "WorkloadHealthy", "result": "Pass"}
        assert interest(incident("Verifying", verification={"checks": [health]})) is None
        asked = {"name": "CauseGone", "result": "Inconclusive"}
        assert interest(incident("Verifying", verification={"checks": [health, asked]})) is not None

    def test_are_woken_by_a_new_round(self) -> None:
        memory = ChangeFilter(agent_interest("detection", "detection", DIAGNOSING))
        memory.detect_change(incident("Voting", consensus={"round": 1, "planDigest": "a"}))
        assert memory.detect_change(incident("Voting", consensus={"round": 2, "planDigest": "b"}))

    def test_are_not_woken_by_the_words_of_others(self) -> None:
        memory = ChangeFilter(agent_interest("detection", "detection", DIAGNOSING))
        memory.detect_change(incident())
        assert not memory.detect_change(with_annotation(incident(), "diagnosis-statement"))

    def test_are_woken_by_another_kind_of_alert_and_not_by_one_more_of_the_same(self) -> None:
        memory = ChangeFilter(agent_interest("detection", "detection", DIAGNOSING))
        memory.detect_change(with_alerts(incident(), ("Down", "firing")))
        assert not memory.detect_change(with_alerts(incident(), ("Down", "firing"), ("Down", "firing")))
        assert memory.detect_change(with_alerts(incident(), ("Down", "firing"), ("Slow", "firing")))
        assert memory.detect_change(with_alerts(incident(), ("Down", "resolved"), ("Slow", "firing")))

    def test_notice_when_their_own_word_was_taken_away(self) -> None:
        memory = ChangeFilter(agent_interest("detection", "detection", DIAGNOSING))
        memory.detect_change(with_annotation(incident(), "detection-statement"))
        assert memory.detect_change(incident())

    @pytest.mark.parametrize("role", ["detection", "resolution"])
    def test_are_not_woken_by_what_they_said_themselves(self, role: str) -> None:
        memory = ChangeFilter(agent_interest(role, role, DIAGNOSING))
        memory.detect_change(incident())
        spoken = with_annotation(incident(), f"{role}-statement")
        assert not memory.detect_change(spoken)
        assert memory.detect_change(incident()), "it was taken away"
        memory.detect_change(incident("Voting"))
        assert not memory.detect_change(with_annotation(incident("Voting"), f"{role}-vote"))

    def test_resolution_is_woken_by_a_diagnosis(self) -> None:
        memory = ChangeFilter(agent_interest("resolution", "resolution", DIAGNOSING))
        memory.detect_change(incident())
        assert memory.detect_change(with_annotation(incident(), "diagnosis-statement"))

    def test_resolution_is_not_woken_by_what_is_said_beside_the_votes(self) -> None:
        memory = ChangeFilter(agent_interest("resolution", "resolution", DIAGNOSING))
        memory.detect_change(incident("Voting"))
        assert not memory.detect_change(with_annotation(incident("Voting"), "communication-statement"))

    def test_that_only_vote_are_woken_for_nothing_else(self) -> None:
        interest = agent_interest("verification", "verification", frozenset())
        assert interest(incident()) is None
        assert interest(incident("Voting")) is not None

    @pytest.mark.parametrize("phase", [None, "Pending", "Executing", "Verifying", "Resolved"])
    def test_have_nothing_to_do_in_other_phases(self, phase: str | None) -> None:
        assert agent_interest("detection", "detection", DIAGNOSING)(incident(phase)) is None


class TestMemory:
    def test_of_the_longest_unseen_is_given_up(self) -> None:
        memory = ChangeFilter(coordinator_interest, max_entries=1)
        other = incident()
        other["metadata"]["uid"] = "u2"
        memory.detect_change(incident())
        memory.detect_change(other)
        assert memory.detect_change(incident())

    def test_an_incident_that_was_made_anew_is_news(self) -> None:
        memory = ChangeFilter(coordinator_interest)
        memory.detect_change(incident())
        again = incident()
        again["metadata"]["uid"] = "u2"
        assert memory.detect_change(again)


class TestSubscriber:
    async def test_looks_again_at_what_is_open_and_not_at_what_has_ended(self) -> None:
        worked: list[str] = []

        async def reconcile(namespace: str, name: str) -> float | None:
            worked.append(f"{namespace}/{name}")
            return None

        queue = WorkQueue("test", reconcile)
        subscriber = Subscriber(queue, coordinator_interest)
        subscriber.saw(None, incident())
        assert not queue.idle()
        ended = incident("Resolved")
        ended["metadata"]["name"] = "y"
        subscriber.saw("MODIFIED", ended)
        fresh = WorkQueue("test", reconcile)
        subscriber.queue = fresh
        subscriber.look_again()
        assert list(fresh._waiting) == [Key("shop", "x")]

    async def test_forgets_what_was_deleted(self) -> None:
        async def reconcile(namespace: str, name: str) -> float | None:
            return None

        subscriber = Subscriber(WorkQueue("test", reconcile), coordinator_interest)
        subscriber.saw(None, incident())
        subscriber.saw("DELETED", incident())
        subscriber.queue = WorkQueue("test", reconcile)
        subscriber.look_again()
        assert subscriber.queue.idle()

    async def test_looks_no_more_at_what_was_archived_until_there_is_news(self) -> None:
        async def reconcile(namespace: str, name: str) -> float | None:
            return None

        def looked_at(body: dict[str, Any]) -> bool:
            subscriber.saw("MODIFIED", body)
            subscriber.queue = WorkQueue("test", reconcile)
            subscriber.look_again()
            return not subscriber.queue.idle()

        subscriber = Subscriber(WorkQueue("test", reconcile), coordinator_interest)
        claimed = incident("Closed") | {"spec": {"claim": {"by": "ann"}}}
        assert looked_at(claimed)
        claimed["metadata"]["labels"] = {LABEL_ARCHIVED: "true"}
        assert not looked_at(claimed)
        claimed["spec"]["undo"] = {"requester": "ann"}
        assert looked_at(claimed)

    async def test_is_woken_for_one_that_left_the_watch_and_comes_back_the_same(self) -> None:
        async def reconcile(namespace: str, name: str) -> float | None:
            return None

        subscriber = Subscriber(WorkQueue("test", reconcile), coordinator_interest)
        subscriber.saw(None, incident())
        subscriber.saw("DELETED", incident())
        subscriber.queue = WorkQueue("test", reconcile)
        subscriber.saw("ADDED", incident())
        assert not subscriber.queue.idle()

    async def test_keeps_what_it_saw_last_until_that_is_worked_on(self) -> None:
        async def reconcile(namespace: str, name: str) -> float | None:
            return None

        key = Key("shop", "x")
        subscriber = Subscriber(WorkQueue("test", reconcile), coordinator_interest, cache_objects=True)
        subscriber.saw(None, incident())
        subscriber.saw("MODIFIED", incident(message="no news, but the latest"))
        assert subscriber.pop_cached(key) == incident(message="no news, but the latest")
        assert subscriber.pop_cached(key) is None
        subscriber.saw("MODIFIED", incident(message="no news"))
        assert subscriber.pop_cached(key) is None
        subscriber.saw("MODIFIED", incident("Voting"))
        subscriber.saw("DELETED", incident("Voting"))
        assert subscriber.pop_cached(key) is None

    async def test_keeps_few_and_none_unless_asked_to(self) -> None:
        async def reconcile(namespace: str, name: str) -> float | None:
            return None

        for keeps, kept in ((True, MAX_CACHED_EVENTS), (False, 0)):
            subscriber = Subscriber(WorkQueue("test", reconcile), coordinator_interest, cache_objects=keeps)
            bodies = [incident() for _ in range(MAX_CACHED_EVENTS + 3)]
            for number, body in enumerate(bodies):
                body["metadata"] |= {"name": f"x{number}", "uid": f"u{number}"}
                subscriber.saw(None, body)
            told = [subscriber.pop_cached(Key("shop", f"x{number}")) for number in range(len(bodies))]
            assert len([body for body in told if body is not None]) == kept
