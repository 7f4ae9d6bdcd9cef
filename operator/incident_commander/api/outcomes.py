"""How each outcome is presented in the CLI, notifications, reports and the API."""

import enum
from collections.abc import Mapping
from dataclasses import dataclass

from incident_commander.api.incident import Outcome


class Tone(enum.StrEnum):
    """Whether a result is shown as good, bad or neutral."""

    GOOD = "good"
    BAD = "bad"
    PLAIN = "plain"


@dataclass(frozen=True, slots=True)
class OutcomeText:
    """The wording of one outcome: a label for titles and charts, and a one-line summary."""

    label: str
    summary: str
    tone: Tone
    applies_no_fix: bool = False

    def describe(self, *, changed: bool) -> str:
        """Return the summary. If the outcome applies no fix, add whether an earlier attempt ``changed`` anything."""
        if not self.applies_no_fix:
            return self.summary
        return f"{self.summary}; {'an earlier attempt made changes' if changed else 'nothing was changed'}"


OUTCOMES: Mapping[Outcome, OutcomeText] = {
    Outcome.REMEDIATED: OutcomeText("Fixed", "Fixed; verification passed", Tone.GOOD),
    Outcome.PREVENTED: OutcomeText("Prevented", "Prevented: fixed before the predicted failure", Tone.GOOD),
    Outcome.NO_HARM: OutcomeText("Did no harm", "No failure was measured before or after the change", Tone.GOOD),
    Outcome.SELF_HEALED: OutcomeText("Recovered", "Recovered without a fix", Tone.GOOD, applies_no_fix=True),
    Outcome.RECOMMENDED: OutcomeText("Fix recommended", "A fix was recommended", Tone.PLAIN, applies_no_fix=True),
    Outcome.REJECTED: OutcomeText("Plan rejected", "The plan was rejected", Tone.PLAIN, applies_no_fix=True),
    Outcome.EXPIRED: OutcomeText("Approval expired", "The approval request expired", Tone.BAD, applies_no_fix=True),
    Outcome.ROLLED_BACK: OutcomeText("Fix undone", "The fix was undone as far as it was reversible", Tone.BAD),
    Outcome.INCONCLUSIVE: OutcomeText("Closed unverified", "A fix was applied but could not be verified", Tone.BAD),
    Outcome.ESCALATED: OutcomeText("Escalated", "Escalated for manual action", Tone.BAD),
}
