"""The attribution table: one case that needs each row, and properties over all of its inputs."""

import itertools
from dataclasses import replace

import pytest

from incident_commander._core.tables.attribution.facts import (
    Alternative,
    ChangeFacts,
    Content,
    Harm,
    Link,
    Reach,
    Revert,
    Timing,
)
from incident_commander._core.tables.attribution.table import ATTRIBUTION_TABLE, Decision, Rule, rank_change
from incident_commander._core.tables.row import find_row
from tests.unit.core.tables.decision_tables import find_decisions

BAD_RELEASE = ChangeFacts(Timing.AT_ONSET, Link.PATH)
CASES = {
    Rule.NEEDLESS: (Decision.IGNORE, Revert.NEEDLESS),
    Rule.WRONG_TIME: (Decision.IGNORE, Timing.LATER, Link.SYMPTOM),
    Rule.REFUTED: (Decision.LIST, Revert.USELESS),
    Rule.LASTING: (Decision.NAME, Revert.TOO_LATE),
    Rule.SAME_INPUT: (Decision.LIST, Revert.KEEPS_SUSPECT),
    Rule.JOB: (Decision.NAME, Content.JOB, Link.NEIGHBOUR),
    Rule.RUNNING_JOB: (Decision.OFFER, Content.RUNNING_JOB, Link.NEIGHBOUR),
    Rule.NAMED_JOB: (Decision.OFFER, Content.RUNNING_JOB, Link.SYMPTOM, Timing.DELAYED),
    Rule.RESTART: (Decision.NAME, Content.RESTART),
    Rule.NO_WAY_BACK: (Decision.IGNORE, Content.RESTART, Alternative.POSSIBLE),
    Rule.PROVEN: (Decision.APPLY, Link.PROOF, Harm.PODS, Revert.RESTORE),
    Rule.MEASURED: (Decision.APPLY,),
    Rule.MEASURED_AND_LINKED: (Decision.APPLY, Link.SYMPTOM, Revert.RESTORE),
    Rule.MEASURED_RESTORE: (Decision.OFFER, Revert.RESTORE),
    Rule.LINKED: (Decision.OFFER, Link.SYMPTOM, Timing.DORMANT),
    Rule.MISFIT: (Decision.IGNORE, Reach.MISFITS, Link.LOGGED),
    Rule.LOGGED: (Decision.OFFER, Link.LOGGED, Timing.EARLIER),
    Rule.EXPLAINED: (Decision.IGNORE, Alternative.CERTAIN),
    Rule.NO_FAILURE: (Decision.IGNORE, Harm.NONE),
    Rule.DORMANT: (Decision.IGNORE, Timing.DORMANT),
    Rule.MINOR: (Decision.IGNORE, Content.ADDITION, Timing.EARLIER),
    Rule.STOPPED: (Decision.OFFER, Content.STOP, Link.NONE),
    Rule.UNLINKED: (Decision.LIST, Link.NONE),
    Rule.UNRELATED: (Decision.IGNORE, Link.NONE, Timing.DELAYED),
    Rule.RIVALLED: (Decision.LIST, Alternative.LIKELY),
    Rule.AT_ONSET: (Decision.OFFER, Alternative.POSSIBLE),
    Rule.PRECEDES: (Decision.OFFER, Timing.UNDATED, Harm.INDIRECT),
    Rule.DELAYED: (Decision.OFFER, Timing.DELAYED),
    Rule.HIDDEN: (Decision.OFFER, Timing.HIDDEN),
    Rule.WEAK: (Decision.LIST, Timing.EARLIER),
}


def vary(*facts):
    return replace(BAD_RELEASE, **{type(fact).__name__.lower(): fact for fact in facts})


@pytest.mark.parametrize("row", ATTRIBUTION_TABLE, ids=lambda row: row.rule.name)
def test_each_row_decides_a_case_that_no_other_row_would(row):
    decision, *facts = CASES[row.rule]
    assert (find_row(ATTRIBUTION_TABLE, vary(*facts)), row.decision) == (row, decision)
    # MEASURED_RESTORE differs from the next row that matches only in the confidence that it reports.
    if row.rule not in (Rule.WEAK, Rule.MEASURED_RESTORE):
        others = [other for other in ATTRIBUTION_TABLE if other is not row]
        assert find_row(others, vary(*facts)).decision is not decision


@pytest.mark.parametrize(
    "never",
    [
        (Decision.APPLY, ~Timing.AT_ONSET),
        (Decision.APPLY, ~Reach.FITS),
        (Decision.APPLY, ~(Alternative.NONE | Alternative.EFFECT)),
        (Decision.APPLY, ~(Harm.REQUESTS | Harm.PODS)),
        (Decision.APPLY, Link.NEIGHBOUR | Link.NONE),
        (Decision.APPLY, Harm.PODS, ~Link.PROOF),
        (Decision.APPLY, Revert.RESTORE, Link.PATH | Link.LOGGED),
        (Decision.APPLY, Content.JOB | Content.RUNNING_JOB | Content.RESTART),
        (Decision.OFFER, Content.JOB | Content.RESTART),
        (Decision.OFFER, Timing.LATER | Timing.OUTLIVED),
        (Decision.OFFER, Link.NONE, ~Content.STOP),
        *((decision, ~(Revert.DIRECT | Revert.RESTORE)) for decision in (Decision.OFFER, Decision.APPLY)),
        *((decision, Revert.NEEDLESS) for decision in Decision if decision is not Decision.IGNORE),
    ],
    ids=str,
)
def test_no_input_gives(never):
    decision, *conditions = never
    assert decision in find_decisions(ChangeFacts, ATTRIBUTION_TABLE)
    assert decision not in find_decisions(ChangeFacts, ATTRIBUTION_TABLE, *conditions)


def test_changes_rank_by_how_well_they_fit():
    best_first = [
        vary(),
        vary(Link.SYMPTOM, Timing.DORMANT),
        vary(Alternative.POSSIBLE),
        vary(Alternative.POSSIBLE, Content.ADDITION),
        vary(Link.NEIGHBOUR, Content.JOB),
        vary(Timing.DELAYED),
        vary(Revert.TOO_LATE),
        vary(Timing.EARLIER),
        vary(Revert.USELESS),
        vary(Timing.LATER),
    ]
    assert all(rank_change(a) > rank_change(b) for a, b in itertools.pairwise(best_first))
