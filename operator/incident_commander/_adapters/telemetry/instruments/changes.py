"""Change journal metrics."""

from incident_commander._adapters.telemetry.instruments.instrument import Source, counter, gauge

_WRITERS = ("detection", "verification")

CHANGES_STORED = counter(
    "changes_stored_total",
    Source.AGENTS,
    "Object versions stored in the change journal, including pre-change versions.",
    role=_WRITERS,
)
CHANGES_DROPPED = counter(
    "changes_dropped_total",
    Source.AGENTS,
    "Changes dropped because an object changed more than 20 times an hour or too many objects changed.",
    role=_WRITERS,
)
CHANGES_WATCHED = gauge("changes_watched_objects", Source.AGENTS, "Objects whose changes are recorded.", role=_WRITERS)
CHANGES_BYTES = gauge(
    "changes_stored_bytes", Source.AGENTS, "Size of the change journal in the operator's namespace.", role=_WRITERS
)
