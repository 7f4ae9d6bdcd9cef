"""The response to a preview of a FixProposal. All text is redacted."""

from pydantic import Field

from incident_commander.api.blast_radius import BlastRadius
from incident_commander.api.meta import Model

PREVIEW_UNAVAILABLE = "PreviewUnavailable"
"""The reason for a preview that failed to read the cluster, and may succeed when repeated."""


class PreviewedStep(Model):
    """The effect of one step."""

    target: str
    summary: str
    diff: str
    """The diff that the approver would see: each field's path, its old value after - and its new value after +."""
    undo: str
    """How the step is undone, or why it cannot be."""
    leftovers: str | None = None
    """The fields that the object's next deployment would keep, and the command that removes them."""


class PreviewRefusal(Model):
    """A reason why the fix would be refused."""

    reason: str
    message: str


class FixPreview(Model):
    """The operator's treatment of a FixProposal, if it were submitted now."""

    refusals: list[PreviewRefusal] = Field(default_factory=list)
    """Empty if the fix can be submitted."""
    incident: str | None = None
    """The Incident that would handle the fix. None if one would be opened."""
    steps: list[PreviewedStep] = Field(default_factory=list)
    blast_radius: BlastRadius | None = None
    passed_guards: list[str] = Field(default_factory=list)
    checks: list[str] = Field(default_factory=list)
    """How the fix would be verified."""
    approval: str | None = None
    """Why a user must approve, and with which permissions. None if the fix would run without approval."""
    notes: list[str] = Field(default_factory=list)
    """Further consequences, such as a guard's delay or delivery through Git."""
    is_refusal_likely: bool = False
    """Whether a note predicts a refusal that only the vote can confirm."""
