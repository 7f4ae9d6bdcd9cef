"""Record the evidence that could not be collected, with one message per reason."""

from collections.abc import Sequence
from typing import Self

from incident_commander._facts.redaction.lines import clean_line

NOT_IN_BUNDLE = "not in the bundle"
JOURNAL = "change journal"
"""The source of a gap in the recorded versions."""
OWN_DNS_FAILURE = "DNS fails for the operator too"
"""Part of the gap of a data source whose host name did not resolve."""
CAPTURE_PREFIX = "when it was captured: "
"""Starts a gap that a bundle recorded at capture time."""
_MAX_NAMES, _MAX_SHORT_NAMES = 100, 12
"""Names listed in a full and in a shortened gap message."""


class Gap(str):
    """A message about missing evidence. Logic reads its fields; statements and bundles store only the text."""

    __slots__ = ("is_forbidden", "prefix", "reason", "sources")

    reason: str
    sources: tuple[str, ...]
    prefix: str
    is_forbidden: bool

    def __new__(cls, reason: str, sources: Sequence[str] = (), *, prefix: str = "", is_forbidden: bool = False) -> Self:
        """Render the text and attach the fields."""
        gap = super().__new__(cls, prefix + _format_gap(sources, reason, _MAX_NAMES))
        gap.reason, gap.sources, gap.prefix, gap.is_forbidden = reason, tuple(sources), prefix, is_forbidden
        return gap

    @classmethod
    def of(cls, text: str) -> Gap:
        """Return a Gap unchanged, or restore the fields of one that exists only as text, as in a bundle."""
        if isinstance(text, Gap):
            return text
        prefix = CAPTURE_PREFIX if text.startswith(CAPTURE_PREFIX) else ""
        names, colon, reason = text.removeprefix(prefix).partition(": ")
        sources, reason = (names.split(", "), reason) if colon else ([], names)
        return cls(reason, sources, prefix=prefix, is_forbidden="forbidden" in text.lower())


class Gaps:
    """Missing evidence grouped by reason, in order of first occurrence."""

    def __init__(self) -> None:
        self._by_reason: dict[str, list[str]] = {}
        self._forbidden: set[str] = set()

    def add(self, reason: str, source: str = "", *, is_forbidden: bool = False) -> None:
        """Record that the evidence source ``source`` is missing, and ``reason``.

        Omit ``source`` if ``reason`` names it.
        """
        reason, source = clean_line(reason)[:400], clean_line(source)[:200]
        self._by_reason.setdefault(reason, []).extend([source] if source else [])
        if is_forbidden:
            self._forbidden.add(reason)

    def format_messages(self, limit: int) -> list[str]:
        """Return up to ``limit`` messages about missing evidence, followed by the number omitted."""
        # Refusals of concurrent reads arrive in any order, which must not decide those that are shown.
        refusals = iter(sorted(self._forbidden))
        reasons = [next(refusals) if reason in self._forbidden else reason for reason in self._by_reason]
        messages = [
            Gap(reason, sources, is_forbidden=reason in self._forbidden)
            if (sources := self._by_reason[reason])
            else reason
            for reason in reasons
        ]
        shown = messages[:limit]
        if len(messages) > len(shown):
            shown.append(f"and {len(messages) - len(shown)} more gaps")
        return shown


def _format_gap(sources: Sequence[str], reason: str, max_names: int) -> str:
    return f"{format_names(sources, max_names)}: {reason}" if sources else reason


def format_names(names: Sequence[str], limit: int) -> str:
    """Format up to ``limit`` names, as in ``web, api and 3 more``."""
    more = f" and {len(names) - limit} more" if len(names) > limit else ""
    return ", ".join(names[:limit]) + more


def shorten_gap(gap: str) -> str:
    """Shorten the list of names in a message about missing evidence."""
    typed = Gap.of(gap)
    return typed.prefix + _format_gap(typed.sources, typed.reason, _MAX_SHORT_NAMES)
