"""The autonomy table's answer for a plan: who applies it, and the facts that decided."""

import enum
from typing import Annotated

from pydantic import Field

from incident_commander.api.meta import Model, ShortText, Text

MAX_CONCERNS = 12
UNSHARED_LOGS_CODE, UNDECLARED_CODE = "UnsharedLogs", "Undeclared"


class AutonomyDecision(enum.StrEnum):
    """Withdraw drops the plan. Report offers it in a notification, and Ask in a page. Apply needs no approval.
    AskThenApply occurs only in plans of earlier releases, and now means Ask.
    """

    WITHDRAW = "Withdraw"
    REPORT = "Report"
    ASK = "Ask"
    ASK_THEN_APPLY = "AskThenApply"
    APPLY = "Apply"


class Concern(Model):
    """An approval rule that applies to the plan."""

    code: ShortText
    """The rule's code."""
    message: Text
    """What the rule found."""
    fact: ShortText = ""
    """The fact of the autonomy table for which it is evidence, such as WayBack."""
    warns: bool = False
    """Whether this is evidence that the fix may do harm or may not help."""


class Autonomy(Model):
    """Whether mode Auto applies the plan or asks first, and why."""

    decision: AutonomyDecision
    """The answer for mode Auto."""
    with_safe_fixes: AutonomyDecision | None = None
    """Only in plans of earlier releases: the answer under the preset auto."""
    rule: ShortText
    """The deciding row of the autonomy table."""
    reason: Text
    """The deciding reason, with its evidence."""
    harm: ShortText
    """The cost of waiting: Down, Serious, Mild, Blocked, Forecast or Unknown."""
    link: ShortText
    """How the plan's object is tied to the failure: Proven, Fitting, Timing, Shared or Refuted."""
    way_back: ShortText
    """Whether the state that the plan leads to works with today's data and callers: Safe (proven), Declared,
    Undeclared, Unknown, Doubtful or Unsafe."""
    proof: ShortText | None = None
    """The row of the table of proofs for the least safe write, such as NeverServed, Declared or Undeclared."""
    declare_command: Text | None = None
    """If the plan lacks only the owner's declaration, the command that gives it."""
    intent: ShortText
    """Whether the reverted change may protect something: Ordinary or Protective."""
    disruption: ShortText
    """The effect on pods that serve successfully: None, Rolling or Serving."""
    author: ShortText
    """The source of the plan: Operator, Team or Proposer."""
    consent: ShortText = ""
    """Whether the fix may run without an approver: Given, Withheld or Required."""
    concerns: Annotated[list[Concern], Field(max_length=MAX_CONCERNS)] = []
    """The approval rules that apply."""
    safe_fixes: bool | None = None
    """Only in plans of earlier releases: whether all approval rules applied, and the digest covers this record."""
    wait_seconds: Annotated[int, Field(ge=1, le=86400)] | None = None
    """Only in plans of earlier releases: for AskThenApply, the time from the page's delivery to the write."""

    @property
    def is_signed(self) -> bool:
        """Whether the plan's digest covers this record. An earlier release could store one that it did not."""
        return self.with_safe_fixes is None or bool(self.safe_fixes)

    @property
    def under_auto(self) -> AutonomyDecision:
        """The answer under all approval rules, for reports that include plans of earlier releases."""
        decision = self.with_safe_fixes or self.decision
        return AutonomyDecision.ASK if decision is AutonomyDecision.ASK_THEN_APPLY else decision
