"""Minimum relevance scores for search results."""

from incident_commander._core.ports import Options
from incident_commander.errors import ConfigurationError

SETTINGS = {"least": "minimum score of a result, from 0 to 1; defaults to 0.5; tune it on your data"}
BM25_SETTINGS = {"least": "minimum BM25 score of a result; defaults to 15; tune it on your data"}
BM25 = 15.0
"""Results above this score had 90 % precision in 158 post-mortem queries."""


def parse_min_score(options: Options, default: float = 0.5, maximum: float = 1.0) -> float:
    """Return the minimum score option. Raises ``ConfigurationError``."""
    try:
        score = float(options.get("least", default))
    except ValueError:
        score = -1.0
    if not 0 <= score <= maximum:
        raise ConfigurationError(f"least is {options['least']!r}; it must be a number from 0 to {maximum:g}")
    return score


def parse_min_bm25_score(options: Options) -> float:
    """Return the minimum score option on the unbounded BM25 scale."""
    return parse_min_score(options, BM25, 1000.0)


def normalise_bm25(score: float, min_score: float) -> float:
    """Normalise a BM25 score to between 0 and 1, mapping the minimum score to 0.5."""
    return score / (score + min_score) if score > 0 else 0.0
