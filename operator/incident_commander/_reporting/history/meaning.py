"""Reranking of keyword matches by embedding similarity. Pure."""

from collections.abc import Iterable, Mapping, Sequence
from itertools import islice

from incident_commander._core.ports import Similar
from incident_commander._facts.text.search.texts import find_similar_texts
from incident_commander._reporting.history.audience import may_recall
from incident_commander.api.explanation import MAX_COMPARED
from incident_commander.api.pattern import Pattern

_WEIGHT = 0.15
"""Weight of embedding similarity relative to word overlap. Benchmark results barely change from 0.08 to 0.5."""


def select_embedding_candidates(to: Pattern, past: Sequence[Pattern]) -> list[Pattern]:
    """Return the patterns to embed: ``to``, followed by its best keyword matches among past Incidents."""
    matches = find_similar_texts(to.text, [candidate for candidate in past if may_recall(candidate, to)])
    ranked = sorted(matches, key=lambda candidate: candidate.share, reverse=True)
    return [to, *islice((candidate.pattern for candidate in ranked), MAX_COMPARED)]


def rerank_by_embedding(matches: Iterable[Similar], similarities: Mapping[str, int]) -> list[Similar]:
    """Rerank the results that have a score in ``similarities`` (percent, by UID). The rest keep their positions."""
    matches = [*matches]
    scored = [result for result in matches if result.pattern.uid in similarities]
    reranked = iter(
        sorted(scored, key=lambda result: result.share + _WEIGHT * similarities[result.pattern.uid] / 100, reverse=True)
    )
    return [next(reranked) if result.pattern.uid in similarities else result for result in matches]
