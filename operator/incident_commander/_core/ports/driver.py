"""Drivers, which register a third-party product as an implementation of a port."""

from collections.abc import Callable, Mapping
from dataclasses import dataclass

Options = Mapping[str, str]
"""A product's settings, by the names that its driver declares. Unset ones are omitted."""


@dataclass(frozen=True, slots=True)
class Driver[Port]:
    """One product's implementation of a port. Each file in ``adapters/<port>/`` exports one as ``DRIVER``."""

    name: str
    settings: Mapping[str, str]
    """The supported settings and their descriptions."""
    make: Callable[[Options], Port]
    """Builds the adapter without doing I/O."""
    check: Callable[[Options], object]
    """Validates the options at startup and in ``doctor``. Raises ``ConfigurationError`` and sends nothing."""
    needs: tuple[str, ...] = ()
    """The required settings, which the chart also enforces. ``a|b`` means that either is enough."""
