"""Exceptions that cross module boundaries.

Subclasses of ``IncidentCommanderError`` are expected and handled explicitly. Any other exception is a bug.
"""

import enum


class IncidentCommanderError(Exception):
    """Base class for all expected errors."""


class ClusterError(IncidentCommanderError):
    """The API server (real or rehearsed) refused or failed a request.

    ``status`` is the HTTP status (0 if there was no response); ``reason`` is the Kubernetes
    ``Status.reason`` ("NotFound", "Conflict", ...).
    """

    status: int = 0
    reason: str = "Unknown"

    def __init__(self, message: str, *, status: int | None = None, reason: str | None = None) -> None:
        super().__init__(message)
        if status is not None:
            self.status = status
        if reason is not None:
            self.reason = reason


class NotFound(ClusterError):
    """The object, or its resource, does not exist (404)."""

    status, reason = 404, "NotFound"


class NotRecorded(ClusterError):
    """The recording did not capture this resource kind."""

    reason = "NotRecorded"


class AlreadyExists(ClusterError):
    """An object of that name exists already (409 on create)."""

    status, reason = 409, "AlreadyExists"


class Conflict(ClusterError):
    """A precondition (resourceVersion, UID, or a JSON Patch ``test``) no longer holds."""

    status, reason = 409, "Conflict"


class Forbidden(ClusterError):
    """RBAC or an admission policy refused the request (401 or 403)."""

    status, reason = 403, "Forbidden"


class Invalid(ClusterError):
    """The API server's validation refused the object (400 or 422)."""

    status, reason = 422, "Invalid"


class Throttled(ClusterError):
    """The API server is throttling requests (429, or 503 with Retry-After).

    ``retry_after`` is in seconds.
    """

    status, reason = 429, "TooManyRequests"

    def __init__(self, message: str, *, retry_after: float = 1.0) -> None:
        super().__init__(message)
        self.retry_after = retry_after


class DisruptionRefused(ClusterError):
    """A PodDisruptionBudget does not allow an eviction now (429 with the cause DisruptionBudget)."""

    status, reason = 429, "DisruptionBudget"


class Unavailable(ClusterError):
    """The API server is unavailable: connection refused, timeout or a 5xx response."""

    status, reason = 503, "ServiceUnavailable"


class MetricsUnavailable(IncidentCommanderError):
    """Prometheus was unreachable or returned an error. Never raised for an empty result."""


class QueryRefused(MetricsUnavailable):
    """The query is invalid PromQL and must not be retried."""


class TracesUnavailable(IncidentCommanderError):
    """The trace store could not be queried."""


class LogsUnavailable(IncidentCommanderError):
    """A container's log could not be read."""


class NotDelivered(IncidentCommanderError):
    """A destination did not accept a message.

    ``final`` marks a permanent failure. ``retry_after`` is the requested backoff in seconds.
    """

    def __init__(self, message: str, *, final: bool = False, retry_after: float = 0.0) -> None:
        super().__init__(message)
        self.final = final
        self.retry_after = retry_after


class NotListening(IncidentCommanderError):
    """The connection that receives chat interactions is unavailable."""


class ModelFailure(enum.Enum):
    """The reason why a language model request failed."""

    KEY = enum.auto()
    MODEL = enum.auto()
    PARAMETER = enum.auto()
    CONTEXT_WINDOW = enum.auto()
    QUOTA = enum.auto()
    TRANSIENT = enum.auto()
    """A rate limit or a server error, after which the same request may succeed."""
    OTHER = enum.auto()


class NotAnswered(IncidentCommanderError):
    """A language model request failed. ``charged`` is True if it may still have been billed.

    ``retry_after`` is the delay in seconds that the provider requested.
    """

    def __init__(
        self,
        message: str,
        *,
        charged: bool = False,
        failure: ModelFailure = ModelFailure.OTHER,
        retry_after: float | None = None,
    ) -> None:
        super().__init__(message)
        self.charged = charged
        self.failure = failure
        self.retry_after = retry_after


class StoreError(IncidentCommanderError):
    """The store of past Incidents cannot be read or written."""


class BundleError(IncidentCommanderError):
    """A directory is not a valid incident bundle, or a bundle cannot be written."""


class Refusal(IncidentCommanderError):
    """A well-formed request that must not be carried out.

    ``reason`` is a CamelCase constant that is also used in conditions and Events. ``summary`` is a short form of the
    message, for fields with a length limit.
    """

    def __init__(self, reason: str, message: str, *, summary: str = "") -> None:
        super().__init__(message)
        self.summary = summary or message
        self.reason = reason


class AccessDenied(IncidentCommanderError):
    """A check before the first write found missing permissions. The message lists the verbs and objects."""


class HelmFailed(IncidentCommanderError):
    """Helm is missing or has failed. The message is redacted."""

    @property
    def is_forbidden(self) -> bool:
        """Whether the API server denied a request."""
        return "is forbidden" in str(self)


class ForgeRefused(Refusal):
    """A git hosting service rejected a request, and would reject it again."""


class ForgeUnavailable(IncidentCommanderError):
    """A git hosting service is unreachable, failing or rate limiting. ``retry_after`` is the backoff in seconds."""

    def __init__(self, message: str, *, retry_after: float = 0.0) -> None:
        super().__init__(message)
        self.retry_after = retry_after


class ForgeUnauthorized(ForgeRefused, ForgeUnavailable):
    """A git hosting service rejected the credentials. That is temporary while they are being rotated."""


class InvalidStatement(Refusal):
    """An agent's statement or vote failed validation."""


class InvalidCertificate(Refusal):
    """A certificate does not prove a quorum."""


class TooFewAgents(Refusal):
    """There are too few agents to tolerate one Byzantine fault, so no round can be opened."""

    def __init__(self, count: int, needed: int) -> None:
        super().__init__(
            "TooFewAgents",
            f"{count} agents have a valid key, at least {needed} are needed: "
            "install more agents, or renew the keys in Agent.spec.publicKeys",
        )


class InvalidPayload(IncidentCommanderError):
    """External input that does not have the documented shape.

    ``path`` is the location in the input, for example ``alerts[2].startsAt``.
    """

    def __init__(self, path: str, message: str) -> None:
        super().__init__(f"{path}: {message}" if path else message)
        self.path = path


class ConfigurationError(IncidentCommanderError):
    """A setting is missing or inconsistent. The message names the setting and the fix."""


class BackgroundTaskExited(IncidentCommanderError):
    """A background task, such as a watch, exited unexpectedly."""
