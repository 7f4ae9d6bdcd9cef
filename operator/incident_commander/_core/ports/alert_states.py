"""The current state of alerts. Alertmanager sends no webhook for a silenced alert, not even when it resolves."""

from collections.abc import Awaitable, Callable, Mapping, Sequence
from typing import Any

AlertStates = Callable[[], Awaitable[Mapping[str, bool]]]
"""Returns whether each firing alert is silenced, by fingerprint. Raises ``Unavailable``."""
Silences = Callable[[], Awaitable[Sequence[dict[str, Any]]]]
"""Returns the entries of Alertmanager's ``GET /api/v2/silences``. Raises ``Unavailable``."""
