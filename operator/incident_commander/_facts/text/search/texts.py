"""Find similar past incidents by BM25 text similarity. Pure.

Post-mortems use different vocabulary from logs and diagnoses, so only shared terms are scored and a small overlap is
significant.
"""

from collections import Counter
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from functools import cached_property
from itertools import chain
from math import fsum

from incident_commander._core.ports import Similar
from incident_commander._facts.text.search.terms import MIN_TEXT_SIMILARITY, as_written, compute_idf, extract_terms
from incident_commander.api.pattern import Pattern

_K1, _B = 1.2, 0.75
"""Standard BM25 parameters: term frequency saturation and length normalisation."""
_MAX_SHOWN_TERMS = 5
_MIN_SHARED_TERMS = 4
"""Two texts describe one incident if they share this many query terms, and at least half of each one's."""


@dataclass(frozen=True)
class Search:
    """A BM25 query: each term's display form (``display_forms``) and weight (``weights``).

    ``mean_length`` is the mean document length.
    """

    display_forms: Mapping[str, str]
    weights: Mapping[str, float]
    mean_length: float

    @cached_property
    def max_score(self) -> float:
        """The highest BM25 score that a document can reach for this query."""
        return fsum(self.weights.values()) * (1 + _K1)

    def score(self, term_counts: Counter[str]) -> float:
        """Return the normalised score (0 to 1) of a document with the given term counts."""
        if not (common := self.weights.keys() & term_counts.keys()):
            return 0.0
        length_norm = _K1 * (1 - _B + _B * term_counts.total() / self.mean_length)
        score = fsum(self.weights[term] * term_counts[term] / (term_counts[term] + length_norm) for term in common)
        return score * (1 + _K1) / self.max_score

    def iter_matches(
        self, past: Iterable[tuple[Pattern, Counter[str]]], min_score: float = MIN_TEXT_SIMILARITY
    ) -> Iterator[Similar]:
        """Yield the past incidents that score at least ``min_score``, with their top shared terms."""
        for pattern, term_counts in past:
            if (score := self.score(term_counts)) and score >= min_score:
                common = sorted(self.weights.keys() & term_counts.keys(), key=lambda term: (-self.weights[term], term))
                yield Similar(pattern, score, [self.display_forms[term] for term in common[:_MAX_SHOWN_TERMS]])


def find_similar_texts(text: str, past: Sequence[Pattern], min_score: float = MIN_TEXT_SIMILARITY) -> Iterator[Similar]:
    """Return the past incidents whose similarity to ``text`` is at least ``min_score``, unordered."""
    query = as_written(text)
    documents = [Counter(extract_terms(pattern.text)) for pattern in past]
    incidents = _merge_recurrences(document.keys() & query.keys() for document in documents)
    frequency = Counter(chain.from_iterable(incidents))
    weights = {term: compute_idf(term, len(incidents), frequency[term]) for term in query}
    mean_length = sum(document.total() for document in documents) / max(len(documents), 1)
    return Search(query, weights, mean_length).iter_matches(zip(past, documents, strict=True), min_score)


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
