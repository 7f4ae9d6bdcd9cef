"""Label sets that cache their projections, because a range query needs the same ones at every step."""

from collections.abc import Iterable
from functools import cached_property

Labels = tuple[tuple[str, str], ...]
"""Sorted pairs, ``__name__`` included."""


class LabelSet(dict[str, str]):
    """The labels of a sample. They must not be modified."""

    def __init__(self, labels: Iterable[tuple[str, str]] = ()) -> None:
        super().__init__(labels)
        self._parts: dict[tuple[tuple[str, ...], bool], LabelSet] = {}

    @cached_property
    def pairs(self) -> Labels:
        """The sorted pairs that identify the series."""
        return tuple(sorted(self.items()))

    @cached_property
    def unnamed(self) -> LabelSet:
        """The labels without ``__name__``."""
        return LabelSet((key, value) for key, value in self.items() if key != "__name__")

    def part(self, names: tuple[str, ...], *, on: bool) -> LabelSet:
        """Return only the named labels if ``on`` is True, otherwise all others except ``__name__``."""
        projection = self._parts.get((names, on))
        if projection is None:
            pairs = ((k, v) for k, v in self.pairs if (k in names if on else k not in names and k != "__name__"))
            projection = self._parts[names, on] = LabelSet(pairs)
        return projection
