"""Find similar past incidents by BM25 text similarity. Pure.

Post-mortems use different vocabulary from logs and diagnoses, so only shared terms are scored and a small overlap is
significant.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from functools import cached_property
from itertools import chain
from math import fsum

from incident_commander.api.pattern import Pattern
from incident_commander.evidence.terms import MIN_TEXT_SIMILARITY, as_written, compute_idf, extract_terms
from incident_commander.ports import Similar

_K1, _B = 1.2, 0.75
"""Standard BM25 parameters: term frequency saturation and length normalisation."""
_MAX_SHOWN_TERMS = 5
_MIN_SHARED_TERMS = 4
"""Two texts describe one incident if they share this many query terms, and at least half of each one's."""


@dataclass(frozen=True)
class Search:
    """A BM25 query: each term's display form (``words``) and weight (``counts``).

    ``usual`` is the mean document length.
    """

    words: Mapping[str, str]
    counts: Mapping[str, float]
    usual: float

    @cached_property
    def whole(self) -> float:
        """The highest BM25 score that a document can reach for this query."""
        return fsum(self.counts.values()) * (1 + _K1)

    def share(self, there: Counter[str]) -> float:
        """Return the normalised score (0 to 1) of a document with the given term counts."""
        if not (common := self.counts.keys() & there.keys()):
            return 0.0
        length_norm = _K1 * (1 - _B + _B * there.total() / self.usual)
        score = fsum(self.counts[term] * there[term] / (there[term] + length_norm) for term in common)
        return score * (1 + _K1) / self.whole

    def among(
        self, past: Iterable[tuple[Pattern, Counter[str]]], least: float = MIN_TEXT_SIMILARITY
    ) -> Iterator[Similar]:
        """Yield the past incidents that score at least ``least``, with their top shared terms."""
        for pattern, term_counts in past:
            if (score := self.share(term_counts)) and score >= least:
                common = sorted(self.counts.keys() & term_counts.keys(), key=lambda term: (-self.counts[term], term))
                yield Similar(pattern, score, [self.words[term] for term in common[:_MAX_SHOWN_TERMS]])


def find_similar_texts(text: str, past: Sequence[Pattern], least: float = MIN_TEXT_SIMILARITY) -> Iterator[Similar]:
    """Return the past incidents whose similarity to ``text`` is at least ``least``, unordered."""
    query = as_written(text)
    documents = [Counter(extract_terms(pattern.text)) for pattern in past]
    incidents = _merge_recurrences(document.keys() & query.keys() for document in documents)
    frequency = Counter(chain.from_iterable(incidents))
    weights = {term: compute_idf(term, len(incidents), frequency[term]) for term in query}
    mean_length = sum(document.total() for document in documents) / max(len(documents), 1)
    return Search(query, weights, mean_length).among(zip(past, documents, strict=True), least)


def _merge_recurrences(texts: Iterable[set[str]]) -> list[set[str]]:
    """Merge the term sets of recurrences of one incident, so that repeats do not lower their terms' weight."""
    groups: list[tuple[set[str], set[str]]] = []
    for text in texts:
        group = (
            next((merged for first, merged in groups if _is_same_incident(first, text)), None)
            if len(text) >= _MIN_SHARED_TERMS
            else None
        )
        if group is None:
            groups.append((text, {*text}))
        else:
            group |= text
    return [merged for _, merged in groups]


def _is_same_incident(first: set[str], second: set[str]) -> bool:
    return len(first & second) >= max(_MIN_SHARED_TERMS, len(first) / 2, len(second) / 2)
