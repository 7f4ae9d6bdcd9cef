"""The write of a step that the approver carries out, because the executor has no permission for it."""

from typing import Annotated

from pydantic import Field

from incident_commander.api.kinds import Kind
from incident_commander.api.meta import Model, ShortText, TargetRef

MAX_CHANGE_IDS = 10
NOT_CARRIED_OUT = "NotCarriedOut"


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
    """What ``kubectl incident approve`` writes with the approver's credentials. Exactly one field is set."""

    revert: RecordedRevert | None = None
    helm_release: ShortText | None = None
    """The release in the target's namespace whose last upgrade is rolled back."""

    @property
    def description(self) -> str:
        """A noun phrase for the change that is taken back."""
        return self.revert.description if self.revert else f"the last upgrade of Helm release {self.helm_release}"
