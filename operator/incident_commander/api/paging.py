"""The paging state stored in an Incident's status."""

import enum
from typing import Annotated

from pydantic import Field

from incident_commander.api.meta import Model, ShortText, Text, Timestamp
from incident_commander.api.statement import Severity

MAX_REVERT_COMMANDS = 3


class PageState(enum.StrEnum):
    """State of a destination's page. Digested: triggered as part of a digest. Retriggered: triggered although the
    Incident was already acknowledged.
    """

    NOT_PAGED = "NotPaged"
    TRIGGERED = "Triggered"
    DIGESTED = "Digested"
    ACKNOWLEDGED = "Acknowledged"
    RETRIGGERED = "Retriggered"
    RESOLVED = "Resolved"

    @property
    def is_open(self) -> bool:
        """Return True if the page still has to be resolved."""
        return self not in (PageState.NOT_PAGED, PageState.RESOLVED)


class Problem(Model):
    """The observed state of the underlying problem, which can outlast the Incident. Pages follow it."""

    initial_severity: Severity | None = None
    """Severity at which notifications were first routed. A higher spec.severity routes them again."""
    silenced_since: Timestamp | None = None
    """Since when every firing alert has been silenced in Alertmanager."""
    wait_silenced_at: Timestamp | None = None
    """Only in Incidents of earlier releases: when a silence cancelled a write without a response."""
    healthy_since: Timestamp | None = None
    """Since when the alerts have been inactive and the target healthy or deleted."""
    recovered_at: Timestamp | None = None
    """When the recovery had lasted long enough to resolve pages."""
    resumed_at: Timestamp | None = None
    """When a silence last ended, or the problem recurred after a recovery."""
    message: Text = ""
    """The evidence for the recovery."""


class RelatedIncident(Model):
    """Another Incident of the namespace whose cause and plan probably apply to this one. It is only displayed."""

    name: ShortText
    """Name of the Incident."""
    message: Text
    """Its target, cause and plan."""
    revert_commands: Annotated[list[ShortText], Field(max_length=MAX_REVERT_COMMANDS)] = []
    """The commands that revert the change which it suspects."""
