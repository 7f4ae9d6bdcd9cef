"""The system clock."""

import asyncio
from datetime import UTC, datetime


class SystemClock:
    """``ports.Clock`` on the machine's clock."""

    def now(self) -> datetime:
        """Return the current time in UTC."""
        return datetime.now(UTC)

    async def sleep(self, seconds: float) -> None:
        """Wait."""
        await asyncio.sleep(seconds)
