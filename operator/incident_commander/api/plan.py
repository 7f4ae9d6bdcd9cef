"""A plan: typed steps with the exact writes, their pre-image, and how to undo and to measure them.

The same shape stands in a signed proposal, in ``status.plan`` and under the certificate. Values of any
JSON type are carried as canonical JSON text, so that a structural schema needs no untyped fields and
no float is ever stored.
"""

from __future__ import annotations

import enum
from typing import Annotated

from pydantic import Field

from incident_commander.api.blast_radius import BlastRadius
from incident_commander.api.causes import Cause
from incident_commander.api.markers import Key, Rule
from incident_commander.api.meta import LongText, Message, Model, ShortText, TargetRef, Text, Timestamp

MAX_STEPS = 28
"""Steps of a plan: four of a runbook, and a pod each of a node that is drained."""


class ActionName(enum.StrEnum):
    """The catalogue. An action that is not listed here cannot be carried out."""

    RESTART_ROLLOUT = "RestartRollout"
    ROLLBACK_ROLLOUT = "RollbackRollout"
    SCALE_WORKLOAD = "ScaleWorkload"
    SET_RESOURCES = "SetResources"
    PATCH_HPA = "PatchHPA"
    DELETE_POD = "DeletePod"
    CORDON_NODE = "CordonNode"
    UNCORDON_NODE = "UncordonNode"
    SUSPEND_CRON_JOB = "SuspendCronJob"
    SUSPEND_JOB = "SuspendJob"
    EVICT_POD = "EvictPod"
    DRAIN_NODE = "DrainNode"
    ISOLATE_POD = "IsolatePod"
    SET_ENV = "SetEnv"
    EXPAND_VOLUME = "ExpandVolume"
    DELETE_JOB = "DeleteJob"
    RUN_JOB = "RunJob"
    LIMIT_TRAFFIC = "LimitTraffic"
    REVERT_CHANGE = "RevertChange"
    GITOPS_PROPOSAL = "GitOpsProposal"
    ESCALATE = "Escalate"


class Verb(enum.StrEnum):
    """What the executor asks of the API server.

    The operations of Create and Delete are about the whole object, which RFC 6901 points to by the empty path:
    ``add ""`` makes the object in ``value``, ``remove ""`` deletes the target.
    """

    PATCH = "Patch"
    CREATE = "Create"
    """Makes another object, on behalf of the target."""
    DELETE = "Delete"
    EVICT = "Evict"
    """Deletes a pod through the Eviction API: the API server itself asks the PodDisruptionBudgets."""
    NONE = "None"
    """Nothing is written: people are asked instead."""


class Risk(enum.StrEnum):
    """How much can go wrong: Low is undoable and local, High interrupts service or cannot be undone."""

    LOW = "Low"
    MEDIUM = "Medium"
    HIGH = "High"


class Op(enum.StrEnum):
    """JSON Patch operations in use (RFC 6902)."""

    ADD = "add"
    REPLACE = "replace"
    REMOVE = "remove"


class Operation(Model):
    """One JSON Patch operation."""

    op: Op
    """Operation of RFC 6902."""
    path: Text
    """JSON Pointer (RFC 6901)."""
    value: Annotated[str, Field(max_length=32768)] | None = None
    """Canonical JSON text; left out for remove."""


class FieldValue(Model):
    """The value of a field before the write."""

    path: Text
    """JSON Pointer (RFC 6901)."""
    value: Annotated[str, Field(max_length=32768)] | None = None
    """Canonical JSON text; left out when the field was absent."""


class Undo(Model):
    """How it is taken back."""

    possible: bool
    """Whether the step can be taken back."""
    reason: Text = ""
    """Why not, when it cannot."""
    operations: Annotated[list[Operation], Field(max_length=32)] = []
    """JSON Patch that restores the pre-image."""


