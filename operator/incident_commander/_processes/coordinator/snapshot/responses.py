"""The responses that one reconcile has received."""

import asyncio
import copy
from collections import defaultdict
from collections.abc import Awaitable, Callable, Hashable
from typing import Any, cast

from incident_commander.errors import Forbidden, NotFound


class Responses:
    """Responses by request. A denial or a missing object is a response too, but a failed request is sent again."""

    def __init__(self) -> None:
        self._locks: defaultdict[Hashable, asyncio.Lock] = defaultdict(asyncio.Lock)
        self._responses: dict[Hashable, Any] = {}

    async def read[T](self, key: Hashable, request: Callable[[], Awaitable[T]]) -> T:
        """Return the response to ``request``, which is sent only for the first caller with this key."""
        async with self._locks[key]:
            if key not in self._responses:
                try:
                    self._responses[key] = await request()
                except (Forbidden, NotFound) as error:
                    self._responses[key] = copy.copy(error)  # Its traceback would retain the caller's frames.
        if isinstance(response := self._responses[key], Forbidden | NotFound):
            raise copy.copy(response)
        return cast(T, response)
