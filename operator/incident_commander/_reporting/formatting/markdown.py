"""Escaping of untrusted text for Markdown, so that it cannot produce markup, HTML, links or mentions."""

import re

from incident_commander._facts.text.phrases import to_printable

_SPECIAL = re.compile(r"([\\`*_\[\]#|~^$@]|:(?=//|[\w+-]+:)|(?<=\])\()")
"""Only characters that would be markup in context, because users edit the output. ``:name:`` is an emoji."""
_LIST = re.compile(r"^(\s*\d*)([-+=.)](?=[\s=-]|$))")
_MENTION = re.compile(r"((?<![\w])\\@)(?=\w)")
_BARE_LINK = re.compile(r"\b(www)\.", re.IGNORECASE)
_HTML = {"&": "&amp;", "<": "&lt;", ">": "&gt;"}


def escape_markdown(value: object, limit: int = 600) -> str:
    """Escape a value as one line of literal Markdown text."""
    text = "".join(_HTML.get(char, char) for char in _SPECIAL.sub(r"\\\1", to_printable(value, limit)))
    # Renderers detect mentions and bare links after resolving escapes, so these need extra handling.
    text = _BARE_LINK.sub(r"\1\\.", _MENTION.sub(r"\1&#8203;", text))
    return _LIST.sub(r"\1\\\2", text)


def format_code(value: object, limit: int = 600) -> str:
    """Format a value as inline code, with a fence longer than any run of backticks in it."""
    text = to_printable(value, limit)
    fence = "`" * (max((len(run) for run in re.findall("`+", text)), default=0) + 1)
    space = " " if "`" in text or not text.strip() else ""
    return f"{fence}{space}{text}{space}{fence}"
