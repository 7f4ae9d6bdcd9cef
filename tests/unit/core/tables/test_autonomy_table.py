"""The autonomy table, over all of its inputs."""

import pytest

from incident_commander._core.consensus.autonomy.record import Evidence, add_evidence, build_autonomy, read_facts
from incident_commander._core.consensus.autonomy.review import explain_changed_evidence, is_more_automatic
from incident_commander._core.consensus.digest import plan_digest
from incident_commander._core.tables.autonomy.facts import (
    Author,
    AutonomyFacts,
    Consent,
    Disruption,
    Harm,
    Intent,
    Link,
    WayBack,
)
from incident_commander._core.tables.autonomy.rules import LateRule
from incident_commander._core.tables.autonomy.table import AUTONOMY_TABLE, Rule
from incident_commander._core.tables.row import find_row
from incident_commander.api.autonomy import AutonomyDecision as Decision
from tests.unit.core.tables.decision_tables import find_decisions, vary
from tests.unit.fixes.guards.scene import scene

SAFE = AutonomyFacts(Harm.DOWN, Link.FITTING, WayBack.SAFE)
CASES = [
    (Decision.WITHDRAW, Harm.ENDED),
    (Decision.WITHDRAW, Link.REFUTED),
    (Decision.REPORT, Harm.MILD),
    (Decision.ASK, WayBack.UNSAFE),
    (Decision.ASK, WayBack.DOUBTFUL),
    (Decision.ASK, Intent.PROTECTIVE),
    (Decision.ASK, Link.SHARED, Author.TEAM),
    (Decision.ASK, Disruption.SERVING),
    (Decision.ASK, Author.PROPOSER),
    (Decision.ASK, Consent.REQUIRED),
    (Decision.ASK, Consent.WITHHELD),
    (Decision.APPLY, Author.TEAM, Link.TIMING),
    (Decision.APPLY, Harm.BLOCKED),
    (Decision.APPLY, WayBack.DECLARED),
    (Decision.ASK, WayBack.UNDECLARED),
    (Decision.ASK, WayBack.UNKNOWN),
    (Decision.ASK, Harm.UNKNOWN),
]


@pytest.mark.parametrize(
    ("row", "case"), [*zip(AUTONOMY_TABLE, CASES, strict=True)], ids=[r.rule.name for r in AUTONOMY_TABLE]
)
def test_each_row_decides_a_case_that_no_other_row_would(row, case):
    decision, *values = case
    facts = vary(SAFE, values)
    assert (find_row(AUTONOMY_TABLE, facts), row.decision) == (row, decision)
    if row.rule not in (Rule.TIMING_ONLY, Rule.NOT_URGENT):  # Both ask, and differ in the reason that they give.
        assert find_row([other for other in AUTONOMY_TABLE if other is not row], facts).decision is not decision


@pytest.mark.parametrize(
    "condition",
    [
        Harm.ENDED | Harm.MILD,
        Link.SHARED | Link.REFUTED,
        ~WayBack.SAFE,
        Intent.PROTECTIVE,
        Disruption.SERVING,
        Author.PROPOSER,
        Consent.WITHHELD | Consent.REQUIRED,
    ],
)
def test_no_input_writes_without_an_approval(condition):
    assert Decision.APPLY not in find_decisions(AutonomyFacts, AUTONOMY_TABLE, condition)


def test_no_input_applies_an_unanswered_request():
    assert Decision.ASK_THEN_APPLY not in {row.decision for row in AUTONOMY_TABLE}


def test_timing_alone_never_applies_a_fix_that_the_operator_derived():
    assert Decision.APPLY not in find_decisions(AutonomyFacts, AUTONOMY_TABLE, Link.TIMING, Author.OPERATOR)


@pytest.mark.parametrize("value", [Link.FITTING, WayBack.SAFE, Intent.ORDINARY, Disruption.NONE])
def test_any_rule_asks_about_a_teams_fix_only(value):
    team, operator = (vary(SAFE, [author]).add_evidence(value) for author in (Author.TEAM, Author.OPERATOR))
    assert [find_row(AUTONOMY_TABLE, facts).decision for facts in (team, operator)] == [Decision.ASK, Decision.APPLY]


def test_evidence_never_improves_a_fact():
    assert vary(SAFE, [Link.SHARED]).add_evidence(Link.FITTING).link is Link.SHARED


def build_plan(*values, evidence=()):
    autonomy = build_autonomy(vary(SAFE, values), evidence)
    reason = None if autonomy.decision is Decision.APPLY else autonomy.reason
    return scene().plan.model_copy(update={"autonomy": autonomy, "approval_reason": reason})


def test_the_reason_is_the_evidence_for_the_deciding_row():
    evidence = [Evidence("A", "it stops pods", Disruption.SERVING), Evidence("B", "it migrated", WayBack.UNSAFE)]
    autonomy = build_plan(evidence=evidence).autonomy
    assert (autonomy.reason, [concern.code for concern in autonomy.concerns]) == ("it migrated", ["A", "B"])


@pytest.mark.parametrize("rule", LateRule)
@pytest.mark.parametrize("link", [Link.FITTING, Link.TIMING])
def test_every_late_rule_makes_an_ordinary_request(rule, link):
    plan = add_evidence(build_plan(link), rule, "a doubt")
    assert (plan.autonomy.decision, plan.autonomy.reason, plan.needs_approval) == (Decision.ASK, "a doubt", True)
    assert plan.digest == plan_digest(plan)


def test_the_digest_covers_the_answer():
    requested = build_plan(Link.TIMING)
    forged = requested.model_copy(update={"autonomy": build_plan().autonomy})
    assert plan_digest(forged) != plan_digest(requested)


def test_a_voter_objects_to_a_more_automatic_plan_only():
    plans = build_plan(Link.FITTING), build_plan(Link.TIMING)
    assert [[is_more_automatic(a, b) for b in plans] for a in plans] == [[False, True], [False, False]]


def test_an_unknown_stored_value_speaks_against_the_plan():
    facts = read_facts(build_plan().autonomy.model_copy(update={"way_back": "Other", "consent": ""}))
    assert (facts.way_back, facts.consent) == (WayBack.UNSAFE, Consent.REQUIRED)


@pytest.mark.parametrize(
    ("before", "now", "is_changed"),
    [
        ([], [("Downgrade", "a volume")], True),
        ([("Downgrade", "a volume")], [("Downgrade", "a volume"), ("ReleaseJob", "Job a ran")], True),
        ([("ReleaseJob", "Job a ran")], [("ReleaseJob", "Job b ran")], True),
        ([("LostFirstLog", "2 restarts")], [("LostFirstLog", "5 restarts")], False),
        ([("Downgrade", "a volume")], [], False),
    ],
)
def test_an_approval_covers_only_the_doubts_that_its_request_showed(before, now, is_changed):
    shown, current = (build_plan(evidence=[Evidence(*e, WayBack.UNKNOWN) for e in side]) for side in (before, now))
    assert bool(explain_changed_evidence(shown, current)) is is_changed
