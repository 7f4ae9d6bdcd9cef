"""The resumption table, over all combinations of its facts."""

from itertools import product

from incident_commander._core.tables.resume.facts import Alerts, Readiness, ResumptionFacts, Timing, Users, Work
from incident_commander._core.tables.resume.table import RESUMPTION_TABLE, Decision
from incident_commander._core.tables.row import find_row

ROWS = {
    values: find_row(RESUMPTION_TABLE, ResumptionFacts(*values))
    for values in product(Work, Users, Alerts, Timing, Readiness)
}


def test_every_row_decides_some_case():
    assert {row.rule for row in ROWS.values()} == {row.rule for row in RESUMPTION_TABLE}


def test_an_incident_resumes_only_if_nothing_stands_against_it():
    resuming = {
        values: row.decision for values, row in ROWS.items() if row.decision in (Decision.DIAGNOSE, Decision.VERIFY)
    }
    assert resuming == {
        (work, users, alerts, Timing.DUE, Readiness.READY): decision
        for work, alerts, decision in (
            (Work.FIX, Alerts.FIRING, Decision.DIAGNOSE),
            (Work.FIX, Alerts.NONE, Decision.DIAGNOSE),
            (Work.VERIFICATION, Alerts.RESOLVED, Decision.VERIFY),
            (Work.VERIFICATION, Alerts.NONE, Decision.VERIFY),
        )
        for users in (Users.PASSIVE if work is Work.FIX else ~Users.INVOLVED)
    }


def test_no_incident_waits_past_its_limits():
    limited = (row for values, row in ROWS.items() if values[3] in Timing.EXPIRED | Timing.EXHAUSTED)
    assert {row.decision for row in limited} == {Decision.ABANDON}
