"""Limit the concurrency, number and total duration of requests during evidence collection."""

import asyncio
import re
from collections.abc import Awaitable, Callable
from datetime import datetime, timedelta

from incident_commander._core.ports import Clock
from incident_commander._facts.collect.gaps import Gaps
from incident_commander._facts.collect.scope import Limits
from incident_commander.errors import ClusterError, Forbidden, LogsUnavailable, MetricsUnavailable, TracesUnavailable

_REQUEST = re.compile(r"^(?:GET|POST) /\S*: (?:\d{3} )?")
_USER = re.compile(r'[Uu]ser "(?P<user>[^"]+)" cannot (?P<verb>[a-z]+)')


def _format_forbidden(error: Forbidden) -> str:
    """Format a permission error without the resource, so that one user's errors merge into one gap."""
    match = _USER.search(str(error))
    return f"Forbidden: user {match['user']} lacks {match['verb']} permission" if match else _format_error(error)


def _format_error(error: ClusterError) -> str:
    """Format an API error without the request path, so that identical errors merge into one gap."""
    message = _REQUEST.sub("", str(error))
    return message if not error.status or message.startswith(f"{error.reason}:") else f"{error.reason}: {message}"


class RequestBudget:
    """A request budget. Failed, timed-out and over-budget requests are recorded as gaps."""

    def __init__(self, clock: Clock, limits: Limits, gaps: Gaps) -> None:
        self._clock, self._limits, self._gaps = clock, limits, gaps
        self.started = clock.now()
        self._deadline = asyncio.get_running_loop().time() + limits.seconds
        self._slots = asyncio.Semaphore(limits.concurrency)
        self._request_count = 0
        self.late = False
        """Whether a request was abandoned at the deadline, so a retry may collect more."""

    async def run[T](self, source: str, call: Callable[[], Awaitable[T]]) -> T | None:
        """Run a request within the budget. On failure, record a gap for ``source`` and return None."""
        async with self._slots:
            if self._request_count >= self._limits.calls:
                self._gaps.add(f"skipped, the limit of {self._limits.calls} requests was reached", source)
                return None
            if self._is_past_deadline(self._clock.now()):
                self.late = True
                self._gaps.add(f"skipped, evidence collection timed out after {self._limits.seconds:g} s", source)
                return None
            self._request_count += 1
            try:
                async with asyncio.timeout_at(self._deadline):
                    return await call()
            except TimeoutError:
                self.late = True
                self._gaps.add(f"no response within {self._limits.seconds:g} s", source)
            except Forbidden as error:
                self._gaps.add(_format_forbidden(error), source, is_forbidden=True)
            except ClusterError as error:
                self._gaps.add(_format_error(error), source)
            except (LogsUnavailable, MetricsUnavailable, TracesUnavailable) as error:
                # These errors have no status code, but quote the server's response.
                self._gaps.add(str(error), source, is_forbidden="forbidden" in str(error).lower())
            return None

    def seconds_left(self) -> float:
        """Return the real time remaining until the deadline."""
        return self._deadline - asyncio.get_running_loop().time()

    def _is_past_deadline(self, now: datetime) -> bool:
        """Check the deadline against the injected clock, since simulated delays take no real time."""
        return now - self.started > timedelta(seconds=self._limits.seconds)
