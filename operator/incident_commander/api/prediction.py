"""The series that a predicted Incident is about."""

from typing import Annotated

from pydantic import Field

from incident_commander.api.meta import Model, ShortText, Text


class PredictedSeries(Model):
    """The series that is expected to reach its limit. Agents query it and compute their own forecast."""

    resource: ShortText
    """Name of a built-in resource, such as memory or volume, or of a user-defined series."""
    labels: Annotated[dict[str, ShortText], Field(max_length=16)] = {}
    """Labels that select the series."""
    horizon_seconds: Annotated[int, Field(ge=60, le=7776000)] = 21600
    """Exhaustion within this many seconds is a risk."""
    usage: Text | None = None
    """PromQL for the usage of a user-defined series. Such a series is reported but never acted on."""
    limit: Text | None = None
    """PromQL or a number for the limit of a user-defined series. If omitted, usage is an expiry in Unix seconds."""
