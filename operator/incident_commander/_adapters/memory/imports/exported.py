"""Import of ``incident-commander memory export`` output."""

from collections.abc import Mapping
from typing import Any

from incident_commander.api.pattern import OTHER_CLUSTERS, Pattern

KNOWN_BY = frozenset({"uid", "began"})


def parse_incident(entry: Mapping[str, Any]) -> Pattern:
    """Parse an exported Pattern. Raises ``ValidationError``."""
    parsed = Pattern.model_validate(entry)
    return parsed if parsed.source else parsed.model_copy(update={"source": OTHER_CLUSTERS})
