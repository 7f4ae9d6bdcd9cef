"""The state of a worker's queue, and its description. Pure."""

import enum
import math
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta

QUEUE_FACT = "queue"
"""The fact of a hypothesis whose failure shows only in a queue."""
_MIN_ARRIVAL_RATIO = 0.3
_MAX_PROMPT_SECONDS = 90
"""A source that takes longer to show a change is too far behind to be judged by the clock."""


class QueueState(enum.StrEnum):
    """How a queue is consumed as of its newest update, worst first."""

    BROKER_DOWN = "BrokerDown"
    """Its series have ended, or publishing stopped together with consumption."""
    STALLED = "Stalled"
    """Messages wait or are lost, and hardly any is consumed."""
    SLOWED = "Slowed"
    """Messages wait or are lost, mainly because consumption has fallen."""
    OUTPACED = "Outpaced"
    """The backlog grows, mainly because more messages arrive."""
    UNKNOWN = "Unknown"
    """Consumption is not counted, or there is too little of it to compare."""
    CATCHING_UP = "CatchingUp"
    """Consumption shrinks a backlog."""
    STEADY = "Steady"

    @property
    def is_worker_failure(self) -> bool:
        """Whether the worker consumes less than it used to."""
        return self in (QueueState.STALLED, QueueState.SLOWED)

    @property
    def is_served(self) -> bool:
        """Whether the worker is known to keep up."""
        return self in (QueueState.CATCHING_UP, QueueState.STEADY)


@dataclass(frozen=True, slots=True)
class QueueHealth:
    """One queue at one time. Rates are messages per second."""

    queue: str
    state: QueueState
    backlog: float = 0.0
    consumed_rate: float | None = None
    """None if no series counts consumption."""
    usual_rate: float = 0.0
    """The rate at which messages arrived and were consumed before the present state."""
    arrival_rate: float = 0.0
    failing_since: float | None = None
    """The Unix time at which the first interval of the present failure began."""
    is_lasting: bool = False
    """Whether the failure has outlasted a restart and the worker's own usual pauses, and is not ending."""
    has_lost_consumers: bool = False
    """Whether the broker reports fewer consumers than before the failure."""
    is_shared: bool = False
    """Whether other workloads consume the queue too."""
    latest_arrival_rate: float = math.inf
    """The rate of arrivals in the last interval of a failure."""
    measured: tuple[float, float] | None = None
    """The Unix times between which the work of the newest update was done. None if no consumption is counted."""
    pace_seconds: float = 0.0
    """The usual time between two updates."""
    delay_seconds: float = 0.0
    """How late the exporter reports an update."""
    is_silent: bool = False
    """Whether the series have ended."""

    def is_awaited(self, changed_at: datetime, observation: timedelta) -> bool:
        """Return True if the state cannot judge a change yet.

        It must have been measured after the change and, if the source is slow, after the time of ``observation``.
        """
        if self.measured is None:
            return False
        (start, end), is_slow = self.measured, self.pace_seconds + self.delay_seconds > _MAX_PROMPT_SECONDS
        return start < changed_at.timestamp() or (is_slow and end < (changed_at + observation).timestamp())

    @property
    def has_lost_producers(self) -> bool:
        """Whether far fewer messages arrive than before, as when the producers have moved to another queue."""
        return self.latest_arrival_rate < _MIN_ARRIVAL_RATIO * self.usual_rate

    def describe(self) -> str:
        """State the rates and the backlog, and their time if they are late."""
        at = self.measured and self.delay_seconds and datetime.fromtimestamp(self.measured[1], UTC)
        return f"{self._describe_state()} (as of {at:%H:%M}Z)" if at else self._describe_state()

    def describe_wait(self) -> str:
        """Explain why a change cannot be judged while the state ``is_awaited``."""
        return f"the metrics of queue {self.queue} do not cover enough of the time since the change yet"

    def _describe_state(self) -> str:
        waiting = f"{self.backlog:,.0f} messages wait"
        if self.consumed_rate is None:
            if self.is_silent or self.state is QueueState.BROKER_DOWN:
                return f"the metrics of queue {self.queue} have stopped"
            return f"{waiting} in queue {self.queue}, and no metric counts its consumption"
        rates = (self.consumed_rate, self.usual_rate, self.arrival_rate)
        consumed, usual, arriving = (f"{rate:,.0f}" if rate >= 10 else f"{rate:.2g}" for rate in rates)
        if self.state is QueueState.BROKER_DOWN:
            return f"queue {self.queue} neither receives nor delivers messages (usually {usual}/s), and {waiting}"
        if self.state.is_worker_failure:
            return f"consumption of queue {self.queue} fell from {usual} to {consumed} messages/s, and {waiting}"
        if self.state is QueueState.OUTPACED:
            received = f"queue {self.queue} receives {arriving} messages/s (usually {usual})"
            return f"{received}, {consumed} are consumed, and {waiting}"
        trend = " in a shrinking backlog" if self.state is QueueState.CATCHING_UP else ""
        return f"queue {self.queue} is consumed at {consumed} messages/s, and {waiting}{trend}"
