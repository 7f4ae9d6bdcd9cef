"""Advice text together with the typed fields that diagnosis logic reads."""

from collections.abc import Callable
from typing import Any, Self, SupportsIndex

WORKLOAD_SECRET = "Secret"
"""The ``target`` of advice about whichever Secret the failing container or volume uses."""


class Remedy(str):
    """Advice rendered as ``explanation`` followed by ``action``. Logic reads the fields, never the wording.

    It is a ``str`` so that it can be the value of the ``remedy`` or ``lasting`` fact: replacing the fact also replaces
    the fields. A plain string is advice without fields. ``format``, ``format_map`` and ``replace`` also apply to the
    fields, and ``+`` keeps them. Other string operations drop them; use ``with_text`` to keep them.
    """

    __slots__ = ("command", "creates_target", "error", "expands_volume", "explanation", "names_consumer", "target")

    explanation: str
    """The error's meaning, with its closing punctuation. It is repeated in the summary."""
    command: str
    """The shell command at the end of the text, with quoted arguments."""
    target: str
    """The object to change: ``Kind/name``, ``Kind/namespace/name`` or ``WORKLOAD_SECRET``."""
    creates_target: bool
    """The target has to be created, so an existing object of the same name is not the target."""
    expands_volume: bool
    """The advice also applies to a VolumeFull finding about the same workload."""
    names_consumer: bool
    """The advice identifies what uses up the resource, so no other consumer is searched for."""
    error: str
    """The name of the known error whose advice this is or extends."""

    def __new__(
        cls,
        action: str,
        *,
        explanation: str = "",
        command: str = "",
        target: str = "",
        creates_target: bool = False,
        expands_volume: bool = False,
        names_consumer: bool = False,
        error: str = "",
    ) -> Self:
        """Render the text and attach the fields."""
        action = f"{action}: {command}" if command else action
        remedy = super().__new__(cls, f"{explanation} {action}" if explanation else action)
        remedy.explanation, remedy.target, remedy.command = explanation, target, command
        remedy.creates_target, remedy.expands_volume = creates_target, expands_volume
        remedy.names_consumer, remedy.error = names_consumer, error
        return remedy

    def __add__(self, suffix: str, /) -> Remedy:
        return self.with_text(f"{self}{suffix}")

    def __radd__(self, prefix: str, /) -> Remedy:
        return self.with_text(f"{prefix}{self}")

    @classmethod
    def of(cls, advice: str) -> Remedy:
        """Return the advice as a Remedy. A plain string gets empty fields."""
        return advice if isinstance(advice, Remedy) else cls(advice)

    def with_text(self, text: str) -> Remedy:
        """Return a copy with the same fields and a different, usually truncated or extended, text."""
        copy = Remedy(text, target=self.target, creates_target=self.creates_target, expands_volume=self.expands_volume)
        copy.explanation, copy.command, copy.names_consumer = self.explanation, self.command, self.names_consumer
        copy.error = self.error
        return copy

    def with_target(self, target: str) -> Remedy:
        """Return a copy with a different target."""
        copy = self.with_text(self)
        copy.target = target
        return copy

    def transform(self, function: Callable[[str], str]) -> Remedy:
        """Return a copy with ``function`` applied to the text and to each text field."""
        copy = self.with_text(function(str(self)))
        copy.explanation, copy.target = function(self.explanation), function(self.target)
        copy.command = function(self.command)
        return copy

    def format(self, *args: object, **kwargs: object) -> Remedy:
        """Fill named or numbered placeholders in the text and the fields."""
        return self.transform(lambda text: text.format(*args, **kwargs))

    def format_map(self, mapping: Any, /) -> Remedy:
        """Fill named placeholders in the text and the fields."""
        return self.transform(lambda text: text.format_map(mapping))

    def replace(self, old: str, new: str, /, count: SupportsIndex = -1) -> Remedy:
        """Replace a placeholder in the text and the fields."""
        return self.transform(lambda text: text.replace(old, new, count))
