"""The FixProposal resource: a fix that a person, a pipeline or a model asks the operator to apply and verify.

It is unrelated to ``statement.Proposal``, an agent's signed list of plans, and to the GitOpsProposal action.
"""

import enum
from typing import Annotated, Literal

from pydantic import Field

from incident_commander.api.effect import FixEffect, ServiceMeasure
from incident_commander.api.kinds import Kind
from incident_commander.api.markers import Key, Rule
from incident_commander.api.meta import Message, Model, ObjectMeta, ShortText, Text, Timestamp
from incident_commander.api.names import API_VERSION, GROUP, VERSION
from incident_commander.api.plan import ActionName, PromQLCheck

FIX_PROPOSAL = Kind(GROUP, VERSION, "fixproposals", "FixProposal")
"""It is not in ``kinds.ALL``, because it is never evidence or a target."""
LABEL_FIX_PROPOSAL = f"{GROUP}/fix-proposal"
"""On an Incident that was opened for a FixProposal: the UID of that FixProposal."""
UNDO_REFUSED = "UndoRefused"
"""The reason in the status of a withdrawn fix that stays applied."""
MAX_PROPOSED_STEPS = 12
"""Admission checks the author's access to each step's object, within the API server's cost limit."""
MAX_BASIC_STEPS = 4
"""Only reverts, rollbacks and restarts may exceed this number."""
MAX_PATCH_LENGTH = 32 * 1024


class PatchType(enum.StrEnum):
    """The format of a patch: one of kubectl's three, a changed manifest, or lines to replace in a ConfigMap entry."""

    STRATEGIC = "strategic"
    MERGE = "merge"
    JSON = "json"
    MANIFEST = "manifest"
    TEXT = "text"


class StepTarget(Model):
    """An object in the FixProposal's namespace. A revert can also name a shared object that the namespace relies on."""

    kind: ShortText
    """Kind of the object, for example Deployment. For SetField, it is Kind.version.group."""
    name: ShortText
    """Name of the object."""


@Rule(
    "[has(self.patch), has(self.revert), has(self.action)].exists_one(x, x)",
    "set exactly one of patch, revert and action",
)
class ProposedStep(Model):
    """One change to one object."""

    target: StepTarget
    patch: Annotated[str, Field(min_length=1, max_length=MAX_PATCH_LENGTH)] | None = None
    """A patch or manifest, as YAML or JSON text."""
    patch_type: PatchType = PatchType.STRATEGIC
    revert: ShortText | None = None
    """ID of a recorded change to revert, from kubectl incident changes."""
    action: ActionName | None = None
    """An action from the catalogue."""
    parameters: Annotated[dict[str, ShortText], Field(max_length=16)] = Field(default_factory=dict)
    """Parameters of the action. They are taken literally."""

    @property
    def writes_new_values(self) -> bool:
        """Whether the step does anything but revert a change, roll a workload back or restart it."""
        restores = (ActionName.ROLLBACK_ROLLOUT, ActionName.ROLLBACK_HELM_RELEASE, ActionName.RESTART_ROLLOUT)
        return self.revert is None and self.action not in restores


class FixProposalSpec(Model):
    """The proposed fix. Only withdrawn can change after submission."""

    author: ShortText
    """Name of the proposer. Must match the authenticated user, unless submittedBy is set."""
    submitted_by: ShortText | None = None
    """The MCP server, if it submitted the fix for an author that it authenticated. Such a fix always needs approval."""
    reason: Annotated[str, Field(min_length=1, max_length=1024)]
    """Why the author expects the fix to work. It is shown to the approver and is not checked."""
    incident: ShortText | None = None
    """Name of the Incident to fix. If omitted, the operator uses the workload's ongoing Incident or opens one."""
    steps: Annotated[list[ProposedStep], Field(min_length=1, max_length=MAX_PROPOSED_STEPS)]
    """The changes, in order. All but four of them must revert, roll back or restart."""
    checks: Annotated[list[PromQLCheck], Field(max_length=4), Key("name")] = Field(default_factory=list)
    """PromQL checks that must pass besides the operator's own. They are confined to the namespace."""
    preview_key: Annotated[str, Field(pattern="^[0-9a-f]{64}$")] | None = None
    """Makes this a short-lived preview that changes nothing. The response is encrypted for this X25519 key."""
    withdrawn: bool = False
    """Set by the author to cancel the fix, or to request its undo once it is applied. It cannot be unset."""


class FixPhase(enum.StrEnum):
    """Progress of a FixProposal."""

    PENDING = "Pending"
    VOTING = "Voting"
    AWAITING_APPROVAL = "AwaitingApproval"
    AWAITING_MERGE = "AwaitingMerge"
    APPLYING = "Applying"
    VERIFYING = "Verifying"
    UNDOING = "Undoing"
    FINISHED = "Finished"


class FixVerdict(enum.StrEnum):
    """The result of a FixProposal."""

    REMEDIATED = "Remediated"
    NO_HARM = "NoHarm"
    """Nothing was failing, and the change did no harm."""
    REFUSED = "Refused"
    """A guard, a limit or the vote refused it, and nothing was written."""
    REJECTED = "Rejected"
    """A user rejected it, or nobody approved it in time."""
    WITHDRAWN = "Withdrawn"
    UNDONE = "Undone"
    UNVERIFIED = "Unverified"
    """It was applied and not undone, but it did not pass verification."""


class FixProposalStatus(Model):
    """Progress and result. The verification agent writes preview; the coordinator writes all other fields."""

    phase: FixPhase = FixPhase.PENDING
    verdict: FixVerdict | None = None
    reason: ShortText = ""
    """CamelCase reason for the phase or verdict, such as that of the guard that refused the fix."""
    message: Message = ""
    incident: ShortText = ""
    """Name of the Incident that handles the fix."""
    plan_digest: ShortText = ""
    """Digest of the plan that was derived from the steps."""
    before: ServiceMeasure | None = None
    """How the service did before the fix."""
    after: ServiceMeasure | None = None
    """How the service did with the fix in place."""
    effect: FixEffect | None = None
    failed_checks: Annotated[list[Text], Field(max_length=16)] = Field(default_factory=list)
    """The verification checks that did not pass, with what they observed."""
    finished_at: Timestamp | None = None
    """Time of the verdict."""
    preview: Annotated[str, Field(max_length=512 * 1024)] | None = None
    """The response to a preview: compressed, encrypted and encoded as base64."""


class FixProposal(Model):
    """A fix from a person, a pipeline or a model. The operator votes on it, applies it, and verifies or undoes it."""

    api_version: Literal["incidentcommander.io/v1alpha1"] = API_VERSION
    kind: Literal["FixProposal"] = "FixProposal"
    metadata: ObjectMeta = ObjectMeta()
    spec: FixProposalSpec
    status: FixProposalStatus = FixProposalStatus()
