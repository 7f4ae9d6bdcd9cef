"""The cause table: one case that needs each row, and properties over all of its inputs."""

import pytest

from incident_commander._core.tables.cause.facts import (
    FITS,
    Basis,
    CauseFacts,
    Fit,
    FixResult,
    Path,
    Rival,
    Standing,
    Timing,
)
from incident_commander._core.tables.cause.table import CAUSE_TABLE, Rule
from incident_commander._core.tables.row import find_row
from incident_commander.api.statement import Certainty
from tests.unit.core.tables.decision_tables import find_decisions, vary

LOGGED = CauseFacts(path=Path.DIRECT, basis=Basis.LOGGED, rival=Rival.NONE)
CASES = {
    Rule.REVERT_VERIFIED: (Certainty.CONFIRMED, FixResult.RECOVERED),
    Rule.REVERT_USELESS: (Certainty.REFUTED, FixResult.UNCHANGED, Basis.REPORTED),
    Rule.LASTING_DAMAGE: (Certainty.SUSPECTED, FixResult.LASTING, Timing.ENDED),
    Rule.ENDED: (Certainty.REMARK, Timing.ENDED),
    Rule.NO_FAILURE: (Certainty.REMARK, Standing.NONE),
    Rule.OFF_PATH: (Certainty.REMARK, Path.OTHER_KIND),
    Rule.NO_IMPACT: (Certainty.REMARK, Basis.LATENT, Path.LOCAL),
    Rule.UNCHANGED: (Certainty.REMARK, Timing.UNCHANGED),
    Rule.BACKGROUND: (Certainty.REMARK, Fit.SPORADIC),
    Rule.WEAK_ERROR: (Certainty.REMARK, Fit.WEAK, Rival.FITTING),
    Rule.OUTRANKED: (Certainty.REMARK, Rival.BETTER),
    Rule.REPORTED: (Certainty.CONFIRMED, Basis.REPORTED),
    Rule.CORROBORATED: (Certainty.CONFIRMED, Fit.ONSET),
    Rule.PLAUSIBLE: (Certainty.SUSPECTED,),
}


@pytest.mark.parametrize("row", CAUSE_TABLE, ids=lambda row: row.rule.name)
def test_each_row_decides_a_case_that_no_other_row_would(row):
    decision, *facts = CASES[row.rule]
    assert (find_row(CAUSE_TABLE, vary(LOGGED, facts)), row.decision) == (row, decision)
    if row.conditions:
        assert (
            find_row([other for other in CAUSE_TABLE if other is not row], vary(LOGGED, facts)).decision is not decision
        )


@pytest.mark.parametrize(
    "never",
    [
        (Certainty.CONFIRMED, ~Standing.NEW),
        (Certainty.CONFIRMED, ~Path.DIRECT),
        (Certainty.CONFIRMED, ~Rival.NONE),
        (Certainty.CONFIRMED, Basis.CIRCUMSTANTIAL | Basis.LATENT),
        (Certainty.CONFIRMED, Basis.LOGGED, ~FITS),
        (Certainty.SUSPECTED, Standing.NONE, ~Path.UNMEASURED),
        (Certainty.SUSPECTED, Basis.LOGGED, Fit.BACKGROUND),
        (Certainty.REFUTED,),
    ],
    ids=str,
)
def test_no_untested_finding_is(never):
    decision, *conditions = never
    assert decision in find_decisions(CauseFacts, CAUSE_TABLE)
    assert decision not in find_decisions(CauseFacts, CAUSE_TABLE, FixResult.UNTESTED, *conditions)
