"""Recognise successful requests that became client errors. Pure."""

from dataclasses import replace

import numpy as np

from incident_commander._facts.metrics.requests.rejections import ResponseRates, has_begun_rejecting
from incident_commander._facts.metrics.requests.sources import WITH_CLIENT_ERRORS, RequestSignal
from incident_commander._facts.releases.statistics import RECENT_SECONDS, Counts, fit_norm
from incident_commander._facts.releases.traffic import Traffic

_MIN_SHIFT = 0.05
_MIN_LOST_RATIO = 0.1
_MIN_DISPLACING_SHIFT, _MIN_DISPLACED_RATIO = 0.1, 0.5


def include_client_errors(traffic: Traffic) -> Traffic:
    """Return the traffic of all pods together, with its client errors counted as failed requests."""
    table = traffic.add_up()
    table[:, :2] += np.array(traffic.client_errors)[:, None]
    return replace(traffic, source=traffic.source + WITH_CLIENT_ERRORS, pods={"": table}, client_errors=())


class ClientErrors:
    """The share of 4xx responses in one source. ``first`` is the release's first interval."""

    def __init__(self, traffic: Traffic, first: int) -> None:
        table = traffic.add_up()
        table[:, 0] = np.array(traffic.client_errors)
        table[:, 1] += table[:, 0]
        self._counts = Counts(table, traffic.step)
        self._norm = fit_norm(self._counts, RequestSignal.ERRORS, first, min_requests=1)
        self._before = self._counts.summarise(first - RECENT_SECONDS // traffic.step, first)

    def measure_share(self, start: int, end: int) -> float:
        """Return the share of client errors among a window's responses."""
        return self._counts.sample(RequestSignal.ERRORS, start, end).level

    def is_rejecting(self, end: int) -> bool:
        """Return True if client errors have replaced nearly all other responses in the interval before ``end``."""
        sides = filter(None, (self._before, self._counts.summarise(end - 1, end)))
        rates = [ResponseRates(s.errors / s.seconds, (s.requests - s.errors) / s.seconds) for s in sides]
        return len(rates) == 2 and has_begun_rejecting(*rates)

    def is_displacing(self, start: int, end: int) -> bool:
        """Return True if a tenth of the responses became client errors, and the others fell by about as many."""
        before, after = self._before, self._counts.summarise(start, end)
        if not (before and after) or after.error_ratio < before.error_ratio + _MIN_DISPLACING_SHIFT:
            return False
        added = after.errors / after.seconds - before.errors / before.seconds
        served, serves = ((side.requests - side.errors) / side.seconds for side in (before, after))
        return served - serves >= _MIN_DISPLACED_RATIO * added > 0

    def describe_shift(self, start: int, end: int) -> str:
        """Describe an ongoing rise that displaced other responses. A crawler's errors only come on top of them."""
        norm, before, after = self._norm, self._before, self._counts.summarise(start, end)
        if not (norm and before and after) or after.error_ratio < before.error_ratio + _MIN_SHIFT:
            return ""
        if not norm.is_elevated(self._counts.sample(RequestSignal.ERRORS, start, end)):
            return ""
        added = after.errors / after.seconds - before.errors / before.seconds
        served, serves = ((side.requests - side.errors) / side.seconds for side in (before, after))
        if served - serves < min(added / 3, _MIN_LOST_RATIO * served) or self.measure_share(end - 3, end) <= norm.limit:
            return ""
        return f"client errors (4xx) rose from {before.error_ratio:.1%} to {after.error_ratio:.1%} of responses"
