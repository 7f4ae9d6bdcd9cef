"""The path from an Incident's target to the suspected object, as a diagnosis stores it."""

from __future__ import annotations

import enum

from incident_commander.api.meta import Model, Text, Timestamp

MAX_PATH_NODES = 6


class PathHealth(enum.StrEnum):
    """The health when diagnosed. Degraded means that the pods were ready, but an alert or the requests showed harm."""

    HEALTHY = "Healthy"
    DEGRADED = "Degraded"
    UNHEALTHY = "Unhealthy"
    UNKNOWN = "Unknown"


class PathChangeKind(enum.StrEnum):
    """What happened to the object. Reconfigured means that a ConfigMap or Secret that it reads was written."""

    RELEASED = "Released"
    RESTARTED = "Restarted"
    SCALED = "Scaled"
    EDITED = "Edited"
    RECONFIGURED = "Reconfigured"
    CREATED = "Created"
    DELETED = "Deleted"


class PathChange(Model):
    """The suspected change of the object, or else its latest recent one. It never has the changed values."""

    kind: PathChangeKind
    at: Timestamp
    """When the change was written."""


class PathEdgeKind(enum.StrEnum):
    """How the object is related to the next one. Indirect stands for objects that are omitted."""

    CALLS = "Calls"
    CALLED_BY = "CalledBy"
    CONSUMES = "Consumes"
    CONSUMED_BY = "ConsumedBy"
    PRODUCES = "Produces"
    PRODUCED_BY = "ProducedBy"
    SHARES_STORE = "SharesStore"
    USES = "Uses"
    RUNS_ON = "RunsOn"
    AFFECTED_BY = "AffectedBy"
    INDIRECT = "Indirect"


class PathEdgeSource(enum.StrEnum):
    """Where the dependency was found. Omitted for an edge that is not in the dependency graph."""

    SETTINGS = "Settings"


class PathEdge(Model):
    """The edge to the next object. Omitted for the last object, and if no dependency is known."""

    kind: PathEdgeKind
    source: PathEdgeSource | None = None


class PathNode(Model):
    """One object on the path."""

    ref: Text
    """Kind/namespace/name, or Kind/name for a cluster-scoped object."""
    health: PathHealth | None = None
    """Healthy, Degraded (ready but failing), Unhealthy or Unknown when diagnosed. Omitted if the kind has no health."""
    change: PathChange | None = None
    edge: PathEdge | None = None
