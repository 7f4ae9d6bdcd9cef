"""Docstrings as Markdown."""

import inspect
import re


def prose(docstring: str | None) -> str:
    """Convert a docstring to Markdown, with one line per paragraph."""
    text = inspect.cleandoc(docstring or "").replace("``", "`")
    return "\n\n".join(re.sub(r"\s+", " ", part).strip() for part in text.split("\n\n"))


def cell(text: str) -> str:
    """Escape text for a Markdown table cell."""
    return re.sub(r"\s+", " ", text).strip().replace("|", "\\|")
