"""The ports for storing past Incidents and finding similar ones."""

from collections.abc import Collection, Sequence
from dataclasses import dataclass
from typing import TYPE_CHECKING, Protocol

if TYPE_CHECKING:  # A dataclass evaluates its annotations, which would run a lazy import.
    from incident_commander.api.pattern import Pattern


@dataclass(frozen=True, slots=True)
class Similar:
    """A similar past Incident. ``share`` is the fraction of features matched, and ``common`` lists them."""

    pattern: Pattern
    share: float
    common: Sequence[str]


@dataclass(frozen=True, slots=True)
class Recalled:
    """Search results, most similar first. ``gaps`` describes missing history to the user."""

    similar: Sequence[Similar]
    gaps: Sequence[str] = ()


class PatternStore(Protocol):
    """A store of Incident patterns with text similarity search. Methods may raise ``StoreError``."""

    async def nearest(self, text: str, most: int) -> Sequence[Similar]:
        """Return up to ``most`` patterns similar to the text, nearest first."""
        ...

    async def listed(self) -> Sequence[Pattern]:
        """Return all stored patterns, unordered."""
        ...

    async def keep(self, patterns: Sequence[Pattern]) -> None:
        """Insert patterns, replacing any with the same UID."""
        ...

    async def forget(self, uids: Collection[str]) -> None:
        """Delete patterns permanently, ignoring unknown UIDs."""
        ...