class Step(Model):
    """One write to one object, fully spelled out."""

    name: ShortText
    """Name of the runbook's step."""
    action: ActionName
    """Entry of the catalogue."""
    target: TargetRef
    """The one object that is written to."""
    parameters: Annotated[dict[str, ShortText], Field(max_length=16)] = {}
    """What the action was asked to do."""
    verb: Verb
    """What the executor asks of the API server; None writes nothing and asks people instead."""
    subresource: ShortText | None = None
    """For example resize."""
    operations: Annotated[list[Operation], Field(max_length=32)] = []
    """JSON Patch to carry out."""
    pre_image: Annotated[list[FieldValue], Field(max_length=32)] = []
    """Values of the fields to be changed, before."""
    undo: Undo
    risk: Risk
    """Low is undoable and local, High interrupts service or cannot be undone."""
    summary: Message = ""


class PromQLCheck(Model):
    """A query that must hold. No sample is Inconclusive."""

    name: ShortText
    """Name of the check, unique in its list."""
    query: Annotated[str, Field(min_length=1, max_length=1024)]
    """PromQL expression, evaluated as an instant query."""
    operator: Annotated[str, Field(pattern="^(<|<=|>|>=|==|!=)$")]
    """Every sample must satisfy: value OPERATOR threshold."""
    threshold: Annotated[str, Field(pattern=r"^-?[0-9]+(\.[0-9]+)?$")]
    """Decimal number as text (no floats are stored)."""


@Rule(
    "!has(self.settleSeconds) || !has(self.windowSeconds) || self.settleSeconds < self.windowSeconds",
    "settleSeconds must be smaller than windowSeconds, or nothing would be measured",
)
@Rule(
    "!has(self.pollSeconds) || !has(self.windowSeconds) || self.pollSeconds <= self.windowSeconds",
    "pollSeconds must not be greater than windowSeconds, or nothing would be measured",
)
class VerificationPlan(Model):
    """How success is measured."""

    window_seconds: Annotated[int, Field(ge=5, le=7200)] = 300
    """For how long success is measured, in seconds."""
    settle_seconds: Annotated[int, Field(ge=0, le=3600)] = 30
    """Not judged during this time after the write, unless it fails for good; in seconds."""
    poll_seconds: Annotated[int, Field(ge=1, le=600)] = 15
    """How often it is measured, in seconds."""
    workload_healthy: bool = True
    """The workload must be healthy."""
    alert_resolved: bool = True
    """The alert must have stopped firing."""
    promql: Annotated[list[PromQLCheck], Field(max_length=8), Key("name")] = []
    """Queries that must hold as well. No sample is Inconclusive, never Pass."""


class Plan(Model):
    """A candidate remediation."""

    digest: Annotated[str, Field(pattern="^(sha256:[0-9a-f]{64})?$")] = ""
    """SHA-256 over the canonical JSON of all else but summary."""
    incident_uid: ShortText = ""
    """UID of the Incident that the plan is for."""
    issued_at: Timestamp
    """Argument of the actions: whoever recomputes the steps with it must get the same ones."""
    runbook: ShortText
    """Name of the Runbook that it comes from."""
    cause: Cause
    """The cause that it acts on."""
    object: TargetRef
    """The object that the runbook was applied to."""
    steps: Annotated[list[Step], Field(min_length=1, max_length=MAX_STEPS)]
    """The writes, in order."""
    verification: VerificationPlan = VerificationPlan()
    risk: Risk
    """The highest risk of its steps."""
    proposal_only: bool = False
    """True for a GitOps-owned target: the plan is shown to people and never executed."""
    proposal_reason: Text = ""
    """Why it is a proposal only."""
    approval_reason: Text | None = None
    """Why the plan needs approval even in mode Auto. Absent if the policy's mode alone decides."""
    blast_radius: BlastRadius | None = None
    summary: LongText = ""
    """For people; not part of the digest."""

    @property
    def only_asks(self) -> bool:
        """Whether it does nothing but hand over to people."""
        return all(step.action is ActionName.ESCALATE for step in self.steps)
