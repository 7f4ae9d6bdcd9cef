"""The markup of advice in analysers and catalogues: a command in backticks, and a ``<PLACEHOLDER>`` within it."""

import re
from typing import NamedTuple

_PLACEHOLDER = re.compile(r"<([A-Z]+)>")


class Advice(NamedTuple):
    """Advice as plain text, with the parts that its author has marked."""

    text: str
    commands: list[str]
    placeholders: list[str]

    @classmethod
    def parse(cls, marked: str) -> Advice:
        """Remove the markup. A command whose end was truncated is dropped, because a part of it may do harm."""
        parts = marked.split("`")
        if len(parts) % 2 == 0:
            parts[-2:] = [f"{parts[-2].rstrip(': ')}."]
        placeholders = _PLACEHOLDER.findall(" ".join(parts[1::2]))
        parts[1::2] = [_PLACEHOLDER.sub(r"\1", command) for command in parts[1::2]]
        return cls("".join(parts), list(filter(None, parts[1::2])), placeholders)
