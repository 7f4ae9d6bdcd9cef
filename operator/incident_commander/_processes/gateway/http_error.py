"""The exception for HTTP error responses."""

from incident_commander.errors import IncidentCommanderError


class HttpRefusal(IncidentCommanderError):
    """An error response with a ``status`` and a message that gives the problem and the next step.

    Alertmanager retries only after a 5xx, so transient errors use 503 and never 429.
    """

    def __init__(self, status: int, message: str, *, field: str = "", close: bool = False) -> None:
        super().__init__(message)
        self.status = status
        self.field = field
        """Path of the field that is wrong, or empty."""
        self.close = close
        """Whether to close the connection, because the body was not fully read."""
