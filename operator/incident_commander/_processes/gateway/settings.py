"""Gateway settings. The defaults suit production use behind a cluster Service."""

import enum
import ipaddress
from collections.abc import Mapping
from dataclasses import dataclass, field

from incident_commander._facts.intake.storm import StormLimits
from incident_commander.api.names import OPERATOR_NAMESPACE
from incident_commander.errors import ConfigurationError


class Authentication(enum.StrEnum):
    """How alert senders are authenticated."""

    TOKEN_REVIEW = "TokenReview"
    """A bearer token whose user may create Incidents in the namespace (TokenReview, SubjectAccessReview)."""
    NONE = "None"
    """No authentication. Allowed only on a loopback address."""


@dataclass(frozen=True, slots=True)
class GatewaySettings:
    """The gateway's configuration. Sizes are in bytes and times in seconds."""

    host: str = "127.0.0.1"
    """Address to bind to; ``0.0.0.0`` in a pod."""
    port: int = 8080
    authentication: Authentication = Authentication.TOKEN_REVIEW
    operator_namespace: str = OPERATOR_NAMESPACE
    """The namespace for Incidents about cluster-scoped objects."""
    cluster_labels: Mapping[str, str] = field(default_factory=dict)
    """Labels that identify this cluster's alerts when clusters share a sender. Other clusters' alerts are ignored."""
    body_limit: int = 8 * 1024 * 1024
    """The size limit per POST, about 10,000 alerts. Excess alerts are only counted, up to four times this size."""
    body_seconds: float = 10.0
    """The timeout for reading the body."""
    deadline_seconds: float = 25.0
    """The timeout from headers to response. Writes in progress still complete."""
    patience_seconds: float = 10.0
    """How long to retry the API server before responding with 503.

    Alertmanager retries within seconds, but Grafana only at its next group interval, minutes later.
    """
    header_seconds: float = 10.0
    """The timeout for reading headers, and for idle keep-alive connections."""
    requests_in_flight: int = 1024
    bytes_in_flight: int = 16 * 1024 * 1024
    """The total size of bodies in progress. Writes are batched, so a higher limit would only add latency."""
    retry_after_seconds: int = 5
    """The Retry-After value of 503 responses."""
    api_concurrency: int = 16
    """The maximum number of concurrent API server requests."""
    storm: StormLimits = field(default_factory=StormLimits)
    shutdown_seconds: int = 20
    """The grace period for in-flight requests at shutdown."""

    def check(self) -> None:
        """Raise ``ConfigurationError`` if the settings are unsafe."""
        if self.authentication is Authentication.NONE and not is_loopback(self.host):
            raise ConfigurationError(
                f"gateway: authentication None is allowed on a loopback address only, and host is {self.host!r}; "
                "set host to 127.0.0.1, or authentication to TokenReview"
            )


def is_loopback(host: str) -> bool:
    """Return True for a loopback IP address or ``localhost``. Other host names are not resolved."""
    if host == "localhost":
        return True
    try:
        return ipaddress.ip_address(host.strip("[]")).is_loopback
    except ValueError:
        return False
