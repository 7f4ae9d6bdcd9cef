"""The table of proofs, over all of its inputs."""

from dataclasses import fields

import pytest

from incident_commander._core.tables.autonomy.facts import WayBack
from incident_commander._core.tables.autonomy.proofs import PROOF_TABLE, Proof
from incident_commander._core.tables.autonomy.way_back_facts import (
    Crossing,
    DataChange,
    Declaration,
    Dependencies,
    Effect,
    Listing,
    NewPods,
    OtherPods,
    Symptom,
    WayBackFacts,
)
from incident_commander._core.tables.row import find_row
from tests.unit.core.tables.decision_tables import find_decisions, vary

AUTOMATIC = {WayBack.SAFE, WayBack.DECLARED}
RESTORES_PODS = Effect.RESTORES_POD_FIELDS | Effect.RESTORES_SETTINGS | Effect.RESTORES_RELEASE
CLEAN = (Crossing.RECENT, DataChange.NONE)
CASES = {
    Proof.FORBIDDEN: [Declaration.NEVER],
    Proof.OWNER_ASKS: [Declaration.ASK],
    Proof.NEVER_SERVED: [*CLEAN, Effect.RESTORES_RELEASE, NewPods.NEVER_READY, OtherPods.SERVING],
    Proof.NEVER_STARTED: [*CLEAN, Effect.RESTORES_RELEASE, NewPods.NOT_STARTED, OtherPods.SOME],
    Proof.REJECTED_FIELD: [*CLEAN, Effect.RESTORES_POD_FIELDS, Symptom.FIELD_BLAMED],
    Proof.REFUSED_SETTING: [*CLEAN, Effect.RESTORES_SETTINGS, NewPods.REFUSING, OtherPods.SOME],
    Proof.BROKEN_REPLICA: [Effect.REPLACES_POD, OtherPods.SERVING],
    Proof.EXHAUSTED_CAPACITY: [Effect.ADDS_CAPACITY, Symptom.EXHAUSTION],
    Proof.LEAK: [Effect.RESTARTS, Symptom.LEAK, Dependencies.HEALTHY],
    Proof.LISTED_FIX: [Crossing.NOTHING, Listing.LISTED],
    Proof.DECLARED: [Crossing.RECENT, Declaration.SAFE],
    Proof.UNDECLARED: [Crossing.RECENT],
    Proof.TOO_OLD: [Crossing.OLD, Declaration.SAFE],
    Proof.SEVERAL_DEPLOYMENTS: [Crossing.SEVERAL, Declaration.SAFE],
    Proof.NO_PROOF: [Crossing.NOTHING, Declaration.SAFE],
}
"""The least evidence that reaches each row."""


def look_up(*values):
    return find_row(PROOF_TABLE, vary(WayBackFacts(), values))


def find_answers(*conditions):
    return find_decisions(WayBackFacts, PROOF_TABLE, *conditions)


@pytest.mark.parametrize("proof", Proof, ids=lambda proof: proof.name)
def test_every_row_is_reachable(proof):
    assert look_up(*CASES[proof]).rule is proof


@pytest.mark.parametrize("proof", [row.rule for row in PROOF_TABLE if row.decision in AUTOMATIC], ids=lambda p: p.name)
def test_a_proof_needs_all_of_its_evidence(proof):
    for missing in CASES[proof]:
        assert look_up(*(value for value in CASES[proof] if value is not missing)).decision not in AUTOMATIC, missing


def test_neither_the_defaults_nor_any_single_fact_proves_anything():
    assert look_up().decision is WayBack.UNKNOWN
    for value in (value for field in fields(WayBackFacts) for value in type(field.default)):
        assert look_up(value).decision not in AUTOMATIC, value


def test_no_evidence_overrides_ask_or_never():
    assert find_answers(Declaration.ASK) == {WayBack.DOUBTFUL}
    assert find_answers(Declaration.NEVER) == {WayBack.UNSAFE}


@pytest.mark.parametrize("condition", [~Declaration.SAFE, ~Crossing.RECENT])
def test_a_declaration_covers_only_one_recent_deployment(condition):
    assert WayBack.DECLARED not in find_answers(condition)


def test_a_declaration_is_reported_missing_only_where_it_would_help():
    assert WayBack.UNDECLARED not in find_answers(~Crossing.RECENT) | find_answers(~Declaration.NONE)
    assert find_answers(Declaration.SAFE, Crossing.RECENT) == AUTOMATIC


@pytest.mark.parametrize(
    "conditions",
    [
        (Effect.OTHER,),
        (RESTORES_PODS, DataChange.POSSIBLE),
        (RESTORES_PODS, Crossing.SEVERAL),
        (Effect.RESTORES_SETTINGS | Effect.RESTORES_RELEASE, NewPods.OTHER),
        (Effect.RESTORES_SETTINGS | Effect.RESTORES_RELEASE, OtherPods.OTHER),
        (Effect.RESTORES_RELEASE, ~NewPods.NOT_STARTED, ~OtherPods.SERVING),
        (Effect.REPLACES_POD, ~OtherPods.SERVING),
        (Effect.ADDS_CAPACITY, ~Symptom.EXHAUSTION),
        (Effect.RESTARTS, Dependencies.UNKNOWN),
        (Effect.RESTARTS, ~Symptom.LEAK),
    ],
    ids=str,
)
def test_no_other_evidence_proves_a_write_that_the_operator_derived(conditions):
    assert WayBack.SAFE not in find_answers(Listing.NONE, *conditions)


def test_listing_a_fix_does_not_cover_a_rollback():
    assert WayBack.SAFE not in find_answers(Effect.OTHER, ~Crossing.NOTHING)
