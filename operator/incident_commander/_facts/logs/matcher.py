"""Fast case-insensitive pattern matching for log lines.

Substring search is hundreds of times faster than ``re``, so a pattern runs only on lines that contain one of its
required literals, as in RE2's FilteredRE2 (https://github.com/google/re2/blob/main/re2/filtered_re2.h).
``re.IGNORECASE`` is also slow, so a lowercased copy of the pattern rejects non-matching lines first.
"""

import re
from collections.abc import Collection, Iterable, Iterator, Sequence
from functools import cache, cached_property

from incident_commander._facts.logs.levels import Level, get_level

SEARCHED = 2000
"""Characters of a line that are searched."""

_PLAIN = re.compile(r"[^\\^$.|?*+()\[\]{}]+")
_TOKEN = re.compile(
    r"[^\\^$.|?*+()\[\]{}]{2,}(?![?*{])"
    r"|\\.|\[\^?\]?(?:\\.|[^\]\\])*\]|\{\d*,?\d*\}|\(\?P=\w+\)|\((?:\?(?:P<\w+>|<?[=!]|-?i?:))?|.",
    re.DOTALL,
)
"""Plain text, an escape, a set of characters, a count, a reference, the start of a group, or one character."""
_LOOKAROUNDS = ("(?=", "(?!", "(?<=", "(?<!")
_QUANTIFIERS = ("?", "*", "{")
_METACHARACTERS = "^$.+?*{("
_MIN_LITERAL_LENGTH = 2
"""A single letter is too common to be a useful prefilter."""


class Phrase:
    """A case-insensitive regular expression. Wrap case-sensitive parts in ``(?-i:...)``."""

    def __init__(self, pattern: str) -> None:
        self.pattern = pattern

    @cached_property
    def texts(self) -> tuple[str, ...]:
        """Lowercase literals, of which every match contains at least one."""
        literals = extract_required_literals(self.pattern)
        if not literals:
            raise ValueError(f"pattern {self.pattern!r} has no required literal: add a word that every match contains")
        return literals

    @cached_property
    def compiled(self) -> re.Pattern[str]:
        """The compiled case-insensitive pattern."""
        return re.compile(self.pattern, re.IGNORECASE)

    @cached_property
    def _lowered(self) -> re.Pattern[str] | None:
        """The pattern compiled for lowercased text, or None if it cannot be converted."""
        pattern = lower_pattern(self.pattern)
        return re.compile(pattern) if pattern is not None else None

    def search(self, line: str, low: str) -> re.Match[str] | None:
        """Search the line for the pattern. ``low`` is the lowercased line."""
        for text in self.texts:
            if text in low:
                return self.search_prefiltered(line, low)
        return None

    def search_prefiltered(self, line: str, low: str) -> re.Match[str] | None:
        """Search a line that has already passed the literal prefilter."""
        if line.isascii() and self._lowered is not None and self._lowered.search(low) is None:
            return None
        return self.compiled.search(line)


class Phrases:
    """A group of log patterns that are searched together."""

    def __init__(self, patterns: Iterable[str | Phrase]) -> None:
        self._phrases = [Phrase(item) if isinstance(item, str) else item for item in patterns]
        self.patterns = tuple(phrase.pattern for phrase in self._phrases)

    def __iter__(self) -> Iterator[Phrase]:
        return iter(self._phrases)

    def with_texts(self, texts: Collection[str]) -> Phrases:
        """Return the patterns that have one of ``texts`` as a required literal."""
        return Phrases(phrase for phrase in self._phrases if texts and any(text in texts for text in phrase.texts))

    @cached_property
    def _by_text(self) -> list[tuple[str, Phrase]]:
        return [(text, phrase) for phrase in self._phrases for text in phrase.texts]

    @cached_property
    def texts(self) -> tuple[str, ...]:
        """Lowercase literals, of which every match contains at least one."""
        return tuple(dict.fromkeys(text for text, _ in self._by_text))

    def search(self, line: str) -> re.Match[str] | None:
        """Return the match of the first pattern that occurs in the line, or None."""
        line = line[:SEARCHED]
        low = line.lower()
        for text, phrase in self._by_text:
            if text in low and (match := phrase.search_prefiltered(line, low)) is not None:
                return match
        return None

    def match(self, line: str) -> re.Match[str] | None:
        """Search the line, ignoring matches that occur only in quoted text at INFO level or below."""
        result = self.search(line)
        if (
            result is None
            or (unquoted := strip_quoted_text(line[:SEARCHED])) is line
            or self.search(unquoted) is not None
        ):
            return result
        return None


