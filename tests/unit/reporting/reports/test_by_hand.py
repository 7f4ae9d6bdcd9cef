"""What was avoided is held against the team's own history, or its own figure, and else not claimed."""

from datetime import UTC, datetime, timedelta

from incident_commander._reporting.history.record import Record
from incident_commander._reporting.reports.by_hand import find_manual_baseline
from incident_commander.api.impact import ByHand
from incident_commander.api.incident import Outcome

BEGAN = datetime(2026, 9, 3, tzinfo=UTC)
TOLD = ByHand(minutes="45", basis="112 incidents in our pager, 2025")


def record(minutes: int, outcome: Outcome = Outcome.RECOMMENDED, **more: object) -> Record:
    over = BEGAN + timedelta(minutes=minutes)
    fields = {"uid": "u", "namespace": "shop", "name": "web", "began": BEGAN, "over": over, "ended": over} | more
    return Record.model_validate({"outcome": outcome, **fields})


def test_incidents_of_the_same_cause_come_first() -> None:
    images = [record(minutes, cause="ImageNotFound") for minutes in (10, 20, 30, 40, 50)]
    others = [record(300, cause="OutOfMemory") for _ in range(4)]
    found = find_manual_baseline([*images, *others], "shop", "ImageNotFound", TOLD)
    assert found is not None
    assert found.median == timedelta(minutes=30)
    assert "5 incidents of Image not found in shop fixed manually since 2026-09" in found.basis
    wider = find_manual_baseline([*images, *others], "shop", "OutOfMemory", TOLD)
    assert wider is not None
    assert wider.median == timedelta(minutes=50), "too few of that cause, so all of the namespace"


def test_what_the_operator_had_no_fix_for_or_touched_is_no_comparison() -> None:
    hard = [record(600, Outcome.ESCALATED) for _ in range(9)]
    touched = [record(600, changed=BEGAN) for _ in range(9)]
    elsewhere = [record(600, namespace="bank") for _ in range(9)]
    assert find_manual_baseline([*hard, *touched, *elsewhere], "shop", "", None) is None


def test_with_too_few_the_figure_of_the_team_counts_with_its_basis() -> None:
    found = find_manual_baseline([record(10)] * 4, "shop", "", TOLD)
    assert found is not None
    assert (found.median, found.basis) == (timedelta(minutes=45), TOLD.basis)
    assert found.avoided([timedelta(minutes=5)]).range_text == "", "nobody knows how far those were apart"


def test_a_slower_recovery_is_subtracted() -> None:
    found = find_manual_baseline([record(minutes) for minutes in (10, 20, 30, 40, 50)], "shop", "", None)
    assert found is not None
    avoided = found.avoided([timedelta(minutes=5), timedelta(minutes=50)])
    assert avoided.time == timedelta(minutes=5)
    assert avoided.range_text == "-15 min to 25 min"
