"""The reverts that took effect and did not end a failure."""

from typing import Annotated

from pydantic import Field

from incident_commander.api.meta import Model, ShortText, Text, Timestamp
from incident_commander.api.plan import MAX_STEPS

MAX_FAILED_REVERTS, MAX_REVERTED_FIELDS = 4, 64


class FailedRevert(Model):
    """A revert that took effect and did not end the failure. No plan repeats it while that failure lasts."""

    change: Text
    """Description of the reverted change."""
    objects: Annotated[list[ShortText], Field(max_length=MAX_STEPS)]
    """The reverted objects, as Kind/namespace/name."""
    field_digests: Annotated[list[ShortText], Field(max_length=MAX_REVERTED_FIELDS)]
    """A digest of each written field with its old and new value."""
    applied_at: Timestamp
    """When the revert began."""
    measured_at: Timestamp
    """Time of the verdict."""
    inherited_at: Timestamp | None = None
    """For the revert of an earlier Incident, the last time at which that Incident saw the failure."""
    is_still_suspected: bool = False
    """True if the change may have left lasting damage, such as a migration."""
