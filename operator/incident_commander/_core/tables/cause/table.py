"""The cause table. To change which finding is a cause, correct a row here or the fact that it reads."""

from enum import Enum
from functools import cache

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
from incident_commander._core.tables.row import Row, find_row
from incident_commander.api.statement import Certainty, Explanation


class Rule(Enum):
    """Each row's reason."""

    REVERT_VERIFIED = "Reverting the change ended the problem."
    REVERT_USELESS = "The change was reverted and the failure continued, so it is not the sole cause."
    LASTING_DAMAGE = "Reverting the change did not help, but it may have left lasting damage."
    ENDED = "The evidence is out of date."
    NO_FAILURE = "Nothing is failing."
    OFF_PATH = "It cannot affect what is failing."
    NO_IMPACT = "No workload that depends on this setting is failing."
    UNCHANGED = "It does not set the failure apart from normal operation."
    BACKGROUND = "The error does not belong to the failure."
    WEAK_ERROR = "Other evidence fits the failure better than this error."
    OUTRANKED = "It is an effect, or its evidence is too weak."
    REPORTED = "The failure itself identifies the cause."
    CORROBORATED = "The failure's own error shows the cause, and other evidence agrees."
    PLAUSIBLE = "It could cause the failure, but nothing proves that it did."


CAUSE_TABLE: tuple[Row[Rule, Certainty], ...] = (
    Row(Rule.REVERT_VERIFIED, Certainty.CONFIRMED, FixResult.RECOVERED),
    Row(Rule.REVERT_USELESS, Certainty.REFUTED, FixResult.UNCHANGED),
    Row(Rule.LASTING_DAMAGE, Certainty.SUSPECTED, FixResult.LASTING),
    Row(Rule.ENDED, Certainty.REMARK, Timing.ENDED),
    Row(Rule.NO_FAILURE, Certainty.REMARK, Standing.NONE, ~Path.UNMEASURED),
    Row(Rule.OFF_PATH, Certainty.REMARK, Path.NONE | Path.OTHER_KIND),
    Row(Rule.NO_IMPACT, Certainty.REMARK, Basis.LATENT, ~Path.DIRECT),
    Row(Rule.UNCHANGED, Certainty.REMARK, Timing.UNCHANGED),
    Row(Rule.BACKGROUND, Certainty.REMARK, Basis.LOGGED, Fit.STEADY | Fit.SPORADIC | Fit.BACKGROUND),
    Row(Rule.WEAK_ERROR, Certainty.REMARK, Basis.LOGGED, Fit.WEAK, Rival.FITTING),
    Row(Rule.OUTRANKED, Certainty.REMARK, Rival.BETTER),
    Row(Rule.REPORTED, Certainty.CONFIRMED, Standing.NEW, Path.DIRECT, Basis.REPORTED, Rival.NONE),
    Row(
        Rule.CORROBORATED,
        Certainty.CONFIRMED,
        Standing.NEW,
        Path.DIRECT,
        Basis.OBSERVED | Basis.LOGGED,
        FITS,
        Rival.NONE,
    ),
    Row(Rule.PLAUSIBLE, Certainty.SUSPECTED),
)


@cache
def judge_cause(facts: CauseFacts) -> Row[Rule, Certainty]:
    """Return the row that decides whether a finding is a cause."""
    return find_row(CAUSE_TABLE, facts)


def explain_row(row: Row[Rule, Certainty]) -> Explanation:
    """Return a row's certainty, with its name in CamelCase and its reason as a clause."""
    reason = row.rule.value
    return Explanation(
        certainty=row.decision, reason=row.rule.name.title().replace("_", ""), link=reason[0].lower() + reason[1:-1]
    )


def explain_result(result: FixResult) -> Explanation:
    """Return what the result of a revert proves about the reverted change."""
    return explain_row(judge_cause(CauseFacts(result=result)))
