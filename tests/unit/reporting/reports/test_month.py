"""The report about a month: what is counted, and what is not told for lack of evidence."""

from datetime import UTC, datetime, timedelta

import pytest

from incident_commander._reporting.history.record import Record
from incident_commander._reporting.history.records import months_until
from incident_commander._reporting.reports.document import Document
from incident_commander._reporting.reports.markdown import render_markdown
from incident_commander._reporting.reports.month import explain_empty_report, last_month, month_report
from incident_commander.api.incident import Outcome
from incident_commander.api.pattern import Trial

NOW = datetime(2026, 12, 1, 8, tzinfo=UTC)


def record(outcome: Outcome, minutes: int = 10, *, month: int = 11, **more: object) -> Record:
    began = datetime(2026, month, 3, tzinfo=UTC)
    over = began + timedelta(minutes=minutes)
    fields = {"uid": "u", "namespace": "shop", "name": "web", "began": began, "over": over, "ended": over} | more
    return Record.model_validate({"outcome": outcome, **fields})


def told(*records: Record) -> Document:
    return month_report(records, "2026-11", "all namespaces", [], NOW)


def text(*records: Record) -> str:
    return render_markdown(told(*records))


def test_only_the_month_counts_and_those_before_are_its_trend() -> None:
    found = told(record(Outcome.REMEDIATED), record(Outcome.ESCALATED, month=10))
    assert found.verdict == "1 of 1 incidents resolved without manual action"
    assert found.figures[0].basis == "1 the month before"


@pytest.mark.parametrize(
    ("asked", "said"),
    [
        (("2027-05", None, None), "This month is in the future; there are records of 2026-10, 2026-11"),
        (("2026-11", None, "nosuch"), "No incident of team nosuch is on record; there are records of checkout"),
        (("2026-11", "shpo", None), "No incident of namespace shpo is on record; there are records of shop"),
        (("2026-09", "shop", "checkout"), "No incidents ended in this month; there are records of 2026-11"),
    ],
)
def test_where_there_is_nothing_it_says_why_and_what_there_is(asked: tuple[str, str, str], said: str) -> None:
    records = [record(Outcome.REMEDIATED, team="checkout"), record(Outcome.ESCALATED, month=10)]
    assert explain_empty_report(*asked, records, NOW) == said
    assert explain_empty_report(*asked, [], NOW).endswith("; there are no records")


def test_who_approved_was_needed() -> None:
    assert told(record(Outcome.REMEDIATED, people=1)).verdict.startswith("0 of 1")


@pytest.mark.parametrize(("by_hand", "said"), [(4, "No estimate for 1 fixed incident:"), (5, "About 50 min")])
def test_what_was_avoided_is_held_against_enough_that_people_mended(by_hand: int, said: str) -> None:
    before = [record(Outcome.RECOMMENDED, 60, month=9) for _ in range(by_hand)]
    assert said in text(record(Outcome.REMEDIATED, 10, changed=NOW), *before)


def observed(*followed: bool) -> list[Record]:
    return [record(Outcome.RECOMMENDED, runbook="roll-back", mode="Observe", followed=one) for one in followed]


def test_auto_is_put_forward_where_people_did_what_was_recommended() -> None:
    title = "Candidates for automation"
    assert title in text(*observed(True, True, True))
    assert title not in text(*observed(True, True))
    assert title not in text(*observed(True, True, True, False))
    in_vain = [one.model_copy(update={"over": None}) for one in observed(True, True, True)]
    assert title not in text(*in_vain), "the alerts went on"
    taken_back = record(Outcome.ROLLED_BACK, runbook="roll-back", mode="Approve", undone=True)
    assert title not in text(*observed(True, True, True), taken_back)


def test_what_a_person_took_back_is_named_so() -> None:
    undone = {"runbook": "roll-back", "undone": True}
    by_ann = record(Outcome.ROLLED_BACK, tried=[Trial(action="RollbackRollout", taken_back=True)], **undone)
    assert "| undone by a user |" in text(by_ann)
    assert "| undone |" in text(record(Outcome.ROLLED_BACK, tried=[Trial(action="RollbackRollout")], **undone))


def test_an_alert_is_noisy_where_most_of_its_incidents_ended_by_themselves() -> None:
    healed, mended = (record(o, alerts=["Slow"]) for o in (Outcome.SELF_HEALED, Outcome.REMEDIATED))
    assert "Noisy alerts" in text(healed, healed, mended)
    assert "Noisy alerts" not in text(healed, mended)


def test_a_month_without_incidents_is_told_as_such() -> None:
    assert told().verdict == "No incidents ended in this month"


def test_months_go_back_over_the_year() -> None:
    assert last_month(datetime(2026, 1, 31, tzinfo=UTC)) == "2025-12"
    assert months_until("2026-02")[:3] == ["2026-02", "2026-01", "2025-12"]
    assert len(months_until("2026-02")) == 12


def test_total_impact_states_how_many_incidents_were_measured() -> None:
    measured = record(Outcome.REMEDIATED).model_copy(update={"minutes": "3.2"})
    assert "at least 3 min 12 s in total (known for 1 of 33)" in text(measured, *[record(Outcome.RECOMMENDED)] * 32)


@pytest.mark.parametrize(("slow", "expected"), [(60, "About 20 min avoided"), (100, "About 20 min lost")])
def test_slower_recoveries_are_subtracted(slow: int, expected: str) -> None:
    baseline = {"minutes": "45", "basis": "pager"}
    report = text(*(record(Outcome.REMEDIATED, minutes, by_hand=baseline) for minutes in (10, slow)))
    assert expected in report
    assert "net of 1 slower" in report


def test_a_median_accounts_for_every_incident() -> None:
    records = [
        record(Outcome.REMEDIATED, 8),
        record(Outcome.ESCALATED, 1, harmless=True),
        record(Outcome.ESCALATED, over=None),
        record(Outcome.ESCALATED, over=None, uid="firing", money="9", currency="EUR"),
    ]
    report = month_report(records, "2026-11", "", [], NOW, ongoing={"firing": timedelta(minutes=68)})
    assert report.figures[1].value == "8 min"
    assert "known for 1 of 3; 1 ongoing for at least 1 h 8 min; excludes 1 without" in report.figures[1].basis
    assert "at least 1 h 8 min, ongoing" in render_markdown(report)
