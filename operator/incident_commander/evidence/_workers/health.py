"""The state of a worker's queue, and its description. Pure."""

from __future__ import annotations

import enum
import math
from dataclasses import dataclass

QUEUE_FACT = "queue"
"""The fact of a hypothesis whose failure shows only in a queue."""
_MIN_ARRIVAL_RATIO = 0.3


class QueueState(enum.StrEnum):
    """How a queue is consumed now, worst first."""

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

    @property
    def has_lost_producers(self) -> bool:
        """Whether far fewer messages arrive than before, as when the producers have moved to another queue."""
        return self.latest_arrival_rate < _MIN_ARRIVAL_RATIO * self.usual_rate

    def describe(self) -> str:
        """State the rates and the backlog."""
        waiting = f"{self.backlog:,.0f} messages wait"
        if self.consumed_rate is None:
            if self.state is QueueState.BROKER_DOWN:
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
