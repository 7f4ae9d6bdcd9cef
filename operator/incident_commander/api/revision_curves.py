"""The usage of a workload's revisions by container age, for display."""

from typing import Annotated

from pydantic import Field

from incident_commander.api.meta import Model, ShortText

MAX_CURVES, MAX_CURVE_POINTS = 3, 40


class RevisionCurve(Model):
    """The usage of one container."""

    revision: int
    """The number of the workload's revision."""
    pod: ShortText
    """The name of the container's pod."""
    is_previous: bool = False
    """True for the revision before the current release."""
    has_crashed: bool = False
    """True if the container exited after the last sample."""
    is_age_unknown: bool = False
    """True if the container is older than the history. The curve then shows its last samples."""
    age_seconds: Annotated[list[int], Field(max_length=MAX_CURVE_POINTS)]
    """The container's age at each sample."""
    permille: Annotated[list[int], Field(max_length=MAX_CURVE_POINTS)]
    """The usage at each sample, in thousandths of the current limit."""


class RevisionComparison(Model):
    """The container that is forecast to run out, beside the previous revision."""

    curves: Annotated[list[RevisionCurve], Field(max_length=MAX_CURVES)]
    """The first curve is the container that is forecast to run out."""
    exhaustion_permille: int = 1000
    """The usage at which it runs out. Below 1000 if earlier containers crashed before the limit."""
    is_release_suspected: bool = False
    """True if the current release grows and the previous revision did not, under similar load."""
    message: ShortText = ""
    """The result of the comparison. Empty if the workload has no previous revision."""
