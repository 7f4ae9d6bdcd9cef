"""Whoever looks a reason up finds what to do about it: no reason of the code is missing on its page."""

import ast
import re

import pytest

from generators.reference import ROOT
from generators.reference.refusals import refusals
from incident_commander._fixes.guards.chain import CHAIN
from incident_commander.api.reasons import PolicyReason, Reason, VoteReason

EXPLAINED = set(re.findall(r"`([A-Z][A-Za-z]+)`", (ROOT / "docs" / "reference" / "reasons.md").read_text()))
GOES_ON = {
    *(
        "AlertReceived",
        "CauseFound",
        "PlanReady",
        "RoundOpened",
        "ProposerReplaced",
        "QuorumReached",
        "ApprovedByPerson",
        "ApprovedByPolicy",
    ),
    *("ServiceRecovered", "RecoveryWithdrawn"),
    *("PlanApplied", "VerificationPassed", "UndoStarted", "UndoRequested", "Remediated", "HandedBack"),
}
"""Reasons of conditions and Events for which nobody asks why nothing was done."""
YES = {
    *("AllowedNow", "ApprovalWillBeAsked", "RecommendationOnly", "AsksPeople", "ActsOnTopCause", "WaitingIsWorse"),
    *("PlanUnchanged", "DryRunPassed", "SymptomPresent", "SymptomFlapping"),
}
"""Reasons of votes that approve."""


def test_every_way_to_end_is_explained() -> None:
    assert set(Reason) - EXPLAINED <= GOES_ON


def test_every_reason_of_a_vote_for_a_no_is_explained() -> None:
    assert set(VoteReason) - EXPLAINED <= YES


@pytest.mark.parametrize(("name", "guard"), CHAIN, ids=[name for name, _ in CHAIN])
def test_every_reason_of_a_guard_is_explained(name: str, guard: object) -> None:
    reasons = {refused.reason for refused in refusals([guard], "incident_commander._fixes.guards")}
    assert reasons, "no reason was found: does a guard still say no by `deny(REASON, ...)`?"
    assert reasons <= EXPLAINED


@pytest.mark.parametrize(
    "package", ["_fixes/planning", "_fixes/guards", "_processes/executor", "_processes/coordinator/fix_proposals"]
)
def test_every_refusal_outside_of_the_actions_is_explained(package: str) -> None:
    said = set()
    for file in (ROOT / "operator" / "incident_commander" / package).glob("*.py"):
        calls = (node for node in ast.walk(ast.parse(file.read_text())) if isinstance(node, ast.Call))
        refused = (call.args[0] for call in calls if getattr(call.func, "id", "") == "Refusal" and call.args)
        said |= {reason.value for reason in refused if isinstance(reason, ast.Constant)}
    assert said
    assert said <= EXPLAINED


def test_every_word_about_a_policy_is_explained() -> None:
    page = (ROOT / "docs" / "reference" / "policy-rules.md").read_text()
    assert {reason for reason in PolicyReason if f"`{reason}`" not in page} == set()
