"""Log templates after Drain (He et al., ICWS 2017): messages of one shape, their variable parts as ``<*>``.

A message goes to the leaf of its level, length and first word, and there to the most similar template.
"""

from collections.abc import Sequence
from operator import eq

from incident_commander._facts.logs.levels import Level

WILDCARD = b"<*>"
_DIGITS = b"0123456789"
_CLASSES = frozenset((b"1xx", b"2xx", b"3xx", b"4xx", b"5xx"))
"""HTTP status classes stay unmasked, so that successful and failed requests get different templates."""
_MAX_TOKENS = 48
_MIN_SIMILARITY = 0.5
"""More than this share of the words must be equal; Drain's 0.4 merges "connection refused" with "connection reset"."""
_MAX_LEAF_SIZE = 64
"""Maximum templates per leaf. In a full leaf, a message joins the most similar template."""
_MAX_FIRST_WORDS = 200
_MAX_TOKEN_BYTES = 120


class Shape:
    """One template as it is being learnt. ``tokens`` only ever become more general."""

    __slots__ = ("level", "number", "tokens")

    def __init__(self, tokens: list[bytes], level: Level, number: int) -> None:
        self.tokens = tokens
        self.level = level
        self.number = number

    @property
    def text(self) -> str:
        """The template as display text."""
        return b" ".join(self.tokens).decode("utf-8", "replace")


class Miner:
    """A template miner limited to ``limit`` templates, plus 25 % reserved for warnings and errors."""

    def __init__(self, limit: int) -> None:
        self._max_templates = limit
        self._reserved = limit // 4
        self._leaves: dict[tuple[Level, int, bytes], list[Shape]] = {}
        self._first_words: dict[tuple[Level, int], int] = {}
        self.shapes: list[Shape] = []

    def get_template(self, message: bytes, level: Level) -> Shape | None:
        """Return the message's template, or None if it needs a new one and the limit is reached."""
        tokens = tokenise(message)
        leaf = self._leaf(tokens, level)
        best, score = _most_similar(leaf, tokens)
        if best is not None and (score > _MIN_SIMILARITY or len(leaf) >= _MAX_LEAF_SIZE):
            best.tokens = [a if a == b else WILDCARD for a, b in zip(best.tokens, tokens, strict=True)]
            return best
        if len(self.shapes) >= self._max_templates + (self._reserved if level >= Level.WARN else 0):
            return None
        shape = Shape(tokens, level, len(self.shapes))
        self.shapes.append(shape)
        leaf.append(shape)
        return shape

    def _leaf(self, tokens: Sequence[bytes], level: Level) -> list[Shape]:
        """Return the bucket of log templates with this level, token count and first token, creating it if needed."""
        first = tokens[0] if tokens else b""
        key = (level, len(tokens), first)
        leaf = self._leaves.get(key)
        if leaf is None:
            words = self._first_words.get((level, len(tokens)), 0)
            if words >= _MAX_FIRST_WORDS:
                return self._leaves.setdefault((level, len(tokens), WILDCARD), [])
            self._first_words[level, len(tokens)] = words + 1
            leaf = self._leaves[key] = []
        return leaf


def tokenise(message: bytes) -> list[bytes]:
    """Split a message into tokens and mask those with digits, preserving the key of ``key=value``."""
    tokens = list(map(_mask, message.split(None, _MAX_TOKENS)))
    if len(tokens) > _MAX_TOKENS:
        tokens[_MAX_TOKENS] = WILDCARD
    return tokens


def templates_overlap(first: Sequence[bytes], other: Sequence[bytes]) -> bool:
    """Return True if two templates can match the same message."""
    return len(first) == len(other) and all(
        a in (b, WILDCARD) or b == WILDCARD for a, b in zip(first, other, strict=True)
    )


class _Masks(dict[bytes, bytes]):
    """A cache from a token to its masked form."""

    _MAX_ENTRIES = 50_000

    def __missing__(self, token: bytes) -> bytes:
        if len(token) > _MAX_TOKEN_BYTES or token != token.translate(None, _DIGITS):
            return _mask_token(token)
        if len(self) >= self._MAX_ENTRIES:
            self.clear()
        self[token] = token
        return token


_mask = _Masks().__getitem__


def _mask_token(token: bytes) -> bytes:
    """Replace the variable part of a log token with a wildcard, preserving ``key=`` or a trailing colon."""
    if token in _CLASSES:
        return token
    name, equals, _ = token.partition(b"=")
    if equals and name and name == name.translate(None, _DIGITS):
        return name + b"=" + WILDCARD
    return WILDCARD + b":" if token.endswith(b":") else WILDCARD


def _most_similar(leaf: Sequence[Shape], tokens: Sequence[bytes]) -> tuple[Shape | None, float]:
    """Return the log template that matches the most tokens, and the fraction of tokens that match."""
    best, best_score = None, -1
    for shape in leaf:
        same = sum(map(eq, shape.tokens, tokens, strict=False))
        if same > best_score:
            best, best_score = shape, same
            if same == len(tokens):
                break
    return best, best_score / len(tokens) if tokens else 1.0
