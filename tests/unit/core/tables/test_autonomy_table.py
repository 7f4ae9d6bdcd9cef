"""The autonomy table, over all of its inputs."""

from itertools import product

import pytest

from incident_commander._core.consensus.autonomy.record import (
    Evidence,
    add_evidence,
    build_autonomy,
    format_name,
    read_facts,
)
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
from incident_commander._core.tables.autonomy.proofs import Proof
from incident_commander._core.tables.autonomy.rules import Caution, Condition, LateRule, Permission, Veto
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
    (Decision.APPLY, Author.TEAM, Harm.UNKNOWN),
    (Decision.APPLY, Harm.BLOCKED),
    (Decision.APPLY, WayBack.DECLARED),
    (Decision.ASK, WayBack.UNDECLARED),
    (Decision.ASK, WayBack.UNKNOWN),
    (Decision.ASK, Harm.UNKNOWN),
]


@pytest.mark.parametrize(
    ("row", "case"), [*zip(AUTONOMY_TABLE, CASES, strict=True)], ids=[r.rule.name for r in AUTONOMY_TABLE]
)
def test_each_row_decides_a_case(row, case):
    decision, *values = case
    facts = vary(SAFE, values)
    assert (find_row(AUTONOMY_TABLE, facts), row.decision) == (row, decision)
    if (decision, *map(type, values)) not in ((Decision.ASK, WayBack), (Decision.ASK, Harm)):  # The last row asks too.
        assert find_row([other for other in AUTONOMY_TABLE if other is not row], facts).decision is not decision


@pytest.mark.parametrize(
    "condition",
    [
        Harm.ENDED | Harm.MILD,
        Link.SHARED | Link.REFUTED,
        ~(WayBack.SAFE | WayBack.DECLARED),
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


def test_the_default_facts_never_apply():
    decisions = {find_row(AUTONOMY_TABLE, AutonomyFacts(harm, link)).decision for harm in Harm for link in Link}
    assert Decision.APPLY not in decisions


@pytest.mark.parametrize("conditions", [(Harm.UNKNOWN,), (Harm.FORECAST, WayBack.DECLARED)], ids=str)
def test_a_fix_that_the_operator_derived_needs_measured_harm_or_a_forecast_with_a_proof(conditions):
    assert Decision.APPLY not in find_decisions(AutonomyFacts, AUTONOMY_TABLE, Author.OPERATOR, *conditions)


def test_only_the_declaration_is_missing_exactly_where_it_would_apply_a_derived_fix():
    for values in product(Harm, Link, Intent, Disruption, Consent):
        undeclared, declared = (vary(SAFE, [*values, way_back]) for way_back in (WayBack.UNDECLARED, WayBack.DECLARED))
        is_missing = find_row(AUTONOMY_TABLE, undeclared).rule is Rule.UNDECLARED
        assert is_missing is (find_row(AUTONOMY_TABLE, declared).decision is Decision.APPLY), values


@pytest.mark.parametrize("rule", [*Permission, *Veto, *Condition, *LateRule], ids=format_name)
def test_neither_a_proof_nor_a_declaration_overrides_a_rule(rule):
    for values in product((WayBack.SAFE, WayBack.DECLARED), Author):
        assert build_plan(*values, evidence=[Evidence(rule, "a doubt")]).autonomy.decision is Decision.ASK


@pytest.mark.parametrize("caution", Caution, ids=format_name)
def test_a_caution_is_shown_but_decides_nothing(caution):
    autonomy = build_plan(WayBack.DECLARED, evidence=[Evidence(caution, "a Job ran")]).autonomy
    assert (autonomy.decision, [concern.message for concern in autonomy.concerns]) == (Decision.APPLY, ["a Job ran"])


@pytest.mark.parametrize("value", [Link.FITTING, WayBack.SAFE, Intent.ORDINARY, Disruption.NONE])
def test_any_rule_asks_about_a_teams_fix_only(value):
    team, operator = (vary(SAFE, [author]).add_evidence(value) for author in (Author.TEAM, Author.OPERATOR))
    assert [find_row(AUTONOMY_TABLE, facts).decision for facts in (team, operator)] == [Decision.ASK, Decision.APPLY]


def test_evidence_never_improves_a_fact():
    assert vary(SAFE, [Link.SHARED]).add_evidence(Link.FITTING).link is Link.SHARED


def build_plan(*values, evidence=()):
    autonomy = build_autonomy(vary(SAFE, values), evidence, Proof.NO_PROOF)
    reason = None if autonomy.decision is Decision.APPLY else autonomy.reason
    return scene().plan.model_copy(update={"autonomy": autonomy, "approval_reason": reason})


def test_the_reason_is_the_evidence_for_the_deciding_row():
    evidence = [Evidence(Condition.TOO_FEW_PODS, "it stops pods"), Evidence(Veto.MIGRATION, "it migrated")]
    autonomy = build_plan(evidence=evidence).autonomy
    assert autonomy.reason == "it migrated"
    assert [concern.code for concern in autonomy.concerns] == ["TooFewPods", "Migration"]


@pytest.mark.parametrize("rule", LateRule)
@pytest.mark.parametrize("way_back", [WayBack.SAFE, WayBack.DECLARED, WayBack.UNDECLARED])
def test_every_late_rule_makes_an_ordinary_request(rule, way_back):
    plan = add_evidence(build_plan(way_back), rule, "a doubt")
    assert (plan.autonomy.decision, plan.autonomy.reason, plan.needs_approval) == (Decision.ASK, "a doubt", True)
    assert plan.digest == plan_digest(plan)


def test_the_digest_covers_the_answer():
    requested = build_plan(WayBack.UNDECLARED)
    forged = requested.model_copy(update={"autonomy": build_plan().autonomy})
    assert plan_digest(forged) != plan_digest(requested)


def test_a_voter_objects_to_a_more_automatic_plan_only():
    plans = build_plan(), build_plan(WayBack.UNDECLARED)
    assert [[is_more_automatic(a, b) for b in plans] for a in plans] == [[False, True], [False, False]]


def test_an_unknown_stored_value_speaks_against_the_plan():
    facts = read_facts(build_plan().autonomy.model_copy(update={"way_back": "Other", "consent": ""}))
    assert (facts.way_back, facts.consent) == (WayBack.UNSAFE, Consent.REQUIRED)


@pytest.mark.parametrize(
    ("before", "now", "is_changed"),
    [
        ([], [(Caution.POSSIBLE_MIGRATION, "a volume")], True),
        (
            [(Caution.POSSIBLE_MIGRATION, "a volume")],
            [(Caution.POSSIBLE_MIGRATION, "a volume"), (Caution.RELEASE_JOB, "Job a ran")],
            True,
        ),
        ([(Caution.RELEASE_JOB, "Job a ran")], [(Caution.RELEASE_JOB, "Job b ran")], True),
        ([(Caution.POSSIBLE_MIGRATION, "2 restarts")], [(Caution.POSSIBLE_MIGRATION, "5 restarts")], False),
        ([(Caution.POSSIBLE_MIGRATION, "a volume")], [], False),
    ],
)
def test_an_approval_covers_only_the_doubts_that_its_request_showed(before, now, is_changed):
    shown, current = (build_plan(evidence=[Evidence(*e) for e in side]) for side in (before, now))
    assert bool(explain_changed_evidence(shown, current)) is is_changed
