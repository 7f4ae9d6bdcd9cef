"""The scanner's request to the gateway for limits that are set in pod specs."""

from typing import Annotated

from pydantic import Field

from incident_commander.api.meta import Model, ShortText

MAX_LOOKUP_SERIES = 50


class LimitLookup(Model):
    """A built-in resource, and the labels of the series whose limits are needed."""

    resource: ShortText
    series: Annotated[list[dict[str, str]], Field(max_length=MAX_LOOKUP_SERIES)]


class LimitLookupResult(Model):
    """The limit of each series, in order: zero if its pod sets none, and null if the pod does not exist."""

    limits: list[float | None]
