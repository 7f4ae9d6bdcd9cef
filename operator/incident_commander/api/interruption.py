"""The record of an escalation that an unavailable component of the operator caused."""

import enum
from typing import Annotated

from pydantic import Field

from incident_commander.api.meta import Model, ShortText, Timestamp


class InterruptedStep(enum.StrEnum):
    """The step that timed out."""

    DIAGNOSIS = "Diagnosis"
    PLANNING = "Planning"
    VOTING = "Voting"
    APPROVAL = "Approval"
    EXECUTION = "Execution"
    VERIFICATION = "Verification"


class InterruptionState(enum.StrEnum):
    """Waiting: the Incident may still resume. Resumed: it has. Abandoned: it will not."""

    WAITING = "Waiting"
    RESUMED = "Resumed"
    ABANDONED = "Abandoned"


class Interruption(Model):
    """The latest escalation that a silent component of the operator caused. The Incident resumes when it returns."""

    step: InterruptedStep
    state: InterruptionState
    at: Timestamp
    """Time of the timeout."""
    serial: Annotated[int, Field(ge=0)]
    """Serial number of the timeline entry that escalated the Incident."""
    components: Annotated[list[ShortText], Field(max_length=64)]
    """Names of the silent components' Leases."""
    needed: Annotated[int, Field(ge=1)] = 1
    """Number of these components that must return."""
    resumptions: Annotated[int, Field(ge=0)] = 0
    """Number of times that the Incident has resumed."""
    resumed_at: Timestamp | None = None
    """Time of the last resumption. Statements from before it are ignored."""
