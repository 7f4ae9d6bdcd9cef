"""The write of a step that the approver or a lent account carries out, because the executor may not."""

import enum
from typing import Annotated

from pydantic import Field

from incident_commander.api.kinds import Kind
from incident_commander.api.meta import Model, ShortText, TargetRef

MAX_CHANGE_IDS = 10
NOT_CARRIED_OUT = "NotCarriedOut"
NEEDS_APPROVAL = "RollbackNeedsApproval"
UNSAFE_ROLLBACK = "UnsafeRollback"
HELM_RUNNER = "helm-runner"
ACCOUNT_NAME = r"[a-z0-9]([-a-z0-9.]{0,198}[a-z0-9])?"


class RecordedRevert(Model):
    """Entries of the change journal to revert. They identify the object's versions without showing their content."""

    object: TargetRef
    """The object that the approver writes."""
    plural: ShortText
    """The resource name of its kind."""
    change_type: Annotated[str, Field(pattern="^(Edited|Created|Deleted)$")]
    """The net effect of the entries."""
    changes: Annotated[list[ShortText], Field(min_length=1, max_length=MAX_CHANGE_IDS)]
    """The IDs of the entries, newest first."""

    @property
    def kind(self) -> Kind:
        """The object's resource type."""
        group, _, version = self.object.api_version.rpartition("/")
        return Kind(group, version, self.plural, self.object.kind, namespaced=self.object.namespace is not None)

    @property
    def description(self) -> str:
        """A noun phrase, such as ``the edit of ConfigMap/kube-system/coredns``."""
        noun = {"Edited": "edit", "Created": "creation", "Deleted": "deletion"}[self.change_type]
        return f"the {noun} of {self.object}"


class Delegation(Model):
    """A write with other credentials than the executor's. Either ``revert`` or ``helmRelease`` is set."""

    revert: RecordedRevert | None = None
    helm_release: ShortText | None = None
    """The release in the target's namespace whose last upgrade is rolled back."""
    account: ShortText | None = None
    """The lent ServiceAccount as which the Helm runner does that. Without one, ``kubectl incident approve`` writes."""

    @property
    def description(self) -> str:
        """A noun phrase for the change that is taken back."""
        return self.revert.description if self.revert else f"the last upgrade of Helm release {self.helm_release}"


class RollbackState(enum.StrEnum):
    """How far the Helm runner has got."""

    STARTED = "Started"
    DONE = "Done"
    REFUSED = "Refused"
    """Nothing was written."""
    INCOMPLETE = "Incomplete"


class RollbackReport(Model):
    """The Helm runner's annotation on an Incident. It is written before Helm starts, so that no attempt runs twice."""

    attempt: str
    state: RollbackState
    revision: int = 0
    """The revision that the rollback adds to the release's history."""
    to_revision: int = 0
    is_server_side: bool = False
    reason: str = ""
    message: str = ""