def filter_lines_containing(lines: Sequence[str], texts: Iterable[str]) -> Sequence[str]:
    """Return the lines that contain any of the lowercase ``texts``, ignoring case."""
    joined = "\n".join(lines).lower()
    present = [text for text in texts if text in joined]
    return [line for line in lines if any(text in line.lower() for text in present)] if present else ()


@cache
def extract_required_literals(pattern: str) -> tuple[str, ...]:
    """Return lowercase literals of which every match of the pattern contains one; empty if there are none."""
    if _PLAIN.fullmatch(pattern):
        return (pattern.lower(),)
    return _parse_alternatives(_TOKEN.findall(pattern)[::-1])


def _parse_alternatives(tokens: list[str]) -> tuple[str, ...]:
    """Pop tokens up to the end of a regex group and return the required literals of its alternatives."""
    branches: list[tuple[str, ...]] = []
    while True:
        texts, terminator = _parse_sequence(tokens)
        branches.append(texts)
        if terminator != "|":
            return tuple(dict.fromkeys(text for texts in branches for text in texts)) if all(branches) else ()


def _parse_sequence(tokens: list[str]) -> tuple[tuple[str, ...], str]:
    """Pop one regex alternative and return its most selective literals and its terminating token."""
    choices, run, token = list[tuple[str, ...]](), "", ""
    while tokens and (token := tokens.pop()) not in "|)":
        if len(token) > 1 and token[0] not in "\\[({":
            run += token.lower()
            continue
        text = token[-1] if len(token) == 1 or (token[0] == "\\" and not token[-1].isalnum()) else ""
        optional = bool(tokens) and tokens[-1][0] in _QUANTIFIERS
        if text and (len(token) > 1 or text not in _METACHARACTERS) and not optional:
            run += text.lower()
            continue
        if token[0] == "(" and not token.startswith("(?P="):
            inner = _parse_alternatives(tokens)
            optional = bool(tokens) and tokens[-1][0] in _QUANTIFIERS
            choices += [inner] if inner and not optional and token not in _LOOKAROUNDS else []
        if token != "\\b":
            choices, run = [*choices, (run,)] if len(run) >= _MIN_LITERAL_LENGTH else choices, ""
        token = ""
    choices += [(run,)] if len(run) >= _MIN_LITERAL_LENGTH else []
    return (choices[0] if len(choices) == 1 else max(choices, key=_selectivity, default=())), token


def _selectivity(texts: tuple[str, ...]) -> float:
    """Score literals as a prefilter for a regex: fewer and longer literals score higher."""
    return min(map(len, texts)) - len(texts) / 2


_CAPITALS = re.compile(r"(\\.|\(\?P[<=]\w+)|[A-Z]+")
"""Uppercase runs. Group 1 captures escapes and group names, whose case must be preserved."""
_ODD_RANGE = re.compile(r"\[[^\]]*(?:(?<![A-Z])-[A-Z]|[A-Z]-(?![A-Z\]]))")


def lower_pattern(pattern: str) -> str | None:
    """Convert a pattern to match lowercased ASCII text. Return None if that would change its matches."""
    if "(?-i:" in pattern or _ODD_RANGE.search(pattern):
        return None
    return _CAPITALS.sub(lambda match: match[1] or match[0].lower(), pattern)


_QUOTED = re.compile(
    r"(?:(?<=[\s:(])|(?<![\w.])(?!(?:msg|message|err|error|cause|reason|exception|event|detail|details|stack)=)[\w.-]{1,64}=)"
    r"(?:\"[^\"]*\"|“[^”]*”)",
    re.IGNORECASE,
)


def strip_quoted_text(line: str) -> str:
    """Remove quoted text from a line logged at INFO level or below.

    An application may log its own failure at INFO, but not in quotes. Message fields (``msg="..."``) and JSON records
    are the exception and are preserved.
    """
    if ('"' not in line and "“" not in line) or line.lstrip().startswith("{"):
        return line
    if not Level.UNKNOWN < get_level(line.encode(errors="replace")) <= Level.INFO:
        return line
    return _QUOTED.sub(" ", line)
