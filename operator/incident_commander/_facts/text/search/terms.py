"""Tokenise incident text into search terms."""

import re
from collections.abc import Mapping
from math import log

from incident_commander._facts.text.search.usual_terms import SHARES

MIN_TEXT_SIMILARITY = 0.09
"""Minimum normalised BM25 score for two texts to be similar. Measured by ``bench/remembered.py``."""
_SAFE = "bcdfghjklmnpqrstvwxz2456789"
"""The alphabet of generated Kubernetes names (``SafeEncodeString`` in apimachinery's ``util/rand``)."""
_GENERATED_SUFFIX = re.compile(
    rf"-(?<=\w-)(?:[{_SAFE}]{{6,10}}-[{_SAFE}]{{5}}"
    rf"|(?!(?:btrfs|dhcpd|httpd|https|mqtts|mssql|pgsql|smtps|tmpfs)\b)[{_SAFE}]{{5,10}})(?![\w-])"
)
"""Generated name suffixes of pods, ReplicaSets and Kustomize ConfigMaps."""
_IDS = re.compile(
    r"\b(?=[a-zA-Z-]*[0-9])(?:[0-9a-fA-F]{8}-(?:[0-9a-fA-F]{4}-){3}[0-9a-fA-F]{12}"
    r"|(?=[a-zA-Z]*[0-9])(?:[0-9a-fA-F]{7,}|(?=[a-zA-Z]*[0-9]+[a-zA-Z]+[0-9])[a-zA-Z0-9]{12,}))\b"
)
"""UUIDs, digests, and trace and request IDs."""
_CAMEL_BOUNDARY = re.compile(r"(?<=[a-z])(?=[A-Z])|(?<=[A-Z])(?=[A-Z][a-z])")
_WORD = re.compile(r"[^\W\d_]+")
_MAX_TERM_LENGTH = 40
_MAX_TERMS = 400
"""Terms used per text; more add little."""
_STOP_WORDS = frozenset(
    re.findall(
        r"\w+",
        "about after again all also and any are because been before being below between both but can could "
        "did does done down during each for from had has have her him his how into its just may more most not "
        "now off one only other our out over own per same should some such than that the their then there "
        "they this too under until very via was were what when where which while who why will with would yet "
        "you your",
    )
)
"""Stop words, listed explicitly because a small corpus cannot reveal them."""
_PRIOR_DOCUMENTS = 200
"""Size of the assumed background corpus, which smooths term frequencies when few texts are stored."""


def strip_generated_ids(text: str) -> str:
    """Remove IDs and generated name suffixes, which do not recur between incidents."""
    return _IDS.sub("", _GENERATED_SUFFIX.sub("", text))


def extract_terms(text: str) -> list[str]:
    """Return a text's lowercase singular terms, splitting CamelCase and dropping numbers."""
    return [_singular(word) for word in _tokenize(text)]


def as_written(text: str) -> Mapping[str, str]:
    """Map each term to its first unstemmed form in the text, for display."""
    by_term: dict[str, str] = {}
    for word in _tokenize(text):
        by_term.setdefault(_singular(word), word)
    return by_term


def build_search_query(text: str) -> str:
    """Build a search query with both stemmed and unstemmed terms, since older releases indexed the latter."""
    known = as_written(text)
    return " ".join(dict.fromkeys([*known, *known.values()]))


def compute_idf(term: str, texts: int, document_count: int) -> float:
    """Return the smoothed BM25 inverse document frequency of a term in ``document_count`` of ``texts`` documents."""
    frequency = document_count + _PRIOR_DOCUMENTS * SHARES.get(term, 0) / 100
    return log(1 + (texts + _PRIOR_DOCUMENTS - frequency + 0.5) / (frequency + 0.5))


def _tokenize(text: str) -> list[str]:
    tokens = _WORD.findall(_CAMEL_BOUNDARY.sub(" ", strip_generated_ids(text.replace("_", " "))).lower())
    return [
        word[:_MAX_TERM_LENGTH] for word in tokens if word not in _STOP_WORDS and (len(word) > 2 or not word.isascii())
    ][:_MAX_TERMS]


def _singular(word: str) -> str:
    """Strip a plural "s". Approximate, but consistent across texts."""
    return word[:-1] if word[-1] == "s" and len(word) > 3 and not word.endswith(("ss", "us", "is")) else word
