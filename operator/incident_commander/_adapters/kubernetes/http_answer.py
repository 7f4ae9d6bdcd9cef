"""The response type of ``service_proxy``, importable without loading an HTTP client."""

from dataclasses import dataclass


@dataclass(frozen=True, slots=True)
class ServiceResponse:
    """An HTTP response. ``route`` is ``directly`` or ``through the API server``."""

    status: int
    body: bytes
    route: str
