"""A word index that narrows down which patterns can match a line. Lookups are cached, since log words repeat."""

from collections import Counter
from collections.abc import Sequence

from incident_commander._facts.logs.matcher import Phrase

_HEX = "0123456789abcdef-"
_MAX_CACHED_WORDS, _MAX_WORD_LENGTH = 50_000, 40
"""Limits on the number and length of cached words."""


class PhraseIndex(dict[str, tuple[int, ...]]):
    """A map from a word to the indexes of the patterns that may match a line containing it."""

    def __init__(self, phrases: Sequence[Phrase]) -> None:
        super().__init__()
        texts = [(text, n) for n, phrase in enumerate(phrases) for text in phrase.texts]
        stems = _select_stems({text for text, _ in texts})
        frequency = Counter(stem for text, _ in texts for stem in stems if stem in text)
        stems.sort(key=lambda stem: (-len(stem), frequency[stem]))  # prefer the most selective stem
        self._by_stem: dict[str, set[int]] = {}
        for text, n in texts:
            if stem := next((stem for stem in stems if stem in text), ""):
                self._by_stem.setdefault(stem, set()).add(n)

    def find_candidates(self, lowered: str) -> list[int]:
        """Return the sorted indexes of the patterns that may match a lowercased text."""
        lookup = self.__getitem__
        words = lowered.split()
        return sorted(set[int]().union(*map(lookup, words))) if any(map(lookup, words)) else []

    def __missing__(self, word: str) -> tuple[int, ...]:
        if not word.strip(_HEX):
            return ()  # hex IDs rarely repeat, so do not cache them
        candidates = tuple(n for stem, indexes in self._by_stem.items() if stem in word for n in indexes)
        if len(word) <= _MAX_WORD_LENGTH:
            if len(self) >= _MAX_CACHED_WORDS:
                self.clear()
            self[word] = candidates
        return candidates


def _select_stems(texts: set[str]) -> list[str]:
    """Return a small set of word fragments such that each text contains at least one.

    Hexadecimal fragments occur in too many lines and are excluded, so numeric texts have no stem.
    """
    holders = dict[str, set[str]]()
    for text in texts:
        length = min(5, max(map(len, text.split())))
        grams = {word[at : at + length] for word in text.split() for at in range(len(word) - length + 1)}
        for gram in grams:
            if gram.strip(_HEX):
                holders.setdefault(gram, set()).add(text)
    stems, uncovered = list[str](), set[str]().union(*holders.values())
    for gram in sorted(holders, key=lambda gram: (-len(gram), -len(holders[gram]), gram)):
        if uncovered & holders[gram]:
            stems.append(gram)
            uncovered -= holders[gram]
    return stems
