"""The API's size and rate limits."""

from __future__ import annotations

from incident_commander.views.base import View

MAX_PAGE_SIZE = 500


class ApiLimits(View):
    """The limits of one console replica. Rates apply per user."""

    max_body_bytes: int = 16384
    max_page_size: int = MAX_PAGE_SIZE
    reads_per_minute: int = 1200
    writes_per_minute: int = 60
    max_concurrent_requests: int = 256
    request_timeout_seconds: float = 30
