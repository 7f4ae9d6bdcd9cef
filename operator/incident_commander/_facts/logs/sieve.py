"""Search a long text for many substrings.

A hash table of the text's 4-byte sequences rejects most absent substrings without scanning the text again.
"""

from functools import lru_cache

import numpy as np
from numpy.typing import NDArray

_WIDTH, _BITS = 4, 17
_MIXER = np.uint32(2_654_435_761)
_SHIFT = np.uint32(32 - _BITS)
_SIZE = 1 << _BITS
_MAX_SCANS, _MAX_SCANNED_CHARACTERS = 64, 16_384
"""Up to these sizes, scanning the text is faster than calling NumPy."""


class Sieve:
    """A lowercase text indexed for substring searches."""

    def __init__(self, text: str) -> None:
        self.text = text
        self._table = np.zeros(_SIZE + 1, dtype=np.bool_)
        self._table[_SIZE] = True
        raw = text.encode("utf-8", "replace")
        for first in range(min(_WIDTH, len(raw) - _WIDTH + 1)):
            count = (len(raw) - first) // _WIDTH
            self._table[_hash_grams(np.frombuffer(raw, "<u4", count, first))] = True

    def find_present(self, texts: tuple[str, ...]) -> list[int]:
        """Return the indexes of the lowercase ``texts`` that occur in the indexed text."""
        if len(texts) * len(self.text) <= _MAX_SCANNED_CHARACTERS and len(texts) <= _MAX_SCANS:
            return [index for index, text in enumerate(texts) if text in self.text]
        likely = np.flatnonzero(self._table[_probe_slots(texts)].all(axis=1)).tolist()
        return [index for index in likely if texts[index] in self.text]


def _hash_grams(grams: NDArray[np.uint32]) -> NDArray[np.uint32]:
    """Hash four-byte substrings to slots of the lookup table."""
    return (grams * _MIXER) >> _SHIFT


@lru_cache(1024)
def _probe_slots(texts: tuple[str, ...]) -> NDArray[np.uint32]:
    """Return the table slots of each text's first, middle and last four bytes. Shorter texts always pass."""
    raw = [text.encode("utf-8", "replace") for text in texts]
    parts = [part for data in raw for part in (data[:_WIDTH], data[len(data) // 2 - 2 :][:_WIDTH], data[-_WIDTH:])]
    grams = np.frombuffer(b"".join(part.ljust(_WIDTH) for part in parts), "<u4")
    slots = _hash_grams(grams).reshape(-1, 3)
    slots[[len(data) < _WIDTH for data in raw]] = _SIZE
    return slots
