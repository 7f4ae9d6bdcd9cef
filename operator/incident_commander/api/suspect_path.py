"""The path from an Incident's target to the suspected object, as a diagnosis stores it."""

import enum

from incident_commander.api.meta import Model, Text, Timestamp

MAX_PATH_NODES = 6


class PathHealth(enum.StrEnum):
    """The health when diagnosed. Degraded: the status was normal, but an alert, metric or log showed a failure."""

    READY = "Ready"
    COMPLETED = "Completed"
    DEGRADED = "Degraded"
    UNHEALTHY = "Unhealthy"
    SCALED_TO_ZERO = "ScaledToZero"
    UNKNOWN = "Unknown"


class PathChangeKind(enum.StrEnum):
    """The kind of change. Reconfigured means that a ConfigMap or Secret that it reads was written."""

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
    ROUTES = "Routes"
    METRICS = "Metrics"
    TRACES = "Traces"
    LOGS = "Logs"
    KEDA = "KEDA"
    HPA = "HPA"
    PROFILE = "ServiceProfile"


class PathEdge(Model):
    """The edge to the next object. Omitted for the last object, and if no dependency is known."""

    kind: PathEdgeKind
    source: PathEdgeSource | None = None
    implied: bool | None = None
    """True if the evidence only suggests the edge, as a variable's name or a common Secret does."""


class PathNode(Model):
    """One object on the path."""

    ref: Text
    """Kind/namespace/name, or Kind/name for a cluster-scoped object."""
    health: PathHealth | None = None
    """The health when diagnosed; Degraded is ready but failing. Omitted if the kind has no health."""
    change: PathChange | None = None
    edge: PathEdge | None = None


def split_ref(ref: str) -> tuple[str, str, str]:
    """Return a node's kind, namespace and name. The namespace may be empty, and a queue's name may contain slashes."""
    kind, _, location = ref.partition("/")
    namespace, separator, name = location.partition("/")
    return (kind, namespace, name) if separator else (kind, "", location)
