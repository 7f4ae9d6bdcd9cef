"""Linked Incidents count as one outage, and unrelated ones do not."""

from datetime import timedelta
from itertools import permutations

from incident_commander._reporting.history.outages import list_outage_durations, merge_outages
from incident_commander._reporting.history.statistics import score_agents
from incident_commander._reporting.reports.month import sum_costs
from incident_commander.api.incident import Outcome
from incident_commander.api.pattern import Trial
from tests.unit.reporting.reports.test_month import record, text


def build_record(name, outcome=Outcome.SELF_HEALED, **fields):
    return record(outcome, **{"name": name, "target": name, "money": "100", "currency": "USD"} | fields)


def test_a_chain_is_credited_to_its_fix_and_priced_once_per_profile_in_any_order():
    root = build_record("db", Outcome.REMEDIATED, tried=[Trial(action="RestartRollout", helped=True)])
    caller = build_record("api", root="shop/db", money="300", onset=root.began - timedelta(minutes=5))
    other_service = build_record("web", root="shop/api", profile="web", minutes=12)
    for records in permutations([root, caller, other_service]):
        outages = merge_outages(records)
        assert [(outage.name, outage.outcome) for outage in outages] == [("db", Outcome.REMEDIATED)]
        assert (sum_costs(outages), list_outage_durations(outages)) == ({"USD": 400}, [timedelta(minutes=17)])


def test_a_common_origin_links_only_failures_that_overlap():
    first, second = (build_record(name, origins=["Deployment/shop/db"]) for name in ("api", "web"))
    later = second.model_copy(update={"began": first.over + timedelta(seconds=1)})
    unrelated = build_record("blog", origins=["Deployment/shop/blog"], root="shop/deleted")
    assert [len(merge_outages([first, other])) for other in (second, later, unrelated)] == [1, 2, 2]


def test_an_untouched_mitigation_is_not_manual_action():
    began = build_record("api").began
    report = text(build_record("api", Outcome.ESCALATED, why="VerificationPassed", changed=began))
    assert "Cause remains" in report
    assert "With manual action" not in report


def test_a_quarantine_counts_as_wrong():
    (standing,) = score_agents([build_record("api", offenders=["prediction"])])
    assert (standing.name, standing.wrong) == ("prediction", 1)
