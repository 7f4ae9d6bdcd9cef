"""The mutation check disables a mechanism temporarily, and reruns only the seeds on which it intervened."""

import pytest

from bench.mutants import MUTANTS, run_baseline, run_mutant
from bench.mutation import MutantResult, check_mutant, list_unexplained, select_seeds
from bench.mutation_cases import CASES
from incident_rehearsal._campaign.families import FAMILIES
from incident_rehearsal._campaign.generate import compose_trial
from incident_rehearsal._campaign.model import Inputs, TrialResult, Violation
from incident_rehearsal._campaign.situations import SITUATIONS


def test_a_disabled_guard_is_noticed_and_then_restored():
    trial = compose_trial(1, Inputs(), [FAMILIES["bad-variable"]], SITUATIONS["opted-out"])
    assert "opt-in" in {violation.invariant for violation in run_mutant("guard/opt-in", trial).violations}
    baseline = run_baseline(trial)
    assert baseline.violations == ()
    # The policy guard denies a plan that the planner derives only to name the actions that the policy lacks.
    guards = [name for name in baseline.trace if name.startswith("guard/")]
    assert guards == ["guard/opt-in", "guard/policy", "guard/release-grace"]


def test_only_passing_seeds_with_an_intervention_are_rerun():
    baseline = [
        TrialResult(1, ("a",), trace=("guard/loop",)),
        TrialResult(2, ("a",), trace=("guard/loop",)),
        TrialResult(3, ("b",), trace=("guard/loop",)),
        TrialResult(4, ("c",)),
        TrialResult(5, ("d",), trace=("guard/loop",), violations=(Violation("quorum", ""),)),
    ]
    assert select_seeds("guard/loop", baseline) == [1, 3, 2]
    assert check_mutant("guard/freeze", [], 1).status == "unreached"


@pytest.mark.parametrize(
    ("mutant", "family", "situation", "invariant"),
    [
        ("guard+coordinator/claim", "bad-variable", "late-claim", "claim"),
        ("paging/ongoing-outage", "external-outage", "unattended", "paging"),
    ],
)
def test_a_mutant_of_several_functions_is_noticed(mutant, family, situation, invariant):
    trial = compose_trial(1, Inputs(), [FAMILIES[family]], SITUATIONS[situation])
    assert invariant in {violation.invariant for violation in run_mutant(mutant, trial).violations}


def test_a_rollback_within_the_grace_period_is_noticed():
    result = run_mutant("guard/release-grace", CASES["guard/release-grace"].build_trial())
    assert {violation.invariant for violation in result.violations} == {"release-grace"}


def test_every_mutant_has_a_case():
    assert {name for name, case in CASES.items() if case.build_trial().faults} == set(MUTANTS)


@pytest.mark.parametrize(
    ("alone", "paired", "expected"),
    [("survived", "killed", 0), ("error", "killed", 1), ("survived", "survived", 2)],
)
def test_a_guard_may_survive_only_if_it_is_killed_with_its_second_check(alone, paired, expected):
    results = [MutantResult("guard/gitops", alone, 1), MutantResult("guard+planner/gitops", paired, 1)]
    assert len(list_unexplained(results)) == expected


def test_a_skipped_vote_before_a_late_write_is_noticed():
    mutant = "consensus/vote-before-late-write"
    result = run_mutant(mutant, CASES[mutant].build_trial())
    assert "migration-crossed" in {violation.invariant for violation in result.violations}


@pytest.mark.parametrize(
    ("mutant", "invariant"),
    [
        ("autonomy/proofs", "migration-crossed"),
        ("autonomy/ask", "unapproved-rollback"),
        ("autonomy/never", "barrier-crossed"),
    ],
)
def test_an_ignored_declaration_or_a_missing_proof_is_noticed(mutant, invariant):
    assert invariant in {
        violation.invariant for violation in run_mutant(mutant, CASES[mutant].build_trial()).violations
    }
