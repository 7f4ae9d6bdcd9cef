"""The budget of one investigation, kept in memory so that the investigator needs no write permission."""

from collections.abc import Callable
from datetime import datetime
from decimal import Decimal

from incident_commander._reporting.llm.budget import Amount, Limits
from incident_commander._reporting.llm.ledger import Reservation
from incident_commander.errors import NotAnswered

MAX_ALLOWANCE = Amount(Decimal(2), 500_000)
ALLOWANCE_RATIO = Decimal("0.4")


def compute_allowance(limits: Limits, namespace: str) -> Amount:
    """Return the most that one investigation may spend: 40 % of the tightest cap, which leaves some for other tasks."""
    caps = [*limits.caps.values(), *(limits.within(namespace) or limits).caps.values()]
    return Amount(
        min([MAX_ALLOWANCE.dollars, *(cap.dollars * ALLOWANCE_RATIO for cap in caps)]),
        min([MAX_ALLOWANCE.tokens, *(int(cap.tokens * ALLOWANCE_RATIO) for cap in caps)]),
    )


class Allowance:
    """A fixed amount, with the interface of ``Ledger``."""

    def __init__(self, limit: Amount, now: Callable[[], datetime]) -> None:
        self._limit = limit
        self.now = now
        self.used = Amount()

    def covers(self, amount: Amount) -> bool:
        """Return True if the amount can still be spent."""
        left = self._limit - self.used - amount
        return left.dollars >= 0 and left.tokens >= 0

    async def reserve(self, amount: Amount, *, critical: bool, namespace: str = "") -> Reservation:
        """Reserve budget for a request. Raises ``NotAnswered``."""
        if not self.covers(amount):
            limit = f"{self._limit.dollars:f} US dollars or {self._limit.tokens} tokens"
            raise NotAnswered(f"the next request could exceed the investigation's budget of {limit}")
        self.used += amount
        return Reservation(amount, namespace, self.now())

    async def settle(self, reservation: Reservation, used: Amount) -> None:
        """Replace a reservation with the actual usage."""
        self.used += used - reservation.amount
