"""Markers for CRD constraints that pydantic does not check, read by ``make generate``.

Only the API server enforces them, so objects stored by other versions stay readable.
"""

from dataclasses import dataclass
from typing import Any


@dataclass(frozen=True, slots=True)
class Rule:
    """A CEL validation rule and its error message. Use it as a class decorator or in a field's ``Annotated``."""

    expression: str
    message: str

    def __call__[Class: type](self, model: Class) -> Class:
        """Attach the rule to the model class."""
        marked: Any = model
        marked.rules = (self, *marked.rules)
        return model


@dataclass(frozen=True, slots=True)
class Key:
    """The field that uniquely identifies each entry of a list."""

    field: str


@dataclass(frozen=True, slots=True)
class Whole:
    """Marks an object, or each list entry, as atomic for server-side apply."""
