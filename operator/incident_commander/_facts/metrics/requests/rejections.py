"""Decide whether a service has begun to answer nearly all requests with client errors (4xx). Pure."""

from typing import NamedTuple

MIN_REJECTED_RATIO = 0.9
_MAX_USUAL_RATIO = 0.5
_MAX_REMAINING_RATIO = 0.2
_MIN_REPLACED_RATIO = 0.1
"""A client whose first request is rejected may not send its others."""


class ResponseRates(NamedTuple):
    """Responses per second in one period."""

    rejected: float
    other: float

    @property
    def rejected_ratio(self) -> float:
        """The fraction of responses that are client errors."""
        return self.rejected / (self.rejected + self.other) if self.rejected else 0.0


def has_begun_rejecting(before: ResponseRates, after: ResponseRates) -> bool:
    """Return True if client errors have replaced the other responses. A scanner's only come on top of them."""
    return (
        before.rejected_ratio < _MAX_USUAL_RATIO
        and after.rejected_ratio >= MIN_REJECTED_RATIO
        and after.other <= _MAX_REMAINING_RATIO * before.other
        and after.rejected - before.rejected >= _MIN_REPLACED_RATIO * before.other
    )
